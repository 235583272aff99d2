//! Runs a few passing seeds of executables twice. Otherwise only a failure would show that a program is not deterministic.

use std::sync::atomic::Ordering;

use sim::{Case, Digest, FileNames, Record};

use super::Pipeline;
use crate::environment::unless_interrupted;
use crate::health_check::HealthCheck;
use crate::report::{Report, Warning};
use crate::run::Runs;
use crate::scenario::Scenario;

/// Keeps the cost at 5 %, apart from the first repeat.
const SEEDS_PER_REPEAT: u64 = 20;

/// Two traced runs can agree by chance.
const COMPARISONS_MAX: usize = 3;

/// A message can have any length.
const EVENT_CHARS_MAX: usize = 120;

impl Pipeline<'_> {
    /// Returns a warning about the first seed whose second run has another digest.
    pub(super) fn repeat_seeds(&self, scenario: &Scenario, report: &Report) -> Option<Warning> {
        // The run that confirms a failure shows the same, and `--no-shrink` asks for a quick end. A seed with many parts is slow.
        if (self.shrink_time.is_none() || scenario.search().parts().is_some()) && report.unaccepted().next().is_some() {
            return None;
        }
        let _phase = self.watchdog.progress().phase(format!("{}: running a few seeds twice", scenario.name()));
        let goes_on = || scenario.spec().has_executables && !self.stop.load(Ordering::Relaxed);
        let (runs, count) = (self.runs(scenario), (report.seeds / SEEDS_PER_REPEAT).max(1));
        report.first_passed.iter().take(count as usize).take_while(|_| goes_on()).find_map(|sample| {
            let mut case = self.case_of(scenario, self.campaign.seed(scenario, sample.index));
            case.learned.extend(&sample.learned);
            let again = unless_interrupted(|| runs.run(&case))?
                .ok()
                .filter(|again| again.digest.as_u64() != sample.digest.0)?;
            let (seed, place) =
                (case.seed, unless_interrupted(|| first_difference(&runs, &case.with_learned(&again)))?);
            let place = place.unwrap_or_else(|| "but further ones agree: a real file may have changed".into());
            Some(Warning::new(HealthCheck::Nondeterministic, format!("two runs of seed {seed} differ {place}")))
        })
    }
}

fn first_difference(runs: &Runs<'_>, case: &Case) -> Option<String> {
    let (_, first) = runs.run_recorded(case).ok()?;
    (0..COMPARISONS_MAX).find_map(|_| {
        let (_, second) = runs.run_recorded(case).ok()?;
        let ((_, one), (_, other)) = events(&first).zip(events(&second)).find(|(one, other)| one.0 != other.0)?;
        Some(if one == other { format!("in the data {one}") } else { format!("{one}, or {other}") })
    })
}

/// Describes each event that counts for the digest, with the digest so far.
fn events(records: &[Record]) -> impl Iterator<Item = (Digest, String)> {
    let mut names = FileNames::default();
    records.iter().filter_map(move |record| {
        let (node, event) = (record.node.map_or("the plan".into(), |node| node.to_string()), names.event(record));
        let text = format!("at {}: {node} {event:.EVENT_CHARS_MAX$}", record.time);
        (!record.what.is_only_traced()).then_some((record.digest, text))
    })
}
