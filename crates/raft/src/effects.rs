//! The output of a step: at most one write, and a list of effects.

use std::sync::Arc;
use std::{iter, mem, vec};

use crate::entry::{Entry, Payload};
use crate::id::{Index, NodeId, RequestId, Term, WriteId};
use crate::ignored::Ignored;
use crate::message::Message;
use crate::record::Record;
use crate::role::Role;
use crate::snapshot::Snapshot;

/// The buffer filled by [`Raft::step`](crate::Raft::step) and drained by the host. Reuse it: it allocates only while it
/// grows.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    write: Option<WriteId>,
    records: Vec<Record>,
    /// The records of the write before. A follower learns with one append that the previous one is committed.
    earlier: Vec<Record>,
    list: Vec<Effect>,
}

/// The write of a step: records to make durable, in this order, after those of all earlier writes.
///
/// A crash may keep any prefix of the records, but never a record without its predecessors. When all are durable, the
/// host reports [`Input::Persisted`](crate::Input::Persisted).
#[derive(Clone, Copy, Debug)]
#[must_use = "unwritten records are lost, and messages wait for them forever"]
pub struct Persist<'a> {
    /// The write's id, used by [`Input::Persisted`](crate::Input::Persisted) and `Effect::Send::after`.
    pub write: WriteId,
    /// The records. Never empty.
    pub records: &'a [Record],
}

/// An action or a notice for the host. It is exhaustive on purpose: a host must handle every kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send a message. It may be lost.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: Message,
        /// The write that the message depends on. Send the message only once this write is durable, and never if the
        /// node crashes first. `None` means that it may be sent now.
        after: Option<WriteId>,
    },
    /// Apply a committed entry to the state machine. An instance emits the entries in order, each at most once. It
    /// skips only those that a snapshot includes. The entry is durable on this node, so after a restart the state
    /// machine is never ahead of the log.
    Apply(Entry),
    /// Replace the state machine by the state of a snapshot from the leader. It is durable on this node.
    Restore(Snapshot),
    /// The role, the term or the known leader changed. This comes before the messages of the new role.
    RoleChanged {
        /// The new role.
        role: Role,
        /// The new term. It is durable only once the write of this step is.
        term: Term,
        /// The known leader. It may be this node.
        leader: Option<NodeId>,
    },
    /// Answer a read from the state machine, after all earlier [`Effect::Apply`]. The state machine then has everything
    /// that was committed when the read arrived.
    Read {
        /// The request.
        request: RequestId,
    },
    /// The answer to a proposal, a change, a transfer or a compaction, or the refusal of a read.
    Reply {
        /// The identifier from the input.
        request: RequestId,
        /// The outcome.
        outcome: Outcome,
    },
    /// A message was ignored. [`Raft::ignored`](crate::Raft::ignored) counts these too.
    Ignored {
        /// The sender.
        from: NodeId,
        /// The reason.
        reason: Ignored,
    },
}

/// The outcome of a proposal or another request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The command or the change is in this leader's log, but may still be lost. It is committed when an entry with
    /// this index *and* this term is applied. If an entry of another term is applied at this index, the command is
    /// lost. If a restored snapshot includes the index, the outcome stays unknown.
    Appended {
        /// The entry's index.
        index: Index,
        /// The entry's term.
        term: Term,
    },
    /// This node did nothing. It does not lead, or it cannot serve a read: it knows no leader, its role or term changed,
    /// or its leader did not answer in time.
    NotLeader {
        /// The leader, if known.
        leader: Option<NodeId>,
    },
    /// This leader is handing over to another node, and accepts no proposals. If that node has not won after
    /// `election_timeout_min`, the leader continues at its next heartbeat.
    Transferring {
        /// The target. After a second request, it is still the target of the first.
        to: NodeId,
    },
    /// The leader has too many uncommitted bytes already. It did nothing. Propose again later.
    Overloaded {
        /// The bytes of its uncommitted commands.
        bytes: usize,
    },
    /// The target of a transfer is this leader itself, or is not a voter. The leader did nothing.
    InvalidTarget,
    /// The leader does not change the members yet. An earlier change is unfinished, or no entry of the leader's own
    /// term is committed. Ask again later.
    Unsettled,
    /// The leader does not change the members, because this voter lacks too many entries or does not answer. Add a new
    /// voter as a learner first, and ask again later.
    Lagging {
        /// The voter.
        node: NodeId,
    },
    /// The snapshot replaces the entries that it includes.
    Compacted,
    /// The node did nothing. The index of the snapshot must be above `after`, and at most `through`.
    NotCompacted {
        /// The last index of the node's latest snapshot, or 0.
        after: Index,
        /// The last applied index.
        through: Index,
    },
}

