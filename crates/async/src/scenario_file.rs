//! Scenarios of executables from a TOML file or a Compose file, as the program `squall` runs them.
//!
//! ```no_run
//! use squall_async::scenario_file::ScenarioFile;
//!
//! // In a project, put this into a `#[test]`.
//! ScenarioFile::read("tests/etcd.toml")?.build().check();
//! # Ok::<(), squall_async::scenario_file::Error>(())
//! ```
//!
//! The reference `docs/reference/scenario-files.md` has the format, and `docs/reference/keys.md` each key.

#[doc(inline)]
pub use scenario_file::{Error, ScenarioFile};
