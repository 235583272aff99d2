//! What two runs with the same failure have in common, apart from their faults.

use serde::{Deserialize, Serialize};
use sim::internal::knobs::KEPT_MESSAGE;
use sim::{Case, Outcome, content_hash};

use super::cause::Cause;
use super::wording::{message, normalized, released_wording};
use super::{Sighting, property_of, shortened};

/// The key of a failure. Reports store it, so it also has the forms of the releases.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct FailureKey {
    signature: String,
    /// Names, times and numbers in both texts are replaced.
    identity: String,
    /// The explanation of a state machine's failure. With a cause, the releases have its beginning here.
    explanation: String,
    /// The likeliest cause of a server's failure. The first four releases have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cause: Option<Cause>,
    /// The failed service with its error or our diagnosis. No release has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    symptom: Option<Cause>,
    /// The hash of the message, if the symptom has neither an error nor a diagnosis.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    message: Option<u64>,
}

impl FailureKey {
    pub(crate) fn of<'a>(failure: impl Into<Sighting<'a>>) -> FailureKey {
        let failure @ Sighting { signature, identity, explanation, accepted, case, .. } = failure.into();
        let Some(symptom) = Cause::symptom(case).filter(|_| accepted.is_none()) else {
            return FailureKey::worded(failure);
        };
        let (cause, message) = (Cause::likeliest(case), message_beside(symptom, signature, explanation));
        FailureKey { cause, symptom: Some(symptom), message, ..FailureKey::new(signature, normalized(identity), "") }
    }

    /// Returns the key of a state machine's failure, which has the whole explanation. The first releases gave it to servers too.
    pub(crate) fn worded<'a>(failure: impl Into<Sighting<'a>>) -> FailureKey {
        let Sighting { signature, identity, explanation, accepted, .. } = failure.into();
        match accepted {
            // Two exits can have the same explanation, and only one of them the known line in its log.
            Some(line) => FailureKey::new(signature, line.to_owned(), ""),
            None => FailureKey::new(signature, normalized(identity), &released_wording(explanation)),
        }
    }

    /// Creates the key of a failure with this explanation.
    #[cfg(test)]
    pub(crate) fn of_explanation(explanation: &str) -> FailureKey {
        FailureKey::new("", String::new(), explanation)
    }

    fn new(signature: &str, identity: String, explanation: &str) -> FailureKey {
        let (signature, explanation) = (signature.to_owned(), normalized(explanation));
        FailureKey { signature, identity, explanation, cause: None, symptom: None, message: None }
    }

    pub(crate) fn signature(&self) -> &str {
        &self.signature
    }

    pub(crate) fn has_cause(&self) -> bool {
        self.cause.is_some()
    }

    /// Returns the hash of the symptom. Only the failure of a server has one.
    pub(crate) fn symptom(&self) -> Option<u64> {
        self.symptom.map(|symptom| content_hash(&(&self.signature, &self.identity, symptom)))
    }

    /// Returns the hashes of the levels below the symptom: the message, and the error of any service.
    pub(super) fn details(&self) -> [u64; 2] {
        [self.message.unwrap_or(0), content_hash(&self.cause)]
    }

    /// Whether two failures have the same symptom and message. One run can have a further error by chance.
    pub(crate) fn says_the_same(&self, other: &FailureKey) -> bool {
        *self == FailureKey { cause: self.cause, ..other.clone() }
    }

    /// Whether an error or a panic tells the bug, so that its triggers need not.
    pub(crate) fn names_a_cause(&self) -> bool {
        !self.identity.is_empty() || self.cause.is_some_and(|cause| cause.error().is_some())
    }

    /// Whether this key of an earlier report is that of a failure.
    pub(crate) fn is_of<'a>(&self, failure: impl Into<Sighting<'a>>) -> bool {
        let failure = failure.into();
        match (self.symptom, self.cause) {
            (Some(_), _) => *self == FailureKey::of(failure),
            (None, Some(_)) => self.cause == Cause::likeliest(failure.case) && self.begins(failure),
            (None, None) => *self == FailureKey::worded(failure),
        }
    }

    /// Whether the case of this key still shows its bug, in a run that `has` certain errors. A release may have taken a neighbour's
    /// error for the cause.
    pub(crate) fn is_still_of<'a>(&self, failure: impl Into<Sighting<'a>>, has: &dyn Fn(u64) -> bool) -> bool {
        let failure = failure.into();
        let released = self.cause.filter(|_| self.symptom.is_none());
        self.is_of(failure) || released.is_some_and(|cause| self.begins(failure) && cause.error().is_none_or(has))
    }

    /// Whether a failure has the signature and the identity of this key of a release, and its explanation begins alike.
    fn begins(&self, failure: Sighting<'_>) -> bool {
        let wordings = [failure.explanation.to_owned(), released_wording(failure.explanation)];
        failure.shows(&self.signature, &self.identity)
            && failure.accepted.is_none()
            && wordings.iter().any(|text| normalized(text).starts_with(&self.explanation))
    }

    /// Whether a failure has the same signature and identity, and no other error. Its explanation may differ, like that of a shrunk case.
    pub(crate) fn is_shown_by<'a>(&self, failure: impl Into<Sighting<'a>>) -> bool {
        let failure = failure.into();
        let [own, other] = [self.cause, Cause::likeliest(failure.case)].map(|cause| cause.and_then(Cause::error));
        let is_other = own.zip(other).is_some_and(|(own, other)| own != other);
        failure.shows(&self.signature, &self.identity) && failure.accepted.is_none() && !is_other
    }
}

