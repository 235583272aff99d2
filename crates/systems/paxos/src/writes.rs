//! The pending writes, and the state that each will make durable.

use std::collections::VecDeque;

use crate::effects::Effects;
use crate::id::{Ballot, Slot, WriteId};

/// The state of this node's acceptor, as it would report it to a leader.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Mark {
    pub(crate) promised: Ballot,
    pub(crate) complete: Slot,
}

#[derive(Clone, Debug)]
pub(crate) struct Writes {
    count: u64,
    pending: VecDeque<(WriteId, Mark)>,
    /// The state on disk.
    pub(crate) durable: Mark,
}

impl Writes {
    pub(crate) fn new(durable: Mark) -> Writes {
        Writes { count: 0, pending: VecDeque::new(), durable }
    }

    /// Returns the write that makes all records so far durable, including those of this step.
    pub(crate) fn latest(&self, effects: &Effects) -> Option<WriteId> {
        if effects.records.is_empty() {
            self.pending.back().map(|(write, _)| *write)
        } else {
            Some(WriteId(self.count))
        }
    }

    pub(crate) fn oldest(&self) -> Option<WriteId> {
        self.pending.front().map(|(write, _)| *write)
    }

    /// Turns the records of this step into a write.
    pub(crate) fn begin(&mut self, mark: Mark) -> WriteId {
        let write = WriteId(self.count);
        self.count += 1;
        self.pending.push_back((write, mark));
        write
    }

    pub(crate) fn complete(&mut self, write: WriteId) {
        assert!(write.0 < self.count, "expected a completion of a requested write, received {write:?}");
        while let Some((_, mark)) = self.pending.pop_front_if(|(oldest, _)| *oldest <= write) {
            self.durable = mark;
        }
    }
}
