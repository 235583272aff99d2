//! The commands for the scenarios of the core. Cargo builds no program of a dependency, so the tests need their own.

use std::process::ExitCode;

fn main() -> ExitCode {
    campaign::cli::main("systems", &raft_ring_scenarios::registry(), std::env::args_os().skip(1))
}
