//! The transactions of a history and their accesses, by index.

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::ops::{Index, IndexMut};

use super::anomaly::Misuse;
use super::transaction::{Access, Transaction};

/// The index of a transaction, in the order of invocations.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Txn(pub(super) u32);

/// The number of an access, from 1 on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct At(NonZeroU32);

#[derive(Clone, Debug, Default)]
pub(super) struct Ledger {
    records: Vec<Record>,
    slots: Vec<Slot>,
    keys: Vec<Key>,
    indices: BTreeMap<u64, u32>,
}

/// A transaction.
#[derive(Clone, Debug)]
pub(super) struct Record {
    pub(super) id: u64,
    pub(super) fate: Fate,
    /// The first transaction that began after this one had returned.
    pub(super) later: Option<Txn>,
    /// The number of accesses before its first one, and of its own.
    start: u32,
    len: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fate {
    /// It may have committed, or may do so later. Such a transaction has no dependencies.
    Unknown,
    /// It returned, or a transaction that returned has read one of its values.
    Committed,
    Aborted,
}

/// An access.
#[derive(Clone, Debug)]
pub(super) struct Slot {
    pub(super) txn: Txn,
    /// The index of its key.
    pub(super) key: u32,
    /// The last write and the last read of this key that its transaction did before.
    pub(super) own_write: Option<At>,
    pub(super) own_read: Option<At>,
    pub(super) action: Action,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Action {
    /// The result is missing until the transaction has returned.
    Read(Option<Found>),
    Write(Write),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Write {
    pub(super) value: u64,
    /// The next write of its transaction to this key.
    pub(super) next: Option<At>,
    /// The first read that found it.
    pub(super) seen_by: Option<At>,
}

/// The result of a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Found {
    /// A prefix of the longest known list. Other transactions appended the first `foreign` values. An empty register is an empty list.
    Prefix { len: u32, foreign: u32 },
    /// The value of this write to a register.
    Value(At),
}

#[derive(Clone, Debug)]
struct Key {
    name: u64,
    /// It is unknown until the first write.
    is_register: Option<bool>,
    writes: BTreeMap<u64, At>,
    last_write: Option<At>,
    last_read: Option<At>,
}

/// An anomaly that needs no search in the graph.
#[derive(Clone, Copy, Debug)]
pub(super) enum Flaw {
    Garbage {
        read: At,
        value: u64,
    },
    /// The read found the value of a transaction that began after the reader had returned.
    Premature {
        read: At,
        write: At,
    },
    Duplicate {
        read: At,
        write: At,
    },
    /// Two reads of a list differ at this index.
    Diverged {
        read: At,
        other: At,
        index: usize,
    },
    /// The read found this write, but not the one before it in the same transaction.
    Gap {
        read: At,
        write: At,
    },
    /// The read lacks a write of its own transaction.
    Forgotten {
        read: At,
        write: At,
    },
    /// The read found a later write of its own transaction.
    Future {
        read: At,
        write: At,
    },
    Unrepeatable {
        read: At,
        earlier: At,
    },
    Aborted {
        read: At,
        write: At,
    },
    Intermediate {
        read: At,
        write: At,
    },
    /// The first writes of two transactions that had read the same version.
    LostUpdate([At; 2]),
}

impl Ledger {
    /// Adds a transaction. After an error the ledger is incomplete.
    pub(super) fn add(&mut self, id: u64, transaction: &Transaction) -> Result<Txn, Misuse> {
        let txn = self.next_txn();
        let (start, len) = (narrow(self.slots.len()), narrow(transaction.accesses.len()));
        self.records.push(Record { id, fate: Fate::Unknown, later: None, start, len });
        transaction.accesses.iter().try_for_each(|access| self.add_access(txn, start, *access))?;
        Ok(txn)
    }

