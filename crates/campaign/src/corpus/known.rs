//! The findings and gaps that the user has accepted.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use sim::Finding;

use super::similar::similarity;
use super::{GAPS, Unreadable, list, read};
use crate::environment::file;
use crate::parts::PartId;
use crate::run::{Failure, Runs};
use crate::scenario::Scenario;
use crate::scenario::command::Unrunnable;
use crate::stored::{Expect, StoredCase};
use crate::triage::{self, Acceptance, AcceptedCase, CaseShape, FailureKey, SuspectedFaults};

/// The reason for each accepted gap of a scenario, by the name of the gap. A gap is no run, so it has no case.
pub(crate) type KnownGaps = BTreeMap<String, String>;

/// Lets a scenario accept the findings of its stored cases. The run of these cases reports any that cannot be read.
pub(crate) fn read_known_findings(corpus: &Path, scenario: &Scenario) {
    let paths = list(corpus, scenario.name()).unwrap_or_default();
    let known = |path: &PathBuf| {
        let stored = read(path).ok().filter(|stored| concerns(scenario, stored))?;
        recorded(&path.file_stem()?.to_string_lossy(), &stored)
    };
    // A scenario with an expected failure must report it, even if it is known.
    let paths = paths.iter().filter(|_| scenario.expected.must_fail.is_none());
    scenario.set_known_findings(paths.filter_map(known).collect());
}

/// Returns the [scenario of a case](Scenario::for_command), which accepts the findings of its own command.
pub(crate) fn scenario_of<'a>(
    corpus: &Path,
    scenario: &'a Scenario,
    stored: &StoredCase,
) -> Result<&'a Scenario, Unrunnable> {
    let own = scenario.for_command(stored.command.as_ref())?;
    if !std::ptr::eq(own, scenario) {
        read_known_findings(corpus, own);
    }
    Ok(own)
}

/// Whether the test of a case can be one of this scenario. All commands of `squall test` share a directory of cases, and only a name
/// such as `tests/api.py::test_add` means the same in each.
fn concerns(scenario: &Scenario, stored: &StoredCase) -> bool {
    let (Some(test), Some(command)) = (PartId::of_case(&stored.case), &stored.command) else {
        return true;
    };
    let has_path = stored.found.as_ref().is_some_and(|found| found.identity.as_str().contains("::"));
    (has_path && test != PartId::WHOLE) || scenario.has_parts_of(command)
}

/// Returns what the file of a known failure records. Only that of a test or a server is enough to know the failure again. For a state
/// machine, [`KnownCase`] compares the shrunk cases.
pub(super) fn recorded(name: &str, stored: &StoredCase) -> Option<AcceptedCase> {
    accepted_in(name, stored).filter(|it| it.causes.is_some() || PartId::of_case(&stored.case).is_some())
}

/// Returns that record, however little it tells.
pub(super) fn accepted_in(name: &str, stored: &StoredCase) -> Option<AcceptedCase> {
    let Expect::Known { known, finding: reason } = &stored.expect else { return None };
    let found = stored.found.as_ref().filter(|found| found.signature == *known)?;
    let struck = Vec::from_iter(stored.case.plan.items.iter().filter(|it| stored.fired.contains(&it.id)).cloned());
    Some(AcceptedCase {
        acceptance: Acceptance::new(name, reason),
        signature: known.clone(),
        identity: found.identity.clone(),
        causes: found.causes.clone(),
        kept_message: stored.kept_message,
        suspects: SuspectedFaults::of(&stored.case, &struck, stored.swept_fault),
    })
}

/// Whether the case of a known failure shows another error or message today than the one that was accepted.
pub(super) fn shows_another(stored: &StoredCase, today: &Finding) -> bool {
    stored.kept_message.zip(stored.found.as_ref()).is_some_and(|(message, found)| {
        !triage::shows(today, &found.signature, &found.identity) || triage::symptom_and_message(today) != Some(message)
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
    let known =
        cases.filter(|it| matches!(&it.expect, Expect::Known { known, .. } if *known == failure.finding.signature));
    known.filter_map(|stored| runs.today(&stored)).any(|today| today.has_identity_of(failure))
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
        let key_of = |stored: &StoredCase| similarity(stored).map(CaseShape::without_finding);
        let worded = |failure: &Failure| FailureKey::worded(&failure.finding, failure.accepted.as_ref());
        let (failure_key, key) = (worded(failure), key_of(stored));
        for path in list(corpus, &stored.case.scenario)? {
            // `corpus check` reports unreadable files.
            let Ok(stored) = read(&path) else { continue };
            if stored.expect.finding().is_none() || key_of(&stored) != key {
                continue;
            }
            let is_same = |today: &Failure| today.is_known() && worded(today) == failure_key;
            if let Some(failure) = runs.today(&stored).filter(is_same) {
                return Ok(Some(KnownCase { path, stored, failure }));
            }
        }
        Ok(None)
    }
}
