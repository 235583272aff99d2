//! What the commands share that [search](crate::corpus::search) for the failure of a passing case.

use std::sync::atomic::AtomicBool;

use super::{Context, Exit, color, jobs};
use crate::corpus;
use crate::corpus::search::{FoundAgain, Search};
use crate::run::Runs;
use crate::run::shrinking::ShrinkLimits;
use crate::story::FailureReport;

/// These commands catch no signal, so Ctrl-C ends them at once.
static NEVER: AtomicBool = AtomicBool::new(false);

impl Context<'_> {
    /// Returns the settings of a whole search.
    pub(super) fn search(&self) -> Search<'_> {
        let jobs = jobs(self.settings.jobs);
        let shrinking = ShrinkLimits::of(jobs, self.settings.shrink);
        Search { place: &self.place, jobs, shrinking, seed_time: None, time: None, events: None, stop: &NEVER }
    }

    /// Writes the new case, prints its report, and returns the result of its failure.
    pub(super) fn offer(&self, runs: &Runs<'_>, again: &FoundAgain) -> Exit {
        let file = again.write(&self.place.scratch).unwrap_or_else(|error| {
            let text = corpus::render(&again.case());
            eprint!("sim: cannot write the new case: {error}; to replay it, save this as case.json\n{text}");
            "case.json".into()
        });
        let report = FailureReport::of(runs, &again.failure, Some(again.origin()), &self.replay_line(&file));
        color::eprint(&report.with_lines(&[]).0);
        Exit::of_failure(&again.failure)
    }
}
