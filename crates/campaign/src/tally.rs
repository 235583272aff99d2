//! What a search adds to the report of its campaign. The campaign only renders these values.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::Serialize;
use sim::Annex;

use crate::fields::Fields;
use crate::health_check::HealthCheck;
use crate::points::{SweptPoint, UntestedValues};

/// The share of a search in one report. The defaults add nothing.
pub trait Tally: CloneTally + Send + Sync {
    /// Takes the [verdicts](crate::Verdicts::annex) on the next run.
    fn add_run(&mut self, _: &Annex) {}

    /// Returns its state for the file of a shard.
    fn to_shard(&self) -> Fields {
        Fields::default()
    }

    /// Takes the [state](Self::to_shard) of a shard.
    ///
    /// # Errors
    /// Fails if the file is damaged.
    fn add_shard(&mut self, _: &Fields) -> serde_json::Result<()> {
        Ok(())
    }

    /// Returns the fields that it adds to its scenario in the JSON report.
    fn to_report(&self) -> Fields {
        Fields::default()
    }

    /// Returns the number of runs with overlapping requests. Judges make them, so the campaign does not see them.
    fn overlapped_runs(&self) -> u64 {
        0
    }

    /// Describes the first round from what the search has [tried](crate::search::Planner::tried), if it has such a round.
    fn first_round(&self, _: &[SweptPoint], _: &UntestedValues) -> Option<FirstRound> {
        None
    }

    /// Returns what the report says for it.
    fn summary(&self, _: &Totals) -> Summary {
        Summary::default()
    }

    /// Returns the gaps with a subject that its summary can have. A user can accept them before any campaign.
    fn possible_gaps(&self) -> Vec<Gap> {
        Vec::new()
    }

    /// Whether the runs so far would have shown one of its gaps, so that an acceptance is out of date if they have not.
    fn would_show(&self, _check: &str, _subject: Option<&str>) -> bool {
        false
    }
}

/// Lets a report be cloned. Each tally with [`Clone`] has it.
pub trait CloneTally {
    /// Returns a clone.
    fn boxed(&self) -> Box<dyn Tally>;
}

/// What the campaign has counted by itself.
pub struct Totals {
    /// The number of seeds.
    pub seeds: u64,
    /// The number of all runs with its noun, such as `40 seeds`.
    pub runs: String,
    /// The facts and labels that some seed has reported.
    pub counts: BTreeMap<&'static str, LabelTotal>,
    /// Whether a run has failed.
    pub has_failure: bool,
    /// Whether a run has a failure that the scenario does not accept.
    pub has_new_failure: bool,
    /// Whether a model or a check of the user has judged any data.
    pub has_data_checker: bool,
    /// Only a campaign in which the search has [begun](crate::search::Search::begin) has one.
    pub search: Option<SearchState>,
}

/// How far a search has come.
#[derive(Clone, Copy)]
pub struct SearchState {
    /// Whether it has tried each fault of its first round.
    pub has_finished_first_round: bool,
    /// Whether it has found [nothing to disturb](crate::search::Progress::lacks_targets).
    pub lacks_targets: bool,
}

/// The pairs of a point and a fault that a search tries before all others.
#[derive(Clone, Debug, Serialize)]
pub struct FirstRound {
    /// A sentence about them.
    pub line: String,
    /// The number of those that it has tried.
    pub tried: usize,
    /// The number of all.
    pub known: usize,
}

/// The occurrences of one fact or label.
#[derive(Clone, Copy, Default)]
pub struct LabelTotal {
    /// In all seeds together.
    pub total: u64,
    /// In the median seed.
    pub median: u64,
}

/// The words and values that a search has for a report.
#[derive(Default)]
pub struct Summary {
    /// What has held if no run has failed, in place of the promises of the properties.
    pub held: Option<String>,
    /// The lines that each summary prints.
    pub notes: Vec<String>,
    /// What the campaign has failed to test.
    pub gaps: Vec<Gap>,
    /// What a longer campaign would try.
    pub untried: Vec<String>,
    /// A sentence about what no longer campaign would try.
    pub out_of_reach: Option<String>,
    /// The [requests](crate::Verdicts::request) that faults have disturbed.
    pub requests: BTreeSet<String>,
}

/// Something that the user takes as tested, and that is not.
pub struct Gap {
    /// Its kind, which has the advice.
    pub check: HealthCheck,
    /// What it is about, if the user accepts each such gap separately.
    pub subject: Option<String>,
    /// What the campaign has seen.
    pub seen: String,
}

/// The tally of a search that adds nothing.
#[derive(Clone)]
pub(crate) struct NoTally;

impl Tally for NoTally {}

impl Totals {
    /// Returns the occurrences of a fact or label.
    pub fn count(&self, label: &str) -> LabelTotal {
        self.counts.get(label).copied().unwrap_or_default()
    }
}

impl<T: Tally + Clone + 'static> CloneTally for T {
    fn boxed(&self) -> Box<dyn Tally> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn Tally> {
    fn clone(&self) -> Box<dyn Tally> {
        (**self).boxed()
    }
}

impl fmt::Debug for dyn Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tally").finish_non_exhaustive()
    }
}
