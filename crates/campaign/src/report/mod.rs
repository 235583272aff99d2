//! The merged results of one scenario. Runs are added in the order of their seeds, so the report does not depend on the
//! number of threads.

mod behaviours;
pub(crate) mod choices;
pub(crate) mod coverage;
mod dense;
pub(crate) mod extent;
mod findings;
pub(crate) mod gaps;
mod health;
mod histogram;
mod ignored;
pub(crate) mod incidents;
pub(crate) mod labels;
pub(crate) mod median_seed;
mod part;
pub(crate) mod recovery;
pub(crate) mod silence;
mod summary;
pub(crate) mod swept;
mod warning;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sim::{Annex, Digest, End, Expansion, FaultKind, Hex, Outcome, Seed, UNANSWERED, mix};

pub use self::behaviours::Behaviours;
use self::coverage::Coverage;
pub use self::coverage::{GoalState, GoalTotal, Sought};
use self::dense::Dense;
pub use self::health::HEALTH_SEEDS;
use self::health::{HealthData, Signs};
use self::histogram::Histogram;
use self::incidents::Incidents;
use self::median_seed::SeedFigures;
pub(crate) use self::part::Sample;
pub use self::part::ShardReport;
pub use self::recovery::{Closest, Recoveries};
use self::swept::Swept;
pub use self::warning::Warning;
use crate::health_check::HealthCheck;
use crate::run::Failure;
use crate::scenario::Scenario;
use crate::search::{Proposal, Survey};
use crate::tally::Tally;
use crate::triage::Acceptance;

/// The most passing seeds that a campaign runs twice.
const PASSED_SAMPLES: usize = 3;

/// The results of a campaign for one scenario.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Report {
    /// The name of the scenario.
    pub scenario: String,
    /// The number of seeds.
    pub seeds: u64,
    /// The number of events.
    pub events: u64,
    /// The total virtual time.
    pub virtual_time: Duration,
    /// The wall time of the campaign.
    pub wall_time: Duration,
    /// The hash of all runs. It is a sum, so the digests of shards add up to it.
    pub digest: Digest,
    /// Facts, operations and reached labels, by name.
    pub counts: BTreeMap<&'static str, Count>,
    /// The numbers of each fault kind.
    pub faults: BTreeMap<FaultKind, FaultTotal>,
    /// The number of evaluations of each property, without the ignored ones.
    pub properties: BTreeMap<&'static str, u64>,
    /// The signatures of the ignored properties.
    pub ignored_properties: BTreeSet<String>,
    /// The recovery times of each liveness property, from all runs with full progress.
    pub recoveries: BTreeMap<&'static str, Recoveries>,
    /// The failures, each with its lowest seed. Failures with the same signature and explanation are merged. Those of servers are merged
    /// by their symptoms, messages and faults, and the one with the cheapest run stays.
    pub failures: Vec<Failed>,
    /// Runs without progress for which it is unknown whether progress was possible.
    pub undecided: Option<Undecided>,
    /// Runs without progress for which no progress was possible.
    pub unrecoverable: Option<Unrecoverable>,
    /// An error of the harness. The report ends with the seed before it.
    pub error: Option<HarnessError>,
    /// The behaviours of the fresh seeds.
    pub behaviours: Behaviours,
    /// One sentence for each run of a shard that differed in the merge.
    pub divergences: Vec<String>,
    /// The number of seeds that no shard of a merge has.
    pub missing_seeds: u64,
    /// The seeds that took too long. They are in no other field.
    pub(crate) abandoned: Option<Undecided>,
    /// A seed that failed while idle cores helped, and not alone.
    pub(crate) unrepeated: Option<sim::Hex>,
    /// The first fresh seeds without a failure. A merge keeps only those that ran differently.
    pub(crate) first_passed: Vec<Sample>,
    /// Only a campaign with a sweep has it.
    pub(crate) swept: Option<Swept>,
    pub(crate) dense: Dense,
    pub(crate) incidents: Incidents,
    pub(crate) tally: Box<dyn Tally>,
    figures: SeedFigures,
    pub(crate) coverage: Coverage,
    pub(crate) health_data: HealthData,
}

/// The number of occurrences of a fact, operation or label.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Count {
    /// The total over all seeds.
    pub total: u64,
    /// The number of seeds with at least one.
    pub seeds: u64,
    /// The number of seeds for each count above zero.
    by_count: Histogram,
}

