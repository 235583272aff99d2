//! The decisive moment of a failed run.
//!
//! A branch repeats a failed run up to some moment. From there on, all random decisions and all planned faults are drawn anew. Before
//! the decisive event few branches fail, and after it most of them do.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;
use std::time::Duration;

use sim::internal::FIRST_OF_BRANCH;
use sim::internal::model::{Action, Item, Onset, Plan};
use sim::{Case, Domain, Hex, ItemOutcome, Outcome, RunOptions, Seed, Spec, Target, Time, Violation, mix};

use super::triage::normalized;
use super::{Memo, RunError, Runs};
use crate::environment::threads::spawn_in;

/// The moments of the first overview, equally spaced in events.
const MOMENTS: usize = 12;

/// The failure rates along a failed run.
pub(crate) struct Likelihood {
    /// The number of branches at each moment.
    pub(crate) branches: u32,
    /// The number of failed branches by the moment at which they begin.
    pub(crate) failed: BTreeMap<Time, u32>,
    /// The shortest interval in which the rate rises significantly.
    pub(crate) rise: Option<(Time, Time)>,
}

/// Runs branches of one failed run.
pub(crate) struct Branches<'a> {
    pub(crate) runs: Runs<'a>,
    pub(crate) case: &'a Case,
    pub(crate) violation: &'a Violation,
    /// The result of the failed run, which tells when its faults struck.
    pub(crate) outcome: &'a Outcome,
    pub(crate) search: Search,
}

/// The effort of a search.
#[derive(Clone, Copy)]
pub(crate) struct Search {
    /// The number of branches at each moment.
    pub(crate) branches: u32,
    /// The number of threads. The result does not depend on it.
    pub(crate) jobs: NonZeroUsize,
}

impl Branches<'_> {
    /// Measures the failure rate along the run, whose events have these times.
    pub(crate) fn search(&self, mut times: Vec<Time>) -> Result<Likelihood, RunError> {
        let text = format!("{}: running branches of {}", self.runs.scenario.name(), self.violation.signature);
        let _phase = self.runs.watchdog.progress().main_phase(text);
        times.dedup();
        let (mut failed, memo) = (BTreeMap::new(), Memo::default());
        let mut rate = |index: usize| -> Result<u32, RunError> {
            if let Some(known) = failed.get(&times[index]) {
                return Ok(*known);
            }
            let count = self.failures_after(times[index], &memo)?;
            failed.insert(times[index], count);
            Ok(count)
        };
        let last = times.len() - 1;
        let overview: Vec<usize> = (0..=MOMENTS).map(|step| last * step / MOMENTS).collect();
        let rates = overview.iter().map(|index| rate(*index)).collect::<Result<Vec<u32>, _>>()?;
        let steepest = (1..overview.len()).max_by_key(|step| rates[*step].saturating_sub(rates[*step - 1]));
        let mut rise = steepest.map(|step| (overview[step - 1], overview[step]));
        rise = rise.filter(|(from, to)| from < to);
        while let Some((from, to)) = rise.filter(|(from, to)| to - from > 1) {
            let middle = (from + to) / 2;
            let [before, between, after] = [rate(from)?, rate(middle)?, rate(to)?];
            let (first, second) = (between.saturating_sub(before), after.saturating_sub(between));
            let (half, from, to) =
                if first > second { ([before, between], from, middle) } else { ([between, after], middle, to) };
            if !self.is_significant(half) {
                break;
            }
            rise = Some((from, to));
        }
        let mut found = None;
        if let Some((from, to)) = rise
            && self.is_significant([rate(from)?, rate(to)?])
        {
            found = Some((times[from], times[to]));
        }
        Ok(Likelihood { branches: self.search.branches, failed, rise: found })
    }

    /// Whether more branches fail after the later moment, by at least four standard deviations.
    fn is_significant(&self, [before, after]: [u32; 2]) -> bool {
        let (count, sum) = (u64::from(self.search.branches), u64::from(before + after));
        let difference = u64::from(after.saturating_sub(before));
        difference * difference * 2 * count > 16 * sum * (2 * count - sum)
    }

    /// Returns the number of failures among the branches that begin after this moment.
    fn failures_after(&self, time: Time, memo: &Memo) -> Result<u32, RunError> {
        let next = AtomicU32::new(0);
        let work = || {
            let mut failed = 0;
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed);
                if number >= self.search.branches {
                    return Ok(failed);
                }
                let branch = self.branch(time, number);
                failed += u32::from(memo.run(|| self.fails(&branch))?);
            }
        };
        thread::scope(|scope| {
            let workers: Vec<_> = (0..self.search.jobs.get()).map(|_| spawn_in(scope, work)).collect();
            workers.into_iter().map(|worker| worker.join().expect("a bug in a run is an error")).sum()
        })
    }

    fn fails(&self, case: &Case) -> Result<bool, RunError> {
        let until_heal = self.ends_before_heal();
        let outcome = self.runs.run_variant(case, RunOptions { until_heal, ..RunOptions::default() })?;
        let Violation { signature, identity, .. } = self.violation;
        let is_same =
            |found: &Violation| found.signature == *signature && normalized(&found.identity) == normalized(identity);
        Ok(outcome.violation().is_some_and(is_same))
    }

    /// Whether the failed run ended before its heal. The branches of other runs need the same heal.
    fn ends_before_heal(&self) -> bool {
        self.outcome.plan_time(self.violation.time) < self.case.plan.heal.at_ns
    }

    /// Returns the case of a branch. All branches end at the same time, shortly after the violation.
    fn branch(&self, begin: Time, number: u32) -> Case {
        let mut case = self.case.clone();
        if self.ends_before_heal() {
            case.plan.heal.at_ns =
                self.outcome.plan_time(self.violation.time) + Duration::from_nanos(self.violation.time.as_nanos() / 8);
        }
        let seed = Hex(mix(case.seed.0, u64::from(number)));
        Redraw { begin, origin: self.outcome.plan_origin(), seed, percent: 100 }.apply(
            case,
            &self.outcome.items,
            self.runs.scenario.spec(),
        )
    }
}

