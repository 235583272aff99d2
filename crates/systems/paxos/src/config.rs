//! The settings of a node.

use std::fmt;

use crate::id::{Ballot, NodeId};

/// The settings of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// This node's id.
    pub id: NodeId,
    /// All nodes, in any order; at most 64. Each node needs the same set.
    pub members: Vec<NodeId>,
    /// The nodes that may lead.
    pub eligibility: Eligibility,
    /// The α of §3: a leader uses at most this many slots beyond the chosen ones. Further commands wait.
    pub window: usize,
    /// The maximum number of values in one accept request.
    pub max_batch: usize,
    /// The maximum number of commands that are not chosen yet. The leader refuses further commands.
    pub max_pending: usize,
}

/// The nodes that may lead. Both rules are safe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Eligibility {
    /// Any node, as in the paper. It gets missing values with the promises.
    AnyNode,
    /// An acceptor answers only proposers whose log is at least as long as its own. Unlike in Raft, ballots do not count.
    LongestLog,
}

/// The reason for rejecting a [`Config`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ConfigError {
    /// The members lack this node.
    NotMember(NodeId),
    /// There are this many members.
    TooManyMembers(usize),
    /// The limit with this name is 0.
    ZeroLimit(&'static str),
}

/// A tally has one bit of a `u64` for each member.
const MEMBERS_MAX: usize = 64;

impl Config {
    /// Returns valid settings, with the members in order.
    pub(crate) fn checked(mut self) -> Result<Config, ConfigError> {
        self.members.sort_unstable();
        self.members.dedup();
        let limits = [("window", self.window), ("max_batch", self.max_batch), ("max_pending", self.max_pending)];
        match limits.into_iter().find(|(_, limit)| *limit == 0) {
            Some((name, _)) => Err(ConfigError::ZeroLimit(name)),
            None if self.members.len() > MEMBERS_MAX => Err(ConfigError::TooManyMembers(self.members.len())),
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

    /// Returns the place of a member in the list.
    pub(crate) fn place(&self, member: NodeId) -> usize {
        self.members.binary_search(&member).expect("invariant: only members take part")
    }

    /// Returns this node's first ballot after `highest`. With three members, the first one owns 1, 4, 7, … (§2.5).
    pub(crate) fn next_ballot(&self, highest: Ballot) -> Ballot {
        let count = self.members.len() as u64;
        let skipped = (self.place(self.id) as u64 + count - highest.0 % count) % count;
        Ballot(highest.0 + skipped + 1)
    }
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ConfigError::NotMember(id) => write!(f, "expected {id} among the members"),
            ConfigError::TooManyMembers(count) => write!(f, "expected at most {MEMBERS_MAX} members, received {count}"),
            ConfigError::ZeroLimit(name) => write!(f, "expected `{name}` of at least 1, received 0"),
        }
    }
}

impl std::error::Error for ConfigError {}
