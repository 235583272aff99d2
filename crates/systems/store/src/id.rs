//! The names of nodes, groups, replicas and operations.

use std::fmt;

use ring::{Ring, V1};
use serde::{Deserialize, Serialize};

/// The name of a node. A node that has lost its disk needs a new one.
///
/// This is not `squall::NodeId`, which names a process of a simulation. An adapter converts between the two.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeId(pub u16);

/// The name of a journal: the [incarnation](crate::Store::new) that began it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct DiskId(pub u64);

/// The name of a Raft group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum GroupId {
    /// This group keeps the [`Placement`](crate::Placement).
    Directory,
    /// The range with this first position. A split gives away the upper part, so the name never changes.
    Range(u64),
}

/// The name of a replica within its group.
///
/// A node can drop a replica and get another one of the same group later. Raft must not take them for the same member,
/// because the second one has forgotten the votes of the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ReplicaId {
    /// The node.
    pub node: NodeId,
    /// The version of the group's last [`Roster`](crate::Roster) before this replica was added.
    pub generation: u64,
}

/// Consecutive positions on the ring. A span is never empty and never wraps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Span {
    /// The first position.
    pub first: u64,
    /// The last position, inclusive.
    pub last: u64,
}

/// The name of a client. Each start of each client needs another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClientId(pub u64);

/// The name of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Ticket {
    /// The client.
    pub client: ClientId,
    /// The client's number for the operation.
    pub number: u64,
}

/// The host's address for a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Caller(pub u16);

/// Returns the position of a partition on the ring.
#[must_use]
pub fn position(partition: &str) -> u64 {
    Ring::<V1>::position_of(partition.as_bytes()).0
}

impl Span {
    /// Whether the position is in the span.
    #[must_use]
    pub fn contains(self, position: u64) -> bool {
        (self.first..=self.last).contains(&position)
    }
}

impl From<ReplicaId> for raft::NodeId {
    fn from(id: ReplicaId) -> Self {
        Self(id.generation << u16::BITS | u64::from(id.node.0))
    }
}

impl From<raft::NodeId> for ReplicaId {
    fn from(id: raft::NodeId) -> Self {
        Self { node: NodeId(id.0 as u16), generation: id.0 >> u16::BITS }
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// Prints `directory`, or the first 8 hexadecimal digits of a range, such as `range 40000000`.
impl fmt::Display for GroupId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory => f.write_str("directory"),
            Self::Range(first) => write!(f, "range {:08x}", first >> 32),
        }
    }
}

impl fmt::Display for Ticket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "operation {} of client {}", self.number, self.client.0)
    }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}..={:016x}", self.first, self.last)
    }
}
