//! Watches a server for errors and exits, and tells the campaign which of them are incidents.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use campaign::{ErrorLog, IncidentKind, RunRequest, ServerError};
use os::message::{Child, Exit, ExitKind, Stream, is_crash_signal, signal_text};
use sim::{Io, Signal, Time, content_hash};

use super::alarm::Alarm;
use super::exit::ExitVerdict;
use crate::diagnostics::errors::{ErrorLogParser, LineOutcome, LogFormats, LoggedError, Severity, is_filler, quoted};
use crate::diagnostics::streams::LineBuffers;
use crate::run_state::StateSlot;
use crate::vocabulary::Vocabulary;

/// A program can take this long from an error to its exit.
const SHUTDOWN_MAX: Duration = Duration::from_secs(5);

/// A child can take this long to finish its work once it is asked to end. That is gunicorn's `graceful_timeout`.
const GRACE_MAX: Duration = Duration::from_secs(30);

/// A shorter child without a traceback is a command such as `grep`, whose exit code is its answer.
const WORKER_MIN: Duration = Duration::from_secs(1);

/// The different lines of a boot that are remembered, and the earlier keys of a traceback.
const LINES_MAX: usize = 256;
const HEADS_MAX: usize = 64;

/// The state of a server when something happens to it.
#[derive(Clone, Copy)]
pub(super) struct ServerStatus {
    pub(super) is_ready: bool,
    pub(super) has_disk_excuse: bool,
}

/// How a server or its child has ended.
#[derive(Clone, Copy)]
enum ExitCause<'a> {
    Code(u8),
    Reason(&'a str),
    Signal(i32),
    ChildCode(&'a str, u8),
    ChildSignal(&'a str, i32),
}

impl ExitCause<'_> {
    fn is_of_child(self) -> bool {
        matches!(self, ExitCause::ChildCode(..) | ExitCause::ChildSignal(..))
    }

    /// Returns its part of a key. An exit code is no data, so it stays. Stored cases contain keys, and thus fix the other choices.
    fn key_text(self) -> String {
        let has_name = |signal| (1..=15).contains(&signal);
        let masks_numbers = match self {
            ExitCause::Code(_) => false,
            ExitCause::Reason(_) => true,
            ExitCause::Signal(signal) => has_name(signal),
            ExitCause::ChildCode(child, _) => child.contains('('),
            ExitCause::ChildSignal(child, signal) => child.contains('(') || has_name(signal),
        };
        if masks_numbers { campaign::line_template(&self.to_string()) } else { self.to_string() }
    }
}

/// A sentence without its subject. The key of an exit hashes it.
impl fmt::Display for ExitCause<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            ExitCause::Code(code) => write!(f, "exited by itself with code {code}"),
            ExitCause::Reason(reason) => write!(f, "ended by itself ({})", quoted(reason)),
            ExitCause::Signal(signal) => write!(f, "was killed by {}", signal_text(signal)),
            ExitCause::ChildCode(name, code) => {
                write!(f, "lost its child {name:?}, which exited by itself with code {code}")
            }
            ExitCause::ChildSignal(name, signal) => write!(f, "lost its child {name:?} to {}", signal_text(signal)),
        }
    }
}

/// Follows the output and the exits of one boot of a server.
pub(super) struct ErrorWatch {
    log: Arc<ErrorLog>,
    service: String,
    host: String,
    streams: LineBuffers,
    reader: ErrorLogParser,
    /// The last line, unless it belongs to an error, and the period in which it would explain an exit.
    last_line: Option<(LoggedError, RangeInclusive<Time>)>,
    /// The keys of such lines.
    seen: BTreeSet<u64>,
    /// The keys that the last error has had while its lines came.
    heads: Vec<u64>,
    /// The error that would explain an exit now, and its entry in the log.
    recent: Option<(LoggedError, ServerError)>,
    /// Whether a fault has asked the server to stop.
    is_stopping: bool,
    /// When a fault has last killed one of its children.
    child_killed: Option<Time>,
    /// The incident at which this case ends, and its entry once it has come.
    awaited: Option<u64>,
    due: Option<ServerError>,
}

