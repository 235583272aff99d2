//! The trace: each event with its place, time and causes.

use std::borrow::Cow;
use std::fmt;

use serde::Serialize;

use super::{
    ClockEvent, Death, DiskEvent, Event, Input, Loss, NameChange, PlanEvent, ProcessEvent, Remark, ScriptEvent,
    SessionEvent, SignalEvent, Taken, TracedEvent,
};
use crate::vocabulary::{Digest, Epoch, Hex, NodeId, SegmentKind, Span, Status, Time};

/// One line of a trace.
///
/// As JSON it is `{event, time_ns, node, causes, what, …, digest}`. The fields between `what` and `digest` depend on `what`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Record {
    /// The number of its step, counted from 1. A step is the arrival of one message, one deadline, one completed sync,
    /// or one step of the plan, with all immediate consequences.
    pub event: u64,
    /// The time.
    #[serde(rename = "time_ns")]
    pub time: Time,
    /// The process; none for events of the whole cluster.
    pub node: Option<NodeId>,
    /// The causes of the step, on its first record.
    pub causes: Option<Causes>,
    /// The event.
    #[serde(flatten)]
    pub what: TracedEvent,
    /// The run's digest so far.
    pub digest: Digest,
    /// What the message of the event means, if it is a segment of TCP.
    #[serde(skip)]
    pub segment: Option<Segment>,
}

/// A segment of TCP in a trace.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Segment {
    /// What it means for a reader.
    pub kind: SegmentKind,
    /// For the sending of a retransmission, the text of the segment that it repeats.
    pub repeats: Option<String>,
}

/// What a sender knows about its next segment, and the message itself does not show.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Caption {
    /// A better text than the bytes.
    Decoded {
        /// The text.
        text: String,
        /// What the segment means with this text.
        kind: SegmentKind,
    },
    /// The name of its connection.
    Connection(String),
    /// The kernel has sent it before.
    Retransmission,
}

/// Ends the text of a [retransmission](Caption::Retransmission).
pub const RETRANSMISSION: &str = " (retransmission)";

/// The causes of a step.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Causes {
    /// The step that scheduled it. For an input from the inbox, the step of its arrival.
    pub scheduled: u64,
    /// The previous step of the same process.
    pub previous: Option<u64>,
}

impl Causes {
    /// Creates them from the numbers of the two events.
    pub fn new(scheduled: u64, previous: Option<u64>) -> Causes {
        Causes { scheduled, previous }
    }
}

/// A fact as a trace holds it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Stated {
    /// [`Fact::label`](crate::Fact::label).
    pub label: &'static str,
    /// [`Fact::subject`](crate::Fact::subject).
    pub subject: Hex,
    /// The fact itself.
    pub fact: String,
}

impl Stated {
    /// Creates one from the label, the subject and the text of a fact.
    pub fn new(label: &'static str, subject: Hex, fact: String) -> Stated {
        Stated { label, subject, fact }
    }
}

impl Record {
    /// Creates the record of an event without causes, as the first one of its run.
    pub fn new(event: u64, time: Time, node: Option<NodeId>, what: TracedEvent) -> Record {
        Record { event, time, node, causes: None, what, digest: Digest::START, segment: None }
    }

    /// Whether this is the first record of its step.
    pub fn is_first(&self) -> bool {
        self.causes.is_some()
    }

    /// Returns the line that a process has printed, logged or [noted](crate::Io::note).
    pub fn printed_line(&self) -> Option<&str> {
        if let Event::Note { text } = &self.what { Some(text) } else { None }
    }

