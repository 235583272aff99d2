//! All events of a run, as one type.
//!
//! The engine emits each event once. Digest, counters, checkers and trace all read the same value.

pub(crate) mod debug_text;
mod families;
mod files;
mod loss;
mod record;
mod remark;

use std::fmt::Debug;
use std::hash::Hash;

use serde::Serialize;

pub use self::families::{
    ClockEvent, Death, DiskEvent, Handling, NameChange, PlanEvent, ProcessEvent, ScriptEvent, SessionEvent, SignalEvent,
};
pub use self::files::FileNames;
pub(crate) use self::files::folder_of;
pub use self::files::{on_file, request_of};
pub use self::loss::{FileFate, Loss, NameFate, Writes};
pub use self::record::RETRANSMISSION;
pub use self::record::{Caption, Causes, Record, Segment, Stated};
pub use self::remark::{Remark, STARVATION_MIN};
use crate::case::parts::FaultKinds;
use crate::vocabulary::{
    DiskError, Fact, Hex, Link, NodeId, OperationId, Payload, Protocol, Request, SegmentKind, Status, content_hash,
    fold, interned,
};

/// An event while it happens: it refers to the values of the protocol.
pub type LiveEvent<'a, P> = Event<
    &'a <P as Protocol>::Message,
    &'a <P as Protocol>::Fact,
    &'a <P as Protocol>::Operation,
    &'a <P as Protocol>::Reply,
>;

/// An event in a trace: it holds the values of the protocol as text.
pub type TracedEvent = Event<String, Stated, String, String>;

/// One event of a run.
///
/// `M`, `F`, `O` and `R` are a message, a fact, an operation and a reply.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case", tag = "what")]
// A plain tag, because the engine reads it for every event.
#[repr(u8)]
#[non_exhaustive]
pub enum Event<M, F, O, R> {
    /// A process stated a fact. A fact on a disk request is stated by the engine, once the request is durable.
    Fact(F),
    /// A client invoked an operation.
    Invoked {
        /// The operation's name.
        id: OperationId,
        /// The operation.
        operation: O,
    },
    /// A client got a reply.
    Responded {
        /// The operation's name.
        id: OperationId,
        /// The reply.
        reply: R,
    },
    /// A process reached a label.
    Reached {
        /// The label.
        label: &'static str,
    },
    /// A process printed, logged or [noted](crate::Io::note) a line.
    Note {
        /// The line.
        text: String,
    },
    /// A process has a new status.
    Status(Status),
    /// A process sent a message.
    Sent {
        /// The receiver.
        to: NodeId,
        /// The message's tag.
        tag: Hex,
        /// The number of earlier messages with this tag on this link.
        occurrence: u32,
        /// The time to the arrival; none if the message never arrives.
        latency_ns: Option<u64>,
        /// The time from the first arrival to the second, for a duplicate.
        again_after_ns: Option<u64>,
        /// The faults that struck the message.
        struck: FaultKinds,
        /// Whether a plan item decided the message's fate.
        is_planned: bool,
        /// The message as it was sent.
        message: M,
    },
    /// A message arrived.
    Arrived {
        /// The sender.
        from: NodeId,
        /// The tag of the message when it was sent.
        tag: Hex,
        /// The number of earlier messages with this tag on this link.
        occurrence: u32,
        /// The receiver's reaction.
        taken: Taken,
        /// The message.
        message: M,
    },
    /// A process took the oldest input from its inbox.
    Took(Input<M>),
    /// A process's deadline came.
    Deadline,
    /// A process got a signal.
    Signal(SignalEvent),
    /// A node that has just booted runs this version.
    Version {
        /// The name of the version.
        name: &'static str,
    },
    /// The warm-up ended. Its record has no process.
    WarmedUp,
    /// The last death struck a file. Its record has no process.
    FileStruck(Box<Loss>),
    /// The process of the record before has a file that its set-up installed. Its record has no process.
    FileInstalled {
        /// The number of the file.
        file: u16,
        /// Its name.
        name: String,
        /// Its length; none for a folder.
        len: Option<u64>,
    },
    /// The harness observed something about a process.
    #[serde(untagged)]
    Remark(Remark),
    /// A script sent or moved a message.
    #[serde(untagged)]
    Script(ScriptEvent),
    /// A process started, ended, paused or resumed.
    #[serde(untagged)]
    Process(ProcessEvent),
    /// A disk request was made, completed or failed, or the disk itself went wrong.
    #[serde(untagged)]
    Disk(DiskEvent),
    /// A clock changed.
    #[serde(untagged)]
    Clock(ClockEvent),
    /// A session began or ended.
    #[serde(untagged)]
    Session(SessionEvent),
    /// The plan of faults moved on.
    #[serde(untagged)]
    Plan(PlanEvent),
}

