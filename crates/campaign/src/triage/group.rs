//! What the failures that share a report have in common.

use sim::{Digest, Finding};

use super::FailureKey;
use super::words::{observation, stable};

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
    /// `key` and `digest` are those of the finding's run.
    pub(crate) fn of(scenario: &str, finding: &Finding, key: &FailureKey, digest: Digest) -> GroupKey {
        let scenario = scenario.to_owned();
        match key.symptom() {
            Some(symptom) => GroupKey::Symptom { scenario, symptom },
            None => GroupKey::Wording {
                scenario,
                signature: finding.signature.clone(),
                identity: stable(&finding.identity()),
                observation: observation(finding.property(), &finding.message()),
                exit: matches!(finding.claim, sim::Claim::Stopped { .. }).then_some(digest),
            },
        }
    }

    pub(crate) fn is_of_servers(&self) -> bool {
        matches!(self, GroupKey::Symptom { .. })
    }
}
