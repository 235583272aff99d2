//! Programs on the simulated Linux.

mod compose;
mod files;
mod scenario_file;
mod storage;
mod sweep;
mod tokio_service;

// These helpers stay beside the many tests of the second tier that use them.
#[path = "../../../../crates/cargo-squall/tests/it/archives.rs"]
#[expect(dead_code, reason = "the tests of `cargo-squall` use the rest")]
mod archives;
#[path = "../../../../crates/async/tests/it/counting.rs"]
mod counting;
#[path = "../../../../crates/cargo-squall/tests/it/folder.rs"]
#[expect(dead_code, reason = "the tests of `cargo-squall` use the rest")]
mod folder;

use crate::PROGRAM;

/// The path of the guest `service`, from the directory of the program.
const SERVICE: &str = "smoke-service";
