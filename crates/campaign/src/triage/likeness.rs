//! What the failures that share a report have in common.

use sim::Digest;

use super::wording::{normalized, observation};
use super::{FailureKey, Sighting, property_of};

/// The most alike failures of a state machine that get a line and a case of their own. Further ones only count.
pub(crate) const ALIKE_MAX: usize = 20;

/// Two failures are alike if their `Likeness` is equal.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Likeness {
    /// The failures of servers are alike by their symptom.
    Symptom { scenario: String, symptom: u64 },
    /// The explanations of state machines can still differ in the proof.
    Wording {
        scenario: String,
        signature: String,
        identity: String,
        observation: String,
        /// An exit is only like itself, because its reason is in its output.
        exit: Option<Digest>,
    },
}

impl Likeness {
    pub(crate) fn of<'a>(failure: impl Into<Sighting<'a>>) -> Likeness {
        let failure @ Sighting { signature, identity, explanation, digest, case, .. } = failure.into();
        let scenario = case.scenario.clone();
        match FailureKey::of(failure).symptom() {
            Some(symptom) => Likeness::Symptom { scenario, symptom },
            None => Likeness::Wording {
                scenario,
                signature: signature.to_owned(),
                identity: normalized(identity),
                observation: observation(property_of(signature), explanation),
                exit: (signature == "sim::stopped").then_some(digest),
            },
        }
    }

    pub(crate) fn is_of_servers(&self) -> bool {
        matches!(self, Likeness::Symptom { .. })
    }
}
