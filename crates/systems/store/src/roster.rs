//! The replicas of one group.

use std::fmt;
use std::sync::Arc;

use raft::Members;
use serde::{Deserialize, Serialize};

use crate::id::{NodeId, ReplicaId};

/// The committed replicas of a group. A node has at most one of them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Roster {
    /// A number that grows with each change.
    pub version: u64,
    /// The replicas, by their names in Raft.
    pub members: Arc<Members>,
}

impl Roster {
    /// Returns the voters. During a change, they are the new ones.
    pub fn voters(&self) -> impl Iterator<Item = ReplicaId> {
        self.members.voters().iter().map(|id| ReplicaId::from(*id))
    }

    /// Returns all replicas, beginning with the voters.
    pub fn replicas(&self) -> impl Iterator<Item = ReplicaId> {
        let leaving = self.members.outgoing().iter().filter(|id| !self.members.voters().contains(id));
        self.voters().chain(leaving.chain(self.members.learners()).map(|id| ReplicaId::from(*id)))
    }

    /// Returns the replica on a node.
    #[must_use]
    pub fn on(&self, node: NodeId) -> Option<ReplicaId> {
        self.replicas().find(|replica| replica.node == node)
    }

    /// Whether the group has learners or outgoing voters.
    #[must_use]
    pub fn is_moving(&self) -> bool {
        !self.members.learners().is_empty() || !self.members.outgoing().is_empty()
    }

    pub(crate) fn founding(nodes: &[NodeId]) -> Self {
        Self { version: 1, members: Arc::new(voting(nodes.iter().map(|&node| ReplicaId { node, generation: 0 }))) }
    }

    /// Returns the members after a move to these nodes. Without nodes, the voters stay.
    pub(crate) fn moved_to(&self, nodes: &[NodeId]) -> Members {
        if nodes.is_empty() {
            return voting(self.voters());
        }
        voting(nodes.iter().map(|&node| self.on(node).unwrap_or(ReplicaId { node, generation: self.version })))
    }
}

fn voting(voters: impl Iterator<Item = ReplicaId>) -> Members {
    Members::new(voters.map(Into::into).collect(), Vec::new())
        .expect("invariant: a group has voters, on different nodes")
}

/// Prints the nodes, with `+` before learners and `-` before outgoing voters: `n1 n2 n3 +n4`.
impl fmt::Display for Roster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = |replica: ReplicaId| match replica.into() {
            id if self.members.voters().contains(&id) => replica.node.to_string(),
            id if self.members.learners().contains(&id) => format!("+{}", replica.node),
            _ => format!("-{}", replica.node),
        };
        f.write_str(&self.replicas().map(word).collect::<Vec<_>>().join(" "))
    }
}
