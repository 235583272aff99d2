//! The crate's `Storage`: the log in memory.

use protobuf::Message as _;
use raft::eraftpb::{ConfState, Entry, HardState, Message, Snapshot};
use raft::{Error, GetEntriesContext, RaftState, Result, Storage, StorageError, util};

use super::members;

/// The whole log. The crate sees only the entries behind the last compaction, and gets a snapshot for the others.
///
/// A snapshot contains all its entries, not the resulting state. So checkers know the content of each log.
#[derive(Default)]
pub(crate) struct Log {
    /// The entries, from index 1 on.
    pub(crate) entries: Vec<Entry>,
    /// The last index covered by the snapshot.
    pub(crate) compacted: u64,
    pub(crate) hard_state: HardState,
    /// The voters at the beginning.
    voters: Vec<u64>,
}

impl Log {
    pub(crate) fn new(voters: Vec<u64>) -> Log {
        Log { voters, ..Log::default() }
    }

    /// Returns the members after the entry at this index.
    pub(crate) fn members(&self, index: u64) -> ConfState {
        let changes = self.entries[..index as usize].iter().filter_map(members::change_of);
        changes.fold((self.voters.clone(), vec![]).into(), |before, change| members::after(before, &change))
    }

    /// Returns a record with the changes of one `Ready`. The crate's `Message` has a place for all of them.
    pub(crate) fn record(&self, hard_state: HardState, snapshot: &Snapshot, entries: &[Entry]) -> Message {
        let mut record =
            Message { term: hard_state.term, from: hard_state.vote, commit: hard_state.commit, ..Message::default() };
        record.index = self.compacted;
        record.set_snapshot(snapshot.clone());
        record.set_entries(entries.to_vec().into());
        record
    }

    /// Returns the entries of a snapshot.
    pub(crate) fn covered(snapshot: &Snapshot) -> Vec<Entry> {
        let content = Message::parse_from_bytes(snapshot.get_data()).expect("a snapshot of this storage");
        content.entries.into_vec()
    }

    /// Carries out the changes of a record.
    pub(crate) fn store(&mut self, mut record: Message) {
        self.hard_state =
            HardState { term: record.term, vote: record.from, commit: record.commit, ..HardState::default() };
        self.compacted = record.index;
        if !record.get_snapshot().is_empty() {
            self.entries = Log::covered(record.get_snapshot());
            self.compacted = self.entries.len() as u64;
        }
        let entries = record.take_entries();
        if let Some(first) = entries.first() {
            self.entries.truncate(first.index as usize - 1);
        }
        self.entries.extend(entries);
    }
}

impl Storage for Log {
    fn initial_state(&self) -> Result<RaftState> {
        Ok(RaftState::new(self.hard_state.clone(), self.members(self.compacted)))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> Result<Vec<Entry>> {
        if low <= self.compacted {
            return Err(Error::Store(StorageError::Compacted));
        }
        let mut entries = self.entries[low as usize - 1..high as usize - 1].to_vec();
        util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> Result<u64> {
        if index < self.compacted {
            return Err(Error::Store(StorageError::Compacted));
        }
        match index.checked_sub(1) {
            None => Ok(0),
            Some(at) => {
                self.entries.get(at as usize).map(|entry| entry.term).ok_or(Error::Store(StorageError::Unavailable))
            }
        }
    }

    fn first_index(&self) -> Result<u64> {
        Ok(self.compacted + 1)
    }

    fn last_index(&self) -> Result<u64> {
        Ok(self.entries.len() as u64)
    }

    fn snapshot(&self, _: u64, _: u64) -> Result<Snapshot> {
        let content =
            Message { entries: self.entries[..self.compacted as usize].to_vec().into(), ..Message::default() };
        let mut snapshot = Snapshot::default();
        snapshot.set_data(content.write_to_bytes().expect("entries can be encoded").into());
        let metadata = snapshot.mut_metadata();
        metadata.index = self.compacted;
        metadata.term = self.term(self.compacted)?;
        metadata.set_conf_state(self.members(self.compacted));
        Ok(snapshot)
    }
}
