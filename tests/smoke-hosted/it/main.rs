//! Each way to test hosted programs and histories finds a planted bug, replays it, and passes the fix.
//!
//! | module | way to test |
//! |---|---|
//! | `history` | a recorded history |
//! | `hosted` | a tokio service, a storage engine, a scenario file, a Compose project with a suite, and the sweep |

mod history;
#[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#[expect(clippy::disallowed_methods, reason = "the programs know nothing of the simulation")]
mod hosted;
#[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#[path = "../../smoke/it/planted.rs"]
mod planted;

const PROGRAM: &str = env!("CARGO_BIN_EXE_smoke-squall");
