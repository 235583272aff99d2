//! How much two failures have in common.

use sim::{Finding, Identity};

use super::words::{is_same, stable};
use super::{FailureKey, symptom_and_message};

/// The most that two failures share. Later variants share more, so ask with `>=`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Similarity {
    Different,
    /// The signature and the identity. A case keeps these while it is shrunk, but its message can change.
    SameProperty,
    /// The failed service and its error. Only servers have a symptom.
    SameSymptom,
    /// All but the likeliest cause. One run can have a further error by chance.
    SameMessage,
    /// All but the faults. Two failures that one known failure describes are the same too.
    Same,
}

pub(crate) fn compare(one: &FailureKey, other: &FailureKey) -> Similarity {
    let other = &*other.with_texts_of(one);
    if one == other {
        Similarity::Same
    } else if one.has_all_but_cause_of(other) {
        Similarity::SameMessage
    } else if one.symptom().is_some() && one.symptom() == other.symptom() {
        Similarity::SameSymptom
    } else if (&one.signature, &one.identity) == (&other.signature, &other.identity) {
        Similarity::SameProperty
    } else {
        Similarity::Different
    }
}

/// Whether a finding has this signature and identity. The numbers in the words of an identity do not matter.
pub(crate) fn shows(finding: &Finding, signature: &str, identity: &Identity) -> bool {
    finding.signature == signature && is_same(&stable(&finding.identity()), &stable(identity))
}

/// Whether the finding of an edited case can replace the `original`, given that both have one signature and identity. The original
/// case may have to keep [its symptom and message](symptom_and_message).
///
/// A failure must not shrink to one with another error. It may lose an error that has only come with another fault.
pub(crate) fn may_replace(original: &Finding, kept_message: Option<u64>, edited: &Finding) -> bool {
    let has_new_error = original.causes.as_ref().zip(edited.causes.as_ref()).is_some_and(|(original, edited)| {
        edited.likeliest() != original.likeliest()
            && edited.likeliest_error.is_some_and(|error| !original.other_errors.contains(&error))
    });
    !has_new_error && kept_message.is_none_or(|kept| symptom_and_message(edited) == Some(kept))
}
