//! What the seeds of a campaign have shown of the tests.

use std::sync::Arc;

use campaign::HealthCheck;
use campaign::parts::PartId;
use campaign::tally::{Gap, Summary, Tally, Totals};
use sim::labels::{DELAYS_LABEL, PASSED_LABEL};
use sim::{Outcome, interned};

use super::baseline::{CalmFailure, CalmTests};

/// It counts nothing, because each run reports its figures [as labels](count_tests).
#[derive(Clone)]
pub(super) struct FlakyTally(pub(super) Arc<CalmTests>);

/// Adds the figures of a run to its outcome. The `recovered` tests have passed, although they fail without delays.
pub(super) fn count_tests(
    passed: usize,
    delays: usize,
    recovered: impl Iterator<Item = PartId>,
    outcome: &mut Outcome,
) {
    outcome.reached.extend([(PASSED_LABEL, passed as u64), (DELAYS_LABEL, delays as u64)]);
    outcome.reached.extend(recovered.map(|id| (interned(&id.recovery_label()), 1)));
}

impl Tally for FlakyTally {
    fn summary(&self, totals: &Totals) -> Summary {
        let held = totals.counts.contains_key(DELAYS_LABEL).then(|| "no test was flaky".to_owned());
        Summary { held, notes: self.notes(totals), gaps: self.gaps(totals), ..Summary::default() }
    }

    fn possible_gaps(&self) -> Vec<Gap> {
        self.0.failures.values().map(gap_of_test).chain(self.gaps_of_command()).collect()
    }

    /// Another command has other tests.
    fn would_show(&self, _: &str, subject: Option<&str>) -> bool {
        subject.is_some_and(|subject| self.0.runs_test(subject) || self.0.command == subject)
    }
}

impl FlakyTally {
    fn notes(&self, totals: &Totals) -> Vec<String> {
        let (tests, delays, seeds) =
            (totals.count(PASSED_LABEL).median, totals.count(DELAYS_LABEL).total, &totals.runs);
        let tests = if tests == 1 { "1 test".to_owned() } else { format!("{tests} tests") };
        let line = format!("{seeds} have added {delays} delays, and {tests} passed in a typical one; {}", self.0.bound);
        self.0.scope.clone().into_iter().chain([line]).collect()
    }

    /// A test that has never passed may be broken, or need a feature that the simulated Linux lacks.
    fn gaps(&self, totals: &Totals) -> Vec<Gap> {
        let lasting =
            self.0.failures.iter().filter(|(id, _)| !totals.counts.contains_key(id.recovery_label().as_str()));
        let mut failing = Vec::from_iter(lasting.map(|(_, failure)| failure));
        failing.sort_by_key(|it| it.name.clone());
        let [none_passed, not_run] = self.gaps_of_command();
        let gap = match totals.count(PASSED_LABEL).total {
            _ if totals.seeds == 0 || totals.has_new_failure => None,
            0 if !totals.has_failure => Some(none_passed),
            _ => failing.iter().any(|failure| failure.ends_command).then_some(not_run),
        };
        failing.into_iter().map(gap_of_test).chain(gap).collect()
    }

    fn gaps_of_command(&self) -> [Gap; 2] {
        [
            (HealthCheck::NoTestPassed, "no test has passed in any seed"),
            (HealthCheck::TestsNotRun, "a test that never passes ends the command, so later tests have not run"),
        ]
        .map(|(check, seen)| Gap { check, subject: Some(self.0.command.clone()), seen: seen.to_owned() })
    }
}

fn gap_of_test(failure: &CalmFailure) -> Gap {
    Gap { check: HealthCheck::AlwaysFails, subject: Some(failure.name.clone()), seen: failure.sentence.clone() }
}
