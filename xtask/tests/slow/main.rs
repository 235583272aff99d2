//! Tests that compile other projects. `.ci/slow` runs them, and `cargo test` does not.
//!
//! | module | subject |
//! |---|---|
//! | `guides` | the guides for servers, followed in empty directories |
//! | `outside` | the async tutorial outside of the checkout, from packages and from git |
//! | `project` | `cargo squall` in made-up projects |
//! | `tutorial` | the tutorials and the guides for Rust, followed in empty directories |

mod guides;
mod outside;
mod project;
#[path = "../it/schema.rs"]
mod schema;
mod tutorial;
