//! Tells whether another run has the failure of a stored case.

use std::path::Path;

use sim::{Case, ServiceError};

use crate::corpus::known::{accepted_in, recorded, shows_another};
use crate::corpus::{list, read};
use crate::errors::{ServerError, Severity};
use crate::run::Failure;
use crate::scenario::Scenario;
use crate::stored::{Expect, StoredCase};
use crate::triage::{self, AcceptedCase, SuspectedFaults, TriggerClass};

/// The failure that a case has recorded.
pub(super) struct SoughtFailure<'a> {
    stored: &'a StoredCase,
    /// What the user has accepted, if it is the case of a known failure.
    accepted: Option<AcceptedCase>,
    /// The failures of servers that other stored cases have recorded. The fix of one bug must turn its case green while another is open.
    others: Vec<Symptom>,
    /// The findings that other stored cases accept. Only campaigns give these to the scenario.
    accepted_elsewhere: Vec<AcceptedCase>,
    /// The request in which the failure must be.
    pub(super) request: Option<&'a str>,
}

/// What tells two failures of servers with one signature apart: the service with its error, and the hash of the message if a case keeps it.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Symptom(ServiceError, Option<u64>);

/// Whether a case has recorded a failure or an incident that its scenario can still report.
pub(in crate::corpus) fn records_failure(scenario: &Scenario, stored: &StoredCase) -> bool {
    match signature(stored) {
        Some(signature) => !scenario.ignored(&stored.case).contains(signature),
        None => stored.case.learned.incident.is_some(),
    }
}

fn signature(stored: &StoredCase) -> Option<&str> {
    match &stored.expect {
        Expect::Signature(signature) | Expect::Known { known: signature, .. } => Some(signature),
        Expect::Pass => stored.found.as_ref().map(|found| found.signature.as_str()),
    }
}

impl<'a> SoughtFailure<'a> {
    pub(super) fn of(stored: &'a StoredCase, corpus: &Path) -> SoughtFailure<'a> {
        // The command that runs the stored cases reports any that cannot be read.
        let all = list(corpus, &stored.case.scenario).unwrap_or_default().into_iter().flat_map(|path| read(&path));
        let all = Vec::from_iter(all.filter(|other| signature(other) == signature(stored)));
        SoughtFailure {
            stored,
            accepted: accepted_in("", stored),
            others: all.iter().filter_map(Symptom::of).filter(|other| Some(*other) != Symptom::of(stored)).collect(),
            accepted_elsewhere: all.iter().filter_map(|other| recorded("", other)).collect(),
            request: stored.request.as_deref(),
        }
    }

    /// Whether this is the failure. An edit can change its words, so each failure of the same property counts, unless it is in another
    /// request, another stored case has recorded it, or the user has accepted it.
    pub(super) fn is(&self, failure: &Failure) -> bool {
        let Failure { finding, stored: new, struck, .. } = failure;
        match &self.accepted {
            _ if !self.may_become(failure) => false,
            // The user has accepted one finding, and not each failure of its property.
            Some(accepted) => {
                let suspects = SuspectedFaults::of(&new.case, struck, new.swept_fault);
                accepted.may_move_to(finding, &suspects) && !shows_another(self.stored, finding)
            }
            None if failure.accepted.is_some() => false,
            None if self.accepted_elsewhere.iter().any(|it| it.covers(finding, &failure.suspects())) => false,
            None if Symptom::of(self.stored).is_some_and(|own| own.is_in(failure)) => true,
            None => {
                self.request.zip(new.request.as_deref()).is_none_or(|(own, other)| own == other)
                    && !self.others.iter().any(|other| other.is_in(failure))
            }
        }
    }

    /// Whether a failure has the recorded signature and identity. Its [narrowed](Self::narrowed) case may then show the failure.
    pub(super) fn may_become(&self, failure: &Failure) -> bool {
        match (signature(self.stored), &self.stored.found) {
            (Some(signature), Some(found)) if found.signature == signature => failure.shows(signature, &found.identity),
            (Some(signature), _) => failure.finding.signature == signature,
            (None, _) => failure.stored.case.learned.incident == self.stored.case.learned.incident,
        }
    }

    /// Whether the case of this incident may show the failure.
    pub(super) fn may_be_incident(&self, error: &ServerError) -> bool {
        self.stored.case.learned.incident == Some(error.key.id)
            || error.incident.is_some_and(|kind| signature(self.stored) == Some(kind.signature(Severity::Listed)))
    }

    /// Removes the faults of the classes that the acceptance of a known case does not cover.
    pub(super) fn narrowed(&self, mut case: Case) -> Case {
        if let Some(classes) = self.accepted.as_ref().and_then(AcceptedCase::needed_classes) {
            case.plan.items.retain(|item| TriggerClass::of(item).is_none_or(|class| classes.contains(&class)));
        }
        case
    }
}

impl Symptom {
    fn of(stored: &StoredCase) -> Option<Symptom> {
        Some(Symptom(stored.found.as_ref()?.causes.as_ref()?.symptom, stored.kept_message))
    }

    fn is_in(self, Failure { finding, .. }: &Failure) -> bool {
        let Symptom(error, message) = self;
        finding.causes.as_ref().is_some_and(|causes| causes.symptom == error)
            && message.is_none_or(|message| triage::symptom_and_message(finding) == Some(message))
    }
}
