//! Tests of `cargo xtask`.
//!
//! | module | subject |
//! |---|---|
//! | `formats` | files of the commands, and the schemas in `docs/schemas` |
//! | `help` | the list of commands |
//! | `history` | recorded histories of clients |
//! | `movement` | the comparison of hashes in `docs/systems/key-movement.md` |
//! | `mutants` | the repository's mutants, and the command on a small workspace |
//! | `released` | the history of release 0.1.0 |

mod availability;
mod formats;
mod help;
mod history;
mod movement;
mod mutants;
mod nightly;
mod released;
mod schema;

use tests::program::{Desk, Ended};

/// Runs `cargo xtask` in the directory of a test.
fn xtask(desk: &Desk, arguments: &[&str]) -> Ended {
    desk.run(env!("CARGO_BIN_EXE_xtask"), arguments)
}
