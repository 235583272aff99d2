//! The command line.

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use campaign::Scenario;
use clap::{Parser, ValueEnum};

use crate::report::{self, Report};
use crate::suite::Bench;
use crate::turns::{EVENTS, Effort};
use crate::{hosted, instructions, shell, tokio_programs};

/// Measures this project's code beside other code, as ratios.
#[derive(Parser)]
#[command(name = "bench", bin_name = "cargo xtask bench")]
struct Arguments {
    /// The benchmarks to run [default: all but servers]
    #[arg(value_enum, value_name = "NAME")]
    names: Vec<Bench>,
    /// Also replace the tables of these benchmarks in docs/results/performance.md
    #[arg(long)]
    write: bool,
    /// Of commands, rust and builds, run only the rows whose names contain this text
    #[arg(long, value_name = "TEXT", conflicts_with = "write")]
    only: Option<String>,
    /// Also write the rows to this file, as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// The number of events and of key look-ups in each round; other work is scaled to it
    #[arg(long, value_name = "N", default_value_t = EVENTS, value_parser = clap::value_parser!(u64).range(1_000..))]
    events: u64,
    /// The number of rounds
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// Compare commands, campaigns, shrinking, hosted programs and servers with this commit
    #[arg(long, value_name = "COMMIT")]
    before: Option<String>,
    /// Count the instructions of fixed work instead; needs valgrind
    #[arg(long, value_enum, value_name = "ACTION", exclusive = true)]
    instructions: Option<Instructions>,
    /// Do the work of this name once, for the count of instructions
    #[arg(long, hide = true, exclusive = true)]
    work: Option<String>,
}

#[derive(Clone, Copy, ValueEnum)]
enum Instructions {
    /// Exit with 1 if a count is more than 3 % above its record
    Check,
    /// Write the counts to crates/lab/bench/instructions.txt
    Record,
}

const EXIT_GROWN: u8 = 1;
const EXIT_USAGE: u8 = 64;
const EXIT_FAILED: u8 = 70;

/// Runs the command line.
pub fn run(scenarios: &[Scenario], arguments: Vec<OsString>) -> ExitCode {
    // The nodes of hosted programs run in copies of this process. A copy does not get past this line.
    drop(tokio_programs::hosted());
    match Arguments::try_parse_from(arguments) {
        Ok(arguments) => act(scenarios, &arguments).unwrap_or_else(|why| refuse(EXIT_FAILED, &why)),
        Err(error) if !error.use_stderr() => {
            print!("{error}");
            ExitCode::SUCCESS
        }
        Err(error) => refuse(EXIT_USAGE, &one_line(&error)),
    }
}

fn act(scenarios: &[Scenario], arguments: &Arguments) -> Result<ExitCode, String> {
    match (&arguments.work, arguments.instructions) {
        (Some(name), _) => instructions::work(scenarios, name)?,
        (None, Some(Instructions::Record)) => instructions::record(scenarios)?,
        (None, Some(Instructions::Check)) => {
            let grown = instructions::check(scenarios)?.join(", ");
            if !grown.is_empty() {
                let advice = "if that is intended, run `cargo xtask bench --instructions record` and commit the file";
                return Ok(refuse(EXIT_GROWN, &format!("more than 3 % above the record: {grown}; {advice}")));
            }
        }
        (None, None) => {
            let report = measure(scenarios, arguments)?;
            arguments.json.iter().try_for_each(|path| shell::write(path, &report.json()))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Runs the benchmarks, and prints and writes the table of each at once.
fn measure(scenarios: &[Scenario], arguments: &Arguments) -> Result<Report, String> {
    // As above. It reads the executable, which a count of instructions must not include.
    drop(hosted::idle_etcd());
    let benches = if arguments.names.is_empty() { Bench::usual() } else { arguments.names.clone() };
    let inner = benches.iter().find(|bench| bench.runs_in_this_process());
    if let Some(bench) = inner.filter(|_| arguments.write && cfg!(debug_assertions)) {
        return Err(format!("--write: the table `{}` needs a release build of this program", bench.name()));
    }
    let only = arguments.only.as_deref().unwrap_or_default();
    let effort = Effort { events: arguments.events, rounds: arguments.rounds };
    let mut report = Report::default();
    for bench in benches {
        let results = bench.measure(scenarios, arguments.before.as_deref(), only, effort)?;
        println!("{}\n\n{}", bench.name(), report::table(&results.rows));
        if arguments.write {
            report::write_to_page(&bench.name(), &results, effort)?;
        }
        report.add(bench.name(), results);
    }
    Ok(report)
}

fn refuse(code: u8, why: &str) -> ExitCode {
    // If stderr is closed as well, only the exit code remains.
    let _ = writeln!(io::stderr(), "bench: {why}");
    ExitCode::from(code)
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
        assert!(unknown.contains("engin") && unknown.contains("[possible values: commands,"), "{unknown}");
        let too_few = refusal(&["--events", "1"]);
        assert!(too_few.contains("--events") && too_few.contains("1000"), "{too_few}");
        for text in [unknown, too_few, refusal(&["--json"]), refusal(&["--nonsense"])] {
            assert_eq!(text.lines().count(), 1, "{text}");
        }
    }
}
