//! Runs the engine's shrinker on several threads, within a time limit.

use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use shrink::{Candidate, Shrinker, Shrunk, Size, with_patience, without_variations};
use sim::{End, Outcome};

use super::ext4::{self, NotOnExt4};
use super::failure::{Failure, FailureClass, accepted};
use super::{RunError, Runs, part_shrinking};
use crate::environment::progress::Phase;
use crate::environment::threads::spawn_in;
use crate::environment::wall::Stopwatch;
use crate::environment::{Settings, unless_slow, within};
use crate::memo::Memo;
use crate::stored::StoredCase;

/// The limits of a search for a smaller case.
#[derive(Clone, Copy, Debug)]
pub struct Shrinking {
    /// The number of threads. The result does not depend on it, unless the time runs out.
    pub jobs: NonZeroUsize,
    /// The time after which the search ends, even within a run.
    pub time: Duration,
    /// The maximum number of events of all runs together.
    pub events_max: u64,
}

/// The default time limit. A slow program gets up to a minute for its first 500 runs.
pub const SHRINK_TIME: Duration = Duration::from_secs(10);

/// The number of runs that leaves few faults of a typical failure, and the default time limit for them.
const FIRST_RUNS: u64 = 500;
const FIRST_RUNS_TIME: Duration = Duration::from_secs(60);

/// By default, the search for a case of servers concludes after this many runs in a row without a gain that the report shows.
/// Such a run costs as much as thousands of those of a state machine.
const FRUITLESS_RUNS_MAX: u64 = 40;

/// The default limit of events, about one minute on one core.
pub const SHRINK_EVENTS_MAX: u64 = 100_000_000;

impl Shrinking {
    /// Creates limits with [`SHRINK_TIME`] and [`SHRINK_EVENTS_MAX`].
    pub fn new(jobs: NonZeroUsize) -> Shrinking {
        Shrinking { jobs, time: SHRINK_TIME, events_max: SHRINK_EVENTS_MAX }
    }
}

/// The limits of a search, with more time for a slow program.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ShrinkLimits {
    usual: Shrinking,
    /// The time limit until the search has had [`FIRST_RUNS`].
    first_runs_time: Duration,
    /// The limit of fruitless runs, if the scenario has executables. A user who sets a time gets a thorough search.
    patience: Option<u64>,
    /// Whether the shrinker may try random variations of the case.
    may_vary: bool,
}

impl From<Shrinking> for ShrinkLimits {
    fn from(usual: Shrinking) -> ShrinkLimits {
        ShrinkLimits { usual, first_runs_time: usual.time, patience: None, may_vary: true }
    }
}

impl ShrinkLimits {
    /// Returns the limits of a test, or nothing if shrinking is off. It has failed, so it may take all cores from other tests.
    pub(crate) fn of_test(settings: &Settings) -> Option<ShrinkLimits> {
        let jobs = settings.jobs.or_else(|| thread::available_parallelism().ok());
        ShrinkLimits::of(jobs.unwrap_or(NonZeroUsize::MIN), settings.shrink)
    }

    /// Returns the limits with the time that the user has asked for, or else the default. No time turns shrinking off.
    pub(crate) fn of(jobs: NonZeroUsize, time: Option<Duration>) -> Option<ShrinkLimits> {
        let usual = Shrinking::new(jobs);
        match time {
            None => Some(ShrinkLimits::by_default(usual)),
            Some(Duration::ZERO) => None,
            Some(time) => Some(Shrinking { time, ..usual }.into()),
        }
    }

    fn by_default(usual: Shrinking) -> ShrinkLimits {
        ShrinkLimits { usual, first_runs_time: FIRST_RUNS_TIME, patience: Some(FRUITLESS_RUNS_MAX), may_vary: true }
    }

    /// Returns the limits for a failure that a known one resembles. Variations could turn a new bug into the known one.
    pub(crate) fn beside_known(self) -> ShrinkLimits {
        ShrinkLimits { may_vary: false, ..self }
    }

    /// Returns the smallest case with the same failure, and prefers one with the crash model of ext4. Also returns what was tried in
    /// vain for that.
    pub(crate) fn shrink(&self, runs: &Runs<'_>, failure: Failure, stop: &AtomicBool) -> (Failure, Option<NotOnExt4>) {
        let budget = ShrinkBudget::of(*self);
        let small = self.search(runs, failure, stop);
        let is_stopped = || stop.load(Ordering::Relaxed);
        if small.class == FailureClass::Divergence
            || is_stopped()
            || unless_slow(|| ext4::is_open(runs, &small)) != Some(true)
        {
            return (small, None);
        }
        // A slow program has used up the time, and deserves an answer too.
        let started = Stopwatch::start();
        match unless_slow(|| ext4::find(runs, &small, &|| !is_stopped() && started.elapsed() < self.usual.time)) {
            Some(Ok(mut found)) => {
                let before = found.stored.shrunk.take();
                (continued(budget.left().search(runs, found.confirmed(runs), stop), before, small.shrink_time), None)
            }
            Some(Err(tried)) => (small, Some(tried)),
            None => (small, None),
        }
    }

