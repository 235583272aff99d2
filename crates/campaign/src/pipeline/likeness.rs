//! What the failures that seem to have one cause have in common.

use sim::Digest;

use crate::run::{Failure, FailureKey, normalized};

/// The most alike failures that get a line and a case of their own. Further ones only count.
pub(super) const ALIKE_MAX: usize = 20;

/// Two failures are alike if their `Likeness` is equal. Their explanations can still differ in the proof.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Likeness {
    scenario: String,
    marks: Marks,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum Marks {
    /// The key of a server's failure, and the point of its fault if it has no error.
    Cause(FailureKey, Option<String>),
    Wording {
        signature: String,
        identity: String,
        symptom: String,
        /// An exit is only like itself, because its reason is in its output.
        exit: Option<Digest>,
    },
}

impl Likeness {
    pub(super) fn of(failure: &Failure) -> Likeness {
        let marks = match FailureKey::of(failure) {
            key if key.has_cause() => Marks::Cause(key, failure.suspects().and_then(|suspects| suspects.point)),
            _ => Marks::Wording {
                signature: failure.signature.clone(),
                identity: normalized(&failure.identity),
                symptom: failure.symptom(),
                exit: (failure.signature == "sim::stopped").then_some(failure.digest),
            },
        };
        Likeness { scenario: failure.stored.case.scenario.clone(), marks }
    }
}