/// The wording of a failure with an error says little: each `exit(1)` has the same, and one crash loop has many.
fn message_beside(symptom: Cause, signature: &str, explanation: &str) -> Option<u64> {
    symptom.error().is_none().then(|| shortened(message(property_of(signature), explanation)))
}

/// Puts the cause of this run into its case.
pub(crate) fn record(case: &mut Case, outcome: &Outcome) {
    Cause::record(case, outcome);
    if case.knobs.remove(KEPT_MESSAGE).is_some() {
        case.knobs.extend(said_by(outcome).map(|said| (KEPT_MESSAGE.to_owned(), said)));
    }
}

/// Lets the case of a server keep its symptom and its message. Otherwise the cases of two bugs could shrink to the simpler one.
pub(crate) fn keep_message(case: &mut Case, signature: &str, explanation: &str) {
    let said = Cause::symptom(case).map(|symptom| said(symptom, signature, explanation));
    case.knobs.extend(said.map(|said| (KEPT_MESSAGE.to_owned(), said)));
}

/// Whether a failed run can replace a failing case with the same signature and identity.
pub(crate) fn is_kept(case: &Case, outcome: &Outcome) -> bool {
    Cause::is_kept(case, outcome) && case.knobs.get(KEPT_MESSAGE).is_none_or(|kept| said_by(outcome) == Some(*kept))
}

fn said_by(outcome: &Outcome) -> Option<u64> {
    let violation = outcome.violation()?;
    Some(said(Cause::symptom_in(outcome)?, &violation.signature, &violation.explanation))
}

fn said(symptom: Cause, signature: &str, explanation: &str) -> u64 {
    shortened(content_hash(&(symptom, message_beside(symptom, signature, explanation))))
}

/// Whether today's identity is a recorded one. Release 0.1.0 had vague ones for the end of a hosted program, and each of these stands
/// for all that have replaced it.
pub(super) fn is_same_identity(today: &str, recorded: &str) -> bool {
    let replaces = match recorded.split_once(": ") {
        None => recorded == "returned an error from its main function" && today.starts_with("main returned a"),
        // A signal or a busy loop was a panic of the harness, and has no file now.
        Some((file, _)) => file.ends_with("/src/host.rs") && today.starts_with(": "),
    };
    replaces || normalized(today) == normalized(recorded)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn vague_identities_of_the_release_match_those_that_replaced_them() {
        let (error, signal) = ("main returned an error: Corruption", ": the process was killed by signal 6");
        let released = [
            "returned an error from its main function",
            "crates/async/src/host.rs: the process was killed by signal 6",
        ];
        assert_eq!(
            released.map(|recorded| [error, signal].map(|today| is_same_identity(today, recorded))),
            [[true, false], [false, true]]
        );
        assert!(!is_same_identity(error, "main returned an error: Locked"));
    }
}
