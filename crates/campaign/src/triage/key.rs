//! What two runs with the same failure have in common, apart from their faults.

use std::borrow::Cow;

use serde::{Deserialize, Serialize, Serializer};
use sim::{Finding, STOPPED, ServiceError, content_hash, property_of};

use super::Acceptance;
use super::words::{concealed, hash_of_claim, is_same, normalized, observation, shortened, stable};

/// Whether a signature is that of an incident that fails its run, such as `sim::race`. Its identity is the kind of the incident.
pub(super) fn is_failing_incident(signature: &str, identity: &str) -> bool {
    signature.strip_prefix("sim::") == Some(identity)
}

/// The key of a failure. A report passes it on to the next campaign.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct FailureKey {
    pub(super) signature: String,
    /// Names, times and numbers in both texts are replaced.
    #[serde(serialize_with = "conceal")]
    pub(super) identity: String,
    /// The message of a state machine's failure.
    #[serde(serialize_with = "conceal")]
    explanation: String,
    /// The likeliest cause of a server's failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cause: Option<ServiceError>,
    /// The failed service with its error, or with what it lacks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    symptom: Option<ServiceError>,
    /// The hash of the message, if the symptom is only a service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    message: Option<u64>,
}

impl FailureKey {
    pub(crate) fn of(finding: &Finding, accepted: Option<&Acceptance>) -> FailureKey {
        let Some(causes) = finding.causes.as_ref().filter(|_| accepted.is_none()) else {
            return FailureKey::worded(finding, accepted);
        };
        FailureKey {
            cause: Some(causes.likeliest()),
            symptom: Some(causes.symptom),
            message: message_hash(causes.symptom, finding.property(), &finding.message()),
            ..FailureKey::new(&finding.signature, stable(&finding.identity()), "")
        }
    }

    /// Returns a key with the whole message, as the failure of a state machine has it.
    pub(crate) fn worded(finding: &Finding, accepted: Option<&Acceptance>) -> FailureKey {
        match accepted {
            // Two exits can have the same message, and only one of them the known line in its log.
            Some(acceptance) => FailureKey::new(&finding.signature, acceptance.to_string(), ""),
            None => FailureKey::new(&finding.signature, stable(&finding.identity()), &finding.message()),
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

    /// Takes those texts of another key that differ from its own only because a report has concealed one of them.
    pub(super) fn with_texts_of(&self, other: &FailureKey) -> Cow<'_, FailureKey> {
        let mut key = Cow::Borrowed(self);
        if self.identity != other.identity && is_same(&self.identity, &other.identity) {
            key.to_mut().identity.clone_from(&other.identity);
        }
        if self.explanation != other.explanation && is_same(&self.explanation, &other.explanation) {
            key.to_mut().explanation.clone_from(&other.explanation);
        }
        key
    }

    pub(crate) fn signature(&self) -> &str {
        &self.signature
    }

    /// Returns the hash of the symptom. Only the failure of a server has one.
    pub(crate) fn symptom(&self) -> Option<u64> {
        self.symptom.map(|symptom| content_hash(&(&self.signature, &self.identity, symptom)))
    }

    pub(crate) fn is_of_server(&self) -> bool {
        self.symptom.is_some()
    }

    /// Whether two failures of one scenario share a report. Those of servers need one symptom, and those of state machines may differ in
    /// their proofs. An exit is like no other, because its reason is in its output.
    pub(crate) fn is_alike(&self, other: &FailureKey) -> bool {
        if self.is_of_server() || other.is_of_server() {
            return self.symptom() == other.symptom();
        }
        let observed = |key: &FailureKey| observation(property_of(&key.signature), &key.explanation);
        (&self.signature, &self.identity) == (&other.signature, &other.identity)
            && self.signature != STOPPED
            && observed(self) == observed(other)
    }

    /// Returns the key of the incident that is the failure.
    pub(crate) fn incident(&self) -> Option<u64> {
        self.symptom?.error.filter(|_| is_failing_incident(&self.signature, &self.identity))
    }

    /// Whether two failures of one symptom say the same, whatever other errors have come with them.
    pub(crate) fn has_message_of(&self, other: &FailureKey) -> bool {
        self.message == other.message
    }

    /// Whether two keys differ at most in their likeliest cause.
    pub(super) fn has_all_but_cause_of(&self, other: &FailureKey) -> bool {
        FailureKey { cause: other.cause, ..self.clone() } == *other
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

/// Returns one hash of the symptom and the message. Only the finding of a server has one.
pub(crate) fn symptom_and_message(finding: &Finding) -> Option<u64> {
    Some(joint_hash(finding.causes.as_ref()?.symptom, finding.property(), &finding.message()))
}

pub(super) fn joint_hash(symptom: ServiceError, property: &str, message: &str) -> u64 {
    shortened(content_hash(&(symptom, message_hash(symptom, property, message))))
}

fn conceal<S: Serializer>(text: &str, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&concealed(text))
}

/// The wording of a failure with an error says little: each `exit(1)` has the same, and one crash loop has many.
fn message_hash(symptom: ServiceError, property: &str, message: &str) -> Option<u64> {
    symptom.error.is_none().then(|| shortened(hash_of_claim(property, message)))
}
