//! What the seeds tell their dense variants, and what these have found.

use sim::Outcome;
use sim::dense::Cues;

use super::Report;
use crate::systematic::FaultCoverage;

/// The dense variants and the systematic search of a campaign. The other figures of its report are those of the fresh seeds, except for the failures.
#[derive(Clone, Debug, Default)]
pub(crate) struct Dense {
    pub(crate) cues: Cues,
    pub(crate) variants: u64,
    pub(super) systematic: FaultCoverage,
    pub(super) failed: u64,
    pub(super) undecided: u64,
}

impl Dense {
    pub(super) fn take_seed(&mut self, outcome: &Outcome) {
        self.cues.has_writes |= outcome.activity.disk_requests > 0;
        for label in outcome.counts.keys().filter(|label| !matches!(**label, "invoked" | "responded")) {
            if let Err(position) = self.cues.facts.binary_search(label) {
                self.cues.facts.insert(position, label);
            }
        }
    }

    pub(super) fn runs(&self) -> u64 {
        self.variants + self.systematic.runs()
    }

    /// Counts only the dense variants, because the runs of the systematic search are no random sample.
    pub(super) fn clean(&self) -> u64 {
        self.variants.saturating_sub(self.failed + self.undecided)
    }

    /// Returns the counts in one line, if any variant has run.
    pub(crate) fn line(&self) -> Option<String> {
        let Dense { variants, undecided, .. } = *self;
        let doubt = if undecided > 0 { format!(", {undecided} undecided") } else { String::new() };
        (variants > 0).then(|| format!("{variants} dense variant{}{doubt}", if variants == 1 { "" } else { "s" }))
    }
}

impl Report {
    /// Adds the report of the variants to that of seeds without a failure. An undecided variant proves no bug, so it fails no test.
    pub(crate) fn take_dense(&mut self, variants: Report) {
        self.dense.variants += variants.seeds + variants.abandoned_seeds();
        self.dense.undecided += variants.without_verdict().map_or(0, |undecided| undecided.runs);
        self.take_failures(variants);
    }

    /// The same for the systematic search.
    pub(crate) fn take_systematic(&mut self, coverage: FaultCoverage, trials: Report) {
        self.dense.systematic = coverage;
        self.take_failures(trials);
    }

    fn take_failures(&mut self, variants: Report) {
        self.dense.failed += variants.failed_seeds();
        self.wall_time += variants.wall_time;
        (self.failures, self.error) = (variants.failures, variants.error);
    }
}
