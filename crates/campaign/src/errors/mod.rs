//! The errors of the servers in one run. `programs` hears them, and a campaign finds its incidents and the causes of its failures among them.
//!
//! Nothing here is an event, so no run depends on it. The exception is the case of an incident, whose run ends there.

mod connections;
mod key;
mod kind;
#[cfg(test)]
mod tests;
mod verdict;

use std::collections::BTreeMap;
use std::mem;
use std::sync::{Mutex, MutexGuard, PoisonError};

use serde::{Deserialize, Serialize};
use sim::{Annex, Claim, End, Finding, NodeId, Outcome, ServerCauses, ServiceError, Time};

pub use self::connections::OpenConnection;
pub use self::key::ErrorKey;
pub use self::kind::{IncidentKind, Severity};
pub(crate) use self::verdict::{BaselineErrors, doubt_spin};
pub use self::verdict::{IncidentRules, first_fault, without_faults};
use crate::figure::Figures;
use crate::parts::FailedParts;

/// The different errors of one kind that a run keeps. A server can print a new one for each request.
const KEPT_MAX: usize = 16;

/// An error line, a traceback or an exit.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ServerError {
    /// None for an ordinary error, and for an exit that fails the run.
    pub incident: Option<IncidentKind>,
    /// What it has in common with the same error of another run.
    #[serde(flatten)]
    pub key: ErrorKey,
    /// The node.
    pub node: NodeId,
    /// The name of its host.
    pub host: String,
    /// The time of the run.
    pub time: Time,
    /// A sentence without its subject. The patterns of known failures match it.
    pub sentence: String,
    /// The lines that it quotes, for the patterns of known failures.
    #[serde(skip)]
    pub lines: Vec<String>,
    /// Whether it is no sign of a bug by itself, like a refused connection after a fault, the wait on a silent connection, or a race with
    /// intact data. That lowers its [severity](Self::severity).
    #[serde(rename = "is_outage")]
    pub is_minor: bool,
    /// For an exit after an error: the key of that error, and the exit without it.
    #[serde(skip)]
    pub unexplained: Option<(u64, Box<ServerError>)>,
    /// For an exit: the incident that it quotes, and replaces in reports.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stands_for: Option<Box<ServerError>>,
    /// Two runs of an operation, or two requests, side by side, and the rows that differ.
    #[serde(default, skip_serializing_if = "Figures::is_empty")]
    pub comparison: Figures,
    /// For each reference run, the tables and the prefixes of keys in which the data differ from it.
    #[serde(skip)]
    pub differing: Vec<Vec<String>>,
}

/// The errors of one run.
#[derive(Clone, Default, Debug)]
pub struct RunErrors {
    /// The service of each watched node.
    services: BTreeMap<NodeId, String>,
    /// The first error with each key.
    kept: Vec<ServerError>,
    /// The last error of each node. Its traceback may not have ended.
    open: BTreeMap<NodeId, ServerError>,
    exits: BTreeMap<NodeId, ServerError>,
    /// The incidents for which another one stands in reports. A scenario can still make their kind a failure.
    merged: Vec<ServerError>,
    /// Only a run with a trace has them. The key is the node, its boot, and the number of the connection.
    pub connections: BTreeMap<(NodeId, u32, u64), OpenConnection>,
    /// Only a run that one of its [parts](crate::parts) has failed has them.
    pub failed_parts: Option<FailedParts>,
    /// What its judges have found out, besides its incidents.
    pub verdicts: Verdicts,
    /// What its processes have recorded for the search of the scenario.
    pub recording: Annex,
}

/// What the judges of a run have found out about the whole of it.
#[derive(Clone, Default, Debug)]
pub struct Verdicts {
    /// The name of the request that its only fault has disturbed.
    pub request: Option<String>,
    /// A line about the further runs that have cleared its case. A replay prints it.
    pub evidence: Option<String>,
    /// The rest, for the search of the scenario and its tally.
    pub annex: Annex,
}

/// Receives the errors of one run.
#[derive(Default)]
pub struct ErrorLog(Mutex<RunErrors>);

impl ErrorLog {
    /// Locks the errors.
    pub fn lock(&self) -> MutexGuard<'_, RunErrors> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes all errors, in the order of their times.
    pub fn take(&self) -> RunErrors {
        let mut errors = mem::take(&mut *self.lock());
        mem::take(&mut errors.open).into_values().for_each(|error| errors.keep(error));
        errors.kept.sort_by_key(|error| error.time);
        errors
    }
}

