//! The actions of a process. The world carries them out after its call.

use std::ops::Range;

use super::script::ScriptRequest;
use crate::case::model::Moment;
use crate::case::point::Passage;
use crate::engine::disk::{Data, Edit, File, Stamp};
use crate::engine::notes::Note;
use crate::event::NameChange;
use crate::judge::calls::AnyValue;
use crate::vocabulary::{DiskError, NodeId, OperationId, Protocol, Request};

/// An action of a process.
pub(crate) enum Effect<P: Protocol> {
    /// The message is already stored, under this number.
    Send {
        to: NodeId,
        message: u32,
        after: Option<Request>,
    },
    Write {
        request: Request,
        at: u64,
        bytes: Bytes,
    },
    Truncate {
        request: Request,
        len: u64,
    },
    Sync {
        request: Request,
    },
    WhenDurable {
        request: Request,
        fact: P::Fact,
    },
    Fact(P::Fact),
    Invoke(OperationId, P::Operation),
    Respond(OperationId, P::Reply),
    Reached(&'static str),
    /// Rare effects that own memory. They share one box, so dropping the frequent effects costs almost nothing.
    Rare(Box<Rare>),
}

#[derive(Clone)]
pub(crate) enum Rare {
    /// `change` is the event for `edit`. An exchange has a second one.
    Names {
        request: Request,
        change: NameChange,
        back: Option<NameChange>,
        edit: Edit,
    },
    Files(FileEffect),
    /// A caller begins a call, or ends it.
    Invoke(OperationId, AnyValue),
    Respond(OperationId, AnyValue),
    Note(Note),
    Stop(String),
    /// The template of a printed line.
    Line(String),
    /// The next message is an answer.
    Answer(Moment),
    /// The next action is at a point.
    Point(Passage),
    /// This node has joined or left.
    Changed(NodeId),
    /// No fault may be in force for this many milliseconds.
    Quiet(u32),
    /// Other processes can see a change of a shared file.
    Published(Option<Moment>),
    /// The deadline of this process becomes due after this many nanoseconds.
    Wake(NodeId, u64),
    /// The run ends after this event, without a heal.
    EndRun,
    Script(ScriptRequest),
}

/// An action that only a [`FileSystem`](crate::file_system::FileSystem) has.
#[derive(Clone)]
pub(crate) enum FileEffect {
    Write {
        request: Request,
        at: u64,
        data: Data,
    },
    Punch {
        request: Request,
        range: Range<u64>,
    },
    Attributes {
        file: File,
        stamp: Stamp,
        attributes: Vec<u8>,
    },
    /// It has the number of the last request before it.
    WriteBack(Request),
    /// The same.
    Close(Request),
    Release(File),
    Failed(Request, DiskError),
    /// Ends this episode of the disk's condition.
    Recover(u32),
}

/// The position of a write's bytes in a buffer. It is small, because all effects are as large as the largest one.
#[derive(Clone, Copy)]
pub(crate) struct Bytes {
    start: u32,
    end: u32,
}

impl Bytes {
    /// Appends bytes to a buffer, and returns their position.
    ///
    /// # Panics
    /// If the buffer would exceed 4 GiB.
    pub(crate) fn appended(buffer: &mut Vec<u8>, bytes: &[u8]) -> Bytes {
        let start = buffer.len();
        buffer.extend_from_slice(bytes);
        let place = |at: usize| u32::try_from(at).expect("one step writes less than 4 GiB");
        Bytes { start: place(start), end: place(buffer.len()) }
    }

    pub(crate) fn of(self, buffer: &[u8]) -> &[u8] {
        &buffer[self.start as usize..self.end as usize]
    }
}

impl<P: Protocol> Effect<P> {
    /// Whether [`Point::Effects`](crate::Point::Effects) counts it: messages and disk requests count.
    pub(crate) fn leaves(&self) -> bool {
        match self {
            Effect::Send { .. } | Effect::Write { .. } | Effect::Truncate { .. } | Effect::Sync { .. } => true,
            Effect::Rare(rare) => {
                matches!(**rare, Rare::Names { .. } | Rare::Files(FileEffect::Write { .. } | FileEffect::Punch { .. }))
            }
            Effect::WhenDurable { .. }
            | Effect::Fact(_)
            | Effect::Invoke(..)
            | Effect::Respond(..)
            | Effect::Reached(_) => false,
        }
    }

    /// Whether other processes may rely on it already, and so on all effects before it.
    pub(crate) fn is_published(&self) -> bool {
        matches!(self, Effect::Rare(rare) if matches!(**rare, Rare::Published(_) | Rare::Wake(..)))
    }

    /// Whether only a traced run has it.
    pub(crate) fn is_note(&self) -> bool {
        matches!(self, Effect::Rare(rare) if matches!(**rare, Rare::Note(_)))
    }

    /// The number of the message to send. If the effect is dropped, the message must be discarded.
    pub(crate) fn message(&self) -> Option<u32> {
        if let Effect::Send { message, .. } = self { Some(*message) } else { None }
    }
}

/// The actions of one call, in order. The next call reuses the buffers.
pub(crate) struct Effects<P: Protocol> {
    pub(crate) list: Vec<Effect<P>>,
    pub(crate) bytes: Vec<u8>,
}

impl<P: Protocol> Effects<P> {
    pub(crate) fn new() -> Effects<P> {
        Effects { list: Vec::new(), bytes: Vec::new() }
    }
}

// Derived implementations would require `P: Clone`.

impl<P: Protocol> Clone for Effect<P> {
    fn clone(&self) -> Self {
        match self {
            Effect::Send { to, message, after } => Effect::Send { to: *to, message: *message, after: *after },
            Effect::Write { request, at, bytes } => Effect::Write { request: *request, at: *at, bytes: *bytes },
            Effect::Truncate { request, len } => Effect::Truncate { request: *request, len: *len },
            Effect::Sync { request } => Effect::Sync { request: *request },
            Effect::WhenDurable { request, fact } => Effect::WhenDurable { request: *request, fact: fact.clone() },
            Effect::Fact(fact) => Effect::Fact(fact.clone()),
            Effect::Invoke(id, operation) => Effect::Invoke(*id, operation.clone()),
            Effect::Respond(id, reply) => Effect::Respond(*id, reply.clone()),
            Effect::Reached(label) => Effect::Reached(label),
            Effect::Rare(rare) => Effect::Rare(rare.clone()),
        }
    }
}

impl<P: Protocol> Clone for Effects<P> {
    fn clone(&self) -> Self {
        Effects { list: self.list.clone(), bytes: self.bytes.clone() }
    }
}