impl ErrorWatch {
    pub(super) fn new(service: String, host: String, io: &Io<'_, Vocabulary>) -> Option<ErrorWatch> {
        let log = RunRequest::of(io.shared()).errors.clone()?;
        log.lock().watch(io.id(), &service);
        let awaited = io.case().learned.incident;
        Some(ErrorWatch {
            log,
            service,
            host,
            streams: LineBuffers::default(),
            reader: ErrorLogParser::new(LogFormats::PlainAndJson),
            last_line: None,
            seen: BTreeSet::new(),
            heads: Vec::new(),
            recent: None,
            is_stopping: false,
            child_killed: None,
            awaited,
            due: None,
        })
    }

    pub(super) fn on_signal(&mut self, signal: Signal, io: &Io<'_, Vocabulary>) {
        self.is_stopping |= signal == Signal::Terminate;
        self.child_killed = (signal == Signal::KillChild).then(|| io.run_time()).or(self.child_killed);
    }

    /// Whether a signal of a fault can be the reason for an exit now.
    fn is_signalled(&self, io: &Io<'_, Vocabulary>) -> bool {
        self.is_stopping || self.child_killed.is_some_and(|time| io.run_time() - time <= SHUTDOWN_MAX)
    }

    /// Whether a fatal line only says that its server is out of service for now. PostgreSQL logs one for each client that it
    /// refuses while it starts, and for each connection that it closes after `SIGTERM`.
    fn is_status(&self, logged: &LoggedError) -> bool {
        logged.severity == Severity::Fatal && (logged.tells_of_a_phase() || (self.is_stopping && logged.is_outage()))
    }

    pub(super) fn hear(&mut self, stream: Stream, text: &[u8], at: ServerStatus, io: &Io<'_, Vocabulary>) {
        let mut streams = std::mem::take(&mut self.streams);
        streams.split(stream, text, |line| self.on_line(stream, line, at, io));
        self.streams = streams;
    }

    fn on_line(&mut self, stream: Stream, line: &str, at: ServerStatus, io: &Io<'_, Vocabulary>) {
        let heard = self.reader.hear(stream, line, io.run_time());
        if heard == LineOutcome::Nothing {
            if !is_filler(line) {
                self.on_plain_line(line, at, io);
            }
            return;
        }
        let logged = &self.reader.last;
        let is_excused = self.is_stopping || (self.is_signalled(io) && logged.tells_of_a_kill());
        // A fault can cut a traceback short, and its head alone would count as another error.
        let is_cut = self.reader.awaits_exception();
        let is_status = self.is_status(logged);
        let (is_outage, described) = (is_excused || is_cut || is_status || logged.is_outage(), logged.describe());
        // A thread stays dead after the outage that has killed it.
        let (incident, sentence) = match logged.severity {
            _ if is_cut || is_status => (None, format!("logged {described}")),
            Severity::Error => (None, format!("logged {described}")),
            Severity::Uncaught if logged.is_caught_by_tornado() => (None, format!("logged {described}")),
            Severity::Fatal if is_outage => (Some(IncidentKind::Outage), format!("logged {described}")),
            Severity::Fatal => (Some(IncidentKind::Fatal), format!("logged {described}")),
            Severity::Uncaught => {
                let has_lost_client = is_outage && logged.ends_only_a_request();
                let kind = if is_excused || has_lost_client { IncidentKind::Outage } else { IncidentKind::Thread };
                (Some(kind), format!("lost a thread to the uncaught error {described}"))
            }
        };
        if heard == LineOutcome::Begins {
            self.heads.clear();
        }
        let mut error = ServerError { incident, is_minor: is_outage, ..self.entry(None, Some(logged), sentence, io) };
        error.key.heads.clone_from(&self.heads);
        if self.heads.len() < HEADS_MAX && !self.heads.contains(&error.key.id) {
            self.heads.push(error.key.id);
        }
        // A program that gives up logs further errors on its way out.
        let is_graver = |(recent, entry): &(LoggedError, ServerError)| {
            recent.severity > logged.severity && io.run_time() - entry.time <= SHUTDOWN_MAX
        };
        if !self.recent.as_ref().is_some_and(is_graver) {
            self.recent = Some((logged.clone(), error.clone()));
        }
        self.look_for_awaited(&error);
        if heard == LineOutcome::Begins { self.log.lock().add(error) } else { self.log.lock().amend(error) }
    }

