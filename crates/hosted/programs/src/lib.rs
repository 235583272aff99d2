//! Runs real programs as the nodes of a simulation: Rust code that is linked into the test, and unmodified Linux executables.
//!
//! **Use `squall-async`, not this crate.** It has no stable interface.
//!
//! # Map
//!
//! Each module uses only those below it.
//!
//! | module | holds |
//! |---|---|
//! | `storage` | the crash test for key-value engines |
//! | `builder` | programs, groups and versions, and the scenario that they make |
//! | `stock` | what Squall knows of stock databases |
//! | `supervision` | `init`, readiness, recovery and known failures, for programs and scenario files |
//! | `host` | the engine's side of a program |
//! | `launch` | the real process of a boot, and its inputs |
//! | `inspector` | answers the questions of nodes about their machine code |
//! | `code` | the machine code of executables and its coverage, with the feature `breakpoints` |
//! | `checks` | judges operations and assertions |
//! | `steps` | the steps of a script, as a client takes them |
//! | `context` | what a program knows about the cluster |
//! | `vocabulary` | the types in events, and the packets of the simulated network |
//! | `operation` | the type of the answer to each operation |
//! | `record` | facts and operations that a program records |
//! | `run_state` | state that the checks of a run share with its processes |
//! | `diagnostics` | a program's output, errors and backtraces |
//! | `postgres` | how Squall finds and initialises PostgreSQL |
//! | `user_cache` | the folder for unpacked images and analysed executables |

#![expect(missing_docs, reason = "only other crates of Squall use these names")]

pub mod builder;
pub mod checks;
#[cfg(feature = "breakpoints")]
pub mod code;
pub mod context;
pub mod diagnostics;
pub mod host;
mod inspector;
pub mod launch;
pub mod operation;
pub mod postgres;
pub mod record;
pub mod run_state;
mod steps;
pub mod stock;
pub mod storage;
pub mod supervision;
pub mod user_cache;
pub mod vocabulary;
