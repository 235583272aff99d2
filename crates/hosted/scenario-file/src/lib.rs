//! Scenario files and Compose files: their readers, and the supervisors of their servers and clients.
//!
//! **Use `squall_async::scenario_file`, not this crate.** It has no stable interface.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `commands` | `squall init` and `squall run` |
//! | `flaky` | the scenario of `squall test` |
//! | `file` | a scenario file with the files that it names |
//! | `rehearsal` | the runs without faults, for those commands and for a suite |
//! | `scenario` | the groups, knobs, goals, plans and properties of the model |
//! | `runtime` | the supervisors of nodes and clients, and the state of a run |
//! | `workload` | the operations of clients with a model |
//! | `toml`, `compose` | the two readers |
//! | `keys` | the keys that both readers share |
//! | `model` | what both readers produce |
//! | `inputs` | the files, images and variables that a scenario names |
//! | `image` | finds and unpacks container images |
//! | `error` | why a file describes no scenario |
//! | `mistake` | what is wrong with a file, and where |
//! | `manual` | the test that generates the schema and the reference of keys |

mod commands;
mod compose;
mod error;
mod file;
mod flaky;
mod image;
mod inputs;
mod keys;
#[cfg(test)]
mod manual;
mod mistake;
mod model;
mod rehearsal;
mod runtime;
mod scenario;
mod toml;
mod workload;

pub use os::OTHER_MACHINES;

pub use self::commands::init::{Init, Language, NODES_MAX};
pub use self::error::Error;
pub use self::file::ScenarioFile;
pub use self::flaky::{name_of_tests, scenario_of_tests};
pub use self::keys::suite::VARIABLE as SUITE;

/// The knob with the time between two operations of a client.
const INTERVAL_MS: &str = "client_interval_ms";

/// The knob with the number of such intervals for which transactions use one set of keys.
const KEY_SET_INTERVALS: &str = "operations_per_key_set";

/// The root of the repository. Both this package and the one in `tests` can build the unit tests.
#[cfg(test)]
fn repository() -> &'static std::path::Path {
    let mut above = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    above.find(|directory| directory.join("Cargo.lock").exists()).expect("the package is in a workspace")
}
