//! The state of the directory: the members, and the nodes of each group.

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::num::NonZeroUsize;

use ring::{Layout, Position, Ring, V1, Zone};
use serde::{Deserialize, Serialize};

use crate::codec::encode;
use crate::id::{DiskId, GroupId, NodeId, Span};
use crate::member::{Member, MemberState, Profile};
use crate::roster::Roster;
use crate::tokens::{Tokens, VNODES};

/// The members of a cluster and the nodes of each group, as of one epoch. The default knows no cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Placement {
    /// The version.
    pub epoch: Epoch,
    /// The number of voters in each group.
    pub replication_factor: usize,
    /// All members, including removed ones.
    pub members: BTreeMap<NodeId, Member>,
    /// The groups. A new range appears once a majority of its voters has its keys.
    pub groups: BTreeMap<GroupId, Assignment>,
}

/// The version of a placement.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Epoch {
    /// A hash of the founding placement.
    pub cluster: u64,
    /// A number that begins at 1 and grows with each change. It is 0 for an unknown cluster.
    pub number: u64,
}

/// The nodes of a group.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Assignment {
    /// The replicas, as last reported by the group's leader.
    pub roster: Roster,
    /// The nodes that the ring chooses, beginning with the preferred leader. With too few active members, the list is
    /// empty and the group stays on its nodes.
    pub target: Vec<NodeId>,
}

/// The reason why a cluster cannot be founded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FoundingError {
    /// The number of replicas is not 1, 3 or 5.
    ReplicationFactor(usize),
    /// There are fewer founders than replicas.
    TooFewFounders {
        /// The number of replicas.
        expected: usize,
        /// The number of founders.
        received: usize,
    },
    /// The number of ranges is 0.
    NoRanges,
}

/// A command of the directory.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub(crate) enum Change {
    /// A node joins, returns, or has a new profile.
    Admit(NodeId, DiskId, Profile),
    Silence(NodeId),
    Remove(NodeId),
    Report(GroupId, Roster),
}

impl Placement {
    /// Returns the first placement of a cluster, with ranges of equal width.
    ///
    /// # Errors
    ///
    /// The number of replicas is not 1, 3 or 5, the founders are too few, or there is no range.
    pub fn founding(
        founders: BTreeMap<NodeId, Profile>,
        replication_factor: usize,
        range_count: u16,
    ) -> Result<Self, FoundingError> {
        if ![1, 3, 5].contains(&replication_factor) {
            return Err(FoundingError::ReplicationFactor(replication_factor));
        }
        if founders.len() < replication_factor {
            return Err(FoundingError::TooFewFounders { expected: replication_factor, received: founders.len() });
        }
        if range_count == 0 {
            return Err(FoundingError::NoRanges);
        }
        let width = (1 << 64) / u128::from(range_count);
        let member = |(id, profile)| (id, Member { profile, disk: None, state: MemberState::Active });
        let mut placement =
            Self { replication_factor, members: founders.into_iter().map(member).collect(), ..Self::default() };
        let layout = placement.layout().expect("invariant: there are enough founders");
        let ranges = (0..range_count).map(|index| GroupId::Range((width * u128::from(index)) as u64));
        for group in ranges.chain([GroupId::Directory]) {
            let target = target(&layout, group);
            placement.groups.insert(group, Assignment { roster: Roster::founding(&target), target });
        }
        placement.epoch = Epoch { cluster: Ring::<V1>::position_of(&encode(&placement)).0, number: 1 };
        Ok(placement)
    }

    /// Returns the range with a position. It may have given the position to a range that is not listed yet.
    #[must_use]
    pub fn route(&self, position: u64) -> Option<GroupId> {
        self.groups.range(..=GroupId::Range(position)).next_back().map(|(group, _)| *group)
    }

    /// Returns the positions from `first` up to the next listed range.
    #[must_use]
    pub fn span(&self, first: u64) -> Span {
        match self.groups.range(GroupId::Range(first)..).nth(1) {
            Some((GroupId::Range(next), _)) => Span { first, last: next - 1 },
            _ => Span { first, last: u64::MAX },
        }
    }

    /// Returns the members on the ring.
    pub fn active(&self) -> impl Iterator<Item = (NodeId, &Member)> {
        self.members.iter().filter(|(_, member)| member.state == MemberState::Active).map(|(id, member)| (*id, member))
    }

    /// Whether a node has left for good.
    #[must_use]
    pub fn is_removed(&self, node: NodeId) -> bool {
        self.members.get(&node).is_some_and(|member| member.state == MemberState::Removed)
    }

    /// Returns the nodes with a replica of a group.
    pub(crate) fn nodes(&self, group: GroupId) -> impl Iterator<Item = NodeId> {
        self.groups
            .get(&group)
            .into_iter()
            .flat_map(|assignment| assignment.roster.replicas())
            .map(|replica| replica.node)
    }

