//! The order of the runs of a campaign: which one starts next, and how their results enter the report.
//!
//! Each run has a position. The variants of a sweep follow the last seed of their generation, and cannot start before all earlier runs
//! have ended. A thread that would have to wait for them takes a later seed instead, but only one: otherwise many jobs would
//! spend a short campaign on seeds alone. The calm runs and their variants come before the first seed.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use sim::content_hash;

use super::Campaign;
use crate::report::{HarnessError, Report, Run, Undecided};
use crate::run::{Failure, boots};
use crate::search::{After, Observation, Planner, Progress, Proposal};

/// The distance between the positions of two seeds. The variants lie between them.
const STRIDE: u64 = 1 << 20;

/// The position of the first calm run.
const CALM: u64 = 1;

/// A position that no run has.
const NO_FAILURE: u64 = u64::MAX;

/// The state shared by the workers.
pub(super) struct Queue<'a> {
    campaign: &'a Campaign,
    /// The number of the seeds of this shard that have started.
    pub(super) started: u64,
    /// The runs that have started, and not ended.
    pub(super) running: usize,
    planner: Option<Box<dyn Planner + 'a>>,
    /// The variants that wait for a thread, with their positions.
    ready: VecDeque<(u64, Proposal)>,
    /// The positions of the last calm run, and of the last variant so far.
    last_calm: u64,
    last_variant: u64,
    /// The next position to merge into the report.
    folded: u64,
    /// The lowest failed position, if a failure ends the campaign. The watchdog abandons the runs of higher ones.
    failed_at: Arc<AtomicU64>,
    /// Finished positions, waiting for a lower one.
    waiting: BTreeMap<u64, Result<Run, NoRun>>,
    /// Whether the time or a signal has ended the campaign.
    is_closed: bool,
    /// Whether the merged runs end the campaign. Later runs do not count, even if they are finished.
    is_enough: &'a (dyn Fn(&Report) -> bool + Sync),
    pub(super) report: Report,
}

/// A run for a worker.
pub(super) struct Task {
    pub(super) position: u64,
    /// The index of its seed in the campaign.
    pub(super) index: u64,
    pub(super) proposal: Option<Proposal>,
    pub(super) is_baseline: bool,
    pub(super) failed_at: Arc<AtomicU64>,
}

/// The reason why a task has no run.
pub(super) enum NoRun {
    Error(HarnessError),
    /// It took too long.
    Abandoned(Undecided),
    /// A signal or the failure at a lower position has ended the campaign.
    Cancelled,
}