/// The receiver's reaction to a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Taken {
    /// The process handles it now.
    Handled,
    /// The message waits in the inbox.
    Waits,
    /// No process runs there.
    Nobody,
    /// The session of the message has ended.
    Reset,
}

/// An input of a process.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case", tag = "input")]
#[non_exhaustive]
pub enum Input<M> {
    /// A message.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: M,
    },
    /// The requested deadline.
    Deadline,
    /// The answer to a disk request.
    Disk {
        /// The request.
        request: Request,
        /// The error of a failed request.
        error: Option<DiskError>,
    },
    /// The new state of a session.
    Link {
        /// The other end.
        with: NodeId,
        /// Its state.
        state: Link,
    },
}

impl<M, F, O, R> Event<M, F, O, R> {
    /// Whether only a run with a trace has the event, so that it does not enter the digest.
    #[inline(always)]
    pub fn is_only_traced(&self) -> bool {
        matches!(
            self,
            Event::Note { .. }
                | Event::Status(_)
                | Event::FileStruck(_)
                | Event::FileInstalled { .. }
                | Event::Remark(_)
                | Event::Script(_)
        )
    }

    /// The name under which [`Outcome::reached`](crate::Outcome::reached) counts the event, if it does.
    #[inline(always)]
    pub(crate) fn counter(&self) -> Option<&'static str> {
        match self {
            Event::Reached { label } => Some(label),
            Event::Signal(signal) => Some(signal.counter()),
            Event::Version { name } => Some(interned(&format!("sim.version.{name}"))),
            Event::WarmedUp => Some("sim.warmed_up"),
            _ => None,
        }
    }
}

impl<M: Payload, F: Fact, O: Debug + Hash, R: Debug + Hash> Event<&M, &F, &O, &R> {
    /// Whether checkers see the event. They see facts, client operations, the start and the end of processes, the heal, and
    /// the times at which progress is due.
    #[inline(always)]
    pub(crate) fn concerns_checkers(&self) -> bool {
        match self {
            Event::Fact(_) | Event::Invoked { .. } | Event::Responded { .. } => true,
            Event::Process(event) => {
                matches!(event, ProcessEvent::Booted { .. } | ProcessEvent::Refused { .. } | ProcessEvent::Died(_))
            }
            Event::Plan(event) => matches!(event, PlanEvent::Healed { .. } | PlanEvent::Demanded),
            _ => false,
        }
    }

