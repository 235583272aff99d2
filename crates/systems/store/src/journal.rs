//! The records of all replicas of a node, in one log. So one sync serves all groups.
//!
//! The node and each replica have a *checkpoint*: their latest record with a whole state. Records before the oldest checkpoint are
//! garbage. An idle replica would keep all later records alive, so it writes its checkpoint again when the journal is too long.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use raft::Recovered;
use serde::{Deserialize, Serialize};

use crate::codec::encode;
use crate::effect::Effect;
use crate::id::{DiskId, GroupId, NodeId, ReplicaId};
use crate::placement::Placement;

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Record {
    /// The checkpoint of the node.
    Node(NodeId, DiskId, Arc<Placement>),
    /// The checkpoint of a replica.
    Replica(GroupId, ReplicaId, Recovered),
    Raft(GroupId, raft::Record),
    /// Records before this number may be missing. Without this record, a lost file would look like a removed one.
    Trim(u64),
}

/// The owner of a checkpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Owner {
    Node,
    Replica(GroupId),
}

/// The numbers and sizes of the records. The host has their bytes.
#[derive(Debug, Default)]
pub(crate) struct Journal {
    last: u64,
    /// The last record with a requested sync.
    requested: u64,
    durable: u64,
    /// The bytes of all recovered and appended records.
    end: u64,
    checkpoints: BTreeMap<Owner, Checkpoint>,
    /// The content of the last [`Record::Trim`].
    needed_from: u64,
    /// The number and content of each such record that is not durable yet.
    trims: VecDeque<(u64, u64)>,
    effects: Vec<Effect>,
}

#[derive(Clone, Copy, Debug)]
struct Checkpoint {
    number: u64,
    offset: u64,
    bytes: u64,
}

impl Journal {
    pub(crate) fn last(&self) -> u64 {
        self.last
    }

    pub(crate) fn durable(&self) -> u64 {
        self.durable
    }

    /// Returns the first record that recovery needs.
    pub(crate) fn needed_from(&self) -> u64 {
        self.needed_from.max(1)
    }

    pub(crate) fn append(&mut self, record: &Record) {
        let bytes = encode(record);
        self.track(self.last + 1, record, bytes.len());
        self.effects.push(Effect::Append(bytes));
    }

    /// Accounts for a recovered or appended record.
    pub(crate) fn track(&mut self, number: u64, record: &Record, len: usize) {
        let checkpoint = Checkpoint { number, offset: self.end, bytes: len as u64 };
        match record {
            Record::Node(..) => _ = self.checkpoints.insert(Owner::Node, checkpoint),
            Record::Replica(group, ..) => _ = self.checkpoints.insert(Owner::Replica(*group), checkpoint),
            Record::Raft(..) => {}
            Record::Trim(before) => {
                self.needed_from = *before;
                self.checkpoints.retain(|_, checkpoint| checkpoint.number >= *before);
            }
        }
        self.last = number;
        self.end += checkpoint.bytes;
    }

    pub(crate) fn has_checkpoint(&self, group: GroupId) -> bool {
        self.checkpoints.contains_key(&Owner::Replica(group))
    }

    /// Turns the records of a dropped replica into garbage.
    pub(crate) fn forget(&mut self, group: GroupId) {
        self.checkpoints.remove(&Owner::Replica(group));
    }

    /// Returns the owner of the oldest checkpoint, if the journal has four times the bytes that the checkpoints and their logs need.
    pub(crate) fn overdue(&self, log_bytes: usize) -> Option<Owner> {
        let needed: u64 = self.checkpoints.values().map(|checkpoint| checkpoint.bytes.max(log_bytes as u64)).sum();
        let (owner, oldest) = self.checkpoints.iter().min_by_key(|(_, checkpoint)| checkpoint.number)?;
        (self.end - oldest.offset > 4 * needed).then_some(*owner)
    }

    /// Lets the host remove the garbage, once all present checkpoints are durable.
    pub(crate) fn trim(&mut self) {
        let before = self.checkpoints.values().map(|checkpoint| checkpoint.number).min().unwrap_or(self.last + 1);
        if before > self.needed_from() {
            self.append(&Record::Trim(before));
            self.trims.push_back((self.last, before));
        }
    }

    pub(crate) fn synced(&mut self, through: u64) {
        assert!(through <= self.last, "expected a sync of at most {} records, received {through}", self.last);
        self.durable = through;
        while let Some((_, before)) = self.trims.pop_front_if(|(number, _)| *number <= through) {
            self.effects.push(Effect::Trim { before });
        }
    }

    /// Takes out the requests to the disk, with one sync for all new records.
    pub(crate) fn effects(&mut self) -> impl Iterator<Item = Effect> {
        if self.requested < self.last {
            self.requested = self.last;
            self.effects.push(Effect::Sync { through: self.last });
        }
        self.effects.drain(..)
    }
}