/// A change to a run from some moment on.
pub(crate) struct Redraw {
    /// The last moment of the old run.
    pub(crate) begin: Time,
    /// The moment from which the times of its plan count.
    pub(crate) origin: Time,
    /// The seed of all later random decisions.
    pub(crate) seed: Seed,
    /// The share of later faults to replace, in percent.
    pub(crate) percent: u64,
}

impl Redraw {
    /// Changes a case whose plan had these outcomes.
    pub(crate) fn apply(&self, mut case: Case, outcomes: &[ItemOutcome], spec: &Spec) -> Case {
        let Redraw { begin, origin, seed, percent } = *self;
        let is_replaced = |item: &Item| mix(seed.0, u64::from(item.id)) % 100 < percent;
        let mut has_struck =
            outcomes.iter().map(|outcome| matches!(outcome, ItemOutcome::Fired(time) if *time <= begin));
        let mut plan = Plan::decode(&case.plan);
        plan.items.retain(|item| {
            // No other seed has upgrades or changes of members that fit those so far.
            has_struck.next().unwrap_or(false)
                || !is_replaced(item)
                || matches!(item.action, Action::ChangeVersion(_) | Action::ChangeMember(_) | Action::Run)
        });
        let next = begin + Duration::from_nanos(1);
        let next_in_plan = Time::from_duration(next - origin);
        let drawn = spec.redraw(&case, seed);
        let redrawn = drawn.iter().map(Item::decode).filter(is_replaced).filter_map(|mut item| {
            let is_past = item.onset.trigger.is_none() && item.onset.time < next_in_plan;
            item.onset.time = item.onset.time.max(next_in_plan);
            (!is_past).then_some(item)
        });
        let reseed = |domain| Item::new(Action::Reseed(domain, seed), Onset::at(next), Target::All, None);
        let reseeded = Domain::ALL.into_iter().map(reseed);

        // The case may have had such a change before.
        let first_id = plan.items.iter().map(|item| item.id + 1).fold(FIRST_OF_BRANCH, u32::max);
        plan.items.extend((first_id..).zip(reseeded.chain(redrawn)).map(|(id, item)| Item { id, ..item }));
        case.plan = plan.encode();
        case
    }
}