    /// The event's contribution to the digest, unless it is [only traced](Self::is_only_traced).
    #[inline(always)]
    pub(crate) fn fingerprint(&self) -> Option<u64> {
        Some(match self {
            Event::Fact(fact) => content_hash(*fact) ^ 1,
            Event::Invoked { id, operation } => content_hash(*operation) ^ key(*id) ^ 2,
            Event::Responded { id, reply } => content_hash(*reply) ^ key(*id) ^ 3,
            Event::Reached { .. } | Event::Signal(_) | Event::Version { .. } | Event::WarmedUp => {
                content_hash(self.counter()?) ^ 4
            }
            Event::Note { .. }
            | Event::Status(_)
            | Event::FileStruck(_)
            | Event::FileInstalled { .. }
            | Event::Remark(_)
            | Event::Script(_) => return None,
            Event::Sent { to, occurrence, latency_ns, message, again_after_ns, .. } => {
                let arrival = latency_ns.unwrap_or(u64::MAX) ^ again_after_ns.unwrap_or(0).rotate_left(32);
                fold(content_hash(*message) ^ arrival, to.key() << 32 ^ u64::from(*occurrence) ^ SENT)
            }
            Event::Arrived { from, .. } => from.key() << 8 ^ 6,
            Event::Took(_) => 7,
            Event::Deadline => 8,
            // The digest must not change with the wording of a reason.
            Event::Process(ProcessEvent::Refused { .. }) => 9,
            Event::Process(ProcessEvent::Stopped { .. }) => 10,
            Event::Process(event) => content_hash(event) ^ 11,
            // Most disk requests are writes.
            Event::Disk(DiskEvent::Wrote { request, at, content, .. }) => {
                content ^ at.rotate_left(20) ^ content_hash(request)
            }
            Event::Disk(event) => content_hash(event) ^ 12,
            Event::Clock(event) => content_hash(event) ^ 13,
            Event::Session(event) => content_hash(event) ^ 14,
            Event::Plan(event) => event.fingerprint() ^ 15,
        })
    }

    /// The kind of the event's message, if that is a segment of TCP.
    pub(crate) fn segment(&self) -> Option<SegmentKind> {
        match self {
            Event::Sent { message, .. }
            | Event::Arrived { message, .. }
            | Event::Took(Input::Message { message, .. }) => message.segment(),
            _ => None,
        }
    }

    /// The event as a trace holds it.
    pub(crate) fn to_text(&self) -> TracedEvent {
        let text = |value: &dyn Debug| format!("{value:?}");
        match self {
            Event::Fact(fact) => {
                Event::Fact(Stated { label: fact.label(), subject: Hex(fact.subject()), fact: text(fact) })
            }
            Event::Invoked { id, operation } => Event::Invoked { id: *id, operation: text(operation) },
            Event::Responded { id, reply } => Event::Responded { id: *id, reply: text(reply) },
            Event::Reached { label } => Event::Reached { label },
            Event::Note { text } => Event::Note { text: text.clone() },
            Event::Status(status) => Event::Status(status.clone()),
            Event::Sent { to, tag, occurrence, latency_ns, again_after_ns, struck, is_planned, message } => {
                Event::Sent {
                    to: *to,
                    tag: *tag,
                    occurrence: *occurrence,
                    latency_ns: *latency_ns,
                    again_after_ns: *again_after_ns,
                    struck: *struck,
                    is_planned: *is_planned,
                    message: text(message),
                }
            }
            Event::Arrived { from, tag, occurrence, taken, message } => Event::Arrived {
                from: *from,
                tag: *tag,
                occurrence: *occurrence,
                taken: *taken,
                message: text(message),
            },
            Event::Took(input) => Event::Took(match *input {
                Input::Message { from, message } => Input::Message { from, message: text(&message) },
                Input::Deadline => Input::Deadline,
                Input::Disk { request, error } => Input::Disk { request, error },
                Input::Link { with, state } => Input::Link { with, state },
            }),
            Event::Deadline => Event::Deadline,
            Event::Signal(signal) => Event::Signal(*signal),
            Event::Version { name } => Event::Version { name },
            Event::WarmedUp => Event::WarmedUp,
            Event::FileStruck(loss) => Event::FileStruck(loss.clone()),
            Event::FileInstalled { file, name, len } => {
                Event::FileInstalled { file: *file, name: name.clone(), len: *len }
            }
            Event::Remark(remark) => Event::Remark(remark.clone()),
            Event::Script(event) => Event::Script(event.clone()),
            Event::Process(event) => Event::Process(event.clone()),
            Event::Disk(event) => Event::Disk(event.clone()),
            Event::Clock(event) => Event::Clock(*event),
            Event::Session(event) => Event::Session(*event),
            Event::Plan(event) => Event::Plan(event.clone()),
        }
    }
}

/// An odd constant, to keep address and content of a message from cancelling out.
const SENT: u64 = 0x9fb2_1c65_1e98_df25;

fn key(id: OperationId) -> u64 {
    id.client.key() << 40 | u64::from(id.ordinal) << 8
}
