//! The output of a step: at most one write, and a list of effects.

use std::vec;

use crate::id::{Ballot, NodeId, Slot, WriteId};
use crate::message::Message;
use crate::record::Record;
use crate::value::{Snapshot, Value};

/// The buffer filled by [`Paxos::step`](crate::Paxos::step) and drained by the host.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    pub(crate) write: Option<WriteId>,
    pub(crate) records: Vec<Record>,
    pub(crate) list: Vec<Effect>,
}

/// The write of a step. A crash may keep any prefix of its records.
#[derive(Clone, Copy, Debug)]
pub struct Persist<'a> {
    /// The write's id.
    pub write: WriteId,
    /// The records. Never empty.
    pub records: &'a [Record],
}

/// An action or a notice for the host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send a message.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: Message,
        /// The message may leave only when this write is durable.
        after: Option<WriteId>,
    },
    /// Apply a chosen value. Slots come in order, from the one after the last snapshot.
    Apply {
        /// The slot.
        slot: Slot,
        /// Its value.
        value: Value,
    },
    /// Replace the state machine by a snapshot of another node.
    Restore(Snapshot),
    /// The role or the promised ballot changed.
    RoleChanged {
        /// The role.
        role: Role,
        /// The promised ballot.
        ballot: Ballot,
    },
    /// The node heard its leader or one of its followers, or it voted for a candidate. A failure detector needs this.
    Heard {
        /// The other node. A candidate names itself.
        from: NodeId,
        /// The role of that node.
        role: Role,
    },
    /// The node did nothing with the command of this step.
    Refused(Refusal),
}

/// The state of a node's proposer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// It is idle.
    Follower,
    /// It runs phase 1.
    Candidate,
    /// It runs phase 2.
    Leader,
}

/// The reason for refusing a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The node does not lead. [`Paxos::leader`](crate::Paxos::leader) may know a node that does.
    NotLeader,
    /// Too many commands wait to be chosen.
    Overloaded,
}

impl Effects {
    /// Creates an empty buffer. Reuse it for all steps.
    #[must_use]
    pub fn new() -> Effects {
        Effects::default()
    }

    /// Takes everything out: the write, if there is one, and the other effects in order.
    #[must_use = "effects that are taken out but not carried out are lost"]
    pub fn drain(&mut self) -> (Option<Persist<'_>>, vec::Drain<'_, Effect>) {
        (self.write.take().map(|write| Persist { write, records: &self.records }), self.list.drain(..))
    }

    pub(crate) fn push(&mut self, effect: Effect) {
        self.list.push(effect);
    }
}
