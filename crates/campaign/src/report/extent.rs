//! What a campaign has shown, how much it has tested, and what it has left: the lines of its verdict.

use serde::{Deserialize, Serialize};
use sim::labels::{DELAYS_LABEL, RECOVERY};

use super::Report;
use super::silence::RULE_OF_THREE;
use crate::promise;
use crate::quantity::{Quantity, counted, in_words};
use crate::rows::{Row, Tone};
use crate::systematic::FaultCoverage;

/// The kinds of fault that a line names.
const KINDS_MAX: usize = 3;

/// The extent of one scenario's campaign, or the sum of several.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Extent {
    /// What has held, if no run has failed.
    pub(crate) held: String,
    pub(crate) properties: u64,
    pub(crate) stored_cases: u64,
    /// The accepted findings and gaps that it still has.
    pub(crate) accepted: u64,
    pub(crate) random_runs: u64,
    /// Those of the random runs.
    faults: u64,
    delays: u64,
    operations: u64,
    targeted_runs: u64,
    overlapped_runs: u64,
    dense_runs: u64,
    systematic: FaultCoverage,
    /// What a longer campaign would try, most important first.
    pub(crate) untried: Vec<String>,
    /// The races that no longer campaign would find, because their server has served one request at a time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) races_untested: Option<String>,
    /// Whether no number of seeds would bring the targeted faults, because the sweep is off by default.
    pub(crate) lacks_sweep: bool,
    /// A bug that shows in one of so many runs would have shown, with 95 % confidence.
    pub(crate) rules_out_one_in: u64,
}

impl Report {
    /// An `unbounded` campaign judges no progress.
    pub(crate) fn extent(&self, is_hosted: bool, unbounded: bool, stored_cases: usize) -> Extent {
        let faults = self.faults.values().map(|total| total.fired).sum();
        let targeted_runs = self.swept.as_ref().filter(|it| !it.points.is_empty()).map_or(0, |swept| swept.variants);
        let is_unjudged = |name: &str| match is_hosted && name == RECOVERY {
            true => unbounded || faults + targeted_runs == 0,
            false => unbounded && self.recoveries.contains_key(name),
        };
        let is_ignored = |name: &str| self.ignored_properties.iter().any(|it| sim::property_of(it) == name);
        let evaluated =
            self.properties.iter().filter(|(name, times)| **times > 0 && !is_ignored(name) && !is_unjudged(name));
        let evaluated = Vec::from_iter(evaluated.map(|(name, _)| *name));
        let summary = self.summary();
        let held = summary.held.unwrap_or_else(|| promise::kept(&evaluated, is_hosted));
        let of_sweep = self.swept.iter().flat_map(|swept| swept.untried());
        Extent {
            held,
            properties: evaluated.len() as u64,
            stored_cases: stored_cases as u64,
            accepted: 0,
            random_runs: self.seeds,
            faults,
            delays: self.total(DELAYS_LABEL),
            operations: self.answered(),
            targeted_runs,
            overlapped_runs: self.tally.overlapped_runs(),
            dense_runs: self.dense.variants,
            systematic: self.dense.systematic,
            untried: summary.untried.into_iter().chain(of_sweep).chain(self.untried_kinds()).collect(),
            races_untested: summary.out_of_reach,
            lacks_sweep: false,
            rules_out_one_in: self.clean_seeds() / RULE_OF_THREE,
        }
    }

    fn untried_kinds(&self) -> Option<String> {
        let missed = self.goals().filter(|goal| goal.exempt.is_none() && goal.hits == 0);
        let names = Vec::from_iter(missed.filter_map(|goal| goal.sought.fault()).map(sim::FaultKind::name));
        match names.len() {
            0 => None,
            1 => Some(format!("the fault {}", names[0])),
            2..=KINDS_MAX => Some(format!("the faults {}", in_words(&names))),
            count => Some(format!("{count} kinds of fault, such as {}", in_words(&names[..KINDS_MAX - 1]))),
        }
    }
}

impl Extent {
    /// Adds the figures of another scenario. The weakest bound counts.
    #[cfg(feature = "cli")]
    pub(crate) fn plus(mut self, other: Extent) -> Extent {
        self.properties += other.properties;
        self.stored_cases += other.stored_cases;
        self.accepted += other.accepted;
        self.random_runs += other.random_runs;
        self.faults += other.faults;
        self.delays += other.delays;
        self.operations += other.operations;
        self.targeted_runs += other.targeted_runs;
        self.overlapped_runs += other.overlapped_runs;
        self.races_untested = self.races_untested.or(other.races_untested);
        self.dense_runs += other.dense_runs;
        self.systematic = self.systematic.plus(other.systematic);
        self.rules_out_one_in = self.rules_out_one_in.min(other.rules_out_one_in);
        self
    }

    /// For example `20 random runs with 1140 faults and 3879 operations, 123 runs with targeted faults`.
    pub(crate) fn tested(&self) -> String {
        let some = |(count, noun)| (count > 0).then(|| counted(count, noun));
        let load = [(self.faults, "fault"), (self.delays, "delay"), (self.operations, "operation")];
        let load = Vec::from_iter(load.into_iter().filter_map(some));
        let with = match self.faults + self.delays {
            _ if load.is_empty() => " without faults".to_owned(),
            0 => format!(" with {} but no fault", in_words(&load)),
            _ => format!(" with {}", in_words(&load)),
        };
        let parts = [
            some((self.random_runs, "random run")).map(|runs| runs + &with),
            some((self.targeted_runs, "run")).map(|runs| runs + " with targeted faults"),
            some((self.overlapped_runs, "run")).map(|runs| runs + " with overlapping requests"),
            self.systematic.text(),
            some((self.dense_runs, "run")).map(|runs| runs + " with denser faults"),
            some((self.stored_cases, "stored case")),
        ];
        let parts = Vec::from_iter(parts.into_iter().flatten());
        if parts.is_empty() { "nothing".to_owned() } else { parts.join(", ") }
    }

    /// Says what a longer campaign could still find.
    pub(crate) fn left(&self) -> String {
        match self.rules_out_one_in {
            _ if !self.untried.is_empty() => self.untried.join("; "),
            0 | 1 => "even frequent bugs, after so few runs".to_owned(),
            one_in => format!("bugs that show in fewer than 1 of {} runs", Quantity(one_in)),
        }
    }
}

/// Returns the end of a verdict's first line, so that nobody takes a pass for a clean one.
pub(crate) fn despite(accepted: u64, incidents: u64) -> String {
    let counts = [(accepted, "accepted finding"), (incidents, "incident")];
    let parts =
        Vec::from_iter(counts.into_iter().filter(|(count, _)| *count > 0).map(|(count, it)| counted(count, it)));
    if parts.is_empty() { String::new() } else { format!(" ({})", parts.join(", ")) }
}

/// Returns a line below the headline of a verdict.
pub(crate) fn row(label: &str, text: impl std::fmt::Display) -> Row {
    Row::labelled(Some(Tone::Label), label, 8, text)
}