    /// Whether the cluster knows this node with another journal.
    pub(crate) fn is_impostor(&self, node: NodeId, disk: DiskId) -> bool {
        self.members.get(&node).and_then(|member| member.disk).is_some_and(|known| known != disk)
    }

    /// Whether a change would have an effect. Changes arrive late and repeated.
    pub(crate) fn needs(&self, change: &Change) -> bool {
        let state = |node| self.members.get(node).map(|member| member.state);
        match change {
            Change::Admit(node, disk, _) if self.is_impostor(*node, *disk) => false,
            Change::Admit(node, _, profile) => self.members.get(node).is_none_or(|member| {
                member.state == MemberState::Silent || member.disk.is_none() || member.profile != *profile
            }),
            Change::Silence(node) => state(node) == Some(MemberState::Active),
            Change::Remove(node) => state(node).is_some_and(|state| state != MemberState::Removed),
            Change::Report(group, roster) => {
                self.groups.get(group).is_none_or(|known| known.roster.version < roster.version)
            }
        }
    }

    pub(crate) fn apply(&mut self, change: Change) {
        if !self.needs(&change) {
            return;
        }
        self.epoch.number += 1;
        match change {
            Change::Admit(node, disk, profile) => {
                let state = if self.is_removed(node) { MemberState::Removed } else { MemberState::Active };
                let old = self.members.insert(node, Member { profile, disk: Some(disk), state });
                // Targets depend only on states and profiles. The first hello of a founder changes neither.
                if old.is_some_and(|old| old.state == state && old.profile == self.members[&node].profile) {
                    return;
                }
            }
            Change::Silence(node) => self.member(node).state = MemberState::Silent,
            Change::Remove(node) => self.member(node).state = MemberState::Removed,
            Change::Report(group, roster) => {
                // This is the most frequent change, and it affects no target.
                if let Some(known) = self.groups.get_mut(&group) {
                    known.roster = roster;
                    return;
                }
                self.groups.insert(group, Assignment { roster, target: Vec::new() });
            }
        }
        let layout = self.layout();
        for (group, assignment) in &mut self.groups {
            assignment.target = layout.as_ref().map_or_else(Vec::new, |layout| target(layout, *group));
        }
    }

    fn member(&mut self, node: NodeId) -> &mut Member {
        self.members.get_mut(&node).expect("invariant: `needs` has found the member")
    }

    /// Returns the ring of the active members, unless they are too few for a group.
    fn layout(&self) -> Option<Layout<Tokens>> {
        let replication_factor =
            NonZeroUsize::new(self.replication_factor).filter(|count| self.active().count() >= count.get())?;
        let members = self.active().map(|(node, member)| {
            let id = ring::NodeId::new(node.0.to_be_bytes()).expect("invariant: two bytes are a valid name");
            (ring::Member { id, vnodes: VNODES }, Zone::from(member.profile.zone.as_str()))
        });
        Some(Layout::with_scheme(members, replication_factor).expect("invariant: members have different names"))
    }
}

fn target(layout: &Layout<Tokens>, group: GroupId) -> Vec<NodeId> {
    let replicas = match group {
        GroupId::Directory => layout.replicas(b"directory"),
        GroupId::Range(first) => layout.replicas_at(Position(first)),
    };
    let bytes = |id: &ring::NodeId| id.as_bytes().try_into().expect("invariant: names have two bytes");
    replicas.into_iter().map(|id| NodeId(u16::from_be_bytes(bytes(id)))).collect()
}

impl Epoch {
    /// Whether the epochs belong to different clusters.
    pub(crate) fn is_foreign(self, other: Self) -> bool {
        self.number > 0 && other.number > 0 && self.cluster != other.cluster
    }

    pub(crate) fn is_before(self, other: Self) -> bool {
        !self.is_foreign(other) && self.number < other.number
    }
}

/// Writes a summary, such as `epoch 7: 5 groups, 4 members, n2 silent`.
impl fmt::Display for Placement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "epoch {}: {} groups, {} members", self.epoch.number, self.groups.len(), self.members.len())?;
        let mut inactive = self.members.iter().filter(|(_, member)| member.state != MemberState::Active);
        inactive.try_for_each(|(node, member)| write!(f, ", {node} {}", member.state))
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Admit(node, ..) => write!(f, "admit {node}"),
            Self::Silence(node) => write!(f, "{node} is silent"),
            Self::Remove(node) => write!(f, "remove {node}"),
            Self::Report(group, roster) => write!(f, "{group} is on {roster}"),
        }
    }
}

impl fmt::Display for FoundingError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ReplicationFactor(received) => write!(f, "expected 1, 3 or 5 replicas, received {received}"),
            Self::TooFewFounders { expected, received } => {
                write!(f, "expected at least {expected} founders, one for each replica, received {received}")
            }
            Self::NoRanges => f.write_str("expected at least 1 range, received 0"),
        }
    }
}

impl Error for FoundingError {}
