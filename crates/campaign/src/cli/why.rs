//! The command `why` finds the moment at which a failure became likely.

use sim::{Event, FileNames, Record};

use super::args::Why;
use super::{CommandResult, Context, Exit, jobs};
use crate::run::Runs;
use crate::run::branches::{Branches, Likelihood, Search};

/// The width of the longest bar.
const BAR: u32 = 40;

/// The most printed records of the decisive interval.
const RECORDS_MAX: usize = 20;

impl Context<'_> {
    pub(super) fn why(&self, arguments: &Why) -> CommandResult {
        let (stored, scenario) = self.case("why", &arguments.which)?;
        let (name, case) = (arguments.which.name(), &stored.case);
        let runs = Runs { scenario, watchdog: &self.watchdog };
        let (outcome, records) = runs.run_recorded(case).map_err(|error| format!("{name}: {error}"))?;
        let Some(violation) = outcome.violation() else { return Err(format!("{name}: this run does not fail").into()) };
        let case = &case.clone().with_learned(&outcome);
        let search = Search { branches: arguments.branches.get(), jobs: jobs(arguments.jobs) };
        let branches = Branches { runs, case, violation, outcome: &outcome, search };
        let times = records.iter().map(|record| record.time);
        let likelihood = branches.search(times.collect()).map_err(|error| format!("{name}: {error}"))?;
        print_line!("{}  {}", violation.signature, violation.explanation);
        print(&likelihood, &records);
        Ok(Exit::Clean)
    }
}

fn print(likelihood: &Likelihood, records: &[Record]) {
    let Likelihood { branches, failed, rise } = likelihood;
    print_line!("  runs that fail again if chance decides anew from a moment on:");
    for (time, count) in failed {
        let bar = "█".repeat((count * BAR / branches) as usize);
        print_line!("  {:>9}  {count:>4} of {branches}  {bar}", time.to_string());
    }
    let Some((from, to)) = rise else {
        return print_line!("  the failure did not become likely at any moment: it needs the whole run");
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