impl RunErrors {
    /// Tells that a node of this service has booted.
    pub fn watch(&mut self, node: NodeId, service: &str) {
        self.services.entry(node).or_insert_with(|| service.to_owned());
    }

    /// Adds the next error of a node.
    pub fn add(&mut self, error: ServerError) {
        self.open.insert(error.node, error).into_iter().for_each(|earlier| self.keep(earlier));
    }

    /// Returns the last error of a node, while its run goes on.
    pub fn last_of(&self, node: NodeId) -> Option<&ServerError> {
        self.open.get(&node)
    }

    /// Replaces the last error of a node, whose traceback has gone on.
    pub fn amend(&mut self, error: ServerError) {
        self.open.insert(error.node, error);
    }

    /// Adds the exit of a program or of its child. One crash is one incident, so the exit or the error that it quotes stands for both.
    pub fn add_exit(&mut self, exit: ServerError, quoted: Option<&ServerError>, is_of_child: bool) {
        if !is_of_child {
            self.exits.insert(exit.node, exit.clone());
        }
        let merged = if quoted.is_some_and(|error| error.incident.is_some() && error.incident < exit.incident) {
            Some(exit)
        } else {
            self.add(exit);
            self.kept.retain(|error| Some(error) != quoted);
            quoted.filter(|error| error.incident.is_some()).cloned()
        };
        let has_room = self.merged.len() < KEPT_MAX;
        let new = merged.filter(|new| has_room && self.merged.iter().all(|error| error.key.id != new.key.id));
        self.merged.extend(new);
    }

    /// An error that has also come before the first fault explains no exit: a server can log one for each wrong password.
    pub(crate) fn forget_routine(&mut self, first_fault: Time) {
        let routine = Vec::from_iter(self.kept.iter().filter(|it| it.time < first_fault).map(|it| it.key.id));
        let forget = |exit: &mut ServerError| {
            let is_late = exit.time >= first_fault;
            if let Some((_, bare)) = exit.unexplained.take_if(|(key, _)| is_late && routine.contains(key)) {
                *exit = *bare;
            }
        };
        self.exits.values_mut().chain(&mut self.kept).for_each(forget);
        mem::take(&mut self.kept).into_iter().for_each(|error| self.keep(error));
    }

    fn keep(&mut self, error: ServerError) {
        // The nodes end their errors in any order.
        if let Some(same) = self.kept.iter_mut().find(|it| (it.key.id, it.incident) == (error.key.id, error.incident)) {
            if error.time < same.time {
                *same = error;
            }
        } else if self.kept.iter().filter(|it| it.class() == error.class()).count() < KEPT_MAX {
            self.kept.push(error);
        }
    }

    /// Whether the run has servers.
    pub(crate) fn are_watched(&self) -> bool {
        !self.services.is_empty()
    }

    pub(crate) fn all(&self) -> &[ServerError] {
        &self.kept
    }

    /// Returns the incidents for which another one stands in reports.
    pub(crate) fn merged(&self) -> &[ServerError] {
        &self.merged
    }

    /// Returns the errors that no earlier moment has shown.
    pub(crate) fn since(&self, time: Time) -> impl DoubleEndedIterator<Item = &ServerError> + Clone {
        let is_new =
            move |error: &&ServerError| self.kept.iter().all(|it| it.key.id != error.key.id || it.time >= time);
        self.kept.iter().filter(is_new)
    }

    /// Returns the incident at which a case with this key has ended.
    pub(crate) fn awaited(&self, key: u64) -> Option<&ServerError> {
        let all = || self.kept.iter().chain(&self.merged);
        all().find(|error| error.key.id == key).or_else(|| all().find(|error| error.key.matches(key)))
    }

    /// Whether an error with this key has come before this time.
    pub fn has_before(&self, key: u64, time: Time) -> bool {
        self.kept.iter().any(|error| error.key.id == key && error.time < time)
    }

    /// Returns the error that best explains a violation: the exit of the failed node, or else the last new incident or error. Those of
    /// the failed service come first, because its neighbours only complain of it.
    pub(crate) fn behind(&self, violation: &Finding, first_fault: Time) -> Option<&ServerError> {
        // A panic, a deadlock or a sanitizer has its cause in its identity.
        let new = self.since(first_fault).filter(|error| violation.identity().is_empty() && error.is_telling());
        let rank = |error: &&ServerError| (self.is_of_failed_service(error, violation), error.incident.is_some());
        self.exit_behind(violation).or_else(|| new.max_by_key(rank))
    }

