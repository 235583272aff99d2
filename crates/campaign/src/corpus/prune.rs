//! Finds useless stored cases: copies of better cases, and stale cases beyond repair.

use std::io;
use std::path::{Path, PathBuf};

use super::migrate::{Migration, migrate};
use super::similar::similarity;
use super::store::rank;
use super::{CaseStatus, judge, list, read, skipped};
use crate::run::{Expect, Failure, Runs, StoredCase};
use crate::sorting::sort_by_key;
use crate::triage::{FailureKey, SimilarityKey};

/// The decision about a stored case.
pub(crate) enum Decision {
    /// Keep it.
    Keep,
    /// Remove it, for this reason.
    Remove(String),
    /// Keep it and report it, because a person must decide.
    Review(String),
}

/// Decides about the stored cases of one scenario, in the order of their names.
///
/// # Errors
/// Returns the error of the file system.
pub(crate) fn decisions(runs: &Runs<'_>, directory: &Path, scenario: &str) -> io::Result<Vec<(PathBuf, Decision)>> {
    let mut decisions = Vec::new();
    let mut usable = Vec::new();
    for path in list(directory, scenario)? {
        let stored = match read(&path) {
            Ok(stored) => stored,
            // Another version may be able to read it.
            Err(unreadable) => {
                decisions.push((path, Decision::Review(unreadable.reason)));
                continue;
            }
        };
        if skipped(runs.scenario, &stored).is_some() {
            decisions.push((path, Decision::Keep));
            continue;
        }
        match judge(runs, &stored).0 {
            CaseStatus::Stale(reason) => decisions.push((path, stale(runs, &stored, reason))),
            CaseStatus::Bug(message) => decisions.push((path, Decision::Review(message))),
            CaseStatus::Failed(failure) => usable.push((path, stored, Some(failure.key()))),
            CaseStatus::AsExpected { .. } | CaseStatus::Undecided(_) => {
                // For an expected failure `judge` does not return the failure, so run the case again.
                let failure = runs.today(&stored).as_ref().map(Failure::key);
                usable.push((path, stored, failure));
            }
        }
    }
    decisions.extend(decide_copies(usable));
    sort_by_key(&mut decisions, |(path, _)| path.clone());
    Ok(decisions)
}

/// Decides about a stale case.
fn stale(runs: &Runs<'_>, stored: &StoredCase, reason: String) -> Decision {
    match (migrate(runs, stored), &stored.expect) {
        (Migration::Updated { .. }, _) => Decision::Review(format!("{reason}; run `corpus migrate`")),
        (Migration::Unchanged(CaseStatus::Failed(failure)), _) => {
            Decision::Review(format!("{reason}; with the current knobs it fails with {}", failure.signature))
        }
        // If a third-party bug is gone, its finding needs an update first. The case may also guard against its return.
        (_, Expect::Known { finding, .. }) => Decision::Review(format!("{reason}; update {finding} first")),
        _ if !stored.note.is_empty() => Decision::Review(format!("{reason}; it has a note")),
        _ => Decision::Remove(reason),
    }
}

/// Keeps the best of several similar cases with the same failure today, and every case with a note.
fn decide_copies(mut usable: Vec<(PathBuf, StoredCase, Option<FailureKey>)>) -> Vec<(PathBuf, Decision)> {
    sort_by_key(&mut usable, |(path, stored, _)| (rank(stored), stored.note.is_empty(), path.clone()));
    let mut kept: Vec<(SimilarityKey, Option<FailureKey>, PathBuf)> = Vec::new();
    let mut decisions = Vec::new();
    for (path, stored, failure) in usable {
        let Some(key) = similarity(&stored) else {
            decisions.push((path, Decision::Keep));
            continue;
        };
        let better = kept.iter().find(|(known, today, _)| (known, today) == (&key, &failure));
        let decision = match better {
            Some((.., better)) if stored.note.is_empty() => {
                let better = better.file_name().unwrap_or_default().to_string_lossy();
                Decision::Remove(format!("{better} is similar and better"))
            }
            _ => {
                kept.push((key, failure, path.clone()));
                Decision::Keep
            }
        };
        decisions.push((path, decision));
    }
    decisions
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of kept cases among similar ones with these failures.
    fn kept_cases(today: &[Option<&str>]) -> usize {
        let case = |index: usize, today: &Option<&str>| {
            let case = super::super::similar::tests::case();
            (PathBuf::from(format!("{index}.json")), case, today.map(FailureKey::of_explanation))
        };
        let cases = today.iter().enumerate().map(|(index, today)| case(index, today)).collect();
        decide_copies(cases).iter().filter(|(_, decision)| matches!(decision, Decision::Keep)).count()
    }

    #[test]
    fn one_similar_case_is_kept_for_each_failure() {
        assert_eq!(kept_cases(&[Some("n1 lost entry 3"), Some("n2 lost entry 7")]), 1);
        assert_eq!(kept_cases(&[Some("n1 lost entry 3"), Some("n1 has entry 3 twice")]), 2);
        assert_eq!(kept_cases(&[Some("n1 lost entry 3"), None, None]), 2);
    }
}
