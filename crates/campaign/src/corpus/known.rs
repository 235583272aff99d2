//! The findings and gaps that the user has accepted.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use super::similar::similarity;
use super::{GAPS, Unreadable, list, read};
use crate::diagnosis::Diagnosis;
use crate::environment::file;
use crate::run::flaky::TestId;
use crate::run::{Expect, Failure, Runs, StoredCase};
use crate::scenario::Scenario;
use crate::triage::{FailureKey, KnownFinding, SimilarityKey};

/// The reason for each accepted gap of a scenario, by the name of the gap. A gap is no run, so it has no case.
pub(crate) type KnownGaps = BTreeMap<String, String>;

/// Lets a scenario accept the findings of its stored cases. The run of these cases reports any that cannot be read.
pub(crate) fn read_known_findings(corpus: &Path, scenario: &Scenario) {
    let paths = list(corpus, scenario.name()).unwrap_or_default();
    let known = paths.iter().filter_map(|path| known_finding(path, &read(path).ok()?));
    // A scenario with an expected failure must report it, even if it is known.
    scenario.set_known_findings(known.filter(|_| scenario.expected.must_fail.is_none()).collect());
}

/// Only the case of a test or a server records enough. For a state machine, [`KnownCase`] compares the shrunk cases.
fn known_finding(path: &Path, stored: &StoredCase) -> Option<KnownFinding> {
    let Expect::Known { known, finding } = &stored.expect else { return None };
    let found = stored.found.as_ref().filter(|found| found.signature == *known)?;
    let struck = Vec::from_iter(stored.case.plan.items.iter().filter(|it| stored.fired.contains(&it.id)).cloned());
    let recorded = Diagnosis { signature: known.clone(), identity: found.identity.clone(), ..Diagnosis::default() };
    let recorded = recorded.with_case(&stored.case, &struck);
    let name = path.file_stem()?.to_string_lossy().into_owned();
    (recorded.causes.symptom.is_some() || TestId::of_case(&stored.case).is_some()).then(|| KnownFinding {
        name,
        reason: finding.clone(),
        recorded,
    })
}

/// Returns the file with the accepted gaps of a scenario.
pub(crate) fn gaps_path(corpus: &Path, scenario: &str) -> PathBuf {
    corpus.join(scenario).join(GAPS)
}

/// Reads accepted gaps. A missing file has none.
pub(crate) fn read_gaps(path: &Path) -> Result<KnownGaps, Unreadable> {
    let unreadable = |reason| Unreadable { path: path.to_owned(), line: None, reason };
    if !path.exists() {
        return Ok(KnownGaps::new());
    }
    let text = file::read(path, file::CASE_MAX_MIB).map_err(|error| unreadable(error.to_string()))?;
    serde_json::from_slice(text.as_bytes())
        .map_err(|error| unreadable(format!("expected an object with the reason for each accepted gap: {error}")))
}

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
