//! The failures that an accepted case covers.
//!
//! Only what the file records counts, and not its run today. An edit can shift the timing so that the case passes, while other seeds
//! still find its bug.

use sim::{Finding, Identity, ServerCauses, property_of};

use super::key::joint_hash;
use super::{Acceptance, INCIDENT_FAILURE, SuspectedFaults, shows, symptom_and_message};

/// What the file of an accepted case records of its finding.
pub(crate) struct AcceptedCase {
    pub(crate) acceptance: Acceptance,
    pub(crate) signature: String,
    pub(crate) identity: Identity,
    pub(crate) causes: Option<ServerCauses>,
    /// The [hash](symptom_and_message) that `accept` has added. A case that a person has marked lacks it.
    pub(crate) kept_message: Option<u64>,
    pub(crate) suspects: SuspectedFaults,
}

impl AcceptedCase {
    /// Whether it covers the finding of a run with these faults.
    ///
    /// A test, an incident, a panic or an error tells the bug by itself. A lost write does not: the same message after a partition
    /// is another bug than after a crash.
    pub(crate) fn covers(&self, today: &Finding, suspects: &SuspectedFaults) -> bool {
        let causes = self.causes.as_ref();
        let has_own_error = causes.is_some_and(|it| it.symptom.error.is_some() && it.symptom == it.likeliest());
        let without_message = || causes.map(|it| joint_hash(it.symptom, property_of(&self.signature), ""));
        shows(today, &self.signature, &self.identity)
            && symptom_and_message(today) == self.kept_message.or_else(without_message)
            && (!self.identity.is_empty() || has_own_error || self.suspects.may_explain(suspects))
    }

    /// Returns the key of the incident that is its finding.
    pub(crate) fn incident(&self) -> Option<u64> {
        self.causes.as_ref()?.symptom.error.filter(|_| self.signature == INCIDENT_FAILURE)
    }
}
