//! The guided search. It runs in generations, whose cases follow from the archive as it was at their beginning.

use sim::sweep::PointLog;

use super::Campaign;
use super::queue::Queue;
use crate::report::Run;
use crate::run::archive::{Archive, GENERATION};
use crate::run::{RunError, Runs};

impl Campaign {
    /// Runs a branch of an archived run, or else the fresh seed. The archive of an unguided campaign stays empty.
    pub(super) fn run_guided(
        &self,
        runs: Runs<'_>,
        archive: &Archive,
        index: u64,
        learned: &[(String, u64)],
        log: Option<PointLog>,
    ) -> Result<Run, RunError> {
        let Some(mut case) = archive.variant(runs.scenario.spec(), &self.expansion, self.seed(runs.scenario, index))
        else {
            return self.run_fresh(runs, index, learned, log);
        };
        case.knobs.extend(learned.iter().cloned());
        self.run_case(runs, self.with_options(case), index, log)
    }
}

/// Archives the runs of a generation, and begins the next one. Returns false if a limit or a failure has left the generation incomplete.
pub(super) fn next_generation(queue: &mut Queue<'_>, archive: &mut Archive) -> bool {
    if queue.started < queue.end {
        return false;
    }
    for run in queue.explored.drain(..) {
        archive.add(run);
    }
    queue.end += GENERATION;
    true
}
