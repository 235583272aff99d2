//! What a run has found, as one value.
//!
//! A failure has two texts. Its *message* is the explanation of its violation. That is a released form: users' patterns match it, JSON
//! reports contain it, and stored keys hash it. Its *sentence* is what a report prints, and no key or verdict depends on that.
//!
//! | module | holds |
//! |---|---|
//! | here | the [`Diagnosis`] |
//! | `sentence` | the words that reports print, which may change |
//! | `promise` | the plain words for each property of Squall |
//! | `stored` | the conversion from and to the knobs of a case and the labels of an outcome |
//! | `message` | the words of the releases, which must not change |
//! | `mistake` | the end of a run at a mistake in its test, which leaves nothing to diagnose |
//! | `words` | the parts of a message that are the same in all seeds |
//! | `claim` | what the harness itself says of a failure |
//! | `cause` | the failed service and its errors |
//! | `trigger` | the faults that can have caused a failure |

mod cause;
mod claim;
mod message;
pub(crate) mod mistake;
pub(crate) mod promise;
mod sentence;
pub(crate) mod stored;
#[cfg(test)]
mod tests;
mod trigger;
pub(crate) mod words;

use sim::{Case, Digest, Item, Outcome, content_hash, property_of};

pub(crate) use self::cause::{CauseKey, Causes};
pub(crate) use self::claim::Claim;
pub use self::claim::{NodeCondition, RecoveryGap, Shortfall, UnrecoveredNode};
pub use self::message::messages_to_match;
pub(crate) use self::message::{earlier_message, earlier_suite_message};
pub use self::stored::AwaitedIncident;
pub(crate) use self::trigger::{SuspectedFaults, Trigger, TriggerClass};

/// The signature of an incident that fails its run. Its identity is the kind of the incident.
pub(crate) const INCIDENT_FAILURE: &str = "sim::incident";

/// What a failed run has found. `Failure` and `Violation` are released and cannot grow, so their parts are decoded into this.
#[derive(Clone, Default, Debug)]
pub struct Diagnosis {
    /// `suite::property`.
    pub(crate) signature: String,
    /// Separates failures of one signature, such as two different panics.
    pub(crate) identity: String,
    pub(crate) message: String,
    /// The value behind the message. A checker returns only text, and no case stores a claim.
    pub(crate) claim: Option<Claim>,
    pub(crate) causes: Causes,
    pub(crate) suspects: SuspectedFaults,
    /// The fault of the sweep without which the case does not fail.
    pub(crate) needed_fault: Option<Item>,
    /// The incident at which the run was to end.
    pub(crate) incident: Option<AwaitedIncident>,
    /// The name and the reason of the scenario's known failure that describes this failure.
    pub(crate) known_as: Option<String>,
    /// The [hash](Self::symptom_and_message) that a smaller case must keep.
    pub(crate) kept_message: Option<u64>,
    pub(crate) digest: Option<Digest>,
}

impl Diagnosis {
    /// Returns what an outcome alone tells, if its run has failed. The faults, and what the scenario says of it, stay empty.
    pub(crate) fn of_outcome(outcome: &Outcome) -> Option<Diagnosis> {
        let violation = outcome.violation()?;
        Some(Diagnosis {
            signature: violation.signature.clone(),
            identity: violation.identity.clone(),
            message: violation.explanation.clone(),
            causes: Causes::of_outcome(outcome),
            digest: Some(outcome.digest),
            ..Diagnosis::default()
        })
    }

    /// Adds what the case of a failure stores. `struck` are its injected items, in order.
    pub(crate) fn with_case(self, case: &Case, struck: &[Item]) -> Diagnosis {
        let (causes, sweep) = (Causes::of_case(case), stored::swept_fault(case));
        // Only the failures of servers are told apart by their faults, and a state machine has hundreds.
        let struck = if causes.symptom.is_some() { struck } else { &[] };
        Diagnosis {
            causes,
            suspects: SuspectedFaults::of(case, struck, sweep),
            needed_fault: sweep.needed_among(struck).cloned(),
            incident: AwaitedIncident::of_case(case),
            kept_message: stored::kept_message(case),
            ..self
        }
    }

    /// Adds the faults of a run. `struck` are its injected items, in order.
    pub(crate) fn with_faults(self, case: &Case, struck: &[Item]) -> Diagnosis {
        Diagnosis { suspects: SuspectedFaults::of(case, struck, stored::swept_fault(case)), ..self }
    }

    /// Adds the claim that a run of the case has logged, if it is the one behind the message.
    pub(crate) fn with_claim(self, claim: Option<&Claim>) -> Diagnosis {
        Diagnosis { claim: claim.filter(|claim| claim.message() == self.message).cloned(), ..self }
    }

    /// Returns the property, which is the second half of the signature.
    pub(crate) fn property(&self) -> &str {
        property_of(&self.signature)
    }

    /// Returns the key of the incident that is the failure.
    pub(crate) fn incident_key(&self) -> Option<u64> {
        self.causes.symptom?.error.filter(|_| self.signature == INCIDENT_FAILURE)
    }

    /// Returns the hash of the message, if the symptom of a server has no error. The wording of a failure with an error says little:
    /// each `exit(1)` has the same, and one crash loop has many.
    pub(crate) fn message_hash(&self) -> Option<u64> {
        let has_no_error = self.causes.symptom?.error.is_none();
        has_no_error.then(|| stored::shortened(words::hash_of_claim(self.property(), &self.message)))
    }

    /// Returns one hash of the symptom and the message. Only the failure of a server has one.
    pub(crate) fn symptom_and_message(&self) -> Option<u64> {
        Some(stored::shortened(content_hash(&(self.causes.symptom?, self.message_hash()))))
    }
}
