//! Which errors are incidents, and which incidents are failures. Only a second run tells whether an error needs a fault.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sim::labels::STARVATIONS;
use sim::{Case, End, FaultKind, ItemOutcome, Network, Outcome, Spec, Time, is_disturbance};

use super::{IncidentKind, RunErrors, ServerError, Severity};

/// What a scenario says about incidents, beyond the default.
pub struct IncidentRules {
    /// The further kinds that are failures.
    pub fail_on: Vec<IncidentKind>,
    /// Whether a known failure describes an incident of this run.
    pub is_known: Box<IsKnown>,
}

type IsKnown = dyn Fn(&ServerError, &Outcome) -> bool + Send + Sync;

/// The keys of errors that need no fault.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub(crate) struct BaselineErrors(BTreeSet<u64>);

impl BaselineErrors {
    /// A server can print a new error for each request.
    const KEYS_MAX: usize = 1_024;

    pub(crate) fn of<'a>(errors: impl Iterator<Item = &'a ServerError>) -> BaselineErrors {
        let errors = errors.filter(|error| !error.is_spin());
        BaselineErrors(errors.flat_map(|error| error.key.usual_forms()).collect())
    }

    pub(crate) fn merge(&mut self, other: &BaselineErrors) {
        self.0.extend(other.0.iter().take(BaselineErrors::KEYS_MAX.saturating_sub(self.0.len())));
    }

    /// Returns the part of an error that needs a fault. A usual exit is none, whatever line precedes it, but that line can be one.
    pub(crate) fn news<'a>(&self, error: &'a ServerError) -> Option<&'a ServerError> {
        let is_new = |it: &&ServerError| it.key.usual_forms().all(|id| !self.0.contains(&id));
        Some(error).filter(is_new).or(error.stands_for.as_deref().filter(is_new))
    }
}

impl RunErrors {
    /// Returns the errors of a run without faults.
    pub(crate) fn to_usual(&self) -> BaselineErrors {
        let all = self.kept.iter().chain(&self.merged);
        let mut usual = BaselineErrors::of(all.clone());
        usual.0.extend(all.flat_map(|error| &error.key.heads));
        usual
    }
}

/// Takes the verdict from a run that a spin loop has ended, unless its case is that of this incident.
pub(crate) fn doubt_spin(case: &Case, outcome: &mut Outcome) {
    if let Some(violation) =
        outcome.violation().filter(|it| it.signature == IncidentKind::Spin.signature(Severity::Listed))
        && case.learned.incident.is_none()
    {
        outcome.end = End::Undecided(violation.message());
    }
}

/// Returns the time from which a fault can be the cause of an error. The overlap of two requests counts as one.
pub fn first_fault(spec: &Spec, case: &Case, outcome: &Outcome) -> Time {
    let strike = |(item, outcome): (&sim::Item, &ItemOutcome)| match outcome {
        ItemOutcome::Fired(time) if is_disturbance(spec, item) => Some(*time),
        _ => None,
    };
    let has_struck = |kind: &FaultKind| outcome.faults.get(kind).is_some_and(|count| count.fired > 0);
    let of_network = case.network.rates().into_iter().filter(|(_, ppm)| *ppm > 0).map(|(kind, _)| kind);
    // No outcome has the times of these.
    let by_chance = of_network.chain([FaultKind::DiskDelay, FaultKind::QueueOverflow]).any(|kind| has_struck(&kind))
        || outcome.reached.contains_key(STARVATIONS)
        || case.mode.overlap.is_some();
    let strikes = case.plan.items.iter().zip(&outcome.items).filter_map(strike);
    strikes.chain(by_chance.then_some(outcome.plan_origin)).min().unwrap_or(Time::MAX)
}

/// Returns a case without its faults. All else stays, so both runs are the same up to the first fault.
pub fn without_faults(spec: &Spec, case: &Case) -> Case {
    let mut case = case.clone();
    case.plan.items.retain(|item| !is_disturbance(spec, item));
    case.network = Network {
        loss_ppm: 0,
        delay_ppm: 0,
        duplication_ppm: 0,
        reordering_ppm: 0,
        corruption_ppm: 0,
        bandwidth_bytes_per_s: 0,
        queue_max_bytes: 0,
        ..case.network
    };
    case.disks.delay_ppm = 0;
    case.settings.forbid_starvation();
    (case.mode.overlap, case.learned.incident) = (None, None);
    case
}