    /// Returns the line of this record in the log of its process: a printed line, or a [logged](Remark::is_logged) remark.
    pub fn log_line(&self) -> Option<Cow<'_, str>> {
        let remark = || self.remark().filter(|remark| remark.is_logged()).map(|remark| remark.line().into());
        self.printed_line().map(Cow::from).or_else(remark)
    }

    /// The remark, if it is one.
    pub fn remark(&self) -> Option<&Remark> {
        if let Event::Remark(remark) = &self.what { Some(remark) } else { None }
    }

    /// The effect of a death on a file, if it is one.
    pub fn loss(&self) -> Option<&Loss> {
        if let Event::FileStruck(loss) = &self.what { Some(loss) } else { None }
    }

    /// The name of the version that a node has just booted.
    pub fn version(&self) -> Option<&'static str> {
        if let Event::Version { name } = self.what { Some(name) } else { None }
    }

    /// The text of the segment that a retransmission repeats.
    pub fn repeated_segment(&self) -> Option<&str> {
        self.segment.as_ref()?.repeats.as_deref()
    }

    /// The fact, if it is one.
    pub fn fact(&self) -> Option<&Stated> {
        if let Event::Fact(fact) = &self.what { Some(fact) } else { None }
    }

    /// Writes the line of this record, with this text for its event.
    pub(super) fn write_line(&self, f: &mut fmt::Formatter<'_>, event: &dyn fmt::Display) -> fmt::Result {
        if self.is_first() {
            write!(f, "{:?} {:>7} ", self.time, self.event)?;
        } else {
            write!(f, "{:21} ", "")?;
        }
        match self.node {
            Some(node) => write!(f, "{:<4}", node.to_string())?,
            None => f.write_str("*   ")?,
        }
        if !self.is_first() {
            f.write_str("  ")?;
        }
        write!(f, "{event}")?;
        if let Some(Causes { scheduled, previous }) = self.causes {
            write!(f, "  <- {scheduled}")?;
            if let Some(previous) = previous {
                write!(f, ", {previous}")?;
            }
        }
        Ok(())
    }
}

/// One line: time, step, process and event; for a step's first record its causes. [`FileNames`](crate::FileNames) adds the names of files.
impl fmt::Display for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write_line(f, &self.what)
    }
}

impl fmt::Display for TracedEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Event::Fact(stated) => write!(f, "fact {}", stated.fact),
            Event::Invoked { id, operation } => write!(f, "invokes {id} {operation}"),
            Event::Responded { id, reply } => write!(f, "{id} answered {reply}"),
            Event::Reached { label } => write!(f, "reached {label}"),
            Event::Signal(signal) => signal.fmt(f),
            Event::Version { name } => write!(f, "runs version {name}"),
            Event::WarmedUp => f.write_str("the warm-up ends, and the faults begin"),
            Event::FileStruck(loss) => write!(f, "| {loss}"),
            Event::FileInstalled { file, name, len } => write!(f, "| file {file} {}", installation(name, *len)),
            Event::Remark(remark) => write!(f, "| {}", remark.line()),
            Event::Script(ScriptEvent::ScriptSends) => f.write_str("| the script sends a message"),
            Event::Script(ScriptEvent::ScriptHandles { handling, message }) => {
                write!(f, "| the script {}s {message}", handling.verb())
            }
            Event::Note { text } => write!(f, "| {text}"),
            Event::Status(Status { text, epoch }) => match epoch {
                Some(Epoch::Leads(epoch)) => write!(f, "leads {epoch}: {text}"),
                Some(Epoch::Follows(epoch)) => write!(f, "follows {epoch}: {text}"),
                None => write!(f, "is {text}"),
            },
            Event::Sent { to, latency_ns, again_after_ns, struck, is_planned, message, .. } => {
                write!(f, "-> {to} {message}")?;
                match latency_ns {
                    Some(nanos) => write!(f, ", {}us", nanos / 1_000)?,
                    None => f.write_str(", never")?,
                }
                if let Some(nanos) = again_after_ns {
                    write!(f, " and {}us later", nanos / 1_000)?;
                }
                if *is_planned {
                    f.write_str(" (planned)")?;
                }
                if struck.is_empty() { Ok(()) } else { write!(f, " ({struck})") }
            }
            Event::Arrived { from, message, taken, .. } => {
                let reaction = match taken {
                    Taken::Handled => "",
                    Taken::Waits => ", waits",
                    Taken::Nobody => ", nobody there",
                    Taken::Reset => ", of a session that is over",
                };
                write!(f, "from {from} {message}{reaction}")
            }
            Event::Took(input) => write!(f, "takes {input}"),
            Event::Deadline => f.write_str("deadline"),
            Event::Process(event) => event.fmt(f),
            Event::Disk(event) => event.fmt(f),
            Event::Clock(event) => event.fmt(f),
            Event::Session(event) => event.fmt(f),
            Event::Plan(event) => event.fmt(f),
        }
    }
}

impl fmt::Display for Input<String> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Input::Message { from, message } => write!(f, "from {from} {message}"),
            Input::Deadline => f.write_str("deadline"),
            Input::Disk { request, error: None } => write!(f, "synced {request}"),
            Input::Disk { request, error: Some(error) } => write!(f, "{request}: {error}"),
            Input::Link { with, state } => write!(f, "session with {with}: {state:?}"),
        }
    }
}

