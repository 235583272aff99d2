//! A diagnosis in the knobs of a case and in the labels of an outcome. Both are released types, and hold only numbers.
//!
//! No other file reads or writes these knobs and labels. Stored cases and reports contain the names and the packed numbers, so neither may change.

use std::hash::{Hash, Hasher};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim::diagnosis_names::{
    CAUSE_KNOBS, CAUSE_LABELS, INCIDENT_KNOB, MESSAGE_KNOB, PASSED_KNOB, TRIGGER_KNOB, UNRECOVERED_LABELS,
};
use sim::{Case, Io, LEARNED_PREFIX, NodeId, Outcome, Protocol, content_hash};

use super::cause::ErrorFilter;
use super::trigger::SweptFault;
use super::{CauseKey, Causes, Diagnosis, Shortfall};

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

impl Causes {
    pub(super) fn of_case(case: &Case) -> Causes {
        Causes::unpack(CAUSE_KNOBS.map(|knob| case.knobs.get(knob).copied()))
    }

    pub(super) fn of_outcome(outcome: &Outcome) -> Causes {
        Causes::unpack(CAUSE_LABELS.map(|label| outcome.reached.get(label).copied()))
    }

    fn unpack([likeliest, other_errors, symptom]: [Option<u64>; 3]) -> Causes {
        let [likeliest, symptom] = [likeliest, symptom].map(|value| value.map(CauseKey::unpack));
        Causes { likeliest, other_errors: other_errors.map(ErrorFilter), symptom }
    }

    /// Returns each value with its name.
    fn pack(self, names: [&'static str; 3]) -> impl Iterator<Item = (&'static str, u64)> {
        let values =
            [self.likeliest.map(CauseKey::pack), self.other_errors.map(|it| it.0), self.symptom.map(CauseKey::pack)];
        names.into_iter().zip(values).filter_map(|(name, value)| Some((name, value?)))
    }
}

impl CauseKey {
    fn pack(self) -> u64 {
        u64::from(self.service) << ERROR_BITS | self.error.unwrap_or(0)
    }

    fn unpack(value: u64) -> CauseKey {
        CauseKey {
            service: (value >> ERROR_BITS) as u32,
            error: Some(value % (1 << ERROR_BITS)).filter(|key| *key != 0),
        }
    }
}

/// The names of stored cases contain this hash.
impl Hash for CauseKey {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.pack().hash(state);
    }
}

impl Serialize for CauseKey {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.pack().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for CauseKey {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<CauseKey, D::Error> {
        u64::deserialize(deserializer).map(CauseKey::unpack)
    }
}

/// Adds what the errors of a failed run tell to its outcome.
pub(crate) fn label(outcome: &mut Outcome, causes: Causes, shortfall: Option<&Shortfall>) {
    outcome.reached.extend(causes.pack(CAUSE_LABELS));
    let nodes = shortfall.into_iter().flat_map(|it| [&it.failed].into_iter().chain(&it.waiting));
    outcome.reached.extend(UNRECOVERED_LABELS.into_iter().zip(nodes.map(|it| it.node.number().into())));
}

/// Returns the node that has not recovered, and the one that waits for it.
pub(super) fn unrecovered_nodes(outcome: &Outcome) -> [Option<NodeId>; 2] {
    UNRECOVERED_LABELS.map(|label| Some(NodeId::node(u16::try_from(*outcome.reached.get(label)?).ok()?)))
}

/// Replaces the diagnosis in a case by that of this run.
pub(crate) fn record(case: &mut Case, outcome: &Outcome) {
    case.knobs.retain(|name, _| !CAUSE_KNOBS.contains(&name.as_str()));
    case.knobs.extend(Causes::of_outcome(outcome).pack(CAUSE_KNOBS).map(|(name, value)| (name.to_owned(), value)));
    if case.knobs.remove(MESSAGE_KNOB).is_some()
        && let Some(diagnosis) = Diagnosis::of_outcome(outcome)
    {
        keep_message(case, &diagnosis);
    }
}

/// Returns the knobs that a case has from a run, apart from the causes, which each further run finds again.
pub(crate) fn learned_knobs(case: &Case) -> Vec<(String, u64)> {
    let is_learned = |name: &str| name.starts_with(LEARNED_PREFIX) && !CAUSE_KNOBS.contains(&name);
    case.knobs.clone().into_iter().filter(|(name, _)| is_learned(name)).collect()
}

/// Lets the case of a server keep its symptom and its message. Otherwise the cases of two bugs could shrink to the simpler one.
pub(crate) fn keep_message(case: &mut Case, diagnosis: &Diagnosis) {
    case.knobs.extend(diagnosis.symptom_and_message().map(|hash| (MESSAGE_KNOB.to_owned(), hash)));
}

pub(super) fn kept_message(case: &Case) -> Option<u64> {
    case.knobs.get(MESSAGE_KNOB).copied()
}

/// Notes in a failing variant the object of its point, or none if the case also fails without the fault there.
pub(crate) fn record_trigger(case: &mut Case, object: Option<&str>) {
    case.knobs.insert(TRIGGER_KNOB.to_owned(), object.map_or(0, |object| shortened(content_hash(object))));
}

pub(super) fn swept_fault(case: &Case) -> SweptFault {
    match case.knobs.get(TRIGGER_KNOB) {
        None => SweptFault::Untested,
        Some(0) => SweptFault::Needless,
        Some(point) => SweptFault::NeededAt(*point),
    }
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

/// Shortens a hash for a case or a report. JavaScript and `jq` round numbers of more than 53 bits.
pub(super) fn shortened(hash: u64) -> u64 {
    (hash >> 16).max(1)
}

fn short_digest(outcome: &Outcome) -> u64 {
    outcome.digest.as_u64() >> 16
}
