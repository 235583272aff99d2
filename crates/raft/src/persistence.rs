//! The only functions that change durable state. Each updates the state in memory, the write of this step, and the
//! entries or hard state that this write will make durable.

use std::sync::Arc;

use crate::configurations::Configurations;
use crate::effects::Effects;
use crate::entry::{Entry, Payload};
use crate::id::{Index, Position};
use crate::log::Log;
use crate::raft::Raft;
use crate::record::{HardState, Record};
use crate::snapshot::Snapshot;
use crate::timeout;

impl Raft {
    pub(crate) fn set_hard_state(&mut self, hard_state: HardState, effects: &mut Effects) {
        let HardState { term, voted_for } = self.hard_state;
        let is_later = hard_state.term > term;
        let is_first_vote = hard_state.term == term && voted_for.is_none();
        assert!(is_later || is_first_vote, "invariant: terms never decrease, and a vote never changes");
        self.election_timeout = timeout::election_timeout(&self.config, hard_state.term);
        self.hard_state = hard_state;
        self.record(Record::HardState(hard_state), effects);
        self.durability.carry_hard_state();
    }

    /// Appends entries of this leader's own term, and returns the position of the last one.
    pub(crate) fn append_own(
        &mut self,
        payloads: impl IntoIterator<Item = Payload>,
        effects: &mut Effects,
    ) -> Position {
        let (term, mut index) = (self.term(), self.log.last().index);
        let entry = |payload| {
            index = index.next();
            Entry { term, index, payload }
        };
        self.append(payloads.into_iter().map(entry).collect(), effects);
        self.log.last()
    }

    /// Appends at least one entry.
    pub(crate) fn append(&mut self, entries: Arc<[Entry]>, effects: &mut Effects) {
        self.begin_write(effects);
        entries.iter().for_each(|entry| self.configurations.append(entry));
        effects.push_entries(&entries);
        self.log.append(entries);
        self.durability.extend(self.log.last().index);
    }

    pub(crate) fn truncate(&mut self, from: Index, effects: &mut Effects) {
        let commit = self.commit;
        assert!(from > commit, "invariant: entries through {commit} are committed, cannot truncate from {from}");
        self.counters.truncated_entries += self.log.last().index.0 - from.previous().0;
        self.log.truncate(from);
        self.configurations.truncate(from);
        self.durability.truncate(from);
        self.record(Record::Truncate { from }, effects);
    }

    /// Replaces the whole log by a snapshot.
    pub(crate) fn install(&mut self, snapshot: Snapshot, effects: &mut Effects) {
        let commit = self.commit;
        assert!(
            snapshot.last.index > commit,
            "invariant: entries through {commit} are committed, and need no snapshot"
        );
        self.counters.installed_snapshots += 1;
        self.durability.truncate(commit.next());
        self.log = Log::new(snapshot.last, Vec::new());
        self.configurations = Configurations::new(snapshot.last.index, Arc::clone(&snapshot.members));
        self.write_snapshot(snapshot, effects);
    }

    /// Writes a snapshot, and the entries after it once more, so that the host can remove all earlier records.
    pub(crate) fn write_snapshot(&mut self, snapshot: Snapshot, effects: &mut Effects) {
        let entries = Vec::from_iter(self.log.slice(snapshot.last.index.next(), usize::MAX).cloned());
        let hard_state = self.hard_state;
        self.record(Record::Snapshot { hard_state, snapshot: snapshot.clone(), entries }, effects);
        self.durability.extend(self.log.last().index);
        self.snapshot = Some(snapshot);
    }

    fn record(&mut self, record: Record, effects: &mut Effects) {
        self.begin_write(effects);
        effects.push_record(record);
    }

    #[inline(always)]
    fn begin_write(&mut self, effects: &mut Effects) {
        if effects.write().is_none() {
            effects.begin_write(self.durability.begin(self.log.last().index));
        }
    }
}
