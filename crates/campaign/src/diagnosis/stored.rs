//! The knobs by which a case awaits an incident, or has an accepted fix.

use sim::diagnosis_names::{INCIDENT_KNOB, PASSED_KNOB};
use sim::{Case, Io, LEARNED_PREFIX, Outcome, Protocol};

/// The key of an error has this many bits.
const ERROR_BITS: u32 = 32;

/// The incident at which the run of a case ends.
#[derive(Clone, Copy, Debug)]
pub struct AwaitedIncident {
    /// The key of the incident.
    pub key: u64,
}

impl AwaitedIncident {
    /// Returns the incident that a case awaits.
    pub fn of_case(case: &Case) -> Option<AwaitedIncident> {
        case.knobs.get(INCIDENT_KNOB).copied().map(AwaitedIncident::unpack)
    }

    /// Returns the incident that the present run awaits.
    pub fn of_run<P: Protocol>(io: &Io<'_, P>) -> Option<AwaitedIncident> {
        io.find_knob(INCIDENT_KNOB).map(AwaitedIncident::unpack)
    }

    /// Lets the run of a case end at the incident with this key.
    pub(crate) fn set(case: &mut Case, key: u64) {
        case.knobs.insert(INCIDENT_KNOB.to_owned(), key);
    }

    /// Adds the incident with this key to an outcome, from which the case gets it as a learned knob.
    pub(crate) fn teach(outcome: &mut Outcome, key: u64) {
        outcome.reached.insert(INCIDENT_KNOB, key);
    }

    /// Lets the run of a case go on at each incident.
    pub fn clear(case: &mut Case) {
        case.knobs.remove(INCIDENT_KNOB);
    }

    fn unpack(value: u64) -> AwaitedIncident {
        AwaitedIncident { key: value & ((1 << ERROR_BITS) - 1) }
    }
}

/// Returns the knobs that a case has from a run.
pub(crate) fn learned_knobs(case: &Case) -> Vec<(String, u64)> {
    case.knobs.clone().into_iter().filter(|(name, _)| name.starts_with(LEARNED_PREFIX)).collect()
}

/// Notes in a case that the user has accepted this passing run as a fix.
#[cfg(feature = "cli")]
pub(crate) fn record_fix(case: &mut Case, outcome: &Outcome) {
    case.knobs.insert(PASSED_KNOB.to_owned(), short_digest(outcome));
}

/// Whether this is the accepted run of a case.
pub(crate) fn is_accepted_fix(case: &Case, outcome: &Outcome) -> bool {
    case.knobs.get(PASSED_KNOB) == Some(&short_digest(outcome))
}

fn short_digest(outcome: &Outcome) -> u64 {
    outcome.digest.as_u64() >> 16
}
