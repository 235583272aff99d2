//! Compares the run of a stored case with its expected result.

use sim::{End, Outcome};

use super::known::shows_another;
use super::search::records_failure;
use crate::errors::Severity;
use crate::run::failure::accepted;
use crate::run::{Failure, RunError, Runs};
use crate::scenario::Scenario;
use crate::stored::{Expect, StoredCase, marks};

/// The result of a stored case's own run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum CaseStatus {
    /// The expected failure, or a pass of a case that has recorded no failure.
    AsExpected {
        /// Whether it is a known failure.
        known: bool,
    },
    /// An unexpected failure.
    Failed(Box<Failure>),
    /// The run lacks the failure that the case has recorded. Only a [search](super::search) tells a fix from a bug that has moved.
    NoLongerFails,
    /// The case cannot run, because its scenario, test or program is gone.
    Stale(String),
    /// It is unknown whether progress was possible.
    Undecided(String),
    /// The run has no outcome, because of a mistake in the test, or a limit or a bug of the harness.
    Error(RunError),
}

/// Runs a stored case in [its scenario](Scenario::for_command), and returns its status. It has no outcome if the case could not run, and so
/// may still fail. The case gets the present knobs of the scenario.
pub(crate) fn judge(runs: &Runs<'_>, stored: &mut StoredCase) -> (CaseStatus, Option<Outcome>) {
    runs.warn_of_versions(stored);
    runs.adapt_knobs(&mut stored.case);
    let outcome = match runs.resuming(&stored.case, |runs| runs.run(&stored.case)) {
        Ok(outcome) => outcome,
        Err(RunError::Case(error)) => return (CaseStatus::Stale(error.to_string()), None),
        Err(RunError::Mistake(mistake)) if runs.scenario.is_of_a_case() => {
            return (CaseStatus::Stale(mistake.to_string()), None);
        }
        Err(error) => return (CaseStatus::Error(error), None),
    };
    match status_of(runs.scenario, stored, &outcome) {
        stale @ CaseStatus::Stale(_) => (stale, None),
        status => {
            runs.warn_of_inputs(stored, &outcome);
            (status, Some(outcome))
        }
    }
}

/// Returns the status of a case after a run with this outcome.
pub(crate) fn status_of(scenario: &Scenario, stored: &StoredCase, outcome: &Outcome) -> CaseStatus {
    let Some(violation) = outcome.violation() else { return without_violation(scenario, stored, outcome) };
    match &stored.expect {
        _ if Severity::of(violation) == Severity::Listed => CaseStatus::AsExpected { known: false },
        Expect::Signature(expected) if *expected == violation.signature => CaseStatus::AsExpected { known: false },
        Expect::Known { known, .. } if marks(known, violation) && !shows_another(stored, violation) => {
            CaseStatus::AsExpected { known: true }
        }
        _ if accepted(scenario, &stored.case, stored.swept_fault, outcome).is_some() => {
            CaseStatus::AsExpected { known: true }
        }
        _ => {
            let unmarked = StoredCase { expect: Expect::Pass, ..stored.clone() };
            let failure = Failure::of(scenario, &unmarked, outcome).expect("a violation is a failure");
            CaseStatus::Failed(Box::new(failure))
        }
    }
}

fn without_violation(scenario: &Scenario, stored: &StoredCase, outcome: &Outcome) -> CaseStatus {
    let objection = scenario.search().parts().and_then(|parts| parts.objection(stored, &outcome.end));
    match (objection, &outcome.end) {
        (Some(reason), _) => CaseStatus::Stale(reason.into()),
        (None, End::Undecided(reason)) => CaseStatus::Undecided(reason.clone()),
        (None, _) if records_failure(scenario, stored) => CaseStatus::NoLongerFails,
        (None, _) => CaseStatus::AsExpected { known: false },
    }
}

/// Returns a recorded item or label that the run no longer has. The case then tests something else than when it was found.
#[cfg(feature = "cli")]
pub(crate) fn lost(stored: &StoredCase, outcome: &Outcome) -> Option<String> {
    let fired_now = crate::run::failure::fired(&stored.case, outcome);
    let item = stored.fired.iter().find(|id| !fired_now.contains(id));
    let label = stored.reached.iter().find(|label| !outcome.reached.contains_key(label.as_str()));
    let item = item.map(|id| format!("item {id} is no longer injected"));
    item.or_else(|| label.map(|label| format!("`{label}` is no longer reached")))
}
