//! The key and the sentence of a finding. Users' patterns match these sentences.

use std::time::Duration;

use campaign::{IncidentKind, ServerError};
use programs::host::transcript::{Call, Transcript};
use sim::{Time, content_hash};

use super::disturbed::{DisturbedRun, waits_on_silence};
use super::leaks::Resource;
use super::operation::{Committed, Damage};
use super::side_by_side::SideBySide;
use crate::Application;

/// The highest of the 32 bits of each key. The judge of a suite knows its own keys by another mark.
const KEY_MARK: u64 = 0x5f;
const HASH_BITS: u32 = 24;

/// A case ends this long after the last message that its report is about, so that the trace shows its arrival.
const ARRIVAL: Duration = Duration::from_millis(20);

#[derive(Clone, Copy)]
pub(super) enum Finding<'a> {
    /// The second time that the write has taken effect.
    Repeated(Committed<'a>),
    Lost(Committed<'a>),
    /// The last missing write. If the same request again makes it, that request has repeated another one.
    HalfDone {
        missing: Committed<'a>,
        repeated: Option<Committed<'a>>,
    },
    Hang,
    Leak {
        resource: Resource,
        faults: usize,
    },
}

#[derive(Clone, Copy)]
pub(super) struct Report<'a> {
    pub(super) application: &'a Application,
    pub(super) run: &'a DisturbedRun,
}

impl Report<'_> {
    /// `calm` and `disturbed` are the runs that prove the finding.
    pub(super) fn incident(self, finding: Finding<'_>, calm: &Transcript, disturbed: &Transcript) -> ServerError {
        let Report { application, run } = self;
        let (node, kind) = (run.struck().caller, finding.kind());
        let resource = if let Finding::Leak { resource, .. } = finding { Some(resource) } else { None };
        let last = if let Finding::Repeated(again) = finding { again.position } else { run.fault.call };
        let end = disturbed.calls[run.request().unwrap_or(last)].end.as_ref().map_or(run.fault.time, |end| end.time);
        let is_silent_wait = matches!(finding, Finding::Hang) && waits_on_silence(&disturbed.calls, run.fault);
        let mistake = content_hash(&(kind.name(), self.cause(finding, disturbed)));
        // A route with an accepted finding must not hide the same mistake in a new one. But each route waits on a silent connection.
        let route = run.request().filter(|_| !is_silent_wait).map(|position| &disturbed.calls[position].name);
        let key = |hash: u64| KEY_MARK << HASH_BITS | hash >> (u64::BITS - HASH_BITS);
        ServerError {
            incident: Some(kind),
            key: key(route.map_or(mistake, |route| content_hash(&(mistake, route)))),
            node,
            host: application.layout.host_name(node),
            time: (end + ARRIVAL).min(Time::from_nanos(run.end.as_nanos() - 1)).max(run.fault.time),
            sentence: self.sentence(finding, disturbed),
            lines: Vec::new(),
            is_outage: is_silent_wait,
            heads: Vec::from_iter(route.map(|_| key(mistake))),
            unexplained: None,
            exit_key: None,
            stands_for: None,
            comparison: SideBySide { request: run.request(), fault: run.fault, last, resource }.lines(calm, disturbed),
        }
    }

    /// Returns what all routes and tests with the same mistake have in common.
    fn cause(self, finding: Finding<'_>, disturbed: &Transcript) -> [String; 3] {
        let pair = |call: &Call, detail: String| {
            [self.application.service_name(call.caller), self.application.service_name(call.callee), detail]
        };
        match finding {
            Finding::Repeated(it) | Finding::Lost(it) | Finding::HalfDone { missing: it, .. } => {
                // One line of code writes `queue:low` and `queue:high`.
                let object = it.write.object.rsplit_once(':').map_or(&*it.write.object, |(prefix, _)| prefix);
                pair(it.call, format!("{} {object}", it.write.verb))
            }
            Finding::Hang => pair(self.run.struck(), waits_on_silence(&disturbed.calls, self.run.fault).to_string()),
            Finding::Leak { resource, .. } => pair(self.run.struck(), resource.name().to_owned()),
        }
    }

    fn sentence(self, finding: Finding<'_>, disturbed: &Transcript) -> String {
        let run = self.run;
        let is_struck =
            |it: Committed<'_>| it.call.name == run.struck().name && it.call.name.starts_with(&it.write.verb);
        let fault = match finding {
            Finding::Repeated(it) | Finding::Lost(it) if is_struck(it) => self.fault("it"),
            _ => self.fault(&format!("`{}`", run.struck().text)),
        };
        let request = run.request().map(|position| &disturbed.calls[position]);
        let (text, status) = request.map(|it| (it.text.as_str(), it.status().unwrap_or(0))).unwrap_or_default();
        match finding {
            Finding::Repeated(again) => {
                let within = request.map(|_| format!(" in `{text}`")).unwrap_or_default();
                format!("repeated a write{within}: `{}` took effect twice, after {fault}", again.write.text)
            }
            Finding::Lost(lost) => {
                format!(
                    "lost a write: `{text}` got its usual {status}, but `{}` never took effect, after {fault}",
                    lost.write.text
                )
            }
            Finding::HalfDone { missing, repeated } => {
                let retry = disturbed.resent.last().and_then(|it| disturbed.calls[*it].status()).unwrap_or(0);
                let rest =
                    repeated.map_or("did not make that write".to_owned(), |it| format!("repeated `{}`", it.write.text));
                format!(
                    "left `{text}` half done: it got {status} without `{}`, after {fault}; the same request again got {retry}, and {rest}",
                    missing.write.text
                )
            }
            Finding::Hang if request.is_none() => format!("hung: it did nothing for 5 minutes, after {fault}"),
            Finding::Hang => format!("hung: `{text}` got no response within 5 minutes, after {fault}"),
            Finding::Leak { resource, faults } => {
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
        }
    }
}

impl Finding<'_> {
    fn kind(self) -> IncidentKind {
        match self {
            Finding::Repeated(_) => IncidentKind::RepeatedWrite,
            Finding::Lost(_) => IncidentKind::LostWrite,
            Finding::HalfDone { .. } => IncidentKind::HalfDone,
            Finding::Hang => IncidentKind::Hang,
            Finding::Leak { .. } => IncidentKind::Leak,
        }
    }
}
