//! How much two failures have in common.

use super::{FailureKey, released};
use crate::diagnosis::Diagnosis;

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

/// Compares a failure with an earlier one. A report stores only the earlier failure's key, in the form of its release.
pub(crate) fn compare(earlier: &FailureKey, today: &Diagnosis) -> Similarity {
    let key = FailureKey::of(today);
    if key == *earlier || released::is_earlier_key(earlier, today) {
        Similarity::Same
    } else if (FailureKey { cause: earlier.cause, ..key.clone() }) == *earlier {
        Similarity::SameMessage
    } else if key.symptom().is_some() && key.symptom() == earlier.symptom() {
        Similarity::SameSymptom
    } else if today.known_as.is_none() && today.shows(&earlier.signature, &earlier.identity) {
        Similarity::SameProperty
    } else {
        Similarity::Different
    }
}

/// Whether the run of an edited case can replace the `original`, given that both have one signature and identity.
///
/// A failure must not shrink to a known one, or to one with another error. It may lose an error that has only come with another fault.
pub(crate) fn may_replace(original: &Diagnosis, edited: &Diagnosis) -> bool {
    let is_among_others = |error| original.causes.other_errors.is_none_or(|others| others.may_contain(error));
    edited.known_as == original.known_as
        && (edited.causes.likeliest == original.causes.likeliest
            || edited.causes.likeliest_error().is_none_or(is_among_others))
        && original.kept_message.is_none_or(|kept| edited.symptom_and_message() == Some(kept))
}

impl Diagnosis {
    /// Whether the failure has this signature and identity, which is all that a stored case says of its failure. Numbers in the identity do not matter.
    pub(crate) fn shows(&self, signature: &str, identity: &str) -> bool {
        self.signature == signature && released::is_same_identity(&self.identity, identity)
    }
}