    /// A line of the start-up, or one that each request prints, explains only an exit at the same moment.
    fn on_plain_line(&mut self, line: &str, at: ServerStatus, io: &Io<'_, Vocabulary>) {
        let logged = LoggedError::of_line(line);
        let is_new = self.seen.len() < LINES_MAX && self.seen.insert(logged.key());
        let lasts = if is_new && at.is_ready { WORKER_MIN } else { Duration::ZERO };
        self.last_line = Some((logged, io.run_time()..=io.run_time() + lasts));
    }

    /// Takes the exit of the first process.
    pub(super) fn on_exit(&mut self, exit: &Exit, ending: ExitVerdict, at: ServerStatus, io: &Io<'_, Vocabulary>) {
        let mut streams = std::mem::take(&mut self.streams);
        streams.flush(|stream, line| self.on_line(stream, line, at, io));
        let is_accepted = ending == ExitVerdict::Planned;
        // NATS ends an orderly shutdown with code 1, which its scenario declares.
        let is_orderly = self.is_stopping && ending == ExitVerdict::Clean;
        if is_orderly || (self.is_signalled(io) && (is_accepted || exit.is_clean())) {
            return;
        }
        let end = match exit.kind {
            ExitKind::Call => ExitCause::Code(exit.code),
            ExitKind::Other => ExitCause::Reason(&exit.reason),
        };
        let kind =
            if at.has_disk_excuse { Some(IncidentKind::Outage) } else { is_accepted.then_some(IncidentKind::Exit) };
        self.add_exit(end, kind.filter(|_| at.is_ready), io);
    }

    /// Takes the death of the first process by a signal. That fails the run, so it is no incident.
    pub(super) fn on_killed(&mut self, signal: i32, io: &Io<'_, Vocabulary>) {
        self.add_exit(ExitCause::Signal(signal), None, io);
    }

    pub(super) fn on_child(&mut self, child: &Child, at: ServerStatus, io: &Io<'_, Vocabulary>) {
        let mut has_lost_connection = false;
        let end = match child {
            _ if self.is_signalled(io) || !at.is_ready => return,
            Child::Exited { name, lasted_ns, since_signal_ns, serves_a_peer, code, .. } => {
                let lasted = Duration::from_nanos(*lasted_ns);
                // A worker is as old as its server.
                let is_worker = io.now().as_duration().saturating_sub(lasted) < WORKER_MIN;
                // A script logs an error and then runs `sleep`. That error is older than the child.
                let is_own = |time: Time| io.run_time() - time <= lasted.min(WORKER_MIN / 2);
                let own = self.recent_error(io).filter(|(_, entry)| is_own(entry.time));
                let has_crashed = own.is_some_and(|(logged, entry)| logged.has_traceback() && !entry.is_minor);
                let has_failed = match *code {
                    // A child for one connection or one job ends with 0.
                    0 => has_crashed && lasted >= WORKER_MIN && is_worker,
                    _ => has_crashed || lasted >= WORKER_MIN,
                };
                let is_plain = own.is_none();
                let has_obeyed = since_signal_ns.map(Duration::from_nanos).is_some_and(|since| match *code {
                    // The error is often that of a sibling, whose death has made their supervisor stop all children.
                    0 => since <= GRACE_MAX,
                    // Redis cancels a rewrite with SIGUSR1, and the child exits with 255.
                    _ => is_plain && since < WORKER_MIN,
                });
                if !has_failed || has_obeyed || own.is_some_and(|(logged, _)| self.is_status(logged)) {
                    return;
                }
                let line = self.last_line.as_ref().filter(|(_, period)| is_own(*period.start()));
                let last_words = own.map(|(logged, _)| logged).or(line.map(|(line, _)| line));
                // A backend of PostgreSQL exits with 1 and without a word if a login times out.
                has_lost_connection =
                    last_words.is_some_and(LoggedError::ends_with_outage) || (is_plain && *serves_a_peer);
                ExitCause::ChildCode(name, *code)
            }
            Child::Killed { name, signal, .. } if is_crash_signal(*signal) => ExitCause::ChildSignal(name, *signal),
            Child::Started { .. } | Child::Killed { .. } => return,
        };
        // PostgreSQL ends a process with each connection that it loses.
        let is_outage =
            |(logged, entry): &(LoggedError, ServerError)| logged.severity == Severity::Fatal && entry.is_minor;
        let is_outage = has_lost_connection || at.has_disk_excuse || self.recent_error(io).is_some_and(is_outage);
        self.add_exit(end, Some(if is_outage { IncidentKind::Outage } else { IncidentKind::Child }), io);
    }

