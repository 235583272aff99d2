//! Tests that compile other projects or need a browser. `.ci/slow` runs them, and `cargo test` does not.
//!
//! | module | subject |
//! |---|---|
//! | `guides` | the guides for servers, followed in empty directories |
//! | `outside` | the async tutorial outside of the checkout, from packages and from git |
//! | `project` | `cargo squall` in made-up projects |
//! | `tutorial` | the tutorials and the guides for Rust, followed in empty directories |
//! | `viewer` | the page of `view`, in a browser |

mod guides;
mod outside;
mod project;
#[path = "../it/schema.rs"]
mod schema;
mod tutorial;
mod viewer;

use tests::program::{Desk, Ended};

/// Runs `cargo xtask` in the directory of a test.
fn xtask(desk: &Desk, arguments: &[&str]) -> Ended {
    desk.run(env!("CARGO_BIN_EXE_xtask"), arguments)
}
