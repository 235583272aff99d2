//! Each way to test finds a planted bug, replays it, and passes the fix. Plain `cargo test` runs these tests.
//!
//! | module | way to test |
//! |---|---|
//! | `actors` | actors, with closures as properties |
//! | `callers` | actors as clients with operations |
//! | `scripts` | scripted tests |
//! | `defaults` | the faults that a test gets without asking, and those that it arranges |
//! | `history` | a recorded history |
//! | `hosted` | a tokio service, a storage engine, a scenario file, a Compose project with a suite, and the sweep |

mod actors;
mod callers;
mod defaults;
mod history;
#[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#[expect(clippy::disallowed_methods, reason = "the programs know nothing of the simulation")]
mod hosted;
mod planted;
mod scripts;

const PROGRAM: &str = env!("CARGO_BIN_EXE_smoke-squall");
