//! The program `squall`.

use std::process::ExitCode;

fn main() -> ExitCode {
    cargo_squall::squall()
}
