//! What the failures that seem to have one cause have in common.

use sim::Digest;

use crate::run::{Failure, normalized};

/// The most alike failures that get a line and a case of their own. Further ones only count.
pub(super) const ALIKE_MAX: usize = 20;

/// Two failures are alike if their `Likeness` is equal. Their explanations can still differ in the proof.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Likeness {
    scenario: String,
    signature: String,
    identity: String,
    symptom: String,
    /// An exit is only like itself, because its reason is in its output.
    exit: Option<Digest>,
}

impl Likeness {
    pub(super) fn of(failure: &Failure) -> Likeness {
        Likeness {
            scenario: failure.stored.case.scenario.clone(),
            signature: failure.signature.clone(),
            identity: normalized(&failure.identity),
            symptom: failure.symptom(),
            exit: (failure.signature == "sim::stopped").then_some(failure.digest),
        }
    }
}
