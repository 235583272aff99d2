//! The command `against` runs the same cases on this build and on another commit, and compares their rates.
//!
//! Some bugs break no property and only waste time: a node sends twice as many messages, or a leader is replaced too often. Pairs of
//! runs with the same case show such a difference.
//!
//! # Map
//!
//! | module | content |
//! |---|---|
//! | `counters` | the counters of one run |
//! | `other` | the other commit: its files, its build, and its runs |
//! | `rates` | the rates of both builds, and their significant differences |

mod counters;
mod other;
mod rates;

use std::io::{self, Write};
use std::num::NonZeroU64;
use std::path::PathBuf;
use std::process::ExitCode;
use std::{fs, thread};

use campaign::cli::Exit;
use campaign::{Base, Scenario, StoredCase};
use clap::Args;
use sim::{Case, Expansion};

use self::counters::Counters;
use self::other::Other;
use self::rates::Comparison;
use crate::print_status;

/// Run the same cases on another commit, and compare elections, messages and answers.
#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// The other commit
    #[arg(value_name = "COMMIT", required_unless_present = "cases")]
    commit: Option<String>,
    /// Names of scenarios [default: all without an expected failure]
    #[arg(value_name = "SCENARIO")]
    scenarios: Vec<String>,
    /// Number of cases for each scenario
    #[arg(long, value_name = "N", default_value = "500")]
    seeds: NonZeroU64,
    /// Source of the seeds: 0x…, decimal, or a commit hash [default: random]
    #[arg(long, value_name = "S", value_parser = Base::parse)]
    base: Option<Base>,
    /// Run the cases in this file, and print their counters
    #[arg(long, hide = true, conflicts_with = "commit")]
    cases: Option<PathBuf>,
}

/// Runs `against`.
///
/// | exit code | meaning |
/// |---|---|
/// | 0 | the comparison is complete, with or without differences |
/// | 64 | the command line is invalid, or the other commit cannot be compared |
pub(crate) fn main(scenarios: &[Scenario], arguments: Arguments) -> ExitCode {
    let done = match &arguments.cases {
        Some(file) => run_cases(scenarios, file),
        None => compare(scenarios, &arguments),
    };
    match done {
        Ok(()) => Exit::Clean.into(),
        Err(line) => {
            print_status(&line);
            Exit::Usage.into()
        }
    }
}

fn compare(scenarios: &[Scenario], arguments: &Arguments) -> Result<(), String> {
    let selected = select(scenarios, &arguments.scenarios)?;
    let commit = arguments.commit.as_deref().expect("clap requires a commit without --cases");
    let other = Other::build(&campaign::Place::find(None).map_err(|error| error.to_string())?.root, commit)?;
    let base = arguments.base.unwrap_or_else(Base::from_os);
    println!("base {base}, {} cases for each scenario; `there` is {commit}", arguments.seeds);
    for scenario in selected {
        let expand = |index| scenario.spec().expand(base.seed(index), &Expansion::default());
        let cases: Vec<Case> = (0..arguments.seeds.get()).map(expand).collect();
        let (here, there) = thread::scope(|scope| {
            let there = scope.spawn(|| other.run(&cases));
            let here: Vec<Option<Counters>> = cases.iter().map(|case| Counters::of_run(scenario, case)).collect();
            (here, there.join().expect("a failed command is an error"))
        });
        print!("\n{}", Comparison::new(scenario.name(), &here, &there?));
    }
    Ok(())
}

/// Runs the cases of a file, and prints the counters of each on one line. A case that does not fit this build has none.
fn run_cases(scenarios: &[Scenario], file: &PathBuf) -> Result<(), String> {
    let text = fs::read_to_string(file).map_err(|error| format!("{}: {error}", file.display()))?;
    let mut out = io::stdout().lock();
    for line in text.lines() {
        let stored: Option<StoredCase> = serde_json::from_str(line).ok();
        let counters = stored.and_then(|StoredCase { case, .. }| {
            let scenario = scenarios.iter().find(|scenario| scenario.name() == case.scenario)?;
            Counters::of_run(scenario, &case)
        });
        let line = serde_json::to_string(&counters).map_err(|error| error.to_string())?;
        writeln!(out, "{line}").map_err(|error| error.to_string())?;
    }
    Ok(())
}

fn select<'a>(scenarios: &'a [Scenario], names: &[String]) -> Result<Vec<&'a Scenario>, String> {
    if names.is_empty() {
        return Ok(scenarios.iter().filter(|scenario| scenario.expected.must_fail.is_none()).collect());
    }
    let find = |name: &String| {
        let known = || scenarios.iter().map(Scenario::name).collect::<Vec<_>>().join(", ");
        let found = scenarios.iter().find(|scenario| scenario.name() == name);
        found.ok_or_else(|| format!("no scenario is called `{name}`: expected one of {}", known()))
    };
    names.iter().map(find).collect()
}
