//! The failures that an accepted case covers.
//!
//! Only what the file records counts, and not its run today. An edit can shift the timing so that the case passes, while other seeds
//! still find its bug.

use std::collections::BTreeSet;

use sim::{Finding, Identity, ServerCauses, property_of};

use super::key::{is_failing_incident, joint_hash};
use super::{Acceptance, SuspectedFaults, TriggerClass, shows, symptom_and_message};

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
        let without_message = || causes.map(|it| joint_hash(it.symptom, property_of(&self.signature), ""));
        shows(today, &self.signature, &self.identity)
            && symptom_and_message(today) == self.kept_message.or_else(without_message)
            && self.needed_classes().is_none_or(|classes| !classes.is_disjoint(&suspects.classes))
    }

    /// Whether the acceptance may move to the case of this finding. With a further class of fault, that case could show another bug,
    /// and would cover more.
    pub(crate) fn may_move_to(&self, today: &Finding, suspects: &SuspectedFaults) -> bool {
        let symptom = today.causes.as_ref().map(|it| it.symptom);
        let has_symptom = match self.kept_message {
            Some(kept) => symptom_and_message(today) == Some(kept),
            None => self.causes.as_ref().is_none_or(|it| symptom == Some(it.symptom)),
        };
        let is_within = |classes| !suspects.classes.is_empty() && suspects.classes.is_subset(classes);
        shows(today, &self.signature, &self.identity) && has_symptom && self.needed_classes().is_none_or(is_within)
    }

    /// Returns the classes of its faults, if only they tell its bug from another. A failure without a fault can occur in any run.
    pub(crate) fn needed_classes(&self) -> Option<&BTreeSet<TriggerClass>> {
        let has_own_error =
            self.causes.as_ref().is_some_and(|it| it.symptom.error.is_some() && it.symptom == it.likeliest());
        Some(&self.suspects.classes).filter(|it| self.identity.is_empty() && !has_own_error && !it.is_empty())
    }

    /// Returns the key of the incident that is its finding.
    pub(crate) fn incident(&self) -> Option<u64> {
        self.causes.as_ref()?.symptom.error.filter(|_| is_failing_incident(&self.signature, self.identity.as_str()))
    }
}
