//! What a typical run of hosted programs did. Totals hide it if most seeds did little.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sim::labels::DELAYS_LABEL;
use sim::{Outcome, RESTARTS, Time, UNANSWERED};

use super::Report;
use super::histogram::Histogram;
use crate::quantity::{Quantity, ShortSpan};

/// The medians of a scenario, as in the JSON of a report. Each one may come from another seed.
#[derive(Serialize, Deserialize)]
pub(crate) struct MedianSeed {
    /// Absent if the scenario has no operations.
    #[serde(skip_serializing_if = "Option::is_none")]
    answered: Option<u64>,
    restarts: u64,
    longest_outage_ns: u64,
}

/// The figures of each run that are not among the counts of a report.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct SeedFigures {
    answered: Histogram,
    longest_outage_ns: Histogram,
}

impl Report {
    /// Returns `None` for state machines, whose runs report no outage, and for runs with delays in place of faults.
    pub(crate) fn median_seed(&self) -> Option<MedianSeed> {
        if self.counts.contains_key(DELAYS_LABEL) {
            return None;
        }
        Some(MedianSeed {
            answered: self.figures.answered.median().filter(|_| self.total("invoked") > 0),
            restarts: self.median(RESTARTS),
            longest_outage_ns: self.figures.longest_outage_ns.median()?,
        })
    }
}

impl SeedFigures {
    pub(super) fn take(&mut self, outcome: &Outcome) {
        let Some(outage) = outcome.longest_outage else { return };
        self.longest_outage_ns.add_rounded(Time::from_duration(outage).as_nanos());
        let responded = outcome.counts.get("responded").copied().unwrap_or(0);
        self.answered.add(responded.saturating_sub(outcome.reached.get(UNANSWERED).copied().unwrap_or(0)));
    }

    pub(super) fn merge(&mut self, SeedFigures { answered, longest_outage_ns }: &SeedFigures) {
        self.answered.merge(answered);
        self.longest_outage_ns.merge(longest_outage_ns);
    }
}

/// For example `the median seed had 412 answers, 3 restarts and a longest outage of 8.2 s`.
impl fmt::Display for MedianSeed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counted = |count, noun| format!("{} {noun}{}", Quantity(count), if count == 1 { "" } else { "s" });
        let answers = self.answered.map(|count| counted(count, "answer") + ", ").unwrap_or_default();
        write!(f, "the median seed had {answers}{} and ", counted(self.restarts, "restart"))?;
        match self.longest_outage_ns {
            0 => f.write_str("no outage"),
            nanos => write!(f, "a longest outage of {}", ShortSpan(Duration::from_nanos(nanos))),
        }
    }
}
