//! The command line: `bench [NAME…] [--json FILE] [--events N]`.

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, ValueEnum};

use crate::heartbeats;
use crate::report::Report;
use crate::suite::{Bench, Effort};

/// Measures this project's code beside simpler code, as ratios.
#[derive(Parser)]
#[command(name = "bench")]
struct Arguments {
    /// The benchmarks to run. The default is all.
    #[arg(value_enum, value_name = "NAME")]
    names: Vec<Bench>,
    /// Also writes the rows to this file, as JSON.
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// The number of events and of key look-ups in each repetition.
    #[arg(long, value_name = "N", default_value_t = Effort::default().events, value_parser = clap::value_parser!(u64).range(1_000..))]
    events: u64,
}

const EXIT_USAGE: u8 = 64;

/// Runs the command line. Returns 64 for invalid arguments and for a file that cannot be written, and 0 otherwise.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    // The nodes of hosted programs run in copies of this process. A copy does not get past this line.
    drop(heartbeats::hosted());
    match Arguments::try_parse_from(arguments) {
        Ok(arguments) => measure(&arguments),
        Err(error) if !error.use_stderr() => {
            print!("{error}");
            ExitCode::SUCCESS
        }
        Err(error) => refuse(&one_line(&error)),
    }
}

fn measure(arguments: &Arguments) -> ExitCode {
    let names = if arguments.names.is_empty() { Bench::value_variants() } else { arguments.names.as_slice() };
    let effort = Effort { events: arguments.events, ..Effort::default() };
    let mut report = Report::default();
    for name in names {
        report.append(name.measure(effort));
    }
    print!("{report}");
    match &arguments.json {
        Some(path) => match write(path, &report) {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => refuse(&format!("{}: {error}", path.display())),
        },
        None => ExitCode::SUCCESS,
    }
}

fn write(path: &PathBuf, report: &Report) -> io::Result<()> {
    let mut text = serde_json::to_string_pretty(report)?;
    text.push('\n');
    std::fs::write(path, text)
}

fn refuse(why: &str) -> ExitCode {
    // If stderr is closed as well, only the exit code remains.
    let _ = writeln!(io::stderr(), "bench: {why}");
    ExitCode::from(EXIT_USAGE)
}

/// Returns the error in one line, with the possible values and without the usage text of clap.
fn one_line(error: &clap::Error) -> String {
    let text = error.to_string();
    let lines: Vec<&str> = text.lines().take_while(|line| !line.starts_with("Usage:")).map(str::trim).collect();
    let parts: Vec<&str> =
        lines.into_iter().filter(|line| !line.is_empty() && !line.starts_with("For more information")).collect();
    parts.join(" ").trim_start_matches("error: ").to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(arguments: &[&str]) -> String {
        let parsed = Arguments::try_parse_from([&["bench"], arguments].concat());
        one_line(&parsed.err().expect("these arguments are wrong"))
    }

    #[test]
    fn usage_error_is_one_line_with_the_wrong_and_the_possible_values() {
        let unknown = refusal(&["engin"]);
        assert!(unknown.contains("engin") && unknown.contains("[possible values: engine, ring,"), "{unknown}");
        let too_few = refusal(&["--events", "1"]);
        assert!(too_few.contains("--events") && too_few.contains("1000"), "{too_few}");
        for text in [unknown, too_few, refusal(&["--json"]), refusal(&["--nonsense"])] {
            assert_eq!(text.lines().count(), 1, "{text}");
        }
    }
}
