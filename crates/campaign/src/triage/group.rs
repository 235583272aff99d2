//! What the failures that share a report have in common.

use sim::Digest;

use super::FailureKey;
use crate::diagnosis::Diagnosis;
use crate::diagnosis::words::{normalized, observation};

/// The most alike failures of a state machine that get a line and a case of their own. Further ones only count.
pub(crate) const ALIKE_MAX: usize = 20;

/// Two failures are alike if their `GroupKey` is equal.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum GroupKey {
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

impl GroupKey {
    pub(crate) fn of(scenario: &str, diagnosis: &Diagnosis) -> GroupKey {
        let (scenario, Diagnosis { signature, identity, message, digest, .. }) = (scenario.to_owned(), diagnosis);
        match FailureKey::of(diagnosis).symptom() {
            Some(symptom) => GroupKey::Symptom { scenario, symptom },
            None => GroupKey::Wording {
                scenario,
                signature: signature.clone(),
                identity: normalized(identity),
                observation: observation(diagnosis.property(), message),
                exit: digest.filter(|_| signature == "sim::stopped"),
            },
        }
    }

    pub(crate) fn is_of_servers(&self) -> bool {
        matches!(self, GroupKey::Symptom { .. })
    }
}