    fn add_access(&mut self, txn: Txn, start: u32, access: Access) -> Result<(), Misuse> {
        let (at, name) = (At::after(narrow(self.slots.len())), access.key());
        let index = *self.indices.entry(name).or_insert_with(|| {
            self.keys.push(Key { name, is_register: None, writes: BTreeMap::new(), last_write: None, last_read: None });
            narrow(self.keys.len() - 1)
        });
        let key = &mut self.keys[index as usize];
        let [own_write, own_read] = [key.last_write, key.last_read].map(|last| last.filter(|at| at.0.get() > start));
        let action = match access {
            Access::Read { .. } => {
                key.last_read = Some(at);
                Action::Read(None)
            }
            Access::Append { value, .. } | Access::Write { value, .. } => {
                let is_register = matches!(access, Access::Write { .. });
                if *key.is_register.get_or_insert(is_register) != is_register {
                    return Err(Misuse::MixedDatatypes { key: name });
                }
                if key.writes.insert(value, at).is_some() {
                    return Err(Misuse::RepeatedValue { key: name, value });
                }
                key.last_write = Some(at);
                if let Some(earlier) = own_write {
                    self.write_mut(earlier).next = Some(at);
                }
                Action::Write(Write { value, next: None, seen_by: None })
            }
        };
        self.slots.push(Slot { txn, key: index, own_write, own_read, action });
        Ok(())
    }

    /// The index that the next transaction will get.
    pub(super) fn next_txn(&self) -> Txn {
        Txn(narrow(self.records.len()))
    }

    pub(super) fn access_count(&self) -> usize {
        self.slots.len()
    }

    pub(super) fn key_count(&self) -> usize {
        self.keys.len()
    }

    pub(super) fn accesses(&self, txn: Txn) -> impl Iterator<Item = At> + use<> {
        let Record { start, len, .. } = self[txn];
        (start..start + len).map(At::after)
    }

    pub(super) fn is_read(&self, at: At) -> bool {
        matches!(self[at].action, Action::Read(_))
    }

    pub(super) fn is_register(&self, at: At) -> bool {
        self.key(at).is_register == Some(true)
    }

    pub(super) fn key_name(&self, at: At) -> u64 {
        self.key(at).name
    }

    pub(super) fn found(&self, read: At) -> Option<Found> {
        let Action::Read(found) = self[read].action else { unreachable!("expected a read") };
        found
    }

    pub(super) fn write(&self, at: At) -> Write {
        let Action::Write(write) = self[at].action else { unreachable!("expected a write") };
        write
    }

    fn write_mut(&mut self, at: At) -> &mut Write {
        let Action::Write(write) = &mut self[at].action else { unreachable!("expected a write") };
        write
    }

    /// Returns the write of a value that a read found.
    pub(super) fn source(&self, read: At, value: u64) -> Result<At, Flaw> {
        let write = *self.key(read).writes.get(&value).ok_or(Flaw::Garbage { read, value })?;
        if self[self[write].txn].fate == Fate::Aborted { Err(Flaw::Aborted { read, write }) } else { Ok(write) }
    }

    /// Takes note that a read found a write.
    pub(super) fn see(&mut self, read: At, write: At) {
        self.write_mut(write).seen_by.get_or_insert(read);
    }

    fn key(&self, at: At) -> &Key {
        &self.keys[self[at].key as usize]
    }
}

impl At {
    fn after(count: u32) -> At {
        At(NonZeroU32::MIN.checked_add(count).expect("a history has fewer than 2^32 accesses"))
    }
}

/// Indices have 32 bits, which halves the memory of a long history.
pub(super) fn narrow(count: usize) -> u32 {
    count.try_into().expect("a history has fewer than 2^32 accesses and dependencies")
}

impl Index<At> for Ledger {
    type Output = Slot;

    fn index(&self, at: At) -> &Slot {
        &self.slots[at.0.get() as usize - 1]
    }
}

impl IndexMut<At> for Ledger {
    fn index_mut(&mut self, at: At) -> &mut Slot {
        &mut self.slots[at.0.get() as usize - 1]
    }
}

impl Index<Txn> for Ledger {
    type Output = Record;

    fn index(&self, txn: Txn) -> &Record {
        &self.records[txn.0 as usize]
    }
}

impl IndexMut<Txn> for Ledger {
    fn index_mut(&mut self, txn: Txn) -> &mut Record {
        &mut self.records[txn.0 as usize]
    }
}
