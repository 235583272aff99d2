//! The history of one failure over several campaigns, and the clean seeds that its fix owes.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use sim::Seed;
use sim::sweep::is_variant;

use crate::report::silence::RULE_OF_THREE;
use crate::run::Failure;
use crate::stored::{Expect, StoredCase};
use crate::triage::{FailureKey, Similarity, Trigger};

/// The history of a failure. Each report passes it on to the next campaign.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct History {
    pub(crate) key: FailureKey,
    /// What separates the failure from other findings with this key. Without one, it stands for all of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) trigger: Option<Trigger>,
    /// The range of the first campaign with this failure.
    pub(crate) first_seen: String,
    /// A seed with this failure, and its explanation.
    pub(crate) seed: Seed,
    pub(crate) message: String,
    /// The smallest case so far, and its failure. Shrinking can change the explanation.
    pub(crate) case: StoredCase,
    pub(crate) case_key: FailureKey,
    /// The options for which the numbers below hold.
    options: Vec<String>,
    /// The failed seeds and all seeds of each range before the fix. A range that runs again replaces its entry.
    failing: BTreeMap<String, (u64, u64)>,
    /// The clean seeds of each range after the fix.
    clean: BTreeMap<String, u64>,
    /// Whether it comes from a report of an older format, and has not failed since. Its key may be outdated, and its case may pass only
    /// because the rules have changed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_migrated: bool,
}

/// The fresh seeds of one scenario in one campaign.
pub(crate) struct Evidence {
    /// The base with its night. Two campaigns with the same range share their first seeds.
    pub(crate) range: String,
    /// The options for faults and properties. Clean seeds without crashes say nothing about a bug that needs one.
    pub(crate) options: Vec<String>,
    pub(crate) seeds: u64,
    pub(crate) clean: u64,
    /// The clean runs of a campaign with a sweep. Seeds alone say nothing about a bug that only a variant has shown.
    pub(crate) clean_swept: u64,
}

/// A failure of an earlier campaign that neither its case nor a fresh seed shows now.
pub(crate) struct Fixed {
    pub(crate) history: History,
    pub(crate) replay: String,
}

impl History {
    /// Begins the history of a new failure.
    pub(crate) fn new(failure: &Failure, trigger: Option<Trigger>, evidence: &Evidence) -> History {
        History {
            key: failure.key(),
            trigger,
            first_seen: evidence.range.clone(),
            seed: failure.seed(),
            message: failure.finding.message(),
            case: unmarked(failure),
            case_key: failure.key(),
            options: evidence.options.clone(),
            failing: BTreeMap::new(),
            clean: BTreeMap::new(),
            is_migrated: false,
        }
    }

    /// Gives the history the key and the trigger of the finding that continues it.
    pub(crate) fn continued(self, failure: &Failure, trigger: Option<Trigger>) -> History {
        History { key: failure.key(), trigger, ..self }
    }

    /// Whether a finding of this campaign continues the history.
    pub(crate) fn is_of(&self, failure: &Failure, trigger: Option<Trigger>) -> bool {
        failure.compare(&self.key) == Similarity::Same && (self.trigger.is_none() || self.trigger == trigger)
    }

    /// Whether a finding with another trigger is no news. Each night's sweep reaches a bug at further points.
    pub(crate) fn explains(&self, failure: &Failure, trigger: Option<Trigger>) -> bool {
        let may_be_the_same = self.trigger.zip(trigger).is_none_or(|(old, new)| old.may_be(new));
        failure.compare(&self.key) == Similarity::Same && (self.key.names_a_cause() || may_be_the_same)
    }

    /// Whether the bug is still there, by this failure of its case or its seed. The message may differ, as that of a shrunk case does.
    pub(crate) fn persists_in(&self, failure: &Failure) -> bool {
        let errors = self.key.likeliest_error().zip(failure.key().likeliest_error());
        failure.compare(&self.key) >= Similarity::SameProperty
            && failure.accepted.is_none()
            && errors.is_none_or(|(earlier, today)| earlier == today)
    }

    /// Replaces the case by that of this failure.
    pub(crate) fn keep(&mut self, failure: &Failure) {
        (self.case, self.case_key) = (unmarked(failure), failure.key());
    }

    /// Adds a campaign with the bug, in which this number of seeds showed it.
    pub(crate) fn add_failing(&mut self, evidence: &Evidence, hits: u64) {
        self.is_migrated = false;
        if self.options != evidence.options && hits > 0 {
            self.options.clone_from(&evidence.options);
            self.failing.clear();
            self.clean.clear();
        }
        // The fix did not work, so its clean seeds only show that the failure is rarer.
        for (range, seeds) in std::mem::take(&mut self.clean) {
            self.failing.entry(range).or_insert((0, seeds));
        }
        if self.options == evidence.options {
            // A range that runs again with fewer seeds may lose its hits, but they remain true.
            let known = self.failing.entry(evidence.range.clone()).or_default();
            *known = (hits.max(known.0), evidence.seeds.max(known.1));
        }
    }

