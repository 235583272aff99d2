//! The command `why` finds the moment at which a failure became likely.

use std::sync::atomic::Ordering;

use sim::{Event, FileNames, Record, RunOptions};

use super::args::Why;
use super::progress::interruption;
use super::{CommandResult, Context, Error, Exit, in_time, jobs};
use crate::run::Runs;
use crate::run::branches::{Branches, Likelihood, Rate, Search};
use crate::text::plain;

/// The width of the longest bar.
const BAR: u64 = 40;

/// The most printed records of the decisive interval.
const RECORDS_MAX: usize = 20;

impl Context<'_> {
    pub(super) fn why(&self, arguments: &Why) -> CommandResult {
        let (stored, scenario) = self.case("why", &arguments.which)?;
        let (name, case) = (arguments.which.name(), &stored.case);
        let runs = Runs::new(scenario, &self.watchdog);
        let mut records = Vec::new();
        let options = RunOptions { trace: Some(&mut |record| records.push(record.clone())), ..RunOptions::default() };
        let Some(ran) = in_time(case, || runs.run_with(case, options)) else { return Ok(Exit::Undecided) };
        let outcome = ran.map_err(|error| Error::about(&name, error))?;
        let Some(violation) = outcome.violation() else { return Err(Error::about(name, Error::NoFailure)) };
        let case = &case.clone().with_learned(&outcome);
        print_line!("{}  {}", violation.signature, plain(&violation.message()));
        let interrupted = interruption();
        let search = Search { branches: arguments.branches.get(), jobs: jobs(arguments.jobs), time: arguments.time };
        let branches = Branches { runs, case, violation, outcome: &outcome, search };
        let times = records.iter().map(|record| record.time);
        let likelihood = branches.search(times.collect()).map_err(|error| Error::about(&name, error))?;
        print(&likelihood, &records);
        Ok(if interrupted.load(Ordering::Relaxed) { Exit::Interrupted } else { Exit::Clean })
    }
}

fn print(likelihood: &Likelihood, records: &[Record]) {
    let Likelihood { rates, rise, is_cut_short } = likelihood;
    print_line!("  runs that fail again if chance decides anew from a moment on:");
    for (time, Rate { failed, runs }) in rates {
        let bar = "█".repeat((u64::from(*failed) * BAR / u64::from(*runs)) as usize);
        print_line!("  {:>9}  {failed:>4} of {runs}  {bar}", time.to_string());
    }
    if *is_cut_short {
        print_line!("  the search was cut short; more time can tell more");
    }
    let Some((from, to)) = rise else {
        // A step from 0 of 8 to 8 of 8 is not significant, but it does not show that the failure needs the whole run.
        let mut steps = rates.values().zip(rates.values().skip(1));
        return match *is_cut_short || steps.any(|(before, after)| after.failed > before.failed + after.runs / 2) {
            _ if rates.values().next().is_some_and(|first| first.runs > 1 && first.failed > first.runs / 2) => {
                print_line!("  the failure is likely from the start")
            }
            true => print_line!("  these runs are too few to show when the failure became likely"),
            false => print_line!("  the failure did not become likely at any moment: it needs the whole run"),
        };
    };
    print_line!("  the failure became likely after {from:?}, by {to:?}:");
    let mut names = FileNames::default();
    let within = records.iter().map(|record| (record, names.event(record)));
    let mut within = within
        .filter(|(record, _)| record.time > *from && record.time <= *to && !matches!(record.what, Event::Status(_)));
    for (record, event) in within.by_ref().take(RECORDS_MAX) {
        let node = record.node.map_or_else(|| "*".to_owned(), |node| node.to_string());
        print_line!("  {:>9}  {node:<4} {event}", record.time.to_string());
    }
    let rest = within.count();
    if rest > 0 {
        print_line!("  {rest} more");
    }
}
