//! The facts of a hash ring.

use std::fmt;
use std::sync::Arc;

use sim::{Fact, NodeId, Observed, Protocol};

use super::range::Range;

/// A protocol that distributes keys over nodes by a hash ring, with one copy of each key.
pub trait Partitioned: Protocol {
    /// Returns the fact as a fact of the ring, if it is one.
    fn ring_fact(fact: &Self::Fact) -> Option<&RingFact>;

    /// Returns the key of a client's operation.
    fn asked(operation: &Self::Operation) -> u64;

    /// Returns the promise of a client's reply.
    fn answered(reply: &Self::Reply) -> Answered;
}

/// The promise of a reply: the key was written or read at this version.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Answered {
    /// Whether the key was written or read.
    pub access: Access,
    /// The key.
    pub key: u64,
    /// The written or read version.
    pub version: u64,
}

/// The type of an operation on a key.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Access {
    /// The key got a new version.
    Write,
    /// The client asked for the current version.
    Read,
}

/// A stored key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct Item {
    /// Its position on the circle.
    pub position: u64,
    /// The name of the key, or a hash of it. Several keys may share a position.
    pub key: u64,
    /// The number of writes so far. 0 means that the key was never written.
    pub version: u64,
}

/// Writes `key 7 at version 2`. All explanations use this form.
impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "key {} at version {}", self.key, self.version)
    }
}

/// A range with a new owner. The plan of an epoch consists of these.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Movement {
    /// The epoch of the new owner.
    pub epoch: u64,
    /// The positions.
    pub range: Range,
    /// The owner in the epoch before, or `None` if there were no members.
    pub from: Option<NodeId>,
    /// The new owner.
    pub to: Option<NodeId>,
}

/// Writes `(10, 20] of epoch 3`. All explanations use this form.
impl fmt::Display for Movement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of epoch {}", self.range, self.epoch)
    }
}

/// The difference between the members of two consecutive epochs: a single node has more or fewer tokens.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Change {
    /// The changed node.
    pub node: NodeId,
    /// The direction of the change.
    pub direction: Direction,
    /// The number of tokens gained or lost.
    pub tokens_changed: u32,
    /// The number of tokens of all members, in the epoch with more tokens.
    pub tokens_total: u32,
}

/// The direction of a change in the number of a node's tokens.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Direction {
    /// The node joined, or its weight grew.
    Gains,
    /// The node left, or its weight shrank.
    Loses,
}

/// A change of one node's state.
///
/// Except for [`RingFact::Found`] and [`RingFact::Recovered`], the change is final: it is on the node's disk, or a message
/// that relies on it may leave.
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum RingFact {
    /// The node decided a new epoch.
    Decided {
        /// The number of the epoch. Epochs count from 1, without a gap.
        epoch: u64,
        /// A hash of everything derived from the members: tokens, owners and plan.
        digest: u64,
        /// The change of the members.
        change: Change,
    },
    /// After [`RingFact::Decided`]: one range of the epoch's plan.
    Planned(Movement),
    /// After [`RingFact::Decided`] and the plan: the preference list of a position in this epoch.
    Listed {
        /// The epoch.
        epoch: u64,
        /// The position.
        position: u64,
        /// The number of replicas that the node asked for. Without enough members, the list is shorter.
        replicas: u32,
        /// The nodes of the list, in order.
        nodes: Arc<[NodeId]>,
    },
    /// The node received an epoch, and uses it from now on.
    Learned {
        /// The epoch.
        epoch: u64,
        /// The digest of the epoch, computed by this node.
        digest: u64,
    },
    /// At a boot: the node read this key from its disk.
    Found(Item),
    /// At a boot, after all keys: the node continues with this epoch.
    Recovered {
        /// The last known epoch, or 0 if the node knows none.
        epoch: u64,
        /// The digest of the epoch, computed by this node.
        digest: u64,
    },
    /// The node accepted a write.
    Written {
        /// The last epoch known to the node.
        epoch: u64,
        /// The stored key.
        item: Item,
    },
    /// The node may offer a range with all its keys to the next owner. It accepts no more writes for the range.
    Offered(Movement),
    /// Before [`RingFact::Accepted`]: the node received this key with the range.
    Received {
        /// The epoch of the movement.
        epoch: u64,
        /// The stored key.
        item: Item,
    },
    /// The node took over a range, and serves it.
    Accepted(Movement),
    /// The node deleted all keys of a range.
    Released(Movement),
}

