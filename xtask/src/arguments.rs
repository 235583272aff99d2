//! The parsing of command lines.

use std::ffi::OsString;
use std::io::{self, Write};

use campaign::cli::{Exit, parse_or_refuse};
use clap::Parser;

/// Parses the arguments after the name of a command. After `--help` or an error, it prints the text and returns the exit
/// code.
pub(crate) fn read<A: Parser>(arguments: impl Iterator<Item = OsString>) -> Result<A, Exit> {
    parse_or_refuse("", arguments)
}

/// Prints a line about the command itself.
pub(crate) fn print_status(line: &str) {
    // If stderr is closed, only the exit code remains.
    let _ = writeln!(io::stderr(), "sim: {line}");
}
