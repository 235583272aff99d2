//! The decisive moment of a failed run.
//!
//! A branch repeats a failed run up to some moment. From there on, all random decisions and all planned faults are drawn anew. Before
//! the decisive event few branches fail, and after it most of them do.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use sim::{
    Action, Case, Domain, FIRST_OF_BRANCH, Finding, Hex, Item, ItemOutcome, Outcome, RunOptions, Seed, Spec, Target,
    Time, mix,
};

use super::{RunError, Runs};
use crate::environment::progress::{INTERRUPTED, Phase};
use crate::environment::threads::spawn_in;
use crate::environment::wall::Stopwatch;
use crate::environment::within;
use crate::memo::Memo;
use crate::triage;

/// The moments of the first overview, equally spaced in events.
const MOMENTS: usize = 12;

/// The failure rates along a failed run.
pub(crate) struct Likelihood {
    /// The branches by the moment at which they begin.
    pub(crate) rates: BTreeMap<Time, Rate>,
    /// The shortest interval in which the rate rises significantly.
    pub(crate) rise: Option<(Time, Time)>,
    /// Whether the time or a signal has ended the search.
    #[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "only the command `why` prints it"))]
    pub(crate) is_cut_short: bool,
}

/// The branches of one moment.
#[derive(Clone, Copy, Default)]
pub(crate) struct Rate {
    pub(crate) failed: u32,
    pub(crate) runs: u32,
}

/// Runs branches of one failed run.
pub(crate) struct Branches<'a> {
    pub(crate) runs: Runs<'a>,
    pub(crate) case: &'a Case,
    pub(crate) violation: &'a Finding,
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
    /// The time after which no further branch starts.
    pub(crate) time: Option<Duration>,
}

impl Branches<'_> {
    /// Measures the failure rate along the run, whose events have these times. After a signal it returns what it has.
    pub(crate) fn search(&self, mut times: Vec<Time>) -> Result<Likelihood, RunError> {
        let text = format!("{}: running branches of {}", self.runs.scenario.name(), self.violation.signature);
        let phase = self.runs.watchdog.progress().phase(text.clone());
        let (memo, started) = (Memo::default(), Stopwatch::start());
        let survey = Survey { branches: self, memo, started, phase, text, rates: Mutex::default() };
        times.dedup();
        let last = times.len() - 1;
        let overview: Vec<usize> = (0..=MOMENTS).map(|step| last * step / MOMENTS).collect();
        let mut is_whole = survey.measure(overview.iter().map(|index| times[*index]).collect())?;
        let rate = |index: usize| survey.rates().get(&times[index]).copied().unwrap_or_default();
        let intervals = overview.iter().copied().zip(overview.iter().copied().skip(1));
        let mut rise = intervals.max_by_key(|(from, to)| rate(*to).above(rate(*from))).filter(|(from, to)| from < to);
        while let Some((from, to)) = rise.filter(|(from, to)| is_whole && to - from > 1) {
            let middle = (from + to) / 2;
            is_whole = survey.measure([times[middle]].into())?;
            let is_early = rate(middle).above(rate(from)) > rate(to).above(rate(middle));
            let (from, to) = if is_early { (from, middle) } else { (middle, to) };
            if !rate(to).is_significantly_above(rate(from)) {
                break;
            }
            rise = Some((from, to));
        }
        let rise = rise.filter(|(from, to)| rate(*to).is_significantly_above(rate(*from)));
        let rates = survey.rates().clone();
        Ok(Likelihood { rates, rise: rise.map(|(from, to)| (times[from], times[to])), is_cut_short: !is_whole })
    }

    fn fails(&self, case: &Case) -> Result<bool, RunError> {
        let until_heal = self.ends_before_heal();
        let outcome = self.runs.run_variant(case, RunOptions { until_heal, ..RunOptions::default() })?;
        let is_same = |found: &Finding| triage::shows(found, &self.violation.signature, &self.violation.identity());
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
        Redraw { begin, origin: self.outcome.plan_origin, seed }.apply(
            case,
            &self.outcome.items,
            self.runs.scenario.spec(),
        )
    }
}

/// The state of one search, shared by its threads.
struct Survey<'a> {
    branches: &'a Branches<'a>,
    memo: Memo,
    started: Stopwatch,
    phase: Phase<'a>,
    text: String,
    rates: Mutex<BTreeMap<Time, Rate>>,
}

