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

use std::io::{self, Write};
use std::process::ExitCode;
use std::time::Duration;

use campaign::Scenario;
use campaign::cli::Exit;
use clap::Args;

use self::trial::{Service, Trial};
use self::trouble::TROUBLES;
use crate::print_status;

/// Measure the service of the simulated store during each kind of fault
///
/// docs/systems/store-results.md explains the table.
#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// Number of runs for each fault
    #[arg(long, value_name = "N", default_value_t = 9, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: u64,
}

/// An answer is on time within this.
const OBJECTIVE: Duration = Duration::from_secs(1);

const HEADER: &str = "| fault | details | within 1 s | recovery | worst | repair |\n|---|---|--:|--:|--:|--:|";

/// Runs `availability`. The exit code is 1 if a run violates a property.
///
/// # Panics
/// If the registry lacks the scenario `store`.
pub(crate) fn main(registry: &[Scenario], Arguments { seeds }: Arguments) -> ExitCode {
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
