//! Keeps the failures of a report that [triage](crate::triage) tells apart.

use super::{Failed, Report};
use crate::run::Failure;
use crate::triage::{AlikeFailures, DuplicateRuns, RunNovelty, admit, findings};

impl Report {
    /// Adds a failure of `hits` seeds. Call this in the order of the indexes.
    pub(crate) fn take_failure(&mut self, failure: Failure, index: u64, hits: u64) {
        // A run can have thousands of failed parts, and each key costs a hash.
        if let Some(part) = failure.part() {
            let is_same = |it: &Failure| it.part() == Some(part) && it.key() == failure.key();
            match self.failures.iter_mut().find(|failed| is_same(&failed.failure)) {
                Some(failed) => failed.hits += hits,
                None => self.failures.push(Failed { seed: failure.seed(), failure, index, hits }),
            }
            return;
        }
        let (known, failed_run) =
            (self.failures.iter().map(|failed| failed.failure.failed_run()), failure.failed_run());
        let new = Failed { seed: failure.seed(), failure, index, hits };
        match admit(&Vec::from_iter(known), &failed_run) {
            RunNovelty::New => self.failures.push(new),
            RunNovelty::Same(at)
                if failed_run.key.symptom().is_some() && new.failure.cost() < self.failures[at].failure.cost() =>
            {
                self.failures[at] = Failed { hits: self.failures[at].hits + hits, ..new };
            }
            RunNovelty::Same(at) | RunNovelty::NoRoom(at) => self.failures[at].hits += hits,
        }
    }

    /// Returns the findings, each with its simplest failure and the hits of all.
    pub(crate) fn findings(&self) -> Vec<(Failed, AlikeFailures)> {
        let member = |Failed { failure, index, hits, .. }: &Failed| DuplicateRuns {
            failed_run: failure.failed_run(),
            hits: *hits,
            cost: failure.cost(),
            index: *index,
        };
        let all = findings(&Vec::from_iter(self.failures.iter().map(member)));
        all.into_iter().map(|it| (Failed { hits: it.hits, ..self.failures[it.best].clone() }, it)).collect()
    }
}
