//! The cases that a campaign stores while its seeds still run, so that a kill loses no failure.
//!
//! Which seed shows a failure first depends on the threads. So these files decide nothing: the final cases replace them.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::likeness::{ALIKE_MAX, Likeness};
use crate::corpus;
use crate::report::groups::GROUPS_MAX;
use crate::run::{Failure, FailureKey};

/// The most failures of one signature with such a case. A text with a random word makes each failure unlike all others.
const SIGNATURE_MAX: usize = 100;

/// The failures so far.
#[derive(Default)]
pub(super) struct Provisional(Mutex<Vec<Entry>>);

struct Entry {
    scenario: String,
    key: FailureKey,
    likeness: Likeness,
    /// The file, while it is provisional.
    path: Option<PathBuf>,
}

impl Provisional {
    /// Stores the case of a failure, and returns its file. Returns `None` if earlier cases stand for it.
    pub(super) fn store(&self, failure: &Failure, directory: &Path, by: &str) -> Option<io::Result<PathBuf>> {
        let (scenario, key, likeness) = (&failure.stored.case.scenario, FailureKey::of(failure), Likeness::of(failure));
        // The lock is held during the write. So no seed counts as failed before its failure has a file.
        let mut entries = self.entries();
        let mut earlier = entries.iter().filter(|it| it.scenario == *scenario && it.key.signature() == key.signature());
        let (all, alike) = (earlier.clone().count(), earlier.clone().filter(|it| it.likeness == likeness).count());
        let most = if key.has_cause() { GROUPS_MAX } else { SIGNATURE_MAX };
        if all >= most || alike >= ALIKE_MAX || earlier.any(|it| it.key == key) {
            return None;
        }
        let written = write(failure, directory, by);
        let path = written.as_ref().ok().filter(|(_, is_new)| *is_new).map(|(path, _)| path.clone());
        entries.push(Entry { scenario: scenario.clone(), key, likeness, path });
        Some(written.map(|(path, _)| path))
    }

    /// Gives up a file for the final case of this name. Returns whether it was provisional.
    pub(super) fn release(&self, path: &Path) -> bool {
        self.entries().iter_mut().any(|entry| entry.path.take_if(|own| own == path).is_some())
    }

    /// Gives up the files of a scenario, with their failures.
    pub(super) fn take(&self, scenario: &str) -> Vec<(FailureKey, PathBuf)> {
        let mut entries = self.entries();
        let own = entries.iter_mut().filter(|entry| entry.scenario == scenario);
        own.filter_map(|entry| Some((entry.key.clone(), entry.path.take()?))).collect()
    }

    fn entries(&self) -> MutexGuard<'_, Vec<Entry>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the file with this run, and whether it is new. The name of the seed may belong to the case of an earlier campaign.
fn write(failure: &Failure, directory: &Path, by: &str) -> io::Result<(PathBuf, bool)> {
    let (stored, default) = (corpus::with_origin(failure, by), corpus::path(directory, failure));
    let has_this_run = corpus::read(&default).is_ok_and(|other| corpus::is_same_run(&other, &stored));
    let beside = default.with_extension(format!("{}.json", failure.digest));
    let path = if default.exists() && !has_this_run { beside } else { default };
    if path.exists() {
        return Ok((path, false));
    }
    corpus::write(&path, &stored).map(|()| (path, true))
}
