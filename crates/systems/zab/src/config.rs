//! The settings of a node.

use std::fmt;

use crate::id::NodeId;

/// The settings of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// This node's id.
    pub id: NodeId,
    /// All nodes, in any order. Each node needs the same set.
    pub members: Vec<NodeId>,
    /// The nodes that may lead.
    pub eligibility: Eligibility,
    /// A leader sends at most this many transactions beyond the committed ones.
    pub window: usize,
    /// The maximum number of transactions in one proposal.
    pub max_batch: usize,
    /// The maximum number of uncommitted transactions. The leader refuses further commands.
    pub max_pending: usize,
}

/// The nodes that may lead. Both rules are safe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Eligibility {
    /// Any node, as in the paper. It fetches the newest history during discovery.
    AnyNode,
    /// A node answers only candidates whose history is at least as new as its own, as in ZooKeeper's Fast Leader Election.
    NewestHistory,
}

/// The reason for rejecting a [`Config`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ConfigError {
    /// The members lack this node.
    NotMember(NodeId),
    /// The limit with this name is 0.
    ZeroLimit(&'static str),
}

impl Config {
    /// Returns valid settings, with each member once.
    pub(crate) fn checked(mut self) -> Result<Config, ConfigError> {
        self.members.sort_unstable();
        self.members.dedup();
        let limits = [("window", self.window), ("max_batch", self.max_batch), ("max_pending", self.max_pending)];
        match limits.into_iter().find(|(_, limit)| *limit == 0) {
            Some((name, _)) => Err(ConfigError::ZeroLimit(name)),
            None if !self.members.contains(&self.id) => Err(ConfigError::NotMember(self.id)),
            None => Ok(self),
        }
    }

    pub(crate) fn quorum(&self) -> usize {
        self.members.len() / 2 + 1
    }

    pub(crate) fn peers(&self) -> impl Iterator<Item = NodeId> {
        self.members.iter().copied().filter(|member| *member != self.id)
    }
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ConfigError::NotMember(id) => write!(f, "expected {id} among the members"),
            ConfigError::ZeroLimit(name) => write!(f, "expected `{name}` of at least 1, received 0"),
        }
    }
}

impl std::error::Error for ConfigError {}
