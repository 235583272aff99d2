//! Rewrites a stored case for the present format and the present knobs of its scenario. If the bug has moved, a new case replaces it.

use std::path::Path;

use sim::knobs::FIXED_LOAD_MS;
use sim::labels::is_reserved;
use sim::{Case, Expansion, Outcome, Spec, free_knobs};

use super::search::{PassedCase, Search, Tried, Verdict};
use super::{CaseStatus, RUSTC, commit, judge};
use crate::environment::wall::Stopwatch;
use crate::run::failure::{fired, reached_labels};
use crate::run::{Failure, Runs, knobs};
use crate::stored::StoredCase;

/// The result of a migration.
pub(crate) enum Migration {
    /// The case is valid in the current form.
    Updated {
        /// The case to write.
        stored: Box<StoredCase>,
        /// The changed knobs, and the origin of a new run. Updates of recorded results are not listed.
        changes: Vec<String>,
        today: Today,
    },
    /// The case cannot run, has no verdict, or fails in another way. A new case would hide that.
    Unchanged(CaseStatus),
}

/// The result of a migrated case.
pub(crate) enum Today {
    Fails,
    /// It has recorded no failure, or the search cannot tell its failure from an accepted one.
    Passes,
    /// The search has not found its failure.
    Fixed(Tried),
}

/// Updates the case that was read from a path.
pub(crate) fn migrate(runs: Runs<'_>, search: &Search<'_>, path: &Path, mut stored: StoredCase) -> Migration {
    let spec = runs.scenario.spec();
    let mut changes = knobs::adapt(spec, &mut stored.case);
    changes.extend(remove_unused_knobs(spec, &mut stored.case));
    if stored.case.knobs.contains_key(FIXED_LOAD_MS) == spec.knobs.iter().any(|knob| knob.name == FIXED_LOAD_MS) {
        stored.command = stored.command.or_else(|| runs.scenario.command());
    }
    let started = Stopwatch::start();
    let (stored, today) = match judge(&runs, &mut stored) {
        (CaseStatus::Failed(other), _) if !is_recorded(&stored, &other) => {
            return Migration::Unchanged(CaseStatus::Failed(other));
        }
        (CaseStatus::AsExpected { .. } | CaseStatus::Failed(_), Some(outcome)) => refreshed(&runs, stored, &outcome),
        (CaseStatus::NoLongerFails, Some(outcome)) => {
            let passed = PassedCase { runs, path: path.to_owned(), stored, outcome, took: started.elapsed() };
            match search.run(&passed) {
                // The recorded results stay, because they describe the run that has failed.
                Verdict::NotFound(tried) => (passed.stored, Today::Fixed(tried)),
                Verdict::Accepted => (passed.stored, Today::Passes),
                Verdict::Found(again) if !again.is_repeatable() => {
                    return Migration::Unchanged(CaseStatus::Failed(Box::new(again.failure)));
                }
                Verdict::Found(again) => {
                    changes.push(format!("found {} again in {}", again.failure.finding.signature, again.run));
                    (again.case(), Today::Fails)
                }
                Verdict::Undecided(reason) => return Migration::Unchanged(CaseStatus::Undecided(reason)),
            }
        }
        (status, _) => return Migration::Unchanged(status),
    };
    Migration::Updated { stored: Box::new(stored), changes, today }
}

/// Removes the knobs of the harness that the scenario no longer has, and returns the changes. The knob of a fixed load stays, because the
/// case would otherwise run without its load and pass.
fn remove_unused_knobs(spec: &Spec, case: &mut Case) -> Vec<String> {
    let today = spec.expand(case.seed, &Expansion::default()).knobs;
    let is_needed = |name: &str| name == FIXED_LOAD_MS || free_knobs().any(|free| free == name);
    let unused =
        case.knobs.extract_if(.., |name, _| is_reserved(name) && !today.contains_key(name) && !is_needed(name));
    unused.map(|(name, value)| format!("removed knob `{name}` (was {value})")).collect()
}

/// Whether an unexpected failure is the one that the case has recorded. A known case expects its own failure, so any other is new.
fn is_recorded(stored: &StoredCase, failure: &Failure) -> bool {
    stored.expect.finding().is_none()
        && stored.found.as_ref().is_some_and(|found| failure.shows(&found.signature, &found.identity))
}

/// Records the results of today's run. The commit changes only with the run.
fn refreshed(runs: &Runs<'_>, mut stored: StoredCase, outcome: &Outcome) -> (StoredCase, Today) {
    let failure = Failure::of(runs.scenario, &stored, outcome);
    stored.case.learned.extend(&outcome.learned);
    (stored.fired, stored.reached) = (fired(&stored.case, outcome), reached_labels(outcome));
    let Some(Failure { finding, digest, .. }) = failure else { return (stored, Today::Passes) };
    if let Some(found) = &mut stored.found {
        // The causes of a known case say what the user has accepted.
        if stored.expect.finding().is_none() {
            found.causes = finding.causes;
        }
        if (&found.digest, found.event) != (&digest.to_string(), finding.event) {
            (found.digest, found.event) = (digest.to_string(), finding.event);
            (found.commit, found.rustc) = (commit(), RUSTC.into());
        }
    }
    (stored, Today::Fails)
}
