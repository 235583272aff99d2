//! Finds the stored case of a known failure.

use std::io;
use std::path::{Path, PathBuf};

use super::similar::similarity;
use super::{list, read};
use crate::run::{Expect, Failure, Runs, StoredCase};
use crate::triage::{FailureKey, SimilarityKey};

/// A stored case of a known failure.
pub(crate) struct KnownCase {
    pub(crate) path: PathBuf,
    pub(crate) stored: StoredCase,
    /// Its failure today.
    pub(crate) failure: Failure,
}

/// Whether a stored case of a known failure shows this signature and identity today.
///
/// This is for a failure that has not been shrunk, whose faults and explanation therefore tell little.
pub(crate) fn is_known(failure: &Failure, corpus: &Path, runs: &Runs<'_>) -> bool {
    let cases = list(corpus, runs.scenario.name()).unwrap_or_default().into_iter().filter_map(|path| read(&path).ok());
    let known = cases.filter(|it| matches!(&it.expect, Expect::Known { known, .. } if *known == failure.signature));
    known.filter_map(|stored| runs.today(&stored)).any(|today| today.shows(&failure.signature, &failure.identity))
}

impl KnownCase {
    /// Returns the similar stored case with the same known failure. The stored case must still fail today; otherwise it
    /// excuses nothing.
    ///
    /// # Errors
    /// Returns the error of the file system.
    pub(crate) fn of(
        failure: &Failure,
        stored: &StoredCase,
        corpus: &Path,
        runs: &Runs<'_>,
    ) -> io::Result<Option<KnownCase>> {
        let key_of = |stored: &StoredCase| similarity(stored).map(SimilarityKey::without_finding);
        let (failure_key, key) = (FailureKey::worded(&failure.diagnosis()), key_of(stored));
        for path in list(corpus, &stored.case.scenario)? {
            // `corpus check` reports unreadable files.
            let Ok(stored) = read(&path) else { continue };
            if stored.expect.finding().is_none() || key_of(&stored) != key {
                continue;
            }
            let is_same =
                |today: &Failure| today.finding().is_some() && FailureKey::worded(&today.diagnosis()) == failure_key;
            if let Some(failure) = runs.today(&stored).filter(is_same) {
                return Ok(Some(KnownCase { path, stored, failure }));
            }
        }
        Ok(None)
    }
}