    /// Returns the exit that is this violation, or that keeps its node from recovering.
    pub(crate) fn exit_behind(&self, violation: &Finding) -> Option<&ServerError> {
        let exit = self.exits.get(&violation.failed_server()?)?;
        let last_exit = violation.shortfall().and_then(|shortfall| shortfall.last_exit);
        (exit.time == violation.time || Some(exit.time) == last_exit).then_some(exit)
    }

    /// Adds the causes of its violation to the outcome of this run, which was to end at `incident`.
    pub(crate) fn add_causes(&self, outcome: &mut Outcome, first_fault: Time, incident: Option<u64>) {
        if let End::Failed(finding) = &mut outcome.end {
            finding.causes = Some(self.causes(finding, first_fault, incident));
        }
    }

    fn causes(&self, violation: &Finding, first_fault: Time, incident: Option<u64>) -> ServerCauses {
        let service = self.failed_service(violation);
        let behind = self.behind(violation, first_fault);
        let incident = incident.filter(|_| matches!(violation.claim, Claim::Incident { .. }));
        let incident = incident.map(|key| self.awaited(key).map_or(key, |error| error.key.id));
        let own_error = behind.filter(|error| self.is_of_failed_service(error, violation)).map(|error| error.key.id);
        let gap = violation.shortfall().map(|shortfall| shortfall.gap as u64);
        // Shrinking may remove an error that has only come with another fault. It must not turn one exit into another.
        let others = self.since(first_fault).filter(|it| it.is_telling() && self.exit_behind(violation).is_none());
        let symptom = ServiceError::new(service.map(String::as_str), incident.or(own_error).or(gap));
        ServerCauses::new(symptom, behind.map(|error| error.key.id), others.map(|error| error.key.id))
    }

    fn failed_service(&self, violation: &Finding) -> Option<&String> {
        self.services.get(&violation.failed_server()?)
    }

    fn is_of_failed_service(&self, error: &ServerError, violation: &Finding) -> bool {
        self.failed_service(violation).is_some_and(|failed| self.services.get(&error.node) == Some(failed))
    }
}

impl ServerError {
    /// Returns an ordinary error that quotes no line.
    pub fn new(key: u64, node: NodeId, host: String, time: Time, sentence: String) -> ServerError {
        ServerError {
            incident: None,
            key: ErrorKey::new(key),
            node,
            host,
            time,
            sentence,
            lines: Vec::new(),
            is_minor: false,
            unexplained: None,
            stands_for: None,
            comparison: Figures::default(),
            differing: Vec::new(),
        }
    }

    /// Tells whether it fails a scenario that also fails on these kinds. Otherwise control runs must have proved that it is a bug.
    pub fn severity(&self, fail_on: &[IncidentKind]) -> Severity {
        let fails = |kind: IncidentKind| (kind.is_proven() && !self.is_minor) || fail_on.contains(&kind);
        if self.incident.is_some_and(fails) { Severity::Failure } else { Severity::Listed }
    }

    /// Each class has its own room, so that a flood of errors hides no incident.
    fn class(&self) -> (Option<IncidentKind>, bool) {
        (self.incident, self.is_minor)
    }

    /// The incidents with one value share their limits in a campaign. A library that repeats twenty writes must hide no crash.
    pub fn quota(&self) -> Option<IncidentKind> {
        self.incident.filter(|kind| kind.is_of_operation())
    }

    /// All reports of an outage are the same news: a database that restarts refuses its clients in three wordings.
    pub(crate) fn repeats_outage(&self, other: &ServerError) -> bool {
        [self, other].iter().all(|error| error.incident == Some(IncidentKind::Outage))
    }

    /// Returns the time of the plan until which a run without faults must last, to tell whether the error needs a fault.
    pub(crate) fn control_until(&self, plan_time: Time) -> Time {
        // These verdicts have had their control runs already.
        let is_judged = self.incident == Some(IncidentKind::Periodic) || self.quota().is_some();
        if is_judged || self.is_spin() { Time::ZERO } else { plan_time }
    }

    /// A spin loop ends its run, so it is news also without a fault.
    pub(crate) fn is_spin(&self) -> bool {
        self.incident == Some(IncidentKind::Spin)
    }

    /// Whether it can tell one bug from another.
    pub(crate) fn is_telling(&self) -> bool {
        self.incident.map_or(!self.is_minor, |kind| kind != IncidentKind::Outage)
    }
}