/// Writes the text for a trace, such as `wrote key 7 at version 2 in epoch 3`.
impl fmt::Debug for RingFact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let by = |node: &Option<NodeId>| node.map_or_else(|| "nobody".to_owned(), |node| node.to_string());
        let from_to = |movement: &Movement| format!("from {} to {}", by(&movement.from), by(&movement.to));
        match self {
            RingFact::Decided { epoch, digest, change } => {
                let Change { node, direction, tokens_changed, .. } = change;
                let sign = if *direction == Direction::Gains { '+' } else { '-' };
                write!(f, "decided epoch {epoch} ({:04x}): {node} {sign}{tokens_changed} tokens", digest >> 48)
            }
            RingFact::Planned(movement) => write!(f, "planned {movement} {}", from_to(movement)),
            RingFact::Listed { epoch, position, nodes, .. } => {
                write!(f, "prefers")?;
                nodes.iter().try_for_each(|node| write!(f, " {node}"))?;
                write!(f, " for {position:016x} in epoch {epoch}")
            }
            RingFact::Learned { epoch, digest } => write!(f, "learned epoch {epoch} ({:04x})", digest >> 48),
            RingFact::Found(item) => write!(f, "found {item}"),
            RingFact::Recovered { epoch, digest } => write!(f, "starts in epoch {epoch} ({:04x})", digest >> 48),
            RingFact::Written { epoch, item } => write!(f, "wrote {item} in epoch {epoch}"),
            RingFact::Offered(movement) => write!(f, "may offer {movement} to {}", by(&movement.to)),
            RingFact::Received { epoch, item } => write!(f, "received {item} in epoch {epoch}"),
            RingFact::Accepted(movement) => write!(f, "accepted {movement} from {}", by(&movement.from)),
            RingFact::Released(movement) => write!(f, "released {movement} to {}", by(&movement.to)),
        }
    }
}

/// Marks the subject of a fact as a key, not an epoch.
const KEY: u64 = 1 << 63;

impl Fact for RingFact {
    fn label(&self) -> &'static str {
        match self {
            RingFact::Decided { .. } => "epoch_decided",
            RingFact::Planned(_) => "planned",
            RingFact::Listed { .. } => "listed",
            RingFact::Learned { .. } => "epoch_learned",
            RingFact::Found(_) => "found",
            RingFact::Recovered { .. } => "recovered",
            RingFact::Written { .. } => "written",
            RingFact::Offered(_) => "offered",
            RingFact::Received { .. } => "received",
            RingFact::Accepted(_) => "accepted",
            RingFact::Released(_) => "released",
        }
    }

    /// Returns the epoch or the key.
    fn subject(&self) -> u64 {
        match *self {
            RingFact::Decided { epoch, .. }
            | RingFact::Listed { epoch, .. }
            | RingFact::Learned { epoch, .. }
            | RingFact::Recovered { epoch, .. } => epoch,
            RingFact::Planned(movement)
            | RingFact::Offered(movement)
            | RingFact::Accepted(movement)
            | RingFact::Released(movement) => movement.epoch,
            RingFact::Found(item) | RingFact::Written { item, .. } | RingFact::Received { item, .. } => {
                subject(item.key)
            }
        }
    }
}

/// The subject of facts about a key.
pub(crate) fn subject(key: u64) -> u64 {
    KEY | key
}

/// The ring fact in an observation, if it contains one.
#[inline]
pub(crate) fn ring_fact<'a, P: Partitioned>(observed: &Observed<'a, P>) -> Option<&'a RingFact> {
    observed.fact().and_then(P::ring_fact)
}
