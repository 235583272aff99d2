//! The threads of a campaign: each takes the next task, runs it within its time, and hands in the result.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError};
use std::{iter, thread};

use sim::Time;
use sim::sweep::PointLog;

use super::queue::{NoRun, Queue, Task};
use super::witness::Witness;
use super::{Campaign, Control, Variants};
use crate::environment::threads::spawn_in;
use crate::environment::wall::Stopwatch;
use crate::environment::{Abandoned, within};
use crate::report::{HarnessError, Run, Undecided};
use crate::run::boots::Boots;
use crate::run::{RunError, Runs};
use crate::search::Proposal;

/// The idle cores that a campaign takes after one seed. A thread without a seed returns its core at once, so this also ends the loop.
const HELPERS_PER_SEED: usize = 4;

pub(super) struct Worker<'a, 'b> {
    pub(super) campaign: &'a Campaign,
    pub(super) runs: Runs<'a>,
    pub(super) boots: &'a Boots,
    pub(super) control: Control<'a>,
    pub(super) started: &'a Stopwatch,
    pub(super) sweeps: bool,
    pub(super) queue: &'a Mutex<Queue<'b>>,
    /// Tells the idle workers of a sweep that a run has ended.
    pub(super) ended: &'a Condvar,
}

/// Counts a run as ended, even if its worker panics. The others would wait for ever.
struct Running<'a, 'b>(&'a Worker<'a, 'b>);

impl Drop for Running<'_, '_> {
    fn drop(&mut self) {
        self.0.queue().running -= 1;
        if self.0.sweeps {
            self.0.ended.notify_all();
        }
    }
}

impl<'b> Worker<'_, 'b> {
    /// Runs the campaign on all threads. The first run on an idle core leaves a witness.
    pub(super) fn run_all(&self, witness: &OnceLock<Witness>) {
        thread::scope(|scope| match self.campaign.jobs.get() {
            // Test runners capture output by thread, so a single job stays on the caller's thread.
            1 => {
                while self.run_next(None) {
                    let idle = || self.control.cores?.take_idle(self.started.elapsed());
                    for core in iter::from_fn(idle).take(HELPERS_PER_SEED) {
                        spawn_in(scope, move || while !core.is_wanted() && self.run_next(Some(witness)) {});
                    }
                }
            }
            jobs => (0..jobs).for_each(|_| _ = spawn_in(scope, || while self.run_next(None) {})),
        });
    }

    /// Returns false if the campaign is over.
    fn run_next(&self, witness: Option<&OnceLock<Witness>>) -> bool {
        let Some(Task { position, index, mut proposal, is_baseline, failed_at }) = self.next() else { return false };
        let running = Running(self);
        let (scenario, time) = (self.runs.scenario, (self.control.seed_time)(self.started.elapsed()));
        // A slow system must leave its first seed some time, and a calm run without an end is no undecided seed.
        let time = self.campaign.time.filter(|_| is_baseline).map_or(time, |all| time.min(all / 2));
        let is_needless = move || position > failed_at.load(Ordering::Relaxed);
        let is_cancelled = is_needless.clone();
        let run = within(move |age| age >= time || is_cancelled(), || self.run(index, proposal.as_mut()));
        if let (Some(witness), Ok(run), None) = (witness, &run, &proposal) {
            witness.get_or_init(|| Witness::of(index, run));
        }
        let seed = || match self.control.variants {
            Some(variants) => (variants.case)(index).seed,
            None => self.campaign.seed(scenario, index),
        };
        let with_place = |reason: String| match &proposal {
            Some(proposal) => format!("{reason}, {}", proposal.place),
            None if let Some(Variants { name, .. }) = self.control.variants => {
                format!("{reason}, in {name}; the base {} repeats the campaign", self.campaign.base)
            }
            None => reason,
        };
        let run = match run {
            _ if is_needless() => Err(NoRun::Cancelled),
            Ok(Ok(run)) => {
                let failures = run.failure.iter().chain(&run.further);
                failures.filter(|failure| failure.accepted.is_none()).for_each(self.control.on_failure);
                Ok(Run { proposal, ..run })
            }
            Ok(Err(error)) => {
                let (scenario, seed, reason) = (scenario.name().to_owned(), seed(), with_place(error.to_string()));
                Err(NoRun::Error(HarnessError { scenario, seed, reason, is_mistake: error.is_mistake() }))
            }
            Err(_) if is_baseline => Err(NoRun::Cancelled),
            Err(Abandoned { is_interrupted, reason }) => {
                let undecided = Undecided { runs: 1, seed: seed(), index, reason: with_place(reason) };
                (self.control.on_abandoned)(seed(), &undecided.reason);
                Err(if is_interrupted { NoRun::Cancelled } else { NoRun::Abandoned(undecided) })
            }
        };
        let goes_on = |run: &&Run| self.campaign.keep_going || run.failure.iter().all(|it| !it.ends_campaign());
        let incidents = run.as_ref().ok().filter(goes_on).map(|run| run.incidents.clone());
        let mut queue = self.queue();
        queue.finish(position, run);
        (self.control.progress)(&queue.report);
        // An announcement takes a further run, for which the other workers must not wait.
        drop(queue);
        drop(running);
        if let Some(incidents) = incidents.filter(|it| !it.all().is_empty() || it.control.is_some()) {
            (self.control.on_incidents)(&incidents, (self.control.seed_time)(self.started.elapsed()));
        }
        true
    }

    fn run(&self, index: u64, proposal: Option<&mut Proposal>) -> Result<Run, RunError> {
        let Worker { campaign, runs, boots, .. } = *self;
        if let Some(proposal) = proposal {
            return campaign.run_proposed(runs, boots, proposal);
        }
        if let Some(variants) = self.control.variants {
            return campaign.run_variant(runs, variants, index);
        }
        let log = || self.sweeps.then(|| Arc::new(PointLog::new(campaign.seed(runs.scenario, index), Time::ZERO)));
        let run = |runs: &Runs<'_>| campaign.run_fresh(*runs, index, &sim::Learned::default(), log());
        if self.sweeps || runs.scenario.spec().has_boot_seeds() {
            runs.with_memo(&boots.memo(index), run)
        } else {
            run(&runs)
        }
    }

    fn queue(&self) -> MutexGuard<'_, Queue<'b>> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the next run, or `None` if the campaign is over.
    fn next(&self) -> Option<Task> {
        let mut queue = self.queue();
        loop {
            // A scenario without any seed would pass.
            let out_of_time =
                queue.started > 0 && self.campaign.time.is_some_and(|time| self.started.elapsed() >= time);
            let ends_early = (self.control.ends_early)(&queue.report, self.started.elapsed());
            if out_of_time || ends_early || self.control.stop.load(Ordering::Relaxed) {
                queue.close();
                return None;
            }
            // The first round must leave the first seed its time.
            let is_due = self.campaign.time.is_some_and(|time| self.started.elapsed() >= time / 2);
            match queue.next(is_due) {
                // The end of another run may bring further variants.
                None if self.sweeps && queue.running > 0 => {
                    queue = self.ended.wait(queue).unwrap_or_else(PoisonError::into_inner);
                }
                task => return task,
            }
        }
    }
}