    fn recent_error(&self, io: &Io<'_, Vocabulary>) -> Option<&(LoggedError, ServerError)> {
        self.recent.as_ref().filter(|(_, entry)| io.run_time() - entry.time <= SHUTDOWN_MAX)
    }

    fn add_exit(&mut self, end: ExitCause<'_>, incident: Option<IncidentKind>, io: &Io<'_, Vocabulary>) {
        let (logged, quoted) = self.recent_error(io).cloned().unzip();
        let after = if logged.is_some() { "error" } else { "line" };
        let line = self.last_line.as_ref().filter(|(_, period)| period.contains(&io.run_time()));
        let logged = logged.or_else(|| line.map(|(line, _)| line.clone()));
        let sentence =
            logged.as_ref().map_or(end.to_string(), |it| format!("{end}, after the {after} {}", it.describe()));
        let is_outage = incident == Some(IncidentKind::Outage) || logged.as_ref().is_some_and(LoggedError::is_outage);
        // A server that gives up before it is ready says nothing about the exits of a ready one.
        let entry = |logged, sentence| {
            let mut exit = ServerError { incident, ..self.entry(Some(end), logged, sentence, io) };
            exit.key.exit = incident.map(|_| content_hash(&(&self.service, end.key_text())));
            exit
        };
        let bare = entry(None, end.to_string());
        let unexplained = quoted.as_ref().map(|error| (error.key.id, Box::new(bare.clone())));
        let stands_for = quoted.clone().filter(|error| error.incident.is_some()).map(Box::new);
        let exit = ServerError { is_minor: is_outage, unexplained, stands_for, ..entry(logged.as_ref(), sentence) };
        self.look_for_awaited(&exit);
        self.log.lock().add_exit(exit, quoted.as_ref(), end.is_of_child());
        // Only a routine error leaves its exit unexplained. The first one of its kind makes that another incident.
        if quoted.is_some_and(|error| self.log.lock().has_before(error.key.id, error.time)) {
            self.look_for_awaited(&bare);
        }
    }

    fn entry(
        &self,
        end: Option<ExitCause<'_>>,
        logged: Option<&LoggedError>,
        sentence: String,
        io: &Io<'_, Vocabulary>,
    ) -> ServerError {
        let ending = end.map(ExitCause::key_text).unwrap_or_default();
        let hash = content_hash(&(&self.service, ending, logged.map(|it| (it.severity as u8, it.key()))));
        let lines = logged.into_iter().flat_map(|it| [Some(&it.line), it.exception.as_ref()]).flatten();
        let error = ServerError::new((hash >> 32).max(1), io.id(), self.host.clone(), io.run_time(), sentence);
        ServerError { lines: lines.cloned().collect(), ..error }
    }

