//! What two runs with the same failure have in common, apart from their faults.

use serde::{Deserialize, Serialize};
use sim::content_hash;

use crate::diagnosis::words::normalized;
use crate::diagnosis::{CauseKey, Diagnosis, earlier_message};

/// The key of a failure. Reports store it, so it also has the forms of the releases.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct FailureKey {
    pub(super) signature: String,
    /// Names, times and numbers in both texts are replaced.
    pub(super) identity: String,
    /// The explanation of a state machine's failure. With a cause, the releases have its beginning here.
    pub(super) explanation: String,
    /// The likeliest cause of a server's failure. The first four releases have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) cause: Option<CauseKey>,
    /// The failed service with its error, or with what it lacks. The first five releases have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) symptom: Option<CauseKey>,
    /// The hash of the message, if the symptom is only a service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) message: Option<u64>,
}

impl FailureKey {
    pub(crate) fn of(diagnosis: &Diagnosis) -> FailureKey {
        let Diagnosis { signature, identity, causes, known_as, .. } = diagnosis;
        if causes.symptom.is_none() || known_as.is_some() {
            return FailureKey::worded(diagnosis);
        }
        let (cause, symptom, message) = (causes.likeliest, causes.symptom, diagnosis.message_hash());
        FailureKey { cause, symptom, message, ..FailureKey::new(signature, normalized(identity), "") }
    }

    /// Returns the key of a state machine's failure, which has the whole message. The first releases gave it to servers too.
    pub(crate) fn worded(Diagnosis { signature, identity, message, known_as, .. }: &Diagnosis) -> FailureKey {
        match known_as {
            // Two exits can have the same message, and only one of them the known line in its log.
            Some(line) => FailureKey::new(signature, line.clone(), ""),
            None => FailureKey::new(signature, normalized(identity), &earlier_message(message)),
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

    /// Whether two failures of one symptom say the same, whatever other errors have come with them.
    pub(crate) fn has_message_of(&self, other: &FailureKey) -> bool {
        self.message == other.message
    }

    /// Returns the hashes of the levels below the symptom: the message, and the error of any service.
    pub(super) fn details(&self) -> [u64; 2] {
        [self.message.unwrap_or(0), content_hash(&self.cause)]
    }

    /// Returns the key of the error that best explains the failure.
    pub(crate) fn likeliest_error(&self) -> Option<u64> {
        self.cause?.error
    }

    /// Whether an error or a panic tells the bug, so that its triggers need not.
    pub(crate) fn names_a_cause(&self) -> bool {
        !self.identity.is_empty() || self.likeliest_error().is_some()
    }
}