    /// Adds a campaign after the fix.
    pub(crate) fn add_clean(&mut self, evidence: &Evidence) {
        let clean = if is_variant(&self.case.case) { evidence.clean_swept } else { evidence.clean };
        let clean = if self.options == evidence.options { clean } else { 0 };
        let known = self.clean.entry(evidence.range.clone()).or_default();
        *known = clean.max(*known);
    }

    /// Whether other ranges have proven the fix. A night that is merged again must report it again.
    pub(crate) fn is_closed(&self, evidence: &Evidence) -> bool {
        self.owed_seeds() == 0 && !self.clean.contains_key(&evidence.range)
    }

    /// Returns the failed seeds and all seeds before the fix.
    pub(crate) fn rate(&self) -> (u64, u64) {
        self.failing.values().fold((0, 0), |(all_hits, all_seeds), (hits, seeds)| (all_hits + hits, all_seeds + seeds))
    }

    pub(crate) fn clean_seeds(&self) -> u64 {
        self.clean.values().sum()
    }

    /// Returns the line about a migrated history that this campaign has not seen again.
    #[cfg(feature = "cli")]
    pub(crate) fn unreproduced(&self) -> Option<String> {
        let (signature, seed, clean) = (self.key.signature(), self.seed, self.clean_seeds());
        self.is_migrated.then(|| {
            format!("{signature} of seed {seed} was not reproduced since the upgrade: {clean} seeds have passed")
        })
    }

    pub(crate) fn owed_seeds(&self) -> u64 {
        let (hits, seeds) = self.rate();
        needed_seeds(hits, seeds).saturating_sub(self.clean_seeds())
    }
}

/// The evidence for the fix, in one sentence.
impl fmt::Display for Fixed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ((hits, seeds), clean) = (self.history.rate(), self.history.clean_seeds());
        match self.history.owed_seeds() {
            0 => write!(f, "the fix of {} owes no more seeds", self.history.key.signature())?,
            owed => write!(f, "the fix of {} still owes {owed} clean seeds", self.history.key.signature())?,
        }
        write!(f, ": {hits} of {seeds} seeds failed before it, and {clean} have passed since")
    }
}

/// Returns the case without the mark of a documented failure. Only the corpus may excuse a failure, because a person can remove the mark there.
fn unmarked(failure: &Failure) -> StoredCase {
    let stored = (*failure.stored).clone();
    StoredCase { expect: if failure.is_known() { Expect::Pass } else { stored.expect }, ..stored }
}

/// The unit of the fixed-point numbers below.
const ONE: u128 = 1_000_000;

/// Returns the number of clean seeds for a proof. They rule out the lowest plausible rate for `hits` in `seeds`.
fn needed_seeds(hits: u64, seeds: u64) -> u64 {
    let needed = (u128::from(RULE_OF_THREE) * u128::from(seeds) * ONE).div_ceil(lowest_mean(hits.into()));
    u64::try_from(needed).unwrap_or(u64::MAX)
}

/// Returns the lower bound, at 95 %, on the mean of a Poisson distribution that gave `hits`.
fn lowest_mean(hits: u128) -> u128 {
    if hits <= 1 {
        // This is -ln(0.95). The approximation below is a quarter too low here, and at most 3 % for more hits.
        return 51_293;
    }
    // Wilson and Hilferty: k (1 - 1/9k - z/3√k)³, with z = 1.645.
    let root = ONE - ONE / (9 * hits) - 1_644_854 * ONE / (3 * (hits * ONE * ONE).isqrt());
    hits * root.pow(3) / (ONE * ONE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lowest_mean_is_at_most_three_percent_below_the_tables() {
        // Half of the 5 % quantile of chi-square with 2k degrees of freedom.
        for (hits, exact) in [(1, 51_293), (2, 355_362), (5, 1_970_150), (20, 13_254_652), (50, 38_964_733)] {
            let bound = lowest_mean(hits);
            assert!(bound <= exact + exact / 10_000 && bound >= exact * 97 / 100, "{hits}: {bound}");
        }
    }

    #[test]
    fn single_hit_owes_many_times_its_campaign() {
        assert_eq!([needed_seeds(1, 1_000), needed_seeds(1_000, 1_000)], [58_488, 4]);
    }
}
