//! The messages between nodes.

use std::fmt;
use std::sync::Arc;

use crate::id::{Ballot, Slot};
use crate::value::{Proposal, Snapshot, Value};

/// A message between two nodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Message {
    /// The sender's promised ballot.
    pub ballot: Ballot,
    /// The request or reply.
    pub body: Body,
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Body {
    /// Phase 1a, for all slots after `chosen`.
    Prepare {
        /// The proposer knows the values through this slot.
        chosen: Slot,
        /// The proposer's [`rank`](crate::Paxos::rank).
        rank: Slot,
    },
    /// Phase 1b.
    Promise {
        /// The acceptor's snapshot, if it includes slots that the proposer asked for.
        snapshot: Option<Snapshot>,
        /// The last accepted proposal of each other such slot.
        accepted: Arc<[Proposal]>,
    },
    /// Phase 2a. Without values it is a heartbeat.
    Accept {
        /// The slot before the first value.
        previous: Slot,
        /// The values of consecutive slots.
        values: Arc<[Value]>,
        /// All slots through this one are chosen.
        chosen: Slot,
    },
    /// Phase 2b, for the slots after `previous` through `last`.
    Accepted {
        /// The `previous` of the request.
        previous: Slot,
        /// The last slot of the request.
        last: Slot,
        /// The acceptor has the leader's values through this slot, without a gap.
        complete: Slot,
    },
    /// Stands for values that the leader has compacted.
    Snapshot(Snapshot),
    /// Answers a request of a lower ballot.
    Rejected,
}

impl Message {
    /// Whether the sender stands for election. A host may drop such a message to protect a live leader.
    #[must_use]
    pub fn is_candidacy(&self) -> bool {
        matches!(self.body, Body::Prepare { .. })
    }
}

/// Writes a line for a log, such as `prepare after slot 4, ballot 7`.
impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.body {
            Body::Prepare { chosen, .. } => write!(f, "prepare after slot {chosen}"),
            Body::Promise { snapshot: None, accepted } => write!(f, "promise with {} values", accepted.len()),
            Body::Promise { snapshot: Some(Snapshot { last, .. }), accepted } => {
                write!(f, "promise with a snapshot through slot {last} and {} values", accepted.len())
            }
            Body::Accept { previous, values, chosen } => {
                write!(f, "accept {} values after slot {previous}, chosen through {chosen}", values.len())
            }
            Body::Accepted { previous, last, complete } => {
                write!(f, "accepted after slot {previous} through {last}, complete through {complete}")
            }
            Body::Snapshot(Snapshot { last, .. }) => write!(f, "snapshot through slot {last}"),
            Body::Rejected => write!(f, "rejected"),
        }?;
        write!(f, ", ballot {}", self.ballot)
    }
}
