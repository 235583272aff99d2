//! Adapts old cases to the current knobs of their scenario.

use std::collections::BTreeMap;

use sim::knobs::SUITE_MS;
use sim::labels::is_reserved;
use sim::{Expansion, INPUT_PREFIX, LEARNED_PREFIX, Outcome, free_knobs};

use super::status::{lost, status_of};
use super::{CaseStatus, RUSTC, commit};
use crate::run::failure::{fired, reached_labels};
use crate::run::{Failure, RunError, Runs, StoredCase};

/// The result of a migration.
pub(crate) enum Migration {
    /// The case is valid in the current form.
    Updated {
        /// The case to write.
        stored: Box<StoredCase>,
        /// The changed knobs. Updates of recorded results are not listed.
        changes: Vec<String>,
        /// Whether the case still fails.
        fails: bool,
    },
    /// The case no longer tests its original failure, or this is unknown. A person must decide.
    Unchanged(CaseStatus),
}

/// Updates a case. New knobs of the system get their value from the case's seed, and removed knobs are dropped. The new case must
/// still have the expected result, or the original failure with all recorded items and labels.
pub(crate) fn migrate(runs: &Runs<'_>, stored: &StoredCase) -> Migration {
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
        Err(RunError::Case(error)) => return Migration::Unchanged(CaseStatus::Stale(error.to_string())),
        Err(error) => return Migration::Unchanged(CaseStatus::Error(error)),
    };
    let failure = Failure::of(runs.scenario, &updated, &outcome);
    match status_of(runs.scenario, &updated, &outcome) {
        CaseStatus::AsExpected { .. } => {}
        CaseStatus::Failed(failure) if is_original_failure(&updated, &failure, &outcome) => {}
        status => return Migration::Unchanged(status),
    }
    updated.case.knobs.extend(outcome.learned_knobs());
    updated.command = updated.command.or_else(|| runs.scenario.command().filter(|_| had_suite == has_suite));
    updated.fired = fired(&updated.case, &outcome);
    updated.reached = reached_labels(&outcome);
    let fails = failure.is_some();
    refresh(&mut updated, failure.as_ref());
    Migration::Updated { stored: Box::new(updated), changes, fails }
}

/// Adopts the current set of knobs and returns the changes.
fn adopt_knobs(knobs: &mut BTreeMap<String, u64>, today: &BTreeMap<String, u64>) -> Vec<String> {
    let mut changes = Vec::new();
    knobs.retain(|name, value| {
        let is_recorded = name.starts_with(LEARNED_PREFIX) || name.starts_with(INPUT_PREFIX);
        let stays = today.contains_key(name) || free_knobs().any(|free| free == name) || is_recorded;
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

fn is_original_failure(stored: &StoredCase, failure: &Failure, outcome: &Outcome) -> bool {
    let found = stored.found.as_ref();
    found.is_some_and(|found| failure.shows(&found.signature, &found.identity)) && lost(stored, outcome).is_none()
}

/// Updates the recorded causes, digest and event of a failing case. The commit changes only with the run.
fn refresh(stored: &mut StoredCase, failure: Option<&Failure>) {
    let (Some(found), Some(failure)) = (&mut stored.found, failure) else { return };
    let digest = failure.digest.to_string();
    found.causes.clone_from(&failure.finding.causes);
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