/// The numbers of one fault kind.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FaultTotal {
    /// The number of faults that struck.
    pub fired: u64,
    /// The number of faults withheld by the survival budget.
    pub withheld: u64,
    /// The number of seeds with at least one.
    pub seeds: u64,
    /// The number of seeds without this kind.
    pub off: u64,
}

/// A failure and its frequency.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Failed {
    /// The failure with the lowest seed.
    pub failure: Failure,
    /// Its seed.
    pub seed: Seed,
    /// The index of this seed in the campaign.
    pub index: u64,
    /// The number of failed runs.
    pub hits: u64,
}

/// An error of the harness that ended a campaign.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HarnessError {
    /// The scenario.
    pub scenario: String,
    /// The seed.
    pub seed: Seed,
    /// The error message.
    pub reason: String,
    /// Whether it is a mistake in the test or the scenario file.
    pub is_mistake: bool,
}

/// Runs for which it is unknown whether progress was possible.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Undecided {
    /// The number of runs.
    pub runs: u64,
    /// The seed of the first one.
    pub seed: Seed,
    /// The index of this seed in the campaign.
    pub index: u64,
    /// The reason of the first one.
    pub reason: String,
}

/// Unrecoverable runs: they made no progress, and none was possible.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Unrecoverable {
    /// The number of runs.
    pub runs: u64,
    /// The seed of the first one.
    pub seed: Seed,
    /// The index of this seed in the campaign.
    pub index: u64,
    /// The reason of the first one.
    pub reason: &'static str,
}

/// The result of one run.
pub(crate) struct Run {
    pub(crate) index: u64,
    pub(crate) seed: Seed,
    /// Whether the case is that of the seed, and no variant.
    pub(crate) is_fresh: bool,
    /// The possible fault kinds of this seed.
    pub(crate) kinds: Vec<FaultKind>,
    pub(crate) outcome: Outcome,
    pub(crate) failure: Option<Failure>,
    /// The other parts of the run that have failed.
    pub(crate) further: Vec<Failure>,
    pub(crate) incidents: Incidents,
    /// What it adds to the tally.
    pub(crate) verdicts: Annex,
    /// What it tells a search, and the proposal that it has run.
    pub(crate) survey: Option<Survey>,
    pub(crate) proposal: Option<Proposal>,
}

impl Report {
    /// Creates an empty report.
    pub(crate) fn new(scenario: &Scenario, expansion: &Expansion, allowed: &[HealthCheck]) -> Report {
        Report {
            scenario: scenario.name().to_owned(),
            seeds: 0,
            events: 0,
            virtual_time: Duration::ZERO,
            wall_time: Duration::ZERO,
            digest: Digest::from_u64(0),
            counts: BTreeMap::new(),
            faults: BTreeMap::new(),
            properties: BTreeMap::new(),
            ignored_properties: BTreeSet::new(),
            recoveries: BTreeMap::new(),
            failures: Vec::new(),
            undecided: None,
            unrecoverable: None,
            error: None,
            behaviours: Behaviours::default(),
            divergences: Vec::new(),
            abandoned: None,
            unrepeated: None,
            missing_seeds: 0,
            first_passed: Vec::new(),
            swept: None,
            dense: Dense::default(),
            incidents: Incidents::default(),
            tally: scenario.search().tally(),
            figures: SeedFigures::default(),
            coverage: Coverage::new(scenario.spec(), &scenario.expected, expansion),
            health_data: HealthData::new(scenario, expansion, allowed),
        }
    }

    /// Returns the median count of `name` over all seeds.
    pub fn median(&self, name: &str) -> u64 {
        self.counts.get(name).map_or(0, |count| count.median(self.seeds))
    }

    /// Returns the total count of `name`.
    pub(crate) fn total(&self, name: &str) -> u64 {
        self.counts.get(name).map_or(0, |count| count.total)
    }

    /// Returns the number of operations with an answer. A rejection is none.
    pub(crate) fn answered(&self) -> u64 {
        self.total("responded").saturating_sub(self.total(UNANSWERED))
    }

    /// Returns the number of seeds and variants.
    pub(crate) fn runs(&self) -> u64 {
        self.seeds + self.dense.runs() + self.swept.as_ref().map_or(0, |swept| swept.variants)
    }

