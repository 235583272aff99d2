//! Finds useless stored cases: copies of better cases, and stale cases beyond repair. A case that may still fail stays.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use sim::Outcome;

use super::migrate::{Migration, migrate};
use super::similar::similarity;
use super::store::rank;
use super::variations::{Variations, Verdict};
use super::{CaseStatus, judge, list, read};
use crate::environment::Place;
use crate::environment::wall::Stopwatch;
use crate::run::{Expect, Failure, Runs, StoredCase};
use crate::triage::FailureKey;

/// The decision about a stored case.
pub(crate) enum Decision {
    /// Keep it.
    Keep,
    /// Remove it, for this reason.
    Remove(String),
    /// Keep it and report it, because a person must decide.
    Review(String),
}

/// A stored case that has run.
struct Ran<'a> {
    runs: Runs<'a>,
    path: PathBuf,
    stored: StoredCase,
    outcome: Outcome,
    took: Duration,
}

/// Decides about the stored cases of one scenario, in the order of their names.
///
/// # Errors
/// Returns the error of the file system.
pub(crate) fn decisions(runs: &Runs<'_>, place: &Place) -> io::Result<Vec<(PathBuf, Decision)>> {
    let (mut decisions, mut usable, mut all) = (Vec::new(), Vec::new(), Vec::new());
    for path in list(&place.corpus, runs.scenario.name())? {
        let (status, ran) = match run(runs, &path) {
            Ok(judged) => judged,
            Err(review) => {
                decisions.push((path, review));
                continue;
            }
        };
        match status {
            CaseStatus::Stale(reason) => decisions.push((path, stale(&ran.runs, &ran.stored, reason))),
            CaseStatus::Error(_) | CaseStatus::Undecided(_) => decisions.push((path, Decision::Keep)),
            CaseStatus::Failed(_) | CaseStatus::AsExpected { .. } => {
                let failure = Failure::of(ran.runs.scenario, &ran.stored, &ran.outcome);
                usable.push((path, ran.stored.clone(), failure.as_ref().map(Failure::key)));
            }
        }
        all.push(ran);
    }
    decisions.extend(decide_copies(usable));
    for (path, decision) in decisions.iter_mut().filter(|(_, decision)| matches!(decision, Decision::Remove(_))) {
        if let Some(doubt) = all.iter().find(|ran| ran.path == *path).and_then(|ran| ran.doubt(place)) {
            *decision = Decision::Review(doubt);
        }
    }
    decisions.sort_by_key(|(path, _)| path.clone());
    Ok(decisions)
}

/// Runs a case, or leaves it to the user. Another version, machine or option may be able to run it.
fn run<'a>(runs: &Runs<'a>, path: &Path) -> Result<(CaseStatus, Ran<'a>), Decision> {
    let stored = read(path).map_err(|unreadable| Decision::Review(unreadable.reason))?;
    let scenario = runs.scenario.for_command(stored.command.as_ref());
    let runs = Runs { scenario: scenario.map_err(|error| Decision::Review(error.to_string()))?, ..*runs };
    let started = Stopwatch::start();
    match judge(&runs, &stored) {
        (status, Some(outcome)) => {
            Ok((status, Ran { runs, path: path.to_owned(), stored, outcome, took: started.elapsed() }))
        }
        (CaseStatus::Stale(reason), None) => {
            Err(Decision::Review(repair(&migrate(&runs, &stored, false), &reason).unwrap_or(reason)))
        }
        (CaseStatus::Error(error), None) => Err(Decision::Review(error.to_string())),
        (status, None) => unreachable!("a case without an outcome is not {status:?}"),
    }
}

impl Ran<'_> {
    /// Returns why the case may have passed by chance.
    fn doubt(&self, place: &Place) -> Option<String> {
        let Ran { runs, path, stored, outcome, took } = self;
        let stop = &AtomicBool::new(false);
        let variations = Variations { runs: *runs, stored, outcome, took: *took, seed_time: None, time: None, stop };
        match variations.search(path, place) {
            Verdict::Clean => None,
            Verdict::Failed(_) => Some("it passes, but one of its variations fails; run `corpus check`".into()),
            Verdict::Undecided(reason) => Some(reason),
        }
    }
}

/// Decides about a stale case that has run.
fn stale(runs: &Runs<'_>, stored: &StoredCase, reason: String) -> Decision {
    match (repair(&migrate(runs, stored, false), &reason), &stored.expect) {
        (Some(advice), _) => Decision::Review(advice),
        // If a third-party bug is gone, its finding needs an update first. The case may also guard against its return.
        (_, Expect::Known { finding, .. }) => Decision::Review(format!("{reason}; update {finding} first")),
        _ if !stored.note.is_empty() => Decision::Review(format!("{reason}; it has a note")),
        _ if runs.today(stored).is_some() => Decision::Review(format!("{reason}; it still fails")),
        _ => Decision::Remove(reason),
    }
}

/// Adds to the reason why a case is stale what the current knobs make of it, unless that is stale too.
fn repair(migration: &Migration, reason: &str) -> Option<String> {
    match migration {
        Migration::Updated { .. } => Some(format!("{reason}; run `corpus migrate`")),
        Migration::Unchanged(CaseStatus::Failed(failure)) => {
            Some(format!("{reason}; with the current knobs it fails with {}", failure.finding.signature))
        }
        Migration::Unchanged(CaseStatus::Undecided(more)) => Some(format!("{reason}; {more}")),
        Migration::Unchanged(CaseStatus::Error(error)) => Some(format!("{reason}; {error}")),
        Migration::Unchanged(CaseStatus::Stale(_) | CaseStatus::AsExpected { .. }) => None,
    }
}

/// Keeps the best of several similar cases with the same command and the same failure today, and every case with a note.
fn decide_copies(mut usable: Vec<(PathBuf, StoredCase, Option<FailureKey>)>) -> Vec<(PathBuf, Decision)> {
    usable.sort_by_key(|(path, stored, _)| (rank(stored), stored.note.is_empty(), path.clone()));
    let mut kept: Vec<(_, Option<FailureKey>, PathBuf)> = Vec::new();
    let mut decisions = Vec::new();
    for (path, stored, failure) in usable {
        let Some(key) = similarity(&stored).map(|key| (key, stored.command.clone())) else {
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
