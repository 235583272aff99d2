//! What the seeds of a campaign have shown of the tests of `squall test`.

use sim::labels::{DELAYS_LABEL, PASSED_LABEL};
use sim::{Outcome, interned};

use super::{Failed, Report};
use crate::flaky::{CalmFailure, CalmTests, TestId};

/// Adds the figures of a run to its outcome. The `recovered` tests have passed, although they fail without delays.
pub fn count_tests(passed: usize, delays: usize, recovered: impl Iterator<Item = TestId>, outcome: &mut Outcome) {
    outcome.reached.extend([(PASSED_LABEL, passed as u64), (DELAYS_LABEL, delays as u64)]);
    outcome.reached.extend(recovered.map(|id| (interned(&recovery_of(id)), 1)));
}

fn recovery_of(id: TestId) -> String {
    format!("{PASSED_LABEL}.{:x}", id.number())
}

impl Report {
    fn has_recovered(&self, id: TestId) -> bool {
        self.counts.contains_key(recovery_of(id).as_str())
    }

    pub(crate) fn is_of_tests(&self) -> bool {
        self.counts.contains_key(DELAYS_LABEL)
    }
}

impl CalmTests {
    /// Removes the failures of the tests that have never passed. Such a test may be broken, or need a feature that the simulated Linux lacks.
    pub(crate) fn set_apart(&self, report: &mut Report) {
        let mut failures = std::mem::take(&mut report.failures);
        failures.retain(|Failed { failure, .. }| {
            failure
                .test()
                .is_none_or(|id| !self.has_failure(id, &failure.finding.signature) || report.has_recovered(id))
        });
        report.failures = failures;
    }

    /// Returns the failures of those tests.
    pub(crate) fn lasting_failures(&self, report: &Report) -> Vec<&CalmFailure> {
        self.failures.iter().filter(|(id, _)| !report.has_recovered(**id)).map(|(_, failure)| failure).collect()
    }

    /// Returns the lines of the summary.
    #[cfg(feature = "cli")]
    pub(crate) fn notes(&self, report: &Report) -> Vec<String> {
        let (tests, delays, seeds) = (report.median(PASSED_LABEL), report.total(DELAYS_LABEL), report.all_runs());
        let tests = if tests == 1 { "1 test".to_owned() } else { format!("{tests} tests") };
        let totals = format!("{seeds} have added {delays} delays, and {tests} passed in a typical one; {}", self.bound);
        let flaky = report.unaccepted().filter(|failed| failed.failure.test().is_some());
        let rates = flaky.map(|failed| format!("{} in {} of {seeds}", failed.failure.finding.message(), failed.hits));
        self.scope.clone().into_iter().chain([totals]).chain(rates).collect()
    }
}
