//! The key and the sentence of a finding. Users' patterns match these sentences.

use std::time::Duration;

use campaign::figure::Figures;
use campaign::{ErrorKey, IncidentKind, ServerError};
use databases::compare::Difference;
use fault_sweep::tally::Reaction;
use programs::host::transcript::{Call, Protocol, Transcript};
use sim::{Time, content_hash};

use super::disturbed::{DisturbedRun, waits_on_silence};
use super::operation::Damage;
use super::resource::Resource;
use super::rows;
use super::side_by_side::SideBySide;
use super::writes::{Committed, Culprit, tables};
use crate::Application;
use crate::incident::KeyMark;

/// A case ends this long after the last message that its report is about, so that the trace shows its arrival.
pub(super) const ARRIVAL: Duration = Duration::from_millis(20);

/// The end of an examination.
pub(super) enum Verdict {
    Cleared(Reaction),
    Found(Box<ServerError>),
}

/// A bug, with the runs that prove it.
pub(super) struct Finding<'a> {
    pub(super) bug: OperationBug<'a>,
    pub(super) calm: &'a Transcript,
    pub(super) disturbed: &'a Transcript,
    /// How the data differ from the usual ones, and after a retry from those of two requests.
    pub(super) differences: &'a [Difference],
    pub(super) beside_twice: &'a [Difference],
}

pub(super) enum OperationBug<'a> {
    /// The second time that the write has taken effect.
    Repeated(Culprit<'a>),
    Lost(Culprit<'a>),
    /// The last missing write. If the same request again makes it, that request has repeated another one.
    HalfDone {
        missing: Culprit<'a>,
        repeated: Option<Culprit<'a>>,
    },
    Hang,
    Leak {
        resource: Resource,
        faults: usize,
    },
}

#[derive(Clone, Copy)]
pub(super) struct IncidentBuilder<'a> {
    pub(super) application: &'a Application,
    pub(super) run: &'a DisturbedRun,
}

impl<'a> Finding<'a> {
    /// Describes one that no data show.
    pub(super) fn new(bug: OperationBug<'a>, calm: &'a Transcript, disturbed: &'a Transcript) -> Finding<'a> {
        Finding { bug, calm, disturbed, differences: &[], beside_twice: &[] }
    }
}

impl IncidentBuilder<'_> {
    pub(super) fn verdict(self, Finding { bug, calm, disturbed, differences, beside_twice }: Finding<'_>) -> Verdict {
        let (IncidentBuilder { application, run }, bug) = (self, &bug);
        let (node, kind) = (run.struck().caller, bug.kind());
        let resource = if let OperationBug::Leak { resource, .. } = bug { Some(*resource) } else { None };
        let last = if let OperationBug::Repeated(again) = bug { again.named.position } else { run.fault.call };
        let end = disturbed.calls[run.request.unwrap_or(last)].end.as_ref().map_or(run.fault.time, |end| end.time);
        let is_silent_wait = matches!(bug, OperationBug::Hang) && waits_on_silence(&disturbed.calls, run.fault);
        // A route with an accepted finding must not hide the same mistake in a new one. But each route waits on a silent connection.
        let route = run.request.filter(|_| !is_silent_wait).map(|position| &disturbed.calls[position].name);
        let mistake = |cause: [String; 3]| content_hash(&(kind.name(), cause));
        let with_route =
            |mistake: u64| KeyMark::Operation.key(route.map_or(mistake, |it| content_hash(&(mistake, it))));
        let own = mistake(self.cause(bug, disturbed));
        let suspects = bug.culprit().into_iter().flat_map(|it| &it.suspects);
        let of_suspects = Vec::from_iter(suspects.map(|it| mistake(self.cause_of_write(it))));
        let without_route = of_suspects.iter().chain([&own]).filter(|_| route.is_some());
        let time = (end + ARRIVAL).min(Time::from_nanos(run.end.as_nanos() - 1)).max(run.fault.time);
        let mut comparison =
            SideBySide { request: run.request, fault: run.fault, last, resource }.figures(calm, disturbed);
        comparison.extend(rows::figures("without the fault", differences));
        let differing = [differences, beside_twice].into_iter().filter(|it| !it.is_empty());
        let key = ErrorKey {
            heads: without_route.map(|mistake| KeyMark::Operation.key(*mistake)).collect(),
            aliases: of_suspects.iter().copied().map(with_route).collect(),
            ..ErrorKey::new(with_route(own))
        };
        Verdict::Found(Box::new(ServerError {
            is_minor: is_silent_wait,
            key: key.clone(),
            comparison: Figures(comparison),
            differing: differing.map(tables).collect(),
            ..application.incident(kind, key.id, node, time, self.sentence(bug, disturbed))
        }))
    }

