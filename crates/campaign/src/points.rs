//! What a search has tried at the points of its runs, and what it has left. Reports store this table, and the next campaign starts from it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sim::sweep::PointClass;

use crate::quantity::in_words;

/// A point in a report.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SweptPoint {
    /// The class of the point.
    pub class: PointClass,
    /// Its name.
    pub point: String,
    /// The number of its occurrences.
    pub seen: u64,
    /// Whether it stands for several requests that Squall cannot tell apart.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ambiguous: bool,
    /// How often each possible fault has struck it.
    pub faults: BTreeMap<String, u64>,
    /// The same for all campaigns before this one, without the faults that never have.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub earlier: BTreeMap<String, u64>,
    /// The faults that the first round of some setting of the knobs still lacks.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unfinished: BTreeSet<String>,
}

/// The values of small knobs that no run with a fault has had.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct UntestedValues(pub BTreeMap<String, BTreeSet<u64>>);

impl SweptPoint {
    /// Whether a fault has struck it, in each setting that needs that.
    pub fn has_had(&self, fault: &str) -> bool {
        self.faults[fault] > 0 && !self.unfinished.contains(fault)
    }

    /// Returns the strikes of a fault in this campaign and in the earlier ones.
    pub fn all_strikes(&self, fault: &str) -> u64 {
        [&self.faults, &self.earlier]
            .into_iter()
            .filter_map(|counts| counts.get(fault))
            .fold(0, |sum, it| it.saturating_add(sum))
    }
}

impl UntestedValues {
    /// Whether each value has been tested.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Takes the knobs of a run with a fault.
    pub fn remove(&mut self, knobs: &BTreeMap<String, u64>) {
        self.retain(|name, value| knobs.get(name) != Some(&value));
    }

    /// Keeps those that another shard has not tested either.
    pub(crate) fn intersect(&mut self, other: &UntestedValues) {
        self.retain(|name, value| other.0.get(name).is_some_and(|values| values.contains(&value)));
    }

    fn retain(&mut self, is_kept: impl Fn(&str, u64) -> bool) {
        self.0.retain(|name, values| {
            values.retain(|value| is_kept(name, *value));
            !values.is_empty()
        });
    }

    /// For example `check = 1 and workers = 2 or 3`.
    pub(crate) fn words(&self) -> String {
        let of_knob = |(name, values): (&String, &BTreeSet<u64>)| {
            format!("{name} = {}", Vec::from_iter(values.iter().map(u64::to_string)).join(" or "))
        };
        in_words(&Vec::from_iter(self.0.iter().map(of_knob)))
    }
}
