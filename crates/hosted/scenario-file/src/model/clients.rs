//! The clients, and the operations that they carry out.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use clients::{self as built_in, Protocol};
use oracle::isolation::Level;
use oracle::messages::Delivery;
use sim::{HeavyLoad, NodeId};

use super::command::Command;

/// The limit for the operations of one client.
pub(crate) const OPERATIONS_MAX: u32 = 100_000;

/// An operation has up to two values, and must fit into a line.
pub(crate) const VALUE_BYTES_MAX: u64 = 256 << 10;

pub(crate) struct Clients {
    pub(crate) program: ClientProgram,
    /// None for a script.
    pub(crate) workload: Option<Workload>,
    /// The time between two operations. A script has it only if the file lets the seeds draw it.
    pub(crate) interval_ms: Option<RangeInclusive<u64>>,
    pub(crate) heavy: HeavyLoad,
    /// Whether long faults also pause them.
    pub(crate) are_paused: bool,
}

pub(crate) enum ClientProgram {
    Command(Box<Command>),
    BuiltIn(BuiltInClient),
}

pub(crate) struct BuiltInClient {
    /// The position of the URL, for a mistake that only a run shows.
    pub(crate) key: String,
    pub(crate) protocol: Protocol,
    pub(crate) model: built_in::Model,
    /// Each node that a seed can have, with its port.
    pub(crate) servers: Vec<(NodeId, u16)>,
}

#[derive(Clone)]
pub(crate) struct Workload {
    pub(crate) model: Model,
    /// The verbs that the service lacks.
    pub(crate) skip: Vec<String>,
    /// The time for an answer.
    pub(crate) timeout: Duration,
    /// Exactly the models with transactions have it.
    pub(crate) isolation: Option<Level>,
    /// Exactly the model of messages has it.
    pub(crate) delivery: Option<Delivery>,
    pub(crate) is_ordered: bool,
    /// Each replica that a seed can have, with its name. Only the model `replicated` has some.
    pub(crate) replicas: BTreeMap<NodeId, String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Model {
    Register,
    Map,
    Counter,
    Set,
    Queue,
    Lock,
    ListAppend,
    Registers,
    Bank,
    Messages,
    Replicated,
}

impl Workload {
    pub(crate) fn skips(&self, verb: &str) -> bool {
        self.skip.iter().any(|skipped| skipped == verb)
    }
}

impl Model {
    pub(crate) fn has_transactions(self) -> bool {
        matches!(self, Model::ListAppend | Model::Registers)
    }

    /// The first words of its operations.
    pub(crate) fn verbs(self) -> &'static [&'static str] {
        match self {
            Model::Register => &["read", "write", "swap"],
            Model::Map => &["get", "put", "append", "swap", "delete"],
            Model::Counter => &["read", "add", "add-and-read"],
            Model::Set => &["read", "has", "add", "remove"],
            Model::Queue => &["push", "pop"],
            Model::Lock => &["acquire", "release"],
            Model::ListAppend => &["read", "append"],
            Model::Registers => &["read", "write"],
            Model::Messages => &["send", "receive"],
            Model::Bank => &["read", "transfer"],
            Model::Replicated => &["add", "read"],
        }
    }

    /// The operations that a server may lack. The others are enough to write and to read.
    pub(crate) fn optional_verbs(self) -> &'static [&'static str] {
        match self {
            Model::Register => &["swap"],
            Model::Map => &["put", "append", "swap", "delete"],
            Model::Counter => &["add", "add-and-read"],
            Model::Set => &["has", "remove"],
            _ => &[],
        }
    }
}
