//! What the search of a scenario makes of a report.

use super::{Failed, Report};
use crate::parts::PartId;
use crate::promise::judges_data;
use crate::scenario::Scenario;
use crate::tally::{LabelTotal, SearchState, Summary, Totals};

impl Report {
    /// Returns the words and values that the search adds.
    pub(crate) fn summary(&self) -> Summary {
        let counts = self.counts.iter();
        let counts = counts.map(|(name, count)| (*name, LabelTotal { total: count.total, median: self.median(name) }));
        self.tally.summary(&Totals {
            seeds: self.seeds,
            runs: self.all_runs(),
            counts: counts.collect(),
            has_failure: !self.failures.is_empty(),
            has_new_failure: self.unaccepted().next().is_some(),
            has_data_checker: self.properties.iter().any(|(name, times)| *times > 0 && judges_data(name)),
            search: self.swept.as_ref().map(|swept| SearchState {
                has_finished_first_round: self.first_round().is_some_and(|round| round.tried == round.known),
                lacks_targets: swept.lacks_targets,
            }),
        })
    }

    /// Removes the failures of the [parts](crate::parts) that have never passed. The search reports each of them as a gap.
    pub(crate) fn set_broken_parts_apart(&mut self, scenario: &Scenario) {
        let has_recovered = |part: PartId| self.counts.contains_key(part.recovery_label().as_str());
        self.failures.retain(|Failed { failure, .. }| {
            !failure.fails_in_baseline(scenario) || failure.part().is_some_and(has_recovered)
        });
    }

    /// Returns a line for each failed part, with the number of runs in which it has failed.
    #[cfg(feature = "cli")]
    pub(crate) fn rates_of_parts(&self) -> impl Iterator<Item = String> {
        let parts = self.unaccepted().filter(|failed| failed.failure.part().is_some());
        parts.map(|failed| format!("{} in {} of {}", failed.failure.finding.message(), failed.hits, self.all_runs()))
    }
}
