//! Transactions, and the ready workloads.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::draw::Draw;

/// The ready workloads use the keys below this number.
pub const KEYS: u64 = 4;

/// The most accesses in a transaction of a ready workload.
const ACCESSES_MAX: u64 = 4;

/// Reads and writes that take effect together, or not at all.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Transaction {
    /// The accesses, in their order.
    pub accesses: Vec<Access>,
}

/// A part of a transaction, which Elle calls a micro-operation.
///
/// A key is a list or a register, and initially empty. No two writes to a key have the same value.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Access {
    /// Returns the whole list, or the value of the register.
    Read {
        /// The list or register.
        key: u64,
    },
    /// Adds a value to the end of a list.
    Append {
        /// The list.
        key: u64,
        /// The value.
        value: u64,
    },
    /// Replaces the value of a register.
    Write {
        /// The register.
        key: u64,
        /// The value.
        value: u64,
    },
}

/// The result of a transaction: the values that each of its reads found, in the order of the reads. A register has at most one.
pub type Reads = Vec<Vec<u64>>;

impl Transaction {
    /// Creates a transaction.
    pub fn new(accesses: impl IntoIterator<Item = Access>) -> Transaction {
        Transaction { accesses: accesses.into_iter().collect() }
    }

    /// Selects a transaction that reads lists and appends to them. Prefer this workload: it finds the most anomalies.
    pub fn list_append(draw: Draw) -> Transaction {
        Transaction::drawn(draw, |key, value| Access::Append { key, value })
    }

    /// Selects a transaction that reads and writes registers, for a system that cannot append.
    pub fn registers(draw: Draw) -> Transaction {
        Transaction::drawn(draw, |key, value| Access::Write { key, value })
    }

    /// Carries the transaction out on data in memory.
    pub fn apply(&self, data: &mut BTreeMap<u64, Vec<u64>>) -> Reads {
        let mut reads = Reads::new();
        for access in &self.accesses {
            match *access {
                Access::Read { key } => reads.push(data.get(&key).cloned().unwrap_or_default()),
                Access::Append { key, value } => data.entry(key).or_default().push(value),
                Access::Write { key, value } => _ = data.insert(key, vec![value]),
            }
        }
        reads
    }

    fn drawn(draw: Draw, write: fn(u64, u64) -> Access) -> Transaction {
        if draw.is_final() {
            return Transaction::new((0..KEYS).map(|key| Access::Read { key }));
        }
        Transaction::new((0..=draw.below(ACCESSES_MAX, "length", 0)).map(|part| {
            // The smaller of two keys: the first ones are contended, and the last one is quiet.
            let key = draw.below(KEYS, "key", part).min(draw.below(KEYS, "other key", part));
            if draw.below(2, "action", part) == 0 { Access::Read { key } } else { write(key, unique(draw, part)) }
        }))
    }
}

/// Returns a short value that no other access has. Its last digit is the client, or 0 from the tenth client on.
fn unique(draw: Draw, part: u64) -> u64 {
    let (client, own) = (u64::from(draw.id().client.number()), u64::from(draw.id().ordinal) * ACCESSES_MAX + part);
    if (1..10).contains(&client) { own * 10 + client } else { (own << u16::BITS | client) * 10 }
}

impl Access {
    /// The key.
    pub fn key(self) -> u64 {
        let (Access::Read { key } | Access::Append { key, .. } | Access::Write { key, .. }) = self;
        key
    }
}

impl fmt::Debug for Access {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Access::Read { key } => write!(f, "read k{key}"),
            Access::Append { key, value } => write!(f, "append {value} to k{key}"),
            Access::Write { key, value } => write!(f, "write {value} to k{key}"),
        }
    }
}

impl fmt::Debug for Transaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(&self.accesses).finish()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use sim::{NodeId, OperationId};

    use super::*;

    #[test]
    fn workloads_write_each_value_once_and_use_all_keys() {
        let (mut values, mut keys) = (BTreeSet::new(), BTreeSet::new());
        for client in [1, 2, 9, 10, 11, 20, 1_000] {
            for ordinal in (0..300).chain([1 << 20, u32::MAX]) {
                let id = OperationId { client: NodeId::client(client), ordinal };
                for access in Transaction::list_append(Draw::new(id, id.number())).accesses {
                    let Access::Append { key, value } = access else { continue };
                    assert!(values.insert(value) && i64::try_from(value).is_ok(), "{id}: {value}");
                    keys.insert(key);
                }
            }
        }
        assert!(keys.into_iter().eq(0..KEYS));
    }

    #[test]
    fn a_final_draw_reads_all_keys() {
        let draw = Draw::new(OperationId { client: NodeId::client(1), ordinal: 0 }, 0).into_final();
        assert_eq!(format!("{:?}", Transaction::registers(draw)), "[read k0, read k1, read k2, read k3]");
    }
}
