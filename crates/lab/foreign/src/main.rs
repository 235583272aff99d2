//! The command line for the scenarios of this crate. `cargo xtask` passes their commands on to it.

use std::env;
use std::process::ExitCode;

fn main() -> ExitCode {
    campaign::cli::main("cargo xtask", &foreign::registry(), env::args_os().skip(1))
}