impl fmt::Display for ProcessEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ProcessEvent::Booted { incarnation: 1 } => f.write_str("boots"),
            ProcessEvent::Booted { .. } => f.write_str("boots again"),
            ProcessEvent::Refused { reason } => write!(f, "refuses to serve: {reason}"),
            ProcessEvent::Stopped { reason } => write!(f, "stops: {reason}"),
            ProcessEvent::Died(Death::Process) => f.write_str("ends"),
            ProcessEvent::Died(Death::Machine { kept, dropped, torn }) => {
                write!(f, "crashes; unsynced writes: {kept} kept, {dropped} dropped")?;
                if *torn > 0 { write!(f, "; sectors torn: {torn}") } else { Ok(()) }
            }
            ProcessEvent::Supervised { restarts: true } => f.write_str("is restarted by its supervisor"),
            ProcessEvent::Supervised { restarts: false } => f.write_str("needs no restart by its supervisor"),
            ProcessEvent::Paused => f.write_str("pauses"),
            ProcessEvent::Resumed => f.write_str("resumes"),
        }
    }
}

impl fmt::Display for SignalEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            SignalEvent::Terminate => "gets SIGTERM",
            SignalEvent::Suspend => "gets SIGSTOP: its kernel goes on",
            SignalEvent::Continue => "gets SIGCONT",
            SignalEvent::KillChild => "loses a child process to SIGKILL",
            SignalEvent::KillOverdue => "is killed, because it still runs after SIGTERM",
            SignalEvent::KillAtHeal => "is killed, because the faults end during its shutdown",
            SignalEvent::KillParent => "is killed for a restart, because it has lost a child process",
        })
    }
}

impl fmt::Display for NameChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NameChange::Create { name, .. } => write!(f, "creates `{name}`"),
            NameChange::Rename { from, to } => write!(f, "renames `{from}` to `{to}`"),
            NameChange::Remove { name } => write!(f, "removes `{name}`"),
        }
    }
}

impl fmt::Display for DiskEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DiskEvent::Wrote { request, at, len, .. } => write!(f, "writes {request}: {len} bytes at {at}"),
            DiskEvent::Truncated { request, len } => write!(f, "truncates {request}: to {len} bytes"),
            DiskEvent::Renamed { request, change } => write!(f, "{change} ({request})"),
            DiskEvent::Syncing { request, is_delayed: false, .. } => write!(f, "syncs {request}"),
            DiskEvent::Syncing { request, is_delayed: true, .. } => write!(f, "syncs {request} (delayed)"),
            DiskEvent::Synced { request } => write!(f, "synced {request}"),
            DiskEvent::Failed { request, error } => write!(f, "{request} fails: {error}"),
            DiskEvent::Rotted { file, at } => write!(f, "a bit of `{file}` rots, in byte {at}"),
            DiskEvent::Misread { file, sector, from: None } => {
                write!(f, "reads an earlier version of sector {sector} of `{file}`")
            }
            DiskEvent::Misread { file, sector, from: Some(from) } => {
                write!(f, "reads sector {from} of `{file}` instead of sector {sector}")
            }
        }
    }
}

impl fmt::Display for ClockEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ClockEvent::Rate { error_ppm: 0 } => f.write_str("clock: right again"),
            ClockEvent::Rate { error_ppm } => write!(f, "clock: {error_ppm:+} ppm"),
            ClockEvent::Jump { by_ns } => {
                let sign = if *by_ns < 0 { '-' } else { '+' };
                write!(f, "wall clock: {sign}{}", Span(by_ns.unsigned_abs()))
            }
        }
    }
}

impl fmt::Display for SessionEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SessionEvent::SessionBegins { with, begins: true } => write!(f, "session with {with} begins"),
            SessionEvent::SessionBegins { with, begins: false } => write!(f, "session with {with} does not begin"),
            SessionEvent::SessionEnded { with } => write!(f, "session with {with} is over"),
        }
    }
}

impl fmt::Display for PlanEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PlanEvent::ItemDue { item } => write!(f, "plan: {item}"),
            PlanEvent::Struck { item, withheld: None, .. } => write!(f, "struck by item {}: {item}", item.id),
            PlanEvent::Struck { item, withheld: Some(reason), .. } => {
                write!(f, "not struck by item {}: {item}; {reason}", item.id)
            }
            PlanEvent::ItemEnded { id } => write!(f, "plan: item {id} is over"),
            PlanEvent::Healed { core } => write!(f, "healed: {core:?}"),
            PlanEvent::Demanded => f.write_str("progress is due"),
        }
    }
}

/// Describes an [`Event::FileInstalled`].
pub(super) fn installation(name: &str, len: Option<u64>) -> String {
    format!("`{name}`: installed{}", len.map_or(String::new(), |len| format!(" with {len} bytes")))
}
