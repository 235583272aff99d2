//! The messages between nodes.

use std::fmt;
use std::sync::Arc;

use crate::history::{Diff, Start, Transaction};
use crate::id::{Epoch, Position, Zxid};

/// A message between two nodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Message {
    /// The sender's accepted epoch.
    pub epoch: Epoch,
    /// The request or reply.
    pub body: Body,
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Body {
    /// The sender is the prospective leader. In the paper, the oracle tells each node.
    Announce {
        /// The sender's [`rank`](crate::Zab::rank).
        rank: Position,
    },
    /// CEPOCH: reports the accepted epoch.
    AcceptedEpoch,
    /// NEWEPOCH: asks the receiver to refuse all earlier epochs.
    NewEpoch {
        /// The end of the candidate's history.
        position: Position,
    },
    /// ACK-E.
    AckEpoch {
        /// The end of the follower's history.
        position: Position,
        /// The difference to the candidate's history, if the follower's is newer.
        diff: Option<Diff>,
    },
    /// NEWLEADER: the leader's history.
    NewLeader(Diff),
    /// Proposes transactions, and commits earlier ones. Without transactions it is a heartbeat.
    Proposal {
        /// The transaction before the first one.
        previous: Zxid,
        /// The transactions.
        transactions: Arc<[Transaction]>,
        /// COMMIT: all transactions through this one are committed.
        committed: Zxid,
    },
    /// ACK-LD and ACK: the follower has the leader's history on disk, through `last`.
    Ack {
        /// The last transaction.
        last: Zxid,
    },
    /// The follower has missed NEWLEADER or a proposal.
    Rejoin {
        /// The last transaction of its history.
        last: Zxid,
    },
    /// Answers a leader of an earlier epoch.
    Rejected,
}

impl Message {
    /// Whether the sender stands for election. A host may drop such a message to protect a live leader.
    #[must_use]
    pub fn is_candidacy(&self) -> bool {
        matches!(self.body, Body::Announce { .. } | Body::NewEpoch { .. })
    }
}

/// Writes a line for a log, such as `ACK through 2.5, epoch 2`.
impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.body {
            Body::Announce { .. } => write!(f, "wants to lead"),
            Body::AcceptedEpoch => write!(f, "CEPOCH"),
            Body::NewEpoch { .. } => write!(f, "NEWEPOCH"),
            Body::AckEpoch { position: Position { current, last }, .. } => {
                write!(f, "ACK-E with the history of epoch {current} through {last}")
            }
            Body::NewLeader(Diff { start: Start::After(zxid), transactions }) => {
                write!(f, "NEWLEADER with {} transactions after {zxid}", transactions.len())
            }
            Body::NewLeader(Diff { start: Start::Snapshot(snapshot), transactions }) => {
                write!(f, "NEWLEADER with a snapshot through {} and {} transactions", snapshot.last, transactions.len())
            }
            Body::Proposal { previous, transactions, committed } => {
                write!(f, "proposes {} transactions after {previous}, commits {committed}", transactions.len())
            }
            Body::Ack { last } => write!(f, "ACK through {last}"),
            Body::Rejoin { last } => write!(f, "wants the history after {last}"),
            Body::Rejected => write!(f, "rejected"),
        }?;
        write!(f, ", epoch {}", self.epoch)
    }
}
