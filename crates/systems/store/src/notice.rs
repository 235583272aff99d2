//! Events for logs, metrics and checkers.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::id::{GroupId, NodeId, ReplicaId, Span, Ticket};
use crate::placement::Placement;
use crate::roster::Roster;

/// An event on a node. Each replica reports the entries that it applies, and again after a restart.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub enum Notice {
    /// The node started with this placement, or learned it.
    Placed(Arc<Placement>),
    /// The node leads a group.
    Elected {
        /// The group.
        group: GroupId,
        /// The term.
        term: u64,
    },
    /// A replica has the state of its group: from the journal, from a split or from the leader.
    Loaded(GroupId, ReplicaId),
    /// The node dropped a replica.
    Dropped(GroupId, ReplicaId),
    /// A replica applied a change of its group's replicas.
    Reconfigured(GroupId, Roster),
    /// A replica applied a split.
    Split {
        /// The positions that stay in the range.
        kept: Span,
        /// The positions of the new range.
        given: Span,
    },
    /// A replica removed its copy of the keys that a split gave to this group.
    Released(GroupId),
    /// The node passed a request to one of its replicas.
    Routed {
        /// The operation.
        ticket: Ticket,
        /// The epoch of the client.
        epoch: u64,
    },
    /// A replica applied a batch.
    Executed {
        /// The group.
        group: GroupId,
        /// The index of the entry.
        index: u64,
        /// The position of the partition.
        position: u64,
        /// The operation.
        ticket: Ticket,
    },
    /// The node ignored a packet. The sender has other founders, or uses the name of a member with another journal.
    Stranger(NodeId),
    /// A sync takes too long. The node is silent until it ends.
    Stalled,
}

impl Notice {
    /// Returns the kind of the event, in snake case.
    #[must_use]
    pub fn label(&self) -> &'static str {
        match self {
            Self::Placed(_) => "placed",
            Self::Elected { .. } => "elected",
            Self::Loaded(..) => "loaded",
            Self::Dropped(..) => "dropped",
            Self::Reconfigured(..) => "reconfigured",
            Self::Split { .. } => "split",
            Self::Released(_) => "released",
            Self::Routed { .. } => "routed",
            Self::Executed { .. } => "executed",
            Self::Stranger(_) => "stranger",
            Self::Stalled => "stalled",
        }
    }
}

/// Writes a sentence without its subject, the node.
impl fmt::Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Placed(placement) => write!(f, "knows {placement}"),
            Self::Elected { group, term } => write!(f, "leads {group} in term {term}"),
            Self::Loaded(group, _) => write!(f, "loaded {group}"),
            Self::Dropped(group, _) => write!(f, "dropped {group}"),
            Self::Reconfigured(group, roster) => write!(f, "sees {group} on {roster}"),
            Self::Split { kept, given } => {
                write!(f, "split {} from {}", GroupId::Range(given.first), GroupId::Range(kept.first))
            }
            Self::Released(group) => write!(f, "released the keys of {group}"),
            Self::Routed { ticket, epoch } => write!(f, "took {ticket} with epoch {epoch}"),
            Self::Executed { group, index, ticket, .. } => write!(f, "applied {ticket} as entry {index} of {group}"),
            Self::Stranger(node) => write!(f, "ignores {node}, which has other founders, a duplicate id, or lost data"),
            Self::Stalled => f.write_str("is silent until its disk completes a sync"),
        }
    }
}