    /// Returns what all routes and tests with the same mistake have in common.
    fn cause(self, bug: &OperationBug<'_>, disturbed: &Transcript) -> [String; 3] {
        match bug {
            OperationBug::Repeated(it) | OperationBug::Lost(it) | OperationBug::HalfDone { missing: it, .. } => {
                self.between(it.named.call, it.tables.join(", "))
            }
            OperationBug::Hang => {
                self.between(self.run.struck(), waits_on_silence(&disturbed.calls, self.run.fault).to_string())
            }
            OperationBug::Leak { resource, .. } => self.between(self.run.struck(), resource.name().to_owned()),
        }
    }

    fn cause_of_write(self, Committed { call, write, .. }: &Committed<'_>) -> [String; 3] {
        // One line of code writes `queue:low` and `queue:high`.
        let object = write.object.rsplit_once(':').map_or(&*write.object, |(prefix, _)| prefix);
        self.between(call, format!("{} {object}", write.verb))
    }

    fn between(self, call: &Call, detail: String) -> [String; 3] {
        [self.application.service_name(call.caller), self.application.service_name(call.callee), detail]
    }

    fn sentence(self, bug: &OperationBug<'_>, disturbed: &Transcript) -> String {
        let run = self.run;
        let is_struck =
            |it: &Committed<'_>| it.call.name == run.struck().name && it.call.name.starts_with(&it.write.verb);
        let fault = match bug {
            OperationBug::Repeated(it) | OperationBug::Lost(it) if is_struck(&it.named) => self.fault("it"),
            _ if run.struck().protocol == Protocol::Sqlite => self.fault(&run.struck().text),
            _ => self.fault(&format!("`{}`", run.struck().text)),
        };
        let request = run.request.map(|position| &disturbed.calls[position]);
        let (text, status) = request.map(|it| (it.text.as_str(), it.status().unwrap_or(0))).unwrap_or_default();
        match bug {
            OperationBug::Repeated(again) => {
                let within = request.map(|_| format!(" in `{text}`")).unwrap_or_default();
                format!("repeated a write{within}: `{}` took effect twice, after {fault}", again.named.write.text)
            }
            OperationBug::Lost(lost) => {
                format!(
                    "lost a write: `{text}` got its usual {status}, but `{}` never took effect, after {fault}",
                    lost.named.write.text
                )
            }
            OperationBug::HalfDone { missing, repeated } => {
                let retry = disturbed.sent.last().and_then(|it| disturbed.calls[*it].status()).unwrap_or(0);
                let rest = repeated
                    .as_ref()
                    .map_or("did not make that write".to_owned(), |it| format!("repeated `{}`", it.named.write.text));
                let status = if status == 0 { "no response".to_owned() } else { status.to_string() };
                format!(
                    "left `{text}` half done: it got {status} without `{}`, after {fault}; the same request again got {retry}, and {rest}",
                    missing.named.write.text
                )
            }
            OperationBug::Hang if request.is_none() => format!("hung: it did nothing for 5 minutes, after {fault}"),
            OperationBug::Hang => format!("hung: `{text}` got no response within 5 minutes, after {fault}"),
            OperationBug::Leak { resource: Resource::Pool, faults } => format!(
                "leaked the connections of its pool: `{text}` no longer reached {}, when {fault} {faults} times",
                self.application.layout.host_name(run.struck().callee)
            ),
            OperationBug::Leak { resource, faults } => {
                let [first, last] =
                    [disturbed.samples.first(), disturbed.samples.last()].map(|it| it.map_or(0, |it| resource.of(it)));
                format!(
                    "leaked {}: they grew from {first} to {last} and stayed, when {fault} {faults} times in `{text}`",
                    resource.name()
                )
            }
        }
    }

    fn fault(self, request: &str) -> String {
        let peer = self.application.layout.host_name(self.run.struck().callee);
        match self.run.fault.damage {
            Damage::LostRequest => format!("{request} lost its connection to {peer}"),
            Damage::Refusal => format!("{request} got an error from {peer}"),
            Damage::LostResponse => format!("{peer}'s response to {request} was lost"),
            Damage::Delay => format!("{peer}'s response to {request} came late"),
            Damage::Silence => format!("the connection to {peer} fell silent at {request}"),
            Damage::Kill => format!("it was killed before {request}"),
            Damage::BusyDatabase => format!("{request} found the database locked"),
            Damage::FullDisk => format!("{request} found the disk full"),
        }
    }
}

impl OperationBug<'_> {
    fn culprit(&self) -> Option<&Culprit<'_>> {
        match self {
            OperationBug::Repeated(it) | OperationBug::Lost(it) | OperationBug::HalfDone { missing: it, .. } => {
                Some(it)
            }
            OperationBug::Hang | OperationBug::Leak { .. } => None,
        }
    }

    fn kind(&self) -> IncidentKind {
        match self {
            OperationBug::Repeated(_) => IncidentKind::RepeatedWrite,
            OperationBug::Lost(_) => IncidentKind::LostWrite,
            OperationBug::HalfDone { .. } => IncidentKind::HalfDone,
            OperationBug::Hang => IncidentKind::Hang,
            OperationBug::Leak { .. } => IncidentKind::Leak,
        }
    }
}
