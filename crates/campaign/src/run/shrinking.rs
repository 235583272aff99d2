//! Runs the engine's shrinker on several threads, within a time limit.

use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use sim::{Candidate, Shrinker, Shrunk};

use super::failure::{Failure, FailureClass};
use super::stored::StoredCase;
use super::{RunError, Runs};
use crate::environment::wall::Stopwatch;

/// The limits of a search for a smaller case.
#[derive(Clone, Copy, Debug)]
pub struct Shrinking {
    /// The number of threads. The result does not depend on it, unless the time runs out.
    pub jobs: NonZeroUsize,
    /// The time after which no new candidate starts.
    pub time: Duration,
    /// The maximum number of events of all runs together.
    pub events_max: u64,
}

/// The default time limit.
pub const SHRINK_TIME: Duration = Duration::from_secs(10);

/// The default limit of events, about one minute on one core.
pub const SHRINK_EVENTS_MAX: u64 = 100_000_000;

impl Shrinking {
    /// Creates limits with [`SHRINK_TIME`] and [`SHRINK_EVENTS_MAX`].
    pub fn new(jobs: NonZeroUsize) -> Shrinking {
        Shrinking { jobs, time: SHRINK_TIME, events_max: SHRINK_EVENTS_MAX }
    }

    /// Searches for the smallest case with the same failure, until `stop` is set. Calls `progress` after each run.
    /// Returns the original failure if the case does not fail again or is nondeterministic. A harness error ends the
    /// search with the best case so far.
    pub(crate) fn shrink(
        &self,
        runs: &Runs<'_>,
        failure: Failure,
        stop: &AtomicBool,
        progress: &(dyn Fn(&Shrunk) + Sync),
    ) -> Failure {
        if failure.class == FailureClass::Divergence {
            return failure;
        }
        let Failure { stored, signature, identity, .. } = &failure;
        let shrinker = Shrinker::new(runs.scenario.spec(), &stored.case, signature, identity, self.events_max);
        let search = Search {
            runs,
            shrinker: Mutex::new(shrinker),
            reported: Condvar::new(),
            started: Stopwatch::start(),
            time: self.time,
            stop,
            progress,
            failed: AtomicBool::new(false),
        };
        match self.jobs.get() {
            1 => search.work(),
            jobs => thread::scope(|scope| {
                for _ in 0..jobs {
                    scope.spawn(|| search.work());
                }
            }),
        }
        let wall_time = search.started.elapsed();
        let shrinker = search.shrinker.into_inner().unwrap_or_else(PoisonError::into_inner);
        let smallest = shrinker.best().and_then(|(case, outcome)| {
            // The smaller case keeps the note, expected result and origin.
            let stored = StoredCase { case: case.clone(), shrunk: shrinker.shrunk(), ..(**stored).clone() };
            Failure::of(runs.scenario, &stored, outcome)
        });
        match smallest {
            Some(smallest) => Failure { shrink_time: Some(wall_time), ..smallest.confirmed(runs) },
            None => failure,
        }
    }
}

/// The time for shrinking all failures of one campaign.
pub(crate) struct ShrinkBudget {
    started: Stopwatch,
    time: Duration,
}

impl ShrinkBudget {
    /// Starts the budget now.
    pub(crate) fn of(time: Duration) -> ShrinkBudget {
        ShrinkBudget { started: Stopwatch::start(), time }
    }

    /// Returns the remaining time.
    pub(crate) fn left(&self) -> Duration {
        self.time.saturating_sub(self.started.elapsed())
    }

    /// Returns an equal share for one of `left` failures. Unused time goes to the later ones.
    pub(crate) fn share(&self, left: usize) -> Duration {
        self.left() / u32::try_from(left.max(1)).unwrap_or(u32::MAX)
    }
}

/// The state of one search, shared by its threads.
struct Search<'a> {
    runs: &'a Runs<'a>,
    shrinker: Mutex<Shrinker>,
    /// Signals a finished run, because there may be new candidates.
    reported: Condvar,
    started: Stopwatch,
    time: Duration,
    stop: &'a AtomicBool,
    progress: &'a (dyn Fn(&Shrunk) + Sync),
    /// Whether the harness failed in a run.
    failed: AtomicBool,
}

impl Search<'_> {
    fn work(&self) {
        while let Some(candidate) = self.next() {
            let run = self.runs.run_variant(&candidate.case, candidate.options());
            let mut shrinker = self.shrinker();
            match run {
                Ok(outcome) => shrinker.report(&candidate, Ok(outcome)),
                Err(RunError::Case(error)) => shrinker.report(&candidate, Err(error)),
                Err(RunError::Bug(_)) => self.failed.store(true, Ordering::Relaxed),
            }
            let so_far = shrinker.shrunk();
            drop(shrinker);
            so_far.iter().for_each(self.progress);
            self.reported.notify_all();
        }
        self.reported.notify_all();
    }

    /// Returns the next candidate, or `None` if the search is over.
    fn next(&self) -> Option<Candidate> {
        let mut shrinker = self.shrinker();
        loop {
            let out_of_time = self.started.elapsed() >= self.time;
            if out_of_time || self.stop.load(Ordering::Relaxed) || self.failed.load(Ordering::Relaxed) {
                return None;
            }
            if let Some(candidate) = shrinker.next_candidate() {
                return Some(candidate);
            }
            if shrinker.is_finished() {
                return None;
            }
            shrinker = self.reported.wait(shrinker).unwrap_or_else(PoisonError::into_inner);
        }
    }

    fn shrinker(&self) -> MutexGuard<'_, Shrinker> {
        self.shrinker.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
