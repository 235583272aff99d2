//! Tests of `cargo xtask`, and tests that compile other projects.
//!
//! | module | subject |
//! |---|---|
//! | `formats` | files of the commands, and the schemas in `docs/schemas` |
//! | `help` | the list of commands |
//! | `history` | recorded histories of clients |
//! | `movement` | the comparison of hashes in `docs/results/key-movement.md` |
//! | `mutants` | the repository's mutants, and the command on a small workspace |
//! | `outside` | the async tutorial outside of the checkout, from packages and from git |
//! | `project` | `cargo squall` in made-up projects |
//! | `released` | the history of release 0.1.0 |
//! | `tutorial` | the tutorials and the example of the README, followed in empty directories |
//! | `viewer` | the page of `view`, in a browser |

mod availability;
mod formats;
mod help;
mod history;
mod movement;
mod mutants;
mod outside;
mod project;
mod released;
mod tutorial;
mod viewer;

use tests::program::{Desk, Ended};

/// Runs `cargo xtask` in the directory of a test.
fn xtask(desk: &Desk, arguments: &[&str]) -> Ended {
    desk.run(env!("CARGO_BIN_EXE_xtask"), arguments)
}
