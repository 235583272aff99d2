//! Finds useless stored cases: copies of better cases, and fixed cases that no longer inject their faults. A case that may still fail stays.

use std::io;
use std::path::{Path, PathBuf};

use super::search::{FoundAgain, PassedCase, Search, Verdict};
use super::similar::similarity;
use super::status::lost;
use super::store::rank;
use super::{CaseStatus, judge, list, read};
use crate::environment::wall::Stopwatch;
use crate::run::{Failure, Runs};
use crate::stored::StoredCase;
use crate::triage::FailureKey;

/// The decision about a stored case.
pub(crate) enum Decision<'a> {
    Keep,
    /// Remove it, for this reason.
    Remove(String),
    /// Keep it and report it, because it has no result. Another version, machine or option may be able to run it.
    Review(CaseStatus),
    /// Keep it, because another run of this scenario shows its failure.
    Moved(Runs<'a>, Box<FoundAgain>),
}

/// Decides about the stored cases of one scenario, in the order of their names.
///
/// # Errors
/// Returns the error of the file system.
pub(crate) fn decisions<'a>(runs: Runs<'a>, search: &Search<'_>) -> io::Result<Vec<(PathBuf, Decision<'a>)>> {
    let (mut decisions, mut usable, mut passed) = (Vec::new(), Vec::new(), Vec::new());
    for path in list(&search.place.corpus, runs.scenario.name())? {
        let (runs, mut stored) = match open(runs, &path) {
            Ok(opened) => opened,
            Err(reason) => {
                decisions.push((path, Decision::Review(CaseStatus::Stale(reason))));
                continue;
            }
        };
        let started = Stopwatch::start();
        match judge(&runs, &mut stored) {
            (status, None) => decisions.push((path, Decision::Review(status))),
            (CaseStatus::Undecided(_), _) => decisions.push((path, Decision::Keep)),
            (CaseStatus::NoLongerFails, Some(outcome)) => {
                // A known case may guard against the return of its bug, and its document needs an update first.
                let is_protected = !stored.note.is_empty() || stored.expect.finding().is_some();
                match lost(&stored, &outcome) {
                    _ if is_protected => decisions.push((path.clone(), Decision::Keep)),
                    Some(loss) => decisions.push((path.clone(), Decision::Remove(format!("it passes, and {loss}")))),
                    None => usable.push((path.clone(), stored.clone(), None)),
                }
                passed.push(PassedCase { runs, path, stored, outcome, took: started.elapsed() });
            }
            (_, Some(outcome)) => {
                let key = Failure::of(runs.scenario, &stored, &outcome).as_ref().map(Failure::key);
                usable.push((path, stored, key));
            }
        }
    }
    decisions.extend(decide_copies(usable));
    for (path, decision) in decisions.iter_mut().filter(|(_, decision)| matches!(decision, Decision::Remove(_))) {
        let Some(case) = passed.iter().find(|case| case.path == *path) else { continue };
        match search.run(case) {
            Verdict::NotFound(_) => {}
            Verdict::Accepted => *decision = Decision::Keep,
            Verdict::Found(again) => *decision = Decision::Moved(case.runs, again),
            Verdict::Undecided(reason) => *decision = Decision::Review(CaseStatus::Undecided(reason)),
        }
    }
    decisions.sort_by_key(|(path, _)| path.clone());
    Ok(decisions)
}

/// Returns a case with the scenario of its command, or the reason why it cannot run.
fn open<'a>(runs: Runs<'a>, path: &Path) -> Result<(Runs<'a>, StoredCase), String> {
    let stored = read(path).map_err(|unreadable| unreadable.reason)?;
    let scenario = runs.scenario.for_command(stored.command.as_ref()).map_err(|error| error.to_string())?;
    Ok((Runs::new(scenario, runs.watchdog), stored))
}

/// Keeps the best of several similar cases with the same command and the same failure today, and every case with a note.
fn decide_copies<'a>(mut usable: Vec<(PathBuf, StoredCase, Option<FailureKey>)>) -> Vec<(PathBuf, Decision<'a>)> {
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
