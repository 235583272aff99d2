//! The systematic search of a state machine: each single fault at each distinct step of a short run, and then pairs of faults.
//!
//! A seed injects dozens of faults at random times, and one of them often repairs or hides what another has broken. Here a fault meets
//! a healthy cluster at each kind of step, however short or rare that step is.
//!
//! 1. A *baseline* is the case of a seed with a small cluster, few operations, and no fault.
//! 2. Each fault is injected at the first step of each kind in its run.
//! 3. A run with one fault has further kinds of step, such as those of a recovery. Each of these gets each fault as a second one.
//! 4. The next baseline has other knobs.

mod faults;
mod steps;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sim::{Case, End, Expansion, Item, Outcome, Record, Seed, Spec, Time, content_hash};

use self::faults::Catalogue;
use self::steps::NewSteps;
use crate::errors::without_faults;
use crate::quantity::{Quantity, counted};

/// The smallest cluster whose majorities differ.
const NODES: u16 = 3;
const OPERATIONS: u32 = 8;
/// The time until the heal. It leaves room for two long faults.
const SAFETY: Duration = Duration::from_secs(2);

/// The estimated cost of a traced event, in untraced events.
const TRACE_COST: u64 = 8;

/// Runs a case with a trace. Returns none after an error, or if the time is over.
pub(crate) type TracedRun<'a> = dyn Fn(&Case, &mut dyn FnMut(&Record)) -> Option<Outcome> + 'a;

/// The runs of a search, in their order.
#[derive(Default)]
pub(crate) struct Trials {
    baselines: Vec<Case>,
    /// The position of the baseline, and up to two faults.
    trials: Vec<(usize, Vec<Item>)>,
    /// The estimated events of all trials, and of the traced runs that have found their steps.
    events: u64,
}

/// How far a search has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct FaultCoverage {
    /// The baselines that it has begun, and their single faults.
    short_runs: u64,
    known_single_faults: u64,
    /// The trials that have run.
    single_faults: u64,
    pairs: u64,
    /// Those of them that have ended without a verdict.
    undecided: u64,
}

impl Trials {
    /// Plans trials until they have about this number of events. Only the single faults of the first baseline can exceed it.
    pub(crate) fn plan(
        spec: &Spec,
        expansion: &Expansion,
        seeds: impl Iterator<Item = Seed>,
        run: &TracedRun<'_>,
        events_max: u64,
    ) -> Trials {
        let (mut trials, short) = (Trials::default(), shortened(spec));
        let catalogue = Catalogue::of(&short, expansion);
        for seed in seeds {
            let mut baseline = without_faults(spec, &short.expand(seed, expansion));
            baseline.mode.is_systematic = true;
            if !trials.add_baseline(&baseline, &catalogue, run, events_max) {
                break;
            }
        }
        trials
    }

    /// Plans the trials of one baseline. Returns whether the budget allows another baseline.
    fn add_baseline(&mut self, baseline: &Case, catalogue: &Catalogue, run: &TracedRun<'_>, events_max: u64) -> bool {
        let mut seen = BTreeSet::new();
        let mut faults_after = |first: &[Item]| {
            let from = first.first().map_or(Time::ZERO, |item| item.when.time);
            let mut steps = NewSteps::new(&mut seen, from..baseline.plan.heal.at_ns);
            // After an error or a timeout, the whole budget counts as spent, so that planning stops.
            let Some(outcome) = run(&with_faults(baseline, first), &mut |record| steps.take(record)) else {
                return (events_max, Vec::new());
            };
            // Further faults would only repeat the end of a run that does not pass.
            let steps = if outcome.end == End::Passed { steps.finish() } else { Vec::new() };
            (outcome.events, Vec::from_iter(steps.iter().flat_map(|step| catalogue.at(step, baseline))))
        };
        let (position, (events, mut singles)) = (self.baselines.len(), faults_after(&[]));
        self.events += events * (TRACE_COST + 1 + singles.len() as u64);
        if position > 0 && self.events > events_max {
            return false;
        }
        self.baselines.push(baseline.clone());
        self.trials.push((position, Vec::new()));
        self.trials.extend(singles.iter().map(|item| (position, vec![item.clone()])));
        // The budget seldom covers all single faults, and adjacent ones lead to the same steps. So the hash shuffles them.
        singles.sort_by_cached_key(content_hash);
        // The limit on pairs leaves budget for baselines with other knobs.
        let end = self.trials.len() + singles.len();
        for first in &singles {
            if self.trials.len() >= end || self.events >= events_max {
                break;
            }
            let (events, seconds) = faults_after(std::slice::from_ref(first));
            let room = ((events_max - self.events) / events.max(1)) as usize;
            self.events += events * (TRACE_COST + seconds.len().min(room) as u64);
            self.trials.extend(seconds.into_iter().take(room).map(|second| (position, vec![first.clone(), second])));
        }
        !singles.is_empty() && self.events < events_max
    }

