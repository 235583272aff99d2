//! The crate's `Storage`. It wraps the in-memory storage of the same authors, and records each call for the journal.

use std::cell::RefCell;
use std::rc::Rc;

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{StopSign, StorageOp, StorageResult};
use omnipaxos_storage::memory_storage::MemoryStorage;
use oracle::consensus::LogFact;

use super::command::{Command, Snapshot};
use super::mirror::Mirror;
use super::record::Record;

/// The storage of the crate. The crate owns it and gives no access to it, so the node shares the recorded calls.
pub struct Storage<const S: bool> {
    memory: MemoryStorage<Command<S>>,
    shared: Rc<RefCell<Shared>>,
}

/// The part of the storage shared with the node.
#[derive(Default)]
pub struct Shared {
    pub(crate) mirror: Mirror,
    /// The calls since the node last took them, in order.
    pub calls: Vec<Call>,
}

/// One call, for the journal.
pub struct Call {
    /// Its operations.
    pub record: Record,
    /// The resulting facts. Facts about the log in memory are true at once, and facts about the disk when the call is
    /// durable.
    pub(crate) facts: Vec<LogFact>,
}

impl<const S: bool> Storage<S> {
    /// Returns the storage after these calls. `None` if a record cannot be decoded.
    pub fn recover(records: &[Record]) -> Option<(Storage<S>, Rc<RefCell<Shared>>)> {
        let shared = Rc::new(RefCell::new(Shared::default()));
        let mut storage = Storage { memory: MemoryStorage::default(), shared: Rc::clone(&shared) };
        for record in records {
            storage.carry_out(record.operations()?).expect("memory does not fail");
        }
        shared.borrow_mut().calls.clear();
        Some((storage, shared))
    }

    fn carry_out(&mut self, operations: Vec<StorageOp<Command<S>>>) -> StorageResult<()> {
        let mut shared = self.shared.borrow_mut();
        let mut facts = Vec::new();
        operations.iter().for_each(|operation| shared.mirror.apply(operation, &mut facts));
        let record = Record::new(&operations);
        if !record.is_empty() {
            shared.calls.push(Call { record, facts });
        }
        omnipaxos::storage::Storage::write_atomically(&mut self.memory, operations)
    }
}

impl<const S: bool> omnipaxos::storage::Storage<Command<S>> for Storage<S> {
    fn write_atomically(&mut self, operations: Vec<StorageOp<Command<S>>>) -> StorageResult<()> {
        self.carry_out(operations)
    }

    fn append_entry(&mut self, entry: Command<S>) -> StorageResult<()> {
        self.carry_out(vec![StorageOp::AppendEntry(entry)])
    }

    fn append_entries(&mut self, entries: Vec<Command<S>>) -> StorageResult<()> {
        // The crate also flushes empty batches.
        if entries.is_empty() { Ok(()) } else { self.carry_out(vec![StorageOp::AppendEntries(entries)]) }
    }

    fn append_on_prefix(&mut self, from: usize, entries: Vec<Command<S>>) -> StorageResult<()> {
        self.carry_out(vec![StorageOp::AppendOnPrefix(from, entries)])
    }

    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.carry_out(vec![StorageOp::SetPromise(ballot)])
    }

    fn set_decided_idx(&mut self, index: usize) -> StorageResult<()> {
        self.carry_out(vec![StorageOp::SetDecidedIndex(index)])
    }

    fn get_decided_idx(&self) -> StorageResult<usize> {
        self.memory.get_decided_idx()
    }

    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.carry_out(vec![StorageOp::SetAcceptedRound(ballot)])
    }

    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        self.memory.get_accepted_round()
    }

    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<Command<S>>> {
        self.memory.get_entries(from, to)
    }

    fn get_log_len(&self) -> StorageResult<usize> {
        self.memory.get_log_len()
    }

    fn get_suffix(&self, from: usize) -> StorageResult<Vec<Command<S>>> {
        self.memory.get_suffix(from)
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        self.memory.get_promise()
    }

    fn set_stopsign(&mut self, sign: Option<StopSign>) -> StorageResult<()> {
        self.carry_out(vec![StorageOp::SetStopsign(sign)])
    }

    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        self.memory.get_stopsign()
    }

    fn trim(&mut self, index: usize) -> StorageResult<()> {
        self.carry_out(vec![StorageOp::Trim(index)])
    }

    fn set_compacted_idx(&mut self, index: usize) -> StorageResult<()> {
        self.carry_out(vec![StorageOp::SetCompactedIdx(index)])
    }

    fn get_compacted_idx(&self) -> StorageResult<usize> {
        self.memory.get_compacted_idx()
    }

    fn set_snapshot(&mut self, snapshot: Option<Snapshot<S>>) -> StorageResult<()> {
        self.carry_out(vec![StorageOp::SetSnapshot(snapshot)])
    }

    fn get_snapshot(&self) -> StorageResult<Option<Snapshot<S>>> {
        self.memory.get_snapshot()
    }
}
