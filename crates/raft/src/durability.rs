//! The pending writes, and the state that each will make durable.
//!
//! A completion names a write, never an index. An index would be ambiguous:
//!
//! 1. n2 appends index 5 of term 1. Write w1 is pending.
//! 2. A new leader replaces the entry: w2 truncates from 5 and appends index 5 of term 2.
//! 3. w1 completes. "Index 5 is durable" would now refer to the entry of term 2, although a power loss can still
//!    destroy it. The leader counts and commits the entry, and n2 restarts without it.
//!
//! So every pending write stores how much of the *current* log it makes durable, and a truncation lowers this index for
//! all of them.

use std::collections::VecDeque;

use crate::digest::Digest;
use crate::id::{Index, WriteId};

#[derive(Clone, Debug)]
pub(crate) struct Durability {
    /// The id of the next write.
    next: WriteId,
    /// The pending writes in order of id. Their `covers` never decreases.
    under_way: VecDeque<UnderWay>,
    /// The last index through which the current log is durable.
    durable: Index,
    /// The write with the current hard state; `None` once it is durable.
    hard_state: Option<WriteId>,
}

#[derive(Clone, Copy, Debug)]
struct UnderWay {
    write: WriteId,
    /// The current log is durable through this index once this write and all earlier ones are done.
    covers: Index,
}

impl Durability {
    /// Creates the state after a restart: all recovered entries are durable.
    pub(crate) fn new(recovered: Index) -> Self {
        Self { next: WriteId::FIRST, under_way: VecDeque::new(), durable: recovered, hard_state: None }
    }

    /// Returns the last index through which the current log is durable.
    pub(crate) fn durable_index(&self) -> Index {
        self.durable
    }

    /// Returns the write that must be durable before the node reveals its current term or vote.
    pub(crate) fn hard_state_wait(&self) -> Option<WriteId> {
        self.hard_state
    }

    /// Returns the write that must be durable before the node acknowledges the log through `index`.
    pub(crate) fn log_wait(&self, index: Index) -> Option<WriteId> {
        if index <= self.durable {
            return None;
        }
        let position = self.under_way.partition_point(|write| write.covers < index);
        let write = self.under_way.get(position);
        Some(write.expect("invariant: each entry of the log is durable or being written").write)
    }

    /// Returns the oldest write that is not durable yet.
    pub(crate) fn oldest(&self) -> Option<WriteId> {
        self.under_way.front().map(|oldest| oldest.write)
    }

    /// Returns the number of writes that are not durable yet.
    pub(crate) fn pending(&self) -> usize {
        self.under_way.len()
    }

    /// Begins a write and returns its id. `last` is the log's current last index.
    pub(crate) fn begin(&mut self, last: Index) -> WriteId {
        let write = self.next;
        self.next = write.next();
        self.under_way.push_back(UnderWay { write, covers: last });
        write
    }

    /// Extends the newest write, still being assembled, through `last`.
    pub(crate) fn extend(&mut self, last: Index) {
        let newest = self.under_way.back_mut().expect("invariant: a write was begun");
        newest.covers = last;
    }

    /// Adds the hard state to the newest write, still being assembled.
    pub(crate) fn carry_hard_state(&mut self) {
        let newest = self.under_way.back().expect("invariant: a write was begun");
        self.hard_state = Some(newest.write);
    }

    /// Records a truncation. Earlier writes do not cover the entries that will replace the removed ones.
    pub(crate) fn truncate(&mut self, from: Index) {
        let last_kept = from.previous();
        self.durable = self.durable.min(last_kept);
        for write in &mut self.under_way {
            write.covers = write.covers.min(last_kept);
        }
    }

    /// Records that `write` and all earlier ones are durable. A repeated or late report has no effect.
    pub(crate) fn complete(&mut self, write: WriteId) {
        assert!(write < self.next, "expected a completion of a requested write, received {write}");
        while let Some(done) = self.under_way.pop_front_if(|oldest| oldest.write <= write) {
            assert!(done.covers >= self.durable, "invariant: a later write covers no less");
            self.durable = done.covers;
        }
        self.hard_state = self.hard_state.filter(|pending| *pending > write);
    }

    /// Adds ids relative to the next one, because the number of past writes does not influence behaviour.
    pub(crate) fn digest(&self, digest: &mut Digest) {
        let Self { next, under_way, durable, hard_state } = self;
        let age = |write: WriteId| next.get() - write.get();
        digest.word(durable.0);
        digest.option(hard_state.map(age));
        digest.count(under_way.len());
        for UnderWay { write, covers } in under_way {
            digest.word(age(*write));
            digest.word(covers.0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_completion_does_not_cover_replacement_entries() {
        let mut durability = Durability::new(Index(4));
        let old = durability.begin(Index(4));
        durability.extend(Index(8));

        durability.truncate(Index(6));
        let new = durability.begin(Index(5));
        durability.extend(Index(7));

        assert_eq!(durability.log_wait(Index(5)), Some(old));
        assert_eq!(durability.log_wait(Index(6)), Some(new));
        durability.complete(old);
        assert_eq!(durability.durable_index(), Index(5));
        assert_eq!(durability.log_wait(Index(7)), Some(new));
        durability.complete(new);
        assert_eq!(durability.durable_index(), Index(7));
        assert_eq!(durability.log_wait(Index(7)), None);
    }

    #[test]
    fn a_truncation_lowers_the_durable_index() {
        let mut durability = Durability::new(Index(8));
        durability.truncate(Index(6));
        let write = durability.begin(Index(5));
        durability.extend(Index(8));
        assert_eq!(durability.durable_index(), Index(5));
        assert_eq!(durability.log_wait(Index(8)), Some(write));
    }

    #[test]
    fn a_completion_covers_all_earlier_writes() {
        let mut durability = Durability::new(Index::ZERO);
        let first = durability.begin(Index::ZERO);
        durability.carry_hard_state();
        let second = durability.begin(Index::ZERO);
        durability.extend(Index(3));
        assert_eq!(durability.hard_state_wait(), Some(first));

        durability.complete(second);
        assert_eq!(durability.hard_state_wait(), None);
        assert_eq!(durability.durable_index(), Index(3));
        durability.complete(first);
        assert_eq!(durability.durable_index(), Index(3), "a late completion changes nothing");
    }

    #[test]
    fn an_older_hard_state_does_not_cover_a_newer_one() {
        let mut durability = Durability::new(Index::ZERO);
        let older = durability.begin(Index::ZERO);
        durability.carry_hard_state();
        let newer = durability.begin(Index::ZERO);
        durability.carry_hard_state();
        durability.complete(older);
        assert_eq!(durability.hard_state_wait(), Some(newer));
    }

    #[test]
    #[should_panic(expected = "expected a completion of a requested write, received w1")]
    fn a_completion_of_an_unknown_write_is_refused() {
        Durability::new(Index::ZERO).complete(WriteId::FIRST);
    }
}