impl<'a> Queue<'a> {
    pub(super) fn new(
        campaign: &'a Campaign,
        planner: Option<Box<dyn Planner + 'a>>,
        calm: Vec<Proposal>,
        is_enough: &'a (dyn Fn(&Report) -> bool + Sync),
        mut report: Report,
    ) -> Queue<'a> {
        report.swept = planner.as_ref().map(|_| Default::default());
        Queue {
            campaign,
            started: 0,
            running: 0,
            planner,
            last_calm: calm.len() as u64,
            last_variant: calm.len() as u64,
            folded: if calm.is_empty() { position_of(0) } else { CALM },
            ready: (CALM..).zip(calm).collect(),
            failed_at: Arc::new(AtomicU64::new(NO_FAILURE)),
            waiting: BTreeMap::new(),
            is_closed: false,
            is_enough,
            report,
        }
    }

    /// Returns the run with the lowest position that can start now. If the first seed `is_due`, it overtakes the variants before it.
    pub(super) fn next(&mut self, is_due: bool) -> Option<Task> {
        if self.is_closed || (self.is_enough)(&self.report) {
            return None;
        }
        let (position, index, variant) = match self.ready.pop_front_if(|_| self.started > 0 || !is_due) {
            Some((position, variant)) => (position, variant.index, Some(variant)),
            None if self.is_ahead_of_variants() => return None,
            None => (position_of(self.started), self.index(self.started)?, None),
        };
        if position > self.failed_at.load(Ordering::Relaxed) {
            return None;
        }
        self.started += u64::from(variant.is_none());
        self.running += 1;
        Some(Task {
            position,
            index,
            proposal: variant,
            is_baseline: position <= self.last_calm,
            failed_at: Arc::clone(&self.failed_at),
        })
    }

    /// Lets no further run start. The seeds that have overtaken a variant still count.
    pub(super) fn close(&mut self) {
        self.is_closed = true;
        self.waiting.extend(self.ready.drain(..).map(|(position, _)| (position, Err(NoRun::Cancelled))));
        self.fold();
    }

    pub(super) fn finish(&mut self, position: u64, run: Result<Run, NoRun>) {
        let ends = match &run {
            Ok(run) => run.failure.as_ref().is_some_and(Failure::ends_campaign) && !self.campaign.keep_going,
            // Runs after a harness error prove nothing.
            Err(NoRun::Error(_)) => true,
            Err(NoRun::Abandoned(_) | NoRun::Cancelled) => false,
        };
        if ends {
            self.failed_at.fetch_min(position, Ordering::Relaxed);
        }
        self.waiting.insert(position, run);
        self.fold();
    }

    pub(super) fn into_report(mut self) -> Report {
        if let Some((swept, planner)) = self.report.swept.as_mut().zip(self.planner) {
            let (points, untested) = planner.tried();
            swept.add_points(points.into_iter());
            swept.untested = untested;
        }
        self.report
    }

    /// Whether a variant is the next run to merge, and each job has taken a later seed.
    fn is_ahead_of_variants(&self) -> bool {
        !self.folded.is_multiple_of(STRIDE) && self.started - self.folded / STRIDE >= self.campaign.jobs.get() as u64
    }

    /// Returns the index in the campaign of a seed of this shard, unless the campaign ends before it.
    fn index(&self, number: u64) -> Option<u64> {
        let Campaign { shard, seeds, .. } = self.campaign;
        Some(shard.first + number * shard.of).filter(|index| seeds.is_none_or(|seeds| *index < seeds))
    }

    /// Merges finished runs in order, up to the lowest failed position.
    fn fold(&mut self) {
        while self.folded <= self.failed_at.load(Ordering::Relaxed) && !(self.is_enough)(&self.report) {
            let Some(run) = self.waiting.remove(&self.folded) else { break };
            match run {
                Ok(run) => self.take(run),
                Err(NoRun::Error(error)) => self.report.error = Some(error),
                Err(NoRun::Abandoned(seed)) => {
                    self.report.abandoned = Undecided::sum(self.report.abandoned.take(), Some(seed));
                }
                Err(NoRun::Cancelled) => {}
            }
            if !self.is_closed {
                self.plan_variants();
            }
            if let Some((swept, planner)) = self.report.swept.as_mut().zip(self.planner.as_ref()) {
                Progress { first_round: swept.first_round_progress, lacks_targets: swept.lacks_targets } =
                    planner.progress();
            }
            self.folded =
                if self.folded < self.last_variant { self.folded + 1 } else { (self.folded | (STRIDE - 1)) + 1 };
        }
    }

    fn take(&mut self, mut run: Run) {
        let proposal = run.proposal.take();
        if let Some((planner, survey)) = self.planner.as_mut().zip(run.survey.take()) {
            let serious = run.incidents.all().iter().filter(|seen| seen.error.is_telling());
            planner.learn(Observation {
                proposal: proposal.as_ref().map(|proposal| proposal.id),
                index: run.index,
                outcome: &run.outcome,
                failure: run.failure.as_ref().map(|failure| content_hash(&failure.key())),
                incidents: &Vec::from_iter(serious.map(|seen| (&seen.error, seen.plan_time))),
                survey,
            });
        }
        match proposal {
            Some(proposal) => self.report.take_variant(run, &proposal),
            None => self.report.take(run),
        }
    }

    /// Plans the variants after the run that has just been merged, if that is the last calm run, or the last one of a generation or a batch.
    fn plan_variants(&mut self) {
        if self.planner.is_none() {
            return;
        }
        let generation = |number| self.index(number).map(boots::generation);
        let (seeds, base) = (self.folded / STRIDE, self.campaign.base.seed(0));
        let ends_generation = self.folded.is_multiple_of(STRIDE) && generation(seeds - 1) != generation(seeds);
        let variants = match &mut self.planner {
            Some(planner) if self.folded == self.last_calm || ends_generation => planner.propose(After::Seeds, base),
            Some(planner) if self.folded == self.last_variant => planner.propose(After::Proposals, base),
            _ => return,
        };
        self.last_variant = self.folded + variants.len() as u64;
        self.ready.extend((self.folded + 1..).zip(variants));
    }
}

/// Returns the position of the seed of this shard with a number.
fn position_of(number: u64) -> u64 {
    (number + 1) * STRIDE
}
