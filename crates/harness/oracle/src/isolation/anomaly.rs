//! The violation of a level, and the mistakes of a workload.

use std::{error, fmt};

/// A violation of a level, with its explanation.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Anomaly {
    /// The kind.
    pub kind: Kind,
    /// Whether it needs the order of real time. Then it violates only strict serializability.
    pub needs_real_time: bool,
    /// One sentence: what went wrong.
    pub summary: String,
    /// The transactions that the sentences name. Those of the cycle come first, in its order.
    pub transactions: Vec<Involved>,
    /// The edge from each transaction of the cycle to the next one. It is empty if the summary is the whole proof.
    pub cycle: Vec<Edge>,
}

/// The kind of an anomaly, with the names of Adya and of Elle.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Kind {
    /// A read found a value that no transaction had written.
    GarbageRead,
    /// A list has a value twice.
    DuplicateElement,
    /// A list contradicts another read of it, or the order of appends within a transaction.
    IncompatibleOrder,
    /// A read contradicts its own transaction.
    Internal,
    /// Aborted read: a read found a value of a rejected transaction.
    G1a,
    /// Intermediate read: a read found a state from the middle of another transaction.
    G1b,
    /// Two transactions read the same state of a key, and both changed it.
    LostUpdate,
    /// A cycle of write dependencies.
    G0,
    /// A cycle of write and read dependencies.
    G1c,
    /// A cycle with one anti-dependency, such as read skew.
    GSingle,
    /// A cycle with several anti-dependencies that are not adjacent, such as a long fork.
    GNonadjacent,
    /// A cycle with adjacent anti-dependencies, such as write skew. Snapshot isolation allows it.
    G2Item,
}

/// A transaction in an anomaly.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Involved {
    /// The id with which it was invoked.
    pub id: u64,
    /// Its accesses with their results, such as `read [1 2] from k0`.
    pub accesses: Vec<String>,
}

/// The reason why one transaction comes before another one.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Edge {
    /// The kind.
    pub dependency: Dependency,
    /// The reason as a sentence.
    pub sentence: String,
}

/// The kind of an edge from one transaction to a second one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Dependency {
    /// The second one wrote a later version of a key.
    WriteWrite,
    /// The second one read a write of the first.
    WriteRead,
    /// An anti-dependency: the first one read a key without a write of the second.
    ReadWrite,
    /// The first one had ended when the second began.
    RealTime,
}

/// The names in an explanation.
pub trait Names {
    /// Names the transaction with this id.
    fn transaction(&self, id: u64) -> String {
        format!("T{id}")
    }

    /// Names a key.
    fn key(&self, key: u64) -> String {
        format!("k{key}")
    }

    /// Names a value.
    fn value(&self, value: u64) -> String {
        value.to_string()
    }
}

/// The default names: `T1`, `k2` and `3`.
impl Names for () {}

/// A transaction or an answer that the analysis cannot use. It says nothing about the system under test.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Misuse {
    /// A second write to a key has this value.
    RepeatedValue {
        /// The key.
        key: u64,
        /// The value.
        value: u64,
    },
    /// This key is used both as a list and as a register.
    MixedDatatypes {
        /// The key.
        key: u64,
    },
    /// An answer does not have one result for each read.
    Results {
        /// The number of reads.
        expected: usize,
        /// The number of results.
        received: usize,
    },
}

impl Anomaly {
    /// The name, such as `G-single-realtime`.
    pub fn name(&self) -> String {
        format!("{}{}", self.kind, if self.needs_real_time { "-realtime" } else { "" })
    }
}

impl Misuse {
    /// Returns one sentence with these names.
    pub fn explain(self, names: &dyn Names) -> String {
        match self {
            Misuse::RepeatedValue { key, value } => format!(
                "expected a new value in each write, received {} for {} a second time",
                names.value(value),
                names.key(key)
            ),
            Misuse::MixedDatatypes { key } => {
                format!("expected {} to be a list or a register, received both", names.key(key))
            }
            Misuse::Results { expected, received } => {
                format!("expected a result for each of {expected} reads, received {received}")
            }
        }
    }
}

impl fmt::Display for Misuse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.explain(&()))
    }
}

impl error::Error for Misuse {}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Kind::GarbageRead => "garbage read",
            Kind::DuplicateElement => "duplicate element",
            Kind::IncompatibleOrder => "incompatible order",
            Kind::Internal => "internal inconsistency",
            Kind::G1a => "G1a",
            Kind::G1b => "G1b",
            Kind::LostUpdate => "lost update",
            Kind::G0 => "G0",
            Kind::G1c => "G1c",
            Kind::GSingle => "G-single",
            Kind::GNonadjacent => "G-nonadjacent",
            Kind::G2Item => "G2-item",
        })
    }
}

/// The usual abbreviations: `ww`, `wr`, `rw` and `rt`.
impl fmt::Display for Dependency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Dependency::WriteWrite => "ww",
            Dependency::WriteRead => "wr",
            Dependency::ReadWrite => "rw",
            Dependency::RealTime => "rt",
        })
    }
}