    pub(crate) fn len(&self) -> u64 {
        self.trials.len() as u64
    }

    /// Describes the first `count` trials.
    pub(crate) fn coverage(&self, count: u64, undecided: u64) -> FaultCoverage {
        let done = &self.trials[..count as usize];
        let with =
            |trials: &[(usize, Vec<Item>)], faults| trials.iter().filter(|it| it.1.len() == faults).count() as u64;
        let short_runs = with(done, 0);
        let begun = self.trials.partition_point(|(baseline, _)| (*baseline as u64) < short_runs);
        let known_single_faults = with(&self.trials[..begun], 1);
        FaultCoverage { short_runs, known_single_faults, single_faults: with(done, 1), pairs: with(done, 2), undecided }
    }

    pub(crate) fn case(&self, index: u64) -> Case {
        let (baseline, faults) = &self.trials[index as usize];
        with_faults(&self.baselines[*baseline], faults)
    }
}

impl FaultCoverage {
    pub(crate) fn runs(&self) -> u64 {
        self.short_runs + self.single_faults + self.pairs
    }

    /// Adds the search of another scenario.
    #[cfg(feature = "cli")]
    pub(crate) fn plus(self, other: FaultCoverage) -> FaultCoverage {
        FaultCoverage {
            short_runs: self.short_runs + other.short_runs,
            known_single_faults: self.known_single_faults + other.known_single_faults,
            single_faults: self.single_faults + other.single_faults,
            pairs: self.pairs + other.pairs,
            undecided: self.undecided + other.undecided,
        }
    }

    /// For example `all 412 single faults and 380 pairs in 2 short runs`. Returns none if it has tried no fault.
    pub(crate) fn text(&self) -> Option<String> {
        let FaultCoverage { short_runs, known_single_faults: known, single_faults, pairs, undecided } = *self;
        let share = if single_faults == known { "all".to_owned() } else { format!("{} of", Quantity(single_faults)) };
        let pairs = if pairs > 0 { format!(" and {}", counted(pairs, "pair")) } else { String::new() };
        let doubt = if undecided > 0 { format!(" ({} undecided)", Quantity(undecided)) } else { String::new() };
        (single_faults > 0).then(|| {
            format!("{share} {}{pairs} in {}{doubt}", counted(known, "single fault"), counted(short_runs, "short run"))
        })
    }
}

/// Narrows the ranges of a scenario to those of a short run.
fn shortened(spec: &Spec) -> Spec {
    fn nearest<T: Ord + Copy>(wanted: T, range: &RangeInclusive<T>) -> RangeInclusive<T> {
        let value = wanted.clamp(*range.start(), *range.end());
        value..=value
    }
    Spec {
        nodes: nearest(NODES, &spec.nodes),
        operations: nearest(OPERATIONS, &spec.operations),
        safety: nearest(SAFETY, &spec.safety),
        ..spec.clone()
    }
}

fn with_faults(baseline: &Case, faults: &[Item]) -> Case {
    let mut case = baseline.clone();
    faults.iter().for_each(|fault| _ = case.plan.append(fault.clone()));
    case
}
