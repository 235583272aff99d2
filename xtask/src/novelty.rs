//! The command `novelty` compares the predicted chance of a new behaviour with the observed one.

use std::io::{self, Write};
use std::num::NonZeroU64;
use std::process::ExitCode;

use campaign::cli::Exit;
use campaign::{Base, Behaviours, Scenario};
use clap::Args;
use sim::{Expansion, RunOptions};

use crate::print_status;

/// Compare the predicted chance of a new behaviour with its rate in further seeds
#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the scenario
    scenario: String,
    /// Sizes of the campaigns that predict
    #[arg(long, value_name = "N", value_delimiter = ',', default_value = "1000,10000,100000")]
    seeds: Vec<NonZeroU64>,
    /// Number of seeds after the largest campaign
    #[arg(long, value_name = "N", default_value = "50000")]
    further: NonZeroU64,
    /// Source of the seeds: 0x…, decimal, or a commit hash
    #[arg(long, value_name = "S", value_parser = Base::parse, default_value = "1")]
    base: Base,
}

/// The behaviours of a campaign, and the number of later seeds with a behaviour beyond them.
struct Prediction {
    behaviours: Behaviours,
    observed: u64,
}

const HEADER: &str = "| seeds | predicted | observed | predicted / observed |\n|--:|--:|--:|--:|";

/// Runs `novelty`.
pub(crate) fn main(registry: &[Scenario], arguments: Arguments) -> ExitCode {
    let Some(scenario) = registry.iter().find(|scenario| scenario.name() == arguments.scenario) else {
        print_status(&format!("no scenario is called `{}` (see `list`)", arguments.scenario));
        return Exit::Usage.into();
    };
    let all = arguments.seeds.iter().max().map_or(0, |seeds| seeds.get()) + arguments.further.get();
    let (mut behaviours, mut predictions, mut failed) = (Behaviours::default(), Vec::<Prediction>::new(), 0);
    for index in 0..all {
        let case = scenario.spec().expand(arguments.base.seed(index), &Expansion::default());
        let outcome = scenario.run(&case, &mut RunOptions::default()).expect("a seed expands to a valid case");
        predictions.iter_mut().for_each(|it| it.observed += u64::from(it.behaviours.is_new(&outcome)));
        behaviours.add(index, &outcome);
        failed += u64::from(outcome.violation().is_some());
        if arguments.seeds.iter().any(|seeds| seeds.get() == behaviours.seeds()) {
            predictions.push(Prediction { behaviours: behaviours.clone(), observed: 0 });
        }
    }
    let rows: String = predictions.iter().map(|prediction| prediction.row(all)).collect();
    _ = writeln!(io::stdout(), "{HEADER}\n{rows}\n{failed} of {all} seeds failed");
    Exit::Clean.into()
}

impl Prediction {
    fn row(&self, all: u64) -> String {
        let (seeds, unique, observed) = (self.behaviours.seeds(), self.behaviours.unique_seeds(), self.observed);
        let later = all - seeds;
        let percent = (100 * unique * later).checked_div(seeds * observed);
        let ratio = percent.map_or("-".to_owned(), |percent| format!("{}.{:02}", percent / 100, percent % 100));
        format!("| {seeds} | {unique} of {seeds} | {observed} of {later} | {ratio} |\n")
    }
}
