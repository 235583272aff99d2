//! The state of a node after a restart.

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::sync::Arc;

use raft::Recovered;

use crate::id::{DiskId, GroupId, NodeId, ReplicaId};
use crate::journal::{Journal, Record};
use crate::placement::Placement;

/// The reason why a node cannot start from a journal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecoveryError {
    /// The journal belongs to another node.
    OtherNode {
        /// The node of the settings.
        expected: NodeId,
        /// The node of the journal.
        received: NodeId,
    },
    /// The oldest records are lost.
    MissingRecords {
        /// The first record that the node needs.
        expected: u64,
        /// The first record of the journal.
        received: u64,
    },
    /// The record with this number has an unknown format.
    Undecodable(u64),
    /// The record with this number contradicts an earlier one.
    Contradiction(u64, raft::RecoveryError),
}

/// The content of a journal.
#[derive(Default)]
pub(crate) struct Recovery {
    pub(crate) journal: Journal,
    /// `None` if no earlier start has sent anything.
    pub(crate) node: Option<(DiskId, Arc<Placement>)>,
    /// These can include dropped replicas.
    pub(crate) replicas: BTreeMap<GroupId, (ReplicaId, Recovered)>,
}

impl Recovery {
    pub(crate) fn read<'a>(
        id: NodeId,
        records: impl IntoIterator<Item = (u64, &'a [u8])>,
    ) -> Result<Self, RecoveryError> {
        let mut records = records.into_iter().peekable();
        let received = records.peek().map_or(1, |(number, _)| *number);
        let mut recovery = Self::default();
        for (number, bytes) in records {
            let record = postcard::from_bytes(bytes).map_err(|_| RecoveryError::Undecodable(number))?;
            recovery.journal.track(number, &record, bytes.len());
            recovery.replay(id, number, record)?;
        }
        let expected = recovery.journal.needed_from();
        if received > expected { Err(RecoveryError::MissingRecords { expected, received }) } else { Ok(recovery) }
    }

    fn replay(&mut self, expected: NodeId, number: u64, record: Record) -> Result<(), RecoveryError> {
        match record {
            Record::Node(received, ..) if received != expected => {
                return Err(RecoveryError::OtherNode { expected, received });
            }
            Record::Node(_, disk, placement) => self.node = Some((disk, placement)),
            Record::Replica(group, id, state) => _ = self.replicas.insert(group, (id, state)),
            // A record without a checkpoint is garbage that the host has not removed yet.
            Record::Raft(group, record) => {
                if let Some((_, state)) = self.replicas.get_mut(&group) {
                    state.replay(record).map_err(|error| RecoveryError::Contradiction(number, error))?;
                }
            }
            Record::Trim(_) => self.replicas.retain(|group, _| self.journal.has_checkpoint(*group)),
        }
        Ok(())
    }
}

impl fmt::Display for RecoveryError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OtherNode { expected, received } => {
                write!(f, "expected the data of {expected}, received that of {received}")
            }
            Self::MissingRecords { expected, received } => {
                write!(f, "expected a journal from record {expected} on, received one from record {received} on")
            }
            Self::Undecodable(number) => write!(f, "record {number} of the journal has an unknown format"),
            Self::Contradiction(number, error) => write!(f, "record {number} of the journal: {error}"),
        }
    }
}

impl Error for RecoveryError {}