    /// Returns the smallest case of a failed part, unconfirmed. Returns none if the part fails only after another one has.
    pub(crate) fn shrink_part(&self, runs: &Runs<'_>, failure: Failure, stop: &AtomicBool) -> Option<Failure> {
        let started = Stopwatch::start();
        let time_left = |count| self.time_left(started.elapsed(), count).filter(|_| !stop.load(Ordering::Relaxed));
        let small = part_shrinking::shrink(runs, failure, &time_left)?;
        Some(Failure { shrink_time: Some(started.elapsed()), ..small })
    }

    /// Searches for the smallest case with the same failure, until `stop` is set.
    /// Returns the original failure if the case does not fail again or is nondeterministic. A harness error ends the
    /// search with the best case so far.
    fn search(&self, runs: &Runs<'_>, failure: Failure, stop: &AtomicBool) -> Failure {
        if failure.class == FailureClass::Divergence {
            return failure;
        }
        if failure.part().is_some() {
            return self.shrink_part(runs, failure.clone(), stop).map_or(failure, |small| small.confirmed(runs));
        }
        let (stored, signature, identity) = (&failure.stored, &failure.finding.signature, failure.finding.identity());
        let spec = runs.scenario.spec();
        let mut shrinker = Shrinker::new(spec, &stored.case, signature, identity.as_str(), self.usual.events_max);
        if let Some(patience) = self.patience.filter(|_| spec.has_executables) {
            shrinker = with_patience(shrinker, patience);
        }
        if !self.may_vary {
            shrinker = without_variations(shrinker);
        }
        let search = Search {
            runs,
            shrinker: Mutex::new(shrinker),
            original: &failure,
            memo: Memo::default(),
            reported: Condvar::new(),
            started: Stopwatch::start(),
            limits: *self,
            stop,
            phase: failure.phase(runs, "shrinking"),
            signature,
            failed: AtomicBool::new(false),
        };
        thread::scope(|scope| {
            for _ in 1..self.usual.jobs.get() {
                spawn_in(scope, || search.work());
            }
            search.work();
        });
        let wall_time = search.started.elapsed();
        let shrinker = search.into_shrinker();
        let smallest = shrinker.best().and_then(|(case, outcome)| {
            // The smaller case keeps the note, expected result and origin.
            let stored = StoredCase { case: case.clone(), shrunk: shrinker.shrunk(), ..(**stored).clone() };
            Failure::of(runs.scenario, &stored, outcome)
        });
        match smallest.map(|smallest| smallest.confirmed(runs)) {
            // The processes may share a static, or read a thread-local of the test. Such a scenario is deterministic on one thread.
            Some(smallest) if smallest.class == FailureClass::Divergence && self.usual.jobs > NonZeroUsize::MIN => {
                let usual = Shrinking { jobs: NonZeroUsize::MIN, ..self.usual };
                ShrinkLimits { usual, ..*self }.search(runs, failure, stop)
            }
            Some(smallest) => Failure { shrink_time: Some(wall_time), ..smallest },
            None => failure,
        }
    }

    /// Returns the time for a candidate after this time and this number of runs, if it may start.
    fn time_left(&self, elapsed: Duration, runs: u64) -> Option<Duration> {
        let time = if runs < FIRST_RUNS { self.first_runs_time } else { self.usual.time };
        time.checked_sub(elapsed).filter(|left| !left.is_zero())
    }

    fn with_times(self, change: impl Fn(Duration) -> Duration) -> ShrinkLimits {
        let usual = Shrinking { time: change(self.usual.time), ..self.usual };
        ShrinkLimits { usual, first_runs_time: change(self.first_runs_time), ..self }
    }
}

/// Adds an earlier search and its time to the history of a case.
fn continued(mut failure: Failure, earlier: Option<Shrunk>, time: Option<Duration>) -> Failure {
    let Some(earlier) = earlier else { return failure };
    failure.stored.shrunk = Some(match failure.stored.shrunk.take() {
        Some(Shrunk { to, runs, events, minimal, .. }) => {
            Shrunk { from: earlier.from, to, runs: earlier.runs + runs, events: earlier.events + events, minimal }
        }
        None => Shrunk { to: Size::of(&failure.stored.case, failure.finding.time), minimal: false, ..earlier },
    });
    failure.shrink_time = time.map(|time| time + failure.shrink_time.unwrap_or_default());
    failure
}

