//! Adapts old cases to the current knobs of their scenario, and finds the failure of a hosted one again.

use std::collections::BTreeMap;

use sim::knobs::SUITE_MS;
use sim::labels::is_reserved;
use sim::{Expansion, Outcome, free_knobs, is_hosted};

use super::search::Search;
use super::status::{lost, status_of};
use super::variations::may_pass_by_chance;
use super::{CaseStatus, RUSTC, commit};
use crate::run::failure::{fired, reached_labels};
use crate::run::{Expect, Failure, RunError, Runs, StoredCase};

/// The result of a migration.
pub(crate) enum Migration {
    /// The case is valid in the current form.
    Updated {
        /// The case to write.
        stored: Box<StoredCase>,
        /// The changed knobs, and the origin of a new run. Updates of recorded results are not listed.
        changes: Vec<String>,
        /// Whether the case still fails.
        fails: bool,
    },
    /// The case no longer tests its original failure, or this is unknown. A person must decide.
    Unchanged(CaseStatus),
}

/// Updates a case. New knobs of the system get their value from the case's seed, and removed knobs are dropped. The new case must
/// still have the expected result, or the original failure with all recorded items and labels.
///
/// Otherwise another run with that failure replaces a hosted case. One of an older format needs such a run even if it passes as
/// expected, because today's rules may only hide its bug.
pub(crate) fn migrate(runs: &Runs<'_>, stored: &StoredCase, has_older_format: bool) -> Migration {
    let mut updated = stored.clone();
    let today = runs.scenario.spec().expand(stored.case.seed, &Expansion::default()).knobs;
    // Without this knob, the case would pass and test something else.
    let [had_suite, has_suite] = [&stored.case.knobs, &today].map(|knobs| knobs.contains_key(SUITE_MS));
    if had_suite && !has_suite {
        return Migration::Unchanged(CaseStatus::Stale("the case needs its suite: pass that with --suite".into()));
    }
    let changes = adopt_knobs(&mut updated.case.knobs, &today);
    let outcome = match runs.run(&updated.case) {
        Ok(outcome) => outcome,
        Err(RunError::Case(error)) => {
            return replace(runs, &updated, None, changes, CaseStatus::Stale(error.to_string()));
        }
        Err(error) => return Migration::Unchanged(CaseStatus::Error(error)),
    };
    let failure = Failure::of(runs.scenario, &updated, &outcome);
    let may_hide_bug =
        has_older_format && is_hosted(runs.scenario.spec()) && may_pass_by_chance(runs.scenario, &updated, &outcome);
    match status_of(runs.scenario, &updated, &outcome) {
        CaseStatus::AsExpected { .. } if may_hide_bug => {
            let reason =
                "it passes, and no other run has shown its failure; if that is fixed, run `replay CASE --save CASE`";
            return replace(runs, &updated, Some(&outcome), changes, CaseStatus::Stale(reason.into()));
        }
        CaseStatus::AsExpected { .. } => {}
        // A replacement would hide this other failure. A known case only fails by another one.
        CaseStatus::Failed(other) if is_known(&updated) || !is_recorded(&updated, &other) => {
            return Migration::Unchanged(CaseStatus::Failed(other));
        }
        CaseStatus::Failed(_) if lost(&updated, &outcome).is_none() => {}
        status => return replace(runs, &updated, Some(&outcome), changes, status),
    }
    updated.case.learned.extend(&outcome.learned);
    updated.command = updated.command.or_else(|| runs.scenario.command().filter(|_| had_suite == has_suite));
    updated.fired = fired(&updated.case, &outcome);
    updated.reached = reached_labels(&outcome);
    let fails = failure.is_some();
    refresh(&mut updated, failure.as_ref());
    Migration::Updated { stored: Box::new(updated), changes, fails }
}

/// Replaces a hosted case by another run with its failure. Any other case keeps its status. It has no outcome if it could not run.
fn replace(
    runs: &Runs<'_>,
    stored: &StoredCase,
    outcome: Option<&Outcome>,
    mut changes: Vec<String>,
    status: CaseStatus,
) -> Migration {
    let Some(found) = stored.found.as_ref().filter(|_| is_hosted(runs.scenario.spec())) else {
        return Migration::Unchanged(status);
    };
    let search = Search { runs, stored, found };
    let varied = outcome.and_then(|outcome| search.in_variations(outcome)).map(|it| (it, "a variation"));
    let Some((again, origin)) = varied.or_else(|| Some((search.in_campaign()?, "a further campaign"))) else {
        return Migration::Unchanged(status);
    };
    changes.push(format!("found {} again in {origin}", found.signature));
    Migration::Updated { stored: Box::new(again), changes, fails: true }
}

/// Adopts the current set of knobs and returns the changes.
fn adopt_knobs(knobs: &mut BTreeMap<String, u64>, today: &BTreeMap<String, u64>) -> Vec<String> {
    let mut changes = Vec::new();
    knobs.retain(|name, value| {
        let stays = today.contains_key(name) || free_knobs().any(|free| free == name);
        if !stays {
            changes.push(format!("removed knob `{name}` (was {value})"));
        }
        stays
    });
    // A missing knob of the harness is off. A value from the seed would add a fault to the case.
    for (name, value) in today.iter().filter(|(name, _)| !is_reserved(name)) {
        knobs.entry(name.clone()).or_insert_with(|| {
            changes.push(format!("added knob `{name}` ({value})"));
            *value
        });
    }
    changes
}

fn is_known(stored: &StoredCase) -> bool {
    matches!(stored.expect, Expect::Known { .. })
}

fn is_recorded(stored: &StoredCase, failure: &Failure) -> bool {
    stored.found.as_ref().is_some_and(|found| failure.shows(&found.signature, &found.identity))
}

/// Updates the recorded causes, digest and event of a failing case. The commit changes only with the run.
fn refresh(stored: &mut StoredCase, failure: Option<&Failure>) {
    let is_known = is_known(stored);
    let (Some(found), Some(failure)) = (&mut stored.found, failure) else { return };
    let digest = failure.digest.to_string();
    // The causes of a known case say what the user has accepted.
    if !is_known {
        found.causes.clone_from(&failure.finding.causes);
    }
    if (&found.digest, found.event) != (&digest, failure.finding.event) {
        (found.digest, found.event) = (digest, failure.finding.event);
        (found.commit, found.rustc) = (commit(), RUSTC.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn existing_knobs_keep_their_values() {
        let knobs = |knobs: &[(&str, u64)]| -> BTreeMap<String, u64> {
            knobs.iter().map(|(name, value)| ((*name).to_owned(), *value)).collect()
        };
        let mut old = knobs(&[("batch", 3), ("gone", 7)]);
        let changes = adopt_knobs(&mut old, &knobs(&[("batch", 9), ("sim.new", 1), ("window", 4)]));
        assert_eq!(old, knobs(&[("batch", 3), ("window", 4)]));
        assert_eq!(changes, ["removed knob `gone` (was 7)", "added knob `window` (4)"]);
    }
}