    fn look_for_awaited(&mut self, error: &ServerError) {
        if self.awaited == Some(error.key.id) && error.incident.is_some() {
            self.due = Some(error.clone());
        }
    }

    pub(super) fn is_due(&self) -> bool {
        self.due.is_some()
    }

    /// Ends the run at the incident that [is due](Self::is_due).
    pub(super) fn fail(&mut self, io: &Io<'_, Vocabulary>) -> ! {
        fail(self.due.take().expect("an incident is due"), io)
    }
}

/// Ends the run at a loop that may only wait for another thread. The campaign gives that run no verdict.
pub(super) fn end_at_spin(watch: Option<&ErrorWatch>, reason: &str, io: &Io<'_, Vocabulary>) -> ! {
    let kind = IncidentKind::Spin;
    let mut incident = incident_without_error(kind, format!("cannot go on: {reason}"), vec![reason.to_owned()], io);
    watch.iter().for_each(|watch| incident.host.clone_from(&watch.host));
    report_of_suite(incident.clone(), io);
    if io.case().learned.incident == Some(incident.key.id) {
        fail(incident, io);
    }
    sim::fail_with(
        kind.signature(campaign::Severity::Listed),
        sim::Claim::Incident { kind: kind.name(), sentence: incident.sentence },
    )
}

/// The first line decides its key.
fn incident_without_error(
    kind: IncidentKind,
    sentence: String,
    lines: Vec<String>,
    io: &Io<'_, Vocabulary>,
) -> ServerError {
    let hash = content_hash(&(kind.name(), lines.first().map(|line| campaign::line_template(line))));
    let error = ServerError::new((hash >> 32).max(1), io.id(), io.id().to_string(), io.run_time(), sentence);
    ServerError { incident: Some(kind), lines, ..error }
}

pub fn report_of_suite(error: ServerError, io: &Io<'_, Vocabulary>) {
    if let Some(log) = &RunRequest::of(io.shared()).errors {
        log.lock().add(error);
    }
}

/// Returns the incident that a suite has just reported, if the case ends there.
pub(super) fn due_of_suite(io: &Io<'_, Vocabulary>) -> Option<ServerError> {
    let key = io.case().learned.incident.filter(|_| io.id().is_client())?;
    RunRequest::of(io.shared()).errors.as_ref()?.lock().last_of(io.id()).filter(|error| error.key.matches(key)).cloned()
}

/// The incident that further runs have proved, once the run has ended at it.
#[derive(Clone, Default)]
pub(crate) struct FinalIncident(pub(crate) Option<ServerError>);

pub(super) fn alarm_of_judged(
    incident: &ServerError,
    last: &StateSlot<FinalIncident>,
    io: &Io<'_, Vocabulary>,
) -> Option<Alarm> {
    (incident.node == io.id())
        .then(|| Alarm::at(incident.time, io).unwrap_or_else(|| fail_as_judged(incident, last, io)))
}

pub(super) fn fail_as_judged(incident: &ServerError, last: &StateSlot<FinalIncident>, io: &Io<'_, Vocabulary>) -> ! {
    report_of_suite(incident.clone(), io);
    if let Some(mut last) = last.lock() {
        last.0 = Some(incident.clone());
    }
    fail(incident.clone(), io)
}

/// Ends the run at an incident.
pub(super) fn fail(error: ServerError, io: &Io<'_, Vocabulary>) -> ! {
    let kind = error.incident.expect("only an incident is awaited");
    let rules = RunRequest::of(io.shared()).incident_rules.as_ref();
    let severity = error.severity(rules.map_or(&[], |rules| &rules.fail_on));
    sim::fail_with(kind.signature(severity), sim::Claim::Incident { kind: kind.name(), sentence: error.sentence })
}