    /// Returns that number with its noun, such as `40 seeds`.
    pub(crate) fn all_runs(&self) -> String {
        format!("{} {}", self.runs(), if self.runs() == self.seeds { "seeds" } else { "runs" })
    }

    /// Returns the number of seeds with a failure, without the variants.
    pub(crate) fn failed_seeds(&self) -> u64 {
        let failed: u64 = self.failures.iter().map(|failed| failed.hits).sum();
        failed.saturating_sub(self.dense.failed + self.swept.as_ref().map_or(0, |swept| swept.failed))
    }

    /// Returns the number of seeds that took too long.
    pub(crate) fn abandoned_seeds(&self) -> u64 {
        self.abandoned.as_ref().map_or(0, |abandoned| abandoned.runs)
    }

    /// Returns the undecided runs together with the abandoned ones.
    pub(crate) fn without_verdict(&self) -> Option<Undecided> {
        // A spin loop has its incident. But a campaign in which most runs spin has tested little.
        let spun: u64 = self.incidents.all().iter().filter(|seen| seen.error.is_spin()).map(|seen| seen.runs).sum();
        let undecided = self.undecided.clone().filter(|it| it.runs > spun || 2 * spun > self.runs());
        Undecided::sum(undecided, self.abandoned.clone())
    }

    /// Returns the failures that the scenario accepts, each with the name and the reason of its known failure.
    pub(crate) fn accepted(&self) -> impl Iterator<Item = (&Acceptance, &Failed)> {
        self.failures.iter().filter_map(|failed| Some((failed.failure.accepted.as_ref()?, failed)))
    }

    /// Returns all other failures.
    pub(crate) fn unaccepted(&self) -> impl Iterator<Item = &Failed> {
        self.failures.iter().filter(|failed| failed.failure.accepted.is_none())
    }

    /// Returns the coverage goals: those of the scenario first, then the possible fault kinds.
    pub fn goals(&self) -> impl Iterator<Item = &GoalTotal> {
        self.coverage.goals()
    }

    /// Returns missed goals and outdated exemptions. A kind of fault that depends on the traffic, such as `queue_overflow`, counts only if
    /// the scenario declares its goal, or if the campaign has injected no fault at all.
    pub fn misses(&self) -> impl Iterator<Item = &GoalTotal> {
        self.demanded_goals().filter(|goal| goal.state.is_miss())
    }

    pub(crate) fn demanded_goals(&self) -> impl Iterator<Item = &GoalTotal> {
        self.goals().filter(|goal| !self.coverage.is_optional(goal))
    }

    /// Describes a goal. For a missed fault kind it adds the number of withheld faults.
    pub(crate) fn describe(&self, goal: &GoalTotal) -> String {
        let total = goal.sought.fault().and_then(|kind| self.faults.get(&kind));
        match (goal.state, total.map_or(0, |total| total.withheld)) {
            (GoalState::Missed, withheld @ 1..) => {
                format!(
                    "{goal}; it was due {withheld} times and always withheld: allow it in a `Survival`, or exclude it"
                )
            }
            _ => goal.to_string(),
        }
    }

