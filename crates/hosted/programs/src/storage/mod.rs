//! The crash test for key-value engines. `squall_async::storage` has its documentation for users.
//!
//! | module | holds |
//! |---|---|
//! | `engine` | the traits that a user implements |
//! | `builder` | the settings, and the scenario |
//! | `plan` | the faults of a seed |
//! | `workload` | the batches of a seed |
//! | `driver` | the program of the node |
//! | `step` | what the node tells the judge, and what the next process learns from it |
//! | `judge`, `history` | the properties, and the states that the batches so far permit |

mod builder;
mod driver;
mod engine;
mod history;
mod judge;
mod plan;
mod step;
mod workload;

pub use builder::{CrashTest, test, test_async};
pub use engine::{AsyncKeyValue, Batch, Error, KeyValue, Result, Scan};