impl Survey<'_> {
    /// Runs the branches of these moments, and returns whether it has run all. The moments take turns, so an early end leaves a whole curve.
    fn measure(&self, moments: BTreeSet<Time>) -> Result<bool, RunError> {
        let (moments, next) = (Vec::from_iter(moments), AtomicU64::new(0));
        let Search { branches, jobs, time } = self.branches.search;
        let (count, all) = (moments.len() as u64, moments.len() as u64 * u64::from(branches));
        let started = self.started;
        let is_over = move || INTERRUPTED.load(Ordering::Relaxed) || time.is_some_and(|time| started.elapsed() >= time);
        let work = || {
            while let Some(task) = Some(next.fetch_add(1, Ordering::Relaxed)).filter(|task| *task < all) {
                let moment = moments[(task % count) as usize];
                let branch = self.branches.branch(moment, (task / count) as u32);
                let fails = |runs: &Runs<'_>| Branches { runs: *runs, ..*self.branches }.fails(&branch);
                let run = || within(move |_| is_over(), || self.branches.runs.with_memo(&self.memo, fails)).ok();
                let Some(fails) = (!is_over()).then(run).flatten().transpose()? else { return Ok(false) };
                let mut rates = self.rates();
                let rate = rates.entry(moment).or_default();
                *rate = Rate { failed: rate.failed + u32::from(fails), runs: rate.runs + 1 };
                let step = if count > 1 { "the overview" } else { "a closer look" };
                self.phase.update(|| format!("{}: {} of the {all} runs of {step}", self.text, task + 1));
            }
            Ok(true)
        };
        thread::scope(|scope| {
            let workers: Vec<_> = (0..jobs.get()).map(|_| spawn_in(scope, work)).collect();
            let results = workers.into_iter().map(|worker| worker.join().expect("a bug in a run is an error"));
            results.collect::<Result<Vec<bool>, _>>().map(|are_whole| !are_whole.contains(&false))
        })
    }

    fn rates(&self) -> MutexGuard<'_, BTreeMap<Time, Rate>> {
        self.rates.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Rate {
    /// Returns by how many millionths it exceeds an earlier rate.
    fn above(self, before: Rate) -> u64 {
        let [own, before] =
            [self, before].map(|rate| (u64::from(rate.failed) * 1_000_000).checked_div(rate.runs.into()));
        own.zip(before).map_or(0, |(own, before)| own.saturating_sub(before))
    }

    /// Whether it exceeds an earlier rate by at least four standard deviations.
    fn is_significantly_above(self, before: Rate) -> bool {
        let [failed, runs, failed_before, runs_before] =
            [self.failed, self.runs, before.failed, before.runs].map(u128::from);
        let (difference, all) = ((failed * runs_before).saturating_sub(failed_before * runs), runs + runs_before);
        let sum = failed + failed_before;
        (difference * difference).saturating_mul(all) > (16 * sum * (all - sum)).saturating_mul(runs * runs_before)
    }
}

/// A change to a run from some moment on.
struct Redraw {
    /// The last moment of the old run.
    begin: Time,
    /// The moment from which the times of its plan count.
    origin: Time,
    /// The seed of all later random decisions.
    seed: Seed,
}

impl Redraw {
    /// Changes a case whose plan had these outcomes.
    fn apply(&self, mut case: Case, outcomes: &[ItemOutcome], spec: &Spec) -> Case {
        let Redraw { begin, origin, seed } = *self;
        let mut has_struck =
            outcomes.iter().map(|outcome| matches!(outcome, ItemOutcome::Fired(time) if *time <= begin));
        let drawn = spec.redraw(&case, seed);
        let plan = &mut case.plan;
        plan.items.retain(|item| {
            // No other seed has upgrades or changes of members that fit those so far.
            has_struck.next().unwrap_or(false)
                || matches!(item.action, Action::ChangeVersion(_) | Action::ChangeMember(_) | Action::Run(_))
        });
        let next = begin + Duration::from_nanos(1);
        let next_in_plan = Time::from_duration(next - origin);

        let redrawn = drawn.into_iter().filter_map(|mut item| {
            let is_past = item.when.trigger.is_none() && item.when.time < next_in_plan;
            item.when.time = item.when.time.max(next_in_plan);
            (!is_past).then_some(item)
        });
        let reseed = |domain| Item::at(next, Action::Reseed { domain, salt: seed }, Target::All);
        let reseeded = Domain::ALL.into_iter().map(reseed);

        // The case may have had such a change before.
        let first_id = plan.items.iter().map(|item| item.id + 1).fold(FIRST_OF_BRANCH, u32::max);
        plan.items.extend((first_id..).zip(reseeded.chain(redrawn)).map(|(id, item)| item.with_id(id)));
        case
    }
}
