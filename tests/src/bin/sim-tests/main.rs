//! The command line for the scenarios of this repository, like `cargo xtask`, but built with the tests.
//!
//! Each module is another program that the tests run, and the name of the executable selects it, as with BusyBox.
//! Executables of their own would each compile and link the same code again.

mod alike;
mod checks;
mod choices;
mod dice;
mod digests;
mod figures;
mod hangs;
mod interrupts;
mod ledger;
mod loggers;
mod shams;
mod variants;
mod votes;
mod warnings;

use std::env;
use std::path::PathBuf;
use std::process::ExitCode;

fn main() -> ExitCode {
    let executable = PathBuf::from(env::args_os().next().unwrap_or_default());
    match &*executable.file_stem().unwrap_or_default().to_string_lossy() {
        "alike" => alike::main(),
        "checks" => succeed(checks::main),
        "choices" => choices::main(),
        // A test runs the bundle of `dice campaign`, whose copy of the program has the name `sim`.
        "dice" | "sim" => dice::main(),
        "digests" => succeed(digests::main),
        "figures" => figures::main(),
        "hangs" => succeed(hangs::main),
        "interrupts" => interrupts::main(),
        "ledger" => ledger::main(),
        "loggers" => loggers::main(),
        "shams" => shams::main(),
        "variants" => variants::main(),
        "votes" => votes::main(),
        "warnings" => succeed(warnings::main),
        _ => campaign::cli::main("sim-tests", &all_scenarios::registry(), env::args_os().skip(1)),
    }
}

/// Runs a program that can fail only by a panic.
fn succeed(main: fn()) -> ExitCode {
    main();
    ExitCode::SUCCESS
}
