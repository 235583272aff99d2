//! Compares the run of a stored case with its expected result.

use sim::{End, Outcome};

use super::known::shows_another;
use crate::run::errors::is_incident;
use crate::run::failure::{accepted, fired};
use crate::run::flaky::CalmTests;
use crate::run::{Expect, Failure, RunError, Runs, StoredCase};
use crate::scenario::Scenario;

/// The current status of a stored case.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CaseStatus {
    /// The expected result.
    AsExpected {
        /// Whether it is a known failure.
        known: bool,
    },
    /// An unexpected failure.
    Failed(Box<Failure>),
    /// The case no longer tests its original failure.
    Stale(String),
    /// It is unknown whether progress was possible.
    Undecided(String),
    /// The run has no outcome, because of a mistake in the test, or a limit or a bug of the harness.
    Error(RunError),
}

/// Runs a stored case in [its scenario](Scenario::for_command), and returns its status. It has no outcome if the case could not run, and so
/// may still fail.
pub(crate) fn judge(runs: &Runs<'_>, stored: &StoredCase) -> (CaseStatus, Option<Outcome>) {
    runs.warn_of_versions(stored);
    let outcome = match runs.run(&stored.case) {
        Ok(outcome) => outcome,
        Err(RunError::Case(error)) => return (CaseStatus::Stale(error.to_string()), None),
        Err(RunError::Mistake(mistake)) if runs.scenario.is_of_a_case() => {
            return (CaseStatus::Stale(mistake.to_string()), None);
        }
        Err(error) => return (CaseStatus::Error(error), None),
    };
    if let Some(reason) = objection(runs.scenario, stored, &outcome) {
        return (CaseStatus::Stale(reason.into()), None);
    }
    runs.warn_of_inputs(stored, &outcome);
    (status_of(runs.scenario, stored, &outcome), Some(outcome))
}

/// Returns why a run without a violation may have lacked the test of its case.
pub(crate) fn objection(scenario: &Scenario, stored: &StoredCase, outcome: &Outcome) -> Option<&'static str> {
    scenario.constant::<CalmTests>().filter(|_| outcome.violation().is_none())?.objection(stored, &outcome.end)
}

/// Returns the status of a case after a run with this outcome.
pub fn status_of(scenario: &Scenario, stored: &StoredCase, outcome: &Outcome) -> CaseStatus {
    if let Some(reason) = objection(scenario, stored, outcome) {
        return CaseStatus::Stale(reason.into());
    }
    let shown = outcome.violation().map(|violation| violation.signature.as_str());
    if shown.is_some_and(is_incident) {
        return CaseStatus::AsExpected { known: false };
    }
    let as_expected = |known| lost(stored, outcome).map_or(CaseStatus::AsExpected { known }, CaseStatus::Stale);
    match (&stored.expect, shown) {
        (Expect::Signature(expected), Some(shown)) if expected == shown => as_expected(false),
        (Expect::Known { known, .. }, Some(shown))
            if known == shown && !outcome.violation().is_some_and(|it| shows_another(stored, it)) =>
        {
            as_expected(true)
        }
        (_, Some(_)) if accepted(scenario, &stored.case, stored.swept_fault, outcome).is_some() => as_expected(true),
        (_, Some(_)) => {
            let unmarked = StoredCase { expect: Expect::Pass, ..stored.clone() };
            let failure = Failure::of(scenario, &unmarked, outcome).expect("a violation is a failure");
            CaseStatus::Failed(Box::new(failure))
        }
        // An ignored property cannot fail, so its case is as good as before.
        (Expect::Signature(expected) | Expect::Known { known: expected, .. }, None)
            if scenario.ignored(&stored.case).contains(expected) =>
        {
            CaseStatus::AsExpected { known: false }
        }
        (Expect::Signature(expected) | Expect::Known { known: expected, .. }, None) => {
            CaseStatus::Stale(format!("it no longer fails with {expected}"))
        }
        (Expect::Pass, None) => match (&outcome.end, as_expected(false)) {
            (End::Undecided(reason), CaseStatus::AsExpected { .. }) => CaseStatus::Undecided(reason.clone()),
            (_, status) => status,
        },
    }
}

/// Returns a recorded item or label that the run no longer has. Without it the case tests something else, even if the result
/// is the same.
pub(crate) fn lost(stored: &StoredCase, outcome: &Outcome) -> Option<String> {
    let fired_now = fired(&stored.case, outcome);
    let item = stored.fired.iter().find(|id| !fired_now.contains(id));
    let label = stored.reached.iter().find(|label| !outcome.reached.contains_key(label.as_str()));
    let item = item.map(|id| format!("item {id} is no longer injected"));
    item.or_else(|| label.map(|label| format!("`{label}` is no longer reached")))
}
