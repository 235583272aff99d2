//! The command `availability` measures the service of the store during each kind of fault.
//!
//! # Map
//!
//! | module | content |
//! |---|---|
//! | `trouble` | the faults, one for each row |
//! | `trial` | one run with one fault |

mod trial;
mod trouble;

use std::ffi::OsString;
use std::io::{self, Write};
use std::process::ExitCode;
use std::time::Duration;

use campaign::Scenario;
use campaign::cli::Exit;
use clap::Parser;

use self::trial::{Service, Trial};
use self::trouble::TROUBLES;
use crate::arguments::{self, print_status};

/// Measure the service of the simulated store during each kind of fault. docs/results/store-results.md explains the table.
#[derive(Parser, Debug)]
#[command(name = "cargo xtask availability", max_term_width = 100)]
struct Arguments {
    /// Number of runs for each fault
    #[arg(long, value_name = "N", default_value_t = 9, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: u64,
}

/// An answer is on time within this.
const OBJECTIVE: Duration = Duration::from_secs(1);

const HEADER: &str = "| fault | details | within 1 s | recovery | worst | repair |\n|---|---|--:|--:|--:|--:|";

/// Runs `availability` with the arguments after its name. The exit code is 1 if a run violates a property.
///
/// # Panics
/// If the registry lacks the scenario `store`.
pub fn main(registry: &[Scenario], arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let seeds = match arguments::read::<Arguments>(arguments) {
        Ok(Arguments { seeds }) => seeds,
        Err(ended) => return ended.into(),
    };
    match print_table(registry.iter().find(|scenario| scenario.name() == "store").expect("it is registered"), seeds) {
        Ok(()) => Exit::Clean.into(),
        Err(violation) => {
            print_status(&violation);
            ExitCode::FAILURE
        }
    }
}

fn print_table(scenario: &Scenario, seeds: u64) -> Result<(), String> {
    let trials: Vec<Trial<'_>> = (0..seeds).map(|seed| Trial::new(scenario, seed)).collect::<Result<_, _>>()?;
    _ = writeln!(io::stdout(), "{HEADER}");
    for (name, details, trouble) in TROUBLES {
        let runs = trials.iter().map(|trial| trial.run(trouble).map_err(|violation| format!("{name}: {violation}")));
        _ = writeln!(io::stdout(), "| {name} | {details} | {} |", figures(&runs.collect::<Result<Vec<_>, _>>()?));
    }
    Ok(())
}

fn figures(runs: &[Service]) -> String {
    let waits = || runs.iter().flat_map(|run| &run.waits);
    let permille = 1_000 * waits().filter(|wait| **wait <= OBJECTIVE).count() / waits().count();
    let recovery = median(runs.iter().map(|run| run.waits.iter().max().copied()));
    let times = [recovery, waits().max().copied(), median(runs.iter().map(|run| run.repair))];
    let times = times.map(|time| time.map_or("-".into(), |time| format!("{} ms", time.as_millis())));
    format!("{}.{} % | {}", permille / 10, permille % 10, times.join(" | "))
}

fn median(times: impl Iterator<Item = Option<Duration>>) -> Option<Duration> {
    let mut times: Vec<_> = times.collect();
    times.sort_unstable();
    times[times.len() / 2]
}
