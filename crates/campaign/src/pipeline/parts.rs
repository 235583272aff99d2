//! Shrinks the failure of a [part](crate::parts) before any other run, which would have all parts. The first one is explained at once.

use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use sim::Digest;

use super::Pipeline;
use crate::corpus;
use crate::environment::unless_interrupted;
use crate::run::Failure;
use crate::run::failure::Rerun;
use crate::run::shrinking::ShrinkLimits;
use crate::scenario::Scenario;
use crate::text::plain;

/// The part that was explained while the seeds ran.
#[derive(Default)]
pub(super) struct FirstPart {
    is_taken: AtomicBool,
    /// The digest of its seed, and its small case.
    shrunk: OnceLock<(Digest, Failure)>,
}

impl Pipeline<'_> {
    /// Returns what the workers call with a failure and its file. The first failed part is explained, and its small case replaces the stored one.
    pub(super) fn explainer<'a>(
        &'a self,
        scenario: &'a Scenario,
        first: &'a FirstPart,
    ) -> impl Fn(&Failure, &Path) + Sync + 'a {
        let (runs, limits, stop, finder) = (self.runs(scenario), self.shrink_time, self.stop, &self.finder);
        move |failure, path| {
            let Some(limits) = limits.filter(|_| failure.part().is_some()) else { return };
            if first.is_taken.swap(true, Ordering::Relaxed) {
                return;
            }
            let Some(small) = limits.shrink_part(&runs, failure.clone(), stop) else { return };
            if let Some(Ok(rerun)) = unless_interrupted(|| Rerun::for_report(&runs, &small.stored.case)) {
                // An error is ignored, because the end of the campaign writes this file again.
                _ = corpus::write(path, &corpus::with_origin(&small, finder));
                let story = rerun.errors.failed_parts.iter().flat_map(|failed| failed.story.lines());
                let lines = story.map(|line| format!("\n  {}", plain(&line)));
                let headline = format!("{}: {}", scenario.name(), plain(&small.finding.message()));
                runs.watchdog.progress().print(&(headline + &String::from_iter(lines)));
            }
            _ = first.shrunk.set((failure.digest, small));
        }
    }

    /// Returns the small case of a failed part, or none if that was only the consequence of another failure.
    pub(super) fn shrunk_part(
        &self,
        scenario: &Scenario,
        failure: Failure,
        limits: ShrinkLimits,
        first: &FirstPart,
    ) -> Option<Failure> {
        let early =
            first.shrunk.get().filter(|(digest, small)| (*digest, small.part()) == (failure.digest, failure.part()));
        early.map(|(_, small)| small.clone()).or_else(|| limits.shrink_part(&self.runs(scenario), failure, self.stop))
    }
}
