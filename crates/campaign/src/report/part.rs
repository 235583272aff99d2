//! The results of one shard as data, and their sum.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sim::sweep::is_variant;
use sim::{Digest, FaultKind, Hex, Learned};

use super::coverage::Reached;
use super::health::Signs;
use super::ignored::Ignored;
use super::incidents::Incidents;
use super::median_seed::SeedFigures;
use super::swept::Swept;
use super::{Behaviours, Count, FaultTotal, HarnessError, Recoveries, Report, Undecided, Unrecoverable};
use crate::stored::StoredCase;

/// The results of one shard for one scenario. [`Campaign::merge`](crate::Campaign::merge) adds them up. Only the same version of this crate
/// can read the serialized form.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ShardReport {
    /// The number of seeds.
    pub seeds: u64,
    /// The hash of all runs.
    pub digest: Hex,
    events: u64,
    virtual_time: Duration,
    wall_time: Duration,
    counts: BTreeMap<String, Count>,
    faults: BTreeMap<FaultKind, FaultTotal>,
    properties: BTreeMap<String, u64>,
    recoveries: BTreeMap<String, Recoveries>,
    undecided: Option<Undecided>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) abandoned: Option<Undecided>,
    /// [`Unrecoverable`] has a static reason, so it cannot be read from a file.
    unrecoverable: Option<Undecided>,
    error: Option<HarnessError>,
    reached: Reached,
    signs: Signs,
    ignored: Ignored,
    behaviours: Behaviours,
    figures: SeedFigures,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    swept: Option<Swept>,
    incidents: Incidents,
    /// The first run without a failure, and one run of each finding.
    pub(crate) samples: Vec<Sample>,
}

/// A run that the merge repeats. This gives it the case of a failure, and shows whether it has the same code as the shard.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Sample {
    pub(crate) index: u64,
    pub(crate) digest: Hex,
    /// The signature of a failure, and the number of seeds with this failure.
    pub(crate) failure: Option<(String, u64)>,
    #[serde(default, skip_serializing_if = "Learned::is_empty")]
    pub(crate) learned: Learned,
    /// The date for which `today` has stood, if the scenario uses it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) today_s: Option<u64>,
    /// The case of a variant, to which no seed expands.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) variant: Option<Box<StoredCase>>,
}

impl ShardReport {
    /// Lets the merge repeat the samples at the date for which `today` has stood in this shard.
    #[cfg(feature = "cli")]
    pub(crate) fn with_today(mut self, spec: &sim::Spec) -> ShardReport {
        self.samples.iter_mut().for_each(|sample| sample.today_s = crate::environment::date::today_of(spec));
        self
    }
}

impl Report {
    /// Returns the results as the part of a larger campaign.
    pub fn part(&self) -> ShardReport {
        let failures = self.findings().into_iter().map(|(failed, _)| Sample {
            index: failed.index,
            digest: Hex(failed.failure.digest.as_u64()),
            failure: Some((failed.failure.finding.signature.clone(), failed.hits)),
            learned: failed.failure.stored.case.learned.clone(),
            today_s: None,
            variant: is_variant(&failed.failure.stored.case).then(|| failed.failure.stored.clone()),
        });
        let unrecoverable =
            |Unrecoverable { runs, seed, index, reason }| Undecided { runs, seed, index, reason: reason.into() };
        let mut incidents = self.incidents.clone();
        incidents.tally = self.tally.to_shard();
        ShardReport {
            seeds: self.seeds,
            digest: Hex(self.digest.as_u64()),
            events: self.events,
            virtual_time: self.virtual_time,
            wall_time: self.wall_time,
            counts: owned(&self.counts),
            faults: self.faults.clone(),
            properties: owned(&self.properties),
            recoveries: owned(&self.recoveries),
            undecided: self.undecided.clone(),
            abandoned: self.abandoned.clone(),
            unrecoverable: self.unrecoverable.map(unrecoverable),
            error: self.error.clone(),
            reached: self.coverage.reached(),
            signs: self.health_data.signs,
            ignored: self.health_data.ignored.clone(),
            behaviours: self.behaviours.clone(),
            figures: self.figures.clone(),
            swept: self.swept.clone(),
            incidents,
            samples: self.first_passed.iter().take(1).cloned().chain(failures).collect(),
        }
    }

    /// Adds all results of a part except its failures.
    pub(crate) fn add_totals(&mut self, part: &ShardReport) {
        self.seeds += part.seeds;
        self.events += part.events;
        self.virtual_time += part.virtual_time;
        self.wall_time += part.wall_time;
        self.digest = Digest::from_u64(self.digest.as_u64().wrapping_add(part.digest.0));
        add_all(&mut self.counts, &part.counts, Count::merge);
        add_all(&mut self.properties, &part.properties, |sum, times| *sum += times);
        add_all(&mut self.recoveries, &part.recoveries, Recoveries::merge);
        part.faults.iter().for_each(|(kind, total)| self.faults.entry(*kind).or_default().add(*total));
        self.coverage.merge(&part.reached, self.seeds);
        self.health_data.signs.merge(part.signs);
        self.health_data.ignored.merge(&part.ignored);
        self.behaviours.merge(&part.behaviours);
        self.figures.merge(&part.figures);
        self.incidents.merge(part.incidents.clone());
        if let Err(error) = self.tally.add_shard(&part.incidents.tally) {
            self.divergences.push(format!("a shard has totals that this program cannot read: {error}"));
        }
        match (&mut self.swept, &part.swept) {
            (Some(own), Some(other)) => own.merge(other),
            (own, other) => *own = own.take().or_else(|| other.clone()),
        }
        self.error = self.error.take().into_iter().chain(part.error.clone()).min_by_key(|error| error.seed);
        self.add_stuck(part);
    }

    /// Adds the undecided and the unrecoverable runs. The lowest seed of each stays.
    fn add_stuck(&mut self, part: &ShardReport) {
        self.undecided = Undecided::sum(self.undecided.take(), part.undecided.clone());
        self.abandoned = Undecided::sum(self.abandoned.take(), part.abandoned.clone());
        if let Some(Undecided { runs, seed, index, reason }) = &part.unrecoverable {
            let runs = runs + self.unrecoverable.map_or(0, |own| own.runs);
            let added = || Unrecoverable { runs, seed: *seed, index: *index, reason: reason.clone().leak() };
            let first = self.unrecoverable.filter(|own| own.index < *index).unwrap_or_else(added);
            self.unrecoverable = Some(Unrecoverable { runs, ..first });
        }
    }
}

fn owned<T: Clone>(values: &BTreeMap<&'static str, T>) -> BTreeMap<String, T> {
    BTreeMap::from_iter(values.iter().map(|(name, value)| ((*name).to_owned(), value.clone())))
}

/// Adds values by their names. The names in a report are static, so each one leaks once.
fn add_all<T: Clone>(sums: &mut BTreeMap<&'static str, T>, values: &BTreeMap<String, T>, add: impl Fn(&mut T, &T)) {
    for (name, value) in values {
        match sums.get_mut(name.as_str()) {
            Some(sum) => add(sum, value),
            None => drop(sums.insert(name.clone().leak(), value.clone())),
        }
    }
}