/// The time for shrinking all failures of one campaign.
pub(crate) struct ShrinkBudget {
    started: Stopwatch,
    limits: ShrinkLimits,
}

impl ShrinkBudget {
    /// Starts the budget now.
    pub(crate) fn of(limits: ShrinkLimits) -> ShrinkBudget {
        ShrinkBudget { started: Stopwatch::start(), limits }
    }

    /// Returns the remaining time.
    pub(crate) fn left(&self) -> ShrinkLimits {
        let elapsed = self.started.elapsed();
        self.limits.with_times(|time| time.saturating_sub(elapsed))
    }

    /// Returns an equal share for one of `left` failures. Unused time goes to the later ones.
    pub(crate) fn share(&self, left: usize) -> ShrinkLimits {
        self.left().with_times(|time| time / u32::try_from(left.max(1)).unwrap_or(u32::MAX))
    }
}

/// The state of one search, shared by its threads.
struct Search<'a> {
    runs: &'a Runs<'a>,
    shrinker: Mutex<Shrinker>,
    original: &'a Failure,
    memo: Memo,
    /// Signals a finished run, because there may be new candidates.
    reported: Condvar,
    started: Stopwatch,
    limits: ShrinkLimits,
    stop: &'a AtomicBool,
    phase: Phase<'a>,
    signature: &'a str,
    /// Whether the harness failed in a run, or has abandoned one.
    failed: AtomicBool,
}

impl Search<'_> {
    fn work(&self) {
        while let Some((candidate, time)) = self.next() {
            // Without one of its faults, a case can take for ever.
            let run = || self.runs.with_memo(&self.memo, |runs| runs.run_variant(&candidate.case, candidate.options()));
            let run = within(move |age| age >= time, run);
            let mut shrinker = self.shrinker();
            match run {
                Ok(Ok(outcome)) => {
                    shrinker.report(&candidate, Ok(self.without_other_failure(&candidate.case, outcome)))
                }
                Ok(Err(RunError::Case(error))) => shrinker.report(&candidate, Err(error)),
                Ok(Err(_)) | Err(_) => self.failed.store(true, Ordering::Relaxed),
            }
            let so_far = shrinker.shrunk();
            drop(shrinker);
            if let Some(Shrunk { from, to, runs, .. }) = so_far {
                let (scenario, signature) = (self.runs.scenario.name(), self.signature);
                self.phase.update(|| {
                    format!("{scenario}: shrinking {signature}, {} -> {} faults, {runs} runs", from.faults, to.faults)
                });
            }
            self.reported.notify_all();
        }
        self.reported.notify_all();
    }

    /// The shrinker compares only signatures and identities. So a run passes for it if it has another error, or is a known failure.
    fn without_other_failure(&self, case: &sim::Case, mut outcome: Outcome) -> Outcome {
        let original = self.original;
        let is_other = outcome.violation().is_some_and(|found| {
            accepted(self.runs.scenario, case, original.stored.swept_fault, &outcome) != original.accepted
                || !original.may_become(found)
        });
        if is_other {
            outcome.end = End::Passed;
        }
        outcome
    }

    /// Returns the next candidate with its time, or `None` if the search is over.
    fn next(&self) -> Option<(Candidate, Duration)> {
        let mut shrinker = self.shrinker();
        loop {
            let runs = shrinker.shrunk().map_or(0, |shrunk| shrunk.runs);
            let time = self.limits.time_left(self.started.elapsed(), runs)?;
            if self.stop.load(Ordering::Relaxed) || self.failed.load(Ordering::Relaxed) {
                return None;
            }
            if let Some(candidate) = shrinker.next_candidate() {
                return Some((candidate, time));
            }
            if shrinker.is_finished() {
                return None;
            }
            shrinker = self.reported.wait(shrinker).unwrap_or_else(PoisonError::into_inner);
        }
    }

    fn into_shrinker(self) -> Shrinker {
        self.shrinker.into_inner().unwrap_or_else(PoisonError::into_inner)
    }

    fn shrinker(&self) -> MutexGuard<'_, Shrinker> {
        self.shrinker.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_default_limit_waits_for_the_first_runs_of_a_slow_program() {
        let usual = Shrinking::new(NonZeroUsize::MIN);
        let allowed = |limits: ShrinkLimits| {
            [(9, 9_000), (10, 499), (10, 500), (60, 499)]
                .map(|(time, runs)| limits.time_left(Duration::from_secs(time), runs).is_some())
        };
        assert_eq!(allowed(ShrinkLimits::by_default(usual)), [true, true, false, false]);
        assert_eq!(allowed(usual.into()), [true, false, false, false]);
    }
}