impl Effects {
    /// Creates an empty buffer.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Whether there is nothing to do.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.write.is_none() && self.list.is_empty()
    }

    /// Takes everything out: the write, if there is one, and the other effects in order.
    ///
    /// The write comes first only so that the host knows its id before a send names it. Only the sends that name it
    /// have to wait for it.
    #[must_use = "effects that are taken out but not carried out are lost"]
    pub fn drain(&mut self) -> (Option<Persist<'_>>, vec::Drain<'_, Effect>) {
        let Self { write, records, earlier: _, list } = self;
        let persist = write.take().map(|write| Persist { write, records });
        (persist, list.drain(..))
    }

    #[inline(always)]
    pub(crate) fn push(&mut self, effect: Effect) {
        self.list.push(effect);
    }

    /// Builds a frequent effect in its place. A copy of it would have to wait for the stores that have just built it.
    #[inline(always)]
    pub(crate) fn push_with(&mut self, effect: impl FnOnce() -> Effect) {
        self.list.extend(iter::once_with(effect));
    }

    /// Adds an [`Effect::Apply`] for each entry. It moves the commands out of the last write that the host has read, if that write
    /// has them. This saves two atomic operations for each.
    #[inline(always)]
    pub(crate) fn apply(&mut self, entries: &[Entry]) {
        let read = if self.write.is_none() { &mut self.records } else { &mut self.earlier };
        if read.len() != entries.len() {
            return self.list.extend(entries.iter().cloned().map(Effect::Apply));
        }
        let apply = |(record, entry): (&mut Record, &Entry)| match record {
            // The write can also be that of a later burst, or of another node.
            Record::Append(Entry { payload: spare, .. }) if is_same_command(spare, &entry.payload) => {
                Effect::Apply(Entry { payload: mem::replace(spare, Payload::Noop), ..*entry })
            }
            _ => Effect::Apply(entry.clone()),
        };
        self.list.extend(read.iter_mut().zip(entries).map(apply));
        // These own nothing now, and `clear` would call a destructor for each.
        while let Some(Record::Append(Entry { payload: Payload::Noop, .. })) = read.last() {
            mem::forget(read.pop());
        }
    }

    /// Returns the write of this step, if one was begun.
    pub(crate) fn write(&self) -> Option<WriteId> {
        self.write
    }

    pub(crate) fn begin_write(&mut self, write: WriteId) {
        assert!(self.write.is_none(), "invariant: a step has at most one write");
        // These are the records of earlier steps, already read by the host.
        self.earlier.clear();
        mem::swap(&mut self.records, &mut self.earlier);
        self.write = Some(write);
    }

    /// Adds a record to the write of this step. A second hard state in a row replaces the first, which would have no
    /// effect.
    pub(crate) fn push_record(&mut self, record: Record) {
        assert!(self.write.is_some(), "invariant: records belong to a write");
        match (self.records.last_mut(), &record) {
            (Some(last @ Record::HardState(_)), Record::HardState(_)) => *last = record,
            _ => self.records.push(record),
        }
    }

    /// Adds a record for each entry.
    #[inline(always)]
    pub(crate) fn push_entries(&mut self, entries: &[Entry]) {
        assert!(self.write.is_some(), "invariant: records belong to a write");
        self.records.extend(entries.iter().cloned().map(Record::Append));
    }
}

fn is_same_command(one: &Payload, other: &Payload) -> bool {
    matches!((one, other), (Payload::Command(one), Payload::Command(other)) if Arc::ptr_eq(one, other))
}

#[cfg(test)]
mod tests {
    use super::Payload::Command;
    use super::*;

    fn burst(commands: [u8; 2]) -> Vec<Entry> {
        let entry = |(index, byte)| Entry { term: Term(1), index: Index(index), payload: Command([byte].into()) };
        (1..).zip(commands).map(entry).collect()
    }

    #[test]
    fn applied_entries_are_those_of_the_log_and_an_unread_write_stays_whole() {
        let (own, other) = (burst([1, 2]), burst([3, 4]));
        for (written, is_read) in [(&own, true), (&other, true), (&own, false)] {
            let mut effects = Effects::new();
            effects.begin_write(WriteId::FIRST);
            effects.push_entries(written);
            if is_read {
                drop(effects.drain());
            }
            effects.apply(&own);
            let (persist, list) = effects.drain();
            assert!(list.eq(own.iter().cloned().map(Effect::Apply)));
            assert_eq!(persist.map(|persist| persist.records.len()), (!is_read).then_some(2));
        }
    }

    #[test]
    fn commands_move_out_of_the_previous_write_while_the_next_one_is_unread() {
        let (first, second) = (burst([1, 2]), burst([3, 4]));
        let mut effects = Effects::new();
        for (write, entries) in [(WriteId::FIRST, &first), (WriteId::FIRST.next(), &second)] {
            drop(effects.drain());
            effects.begin_write(write);
            effects.push_entries(entries);
        }
        effects.apply(&first);
        assert_eq!(effects.earlier, []);
        let (persist, list) = effects.drain();
        assert!(list.eq(first.into_iter().map(Effect::Apply)));
        assert_eq!(persist.expect("a write").records, Vec::from_iter(second.into_iter().map(Record::Append)));
    }
}