    /// Adds the next run.
    pub(crate) fn take(&mut self, run: Run) {
        let Run { index, seed, is_fresh, kinds, outcome, failure, further, incidents, verdicts, .. } = run;
        self.incidents.merge(incidents);
        self.tally.add_run(&verdicts);
        self.seeds += 1;
        self.events += outcome.events;
        self.virtual_time += outcome.time.as_duration();
        self.digest = Digest::from_u64(self.digest.as_u64().wrapping_add(mix(outcome.digest.as_u64(), index)));
        // A fact and a label can have the same name, and the seed must count once.
        let facts = outcome.counts.keys().filter(|name| !outcome.reached.contains_key(**name));
        for label in facts.chain(outcome.reached.keys()) {
            let times = [&outcome.counts, &outcome.reached].into_iter().filter_map(|seen| seen.get(label)).sum();
            self.counts.entry(label).or_default().add(times);
        }
        for (kind, count) in &outcome.faults {
            let (seeds, off) = (u64::from(count.fired > 0), u64::from(!kinds.contains(kind)));
            self.faults.entry(*kind).or_default().add(FaultTotal {
                fired: count.fired,
                withheld: count.withheld,
                seeds,
                off,
            });
        }
        for evaluated in &outcome.properties {
            *self.properties.entry(evaluated.property).or_default() += evaluated.times;
        }
        for recovery in &outcome.recoveries {
            Recoveries::take(&mut self.recoveries, recovery, seed, index);
        }
        self.dense.take_seed(&outcome);
        self.figures.take(&outcome);
        self.coverage.take(&outcome, self.seeds);
        self.health_data.signs.merge(Signs::of(&outcome));
        self.health_data.ignored.take(&outcome);
        if is_fresh {
            self.behaviours.add(index, &outcome);
        }
        match outcome.end {
            End::Unrecoverable(reason) => {
                self.unrecoverable.get_or_insert(Unrecoverable { runs: 0, seed, index, reason }).runs += 1;
            }
            End::Undecided(ref reason) => {
                self.undecided.get_or_insert(Undecided { runs: 0, seed, index, reason: reason.clone() }).runs += 1;
            }
            End::Passed | End::Failed(_) => {}
        }
        match failure {
            Some(failure) => self.take_failure(failure, index, 1),
            None if is_fresh && self.first_passed.len() < PASSED_SAMPLES => {
                let (digest, learned) = (Hex(outcome.digest.as_u64()), outcome.learned.clone());
                self.first_passed.push(Sample { index, digest, failure: None, learned, today_s: None, variant: None });
            }
            None => {}
        }
        further.into_iter().for_each(|failure| self.take_failure(failure, index, 1));
    }

    /// Adds the next variant of a sweep. It is no sample of the scenario's seeds, so it enters none of their figures.
    pub(crate) fn take_variant(
        &mut self,
        Run { index, seed, outcome, failure, incidents, verdicts, .. }: Run,
        variant: &Proposal,
    ) {
        self.incidents.merge(incidents);
        self.tally.add_run(&verdicts);
        // A pair counts its own runs.
        if variant.case.mode.overlap.is_none() {
            self.swept.get_or_insert_default().take(&variant.case, &outcome, failure.as_ref());
        }
        if let End::Undecided(reason) = &outcome.end {
            let reason = format!("{reason}, {}", variant.place);
            self.undecided.get_or_insert(Undecided { runs: 0, seed, index, reason }).runs += 1;
        }
        if let Some(failure) = failure {
            self.take_failure(failure, index, 1);
        }
    }
}

impl Undecided {
    /// Adds up the runs. The lowest seed stays.
    pub(crate) fn sum(one: Option<Undecided>, other: Option<Undecided>) -> Option<Undecided> {
        let runs = one.iter().chain(&other).map(|part| part.runs).sum();
        one.into_iter().chain(other).min_by_key(|part| part.index).map(|first| Undecided { runs, ..first })
    }
}

impl FaultTotal {
    fn add(&mut self, FaultTotal { fired, withheld, seeds, off }: FaultTotal) {
        self.fired += fired;
        self.withheld += withheld;
        self.seeds += seeds;
        self.off += off;
    }
}

impl Count {
    fn add(&mut self, times: u64) {
        if times > 0 {
            self.total += times;
            self.seeds += 1;
            self.by_count.add(times);
        }
    }

    fn merge(&mut self, Count { total, seeds, by_count }: &Count) {
        self.total += total;
        self.seeds += seeds;
        self.by_count.merge(by_count);
    }

    /// Returns the lower median over `seeds` seeds, including those with a count of zero.
    fn median(&self, seeds: u64) -> u64 {
        match seeds.div_ceil(2).saturating_sub(seeds - self.seeds) {
            0 => 0,
            rank => self.by_count.at_rank(rank).unwrap_or(0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count(counts: &[u64]) -> Count {
        let mut count = Count::default();
        counts.iter().for_each(|times| count.add(*times));
        count
    }

    #[test]
    fn median_includes_seeds_without_an_occurrence() {
        assert_eq!(count(&[5, 1, 9]).median(3), 5);
        assert_eq!(count(&[5, 1, 9]).median(6), 0);
        assert_eq!(count(&[5, 1, 9]).median(5), 1);
        assert_eq!(count(&[]).median(0), 0);
        assert_eq!(count(&[7, 7, 7, 1]).median(4), 7);
    }
}
