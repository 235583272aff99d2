//! The group and the name of each node.
//!
//! Both depend on the id alone, so they stay when the shrinker removes other nodes. The first ids are the fewest members of each
//! group, because the shrinker tries to keep just those. The groups then take turns for the other ids.

use std::collections::BTreeMap;
use std::fmt;
use std::net::Ipv4Addr;
use std::ops::RangeInclusive;

use os::zone::Zone;
use sim::{NodeId, Time, Wording};

use crate::vocabulary::addresses::AddressOverrides;

/// The longest label of a host name, without the digits of a member.
const NAME_BYTES_MAX: usize = 63 - 4;

/// The groups of a cluster. Without any, all nodes run one program, and are named by their ids.
#[derive(Clone, Default)]
pub struct ClusterLayout {
    groups: Vec<(String, RangeInclusive<u16>)>,
    /// The group of each node from `n1` on, and its number there.
    members: Vec<(usize, u16)>,
    pub addresses: AddressOverrides,
    /// Only the services of a Compose file have them.
    pub hosts: Option<HostTables>,
}

/// The names that each process can resolve, with their addresses.
#[derive(Clone, Default)]
pub struct HostTables {
    pub of_nodes: BTreeMap<NodeId, HostTable>,
    pub of_clients: HostTable,
}

/// The names that one process can resolve.
#[derive(Clone, Default)]
pub struct HostTable {
    /// Those in its `/etc/hosts`. The first name of a node is its own.
    pub local: Vec<(String, Ipv4Addr)>,
    pub zone: Zone,
}

/// Why some groups form no cluster.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum LayoutError {
    #[error("group {name:?}: {problem}")]
    Group { name: String, problem: GroupError },
    #[error("its groups have {0} nodes: expected 1 to {max}", max = NodeId::NUMBER_MAX)]
    Size(usize),
}

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum GroupError {
    #[error("expected a host name: a small letter, then small letters, digits and inner `-`, {NAME_BYTES_MAX} at most")]
    NoHostName,
    #[error("expected another name, because `localhost`, `n1`, `n2`, … and `c1`, `c2`, … are taken")]
    ReservedName,
    #[error("expected at least one node, received {0:?}")]
    Empty(RangeInclusive<u16>),
    /// The eleventh node of `db` and the first of `db1` would both be `db11`.
    #[error("expected a name that differs from {0:?} by more than digits at the end")]
    Clash(String),
}

impl ClusterLayout {
    /// Deals the ids to groups with these names and numbers of nodes.
    pub fn new(groups: Vec<(String, RangeInclusive<u16>)>) -> Result<ClusterLayout, LayoutError> {
        for (index, (name, count)) in groups.iter().enumerate() {
            check_group(name, count, &groups[..index])
                .map_err(|problem| LayoutError::Group { name: name.clone(), problem })?;
        }
        ClusterLayout::with_any_names(groups)
    }

    /// Deals the ids, and leaves the names to the caller.
    pub fn with_any_names(groups: Vec<(String, RangeInclusive<u16>)>) -> Result<ClusterLayout, LayoutError> {
        let most: usize = groups.iter().map(|(_, count)| usize::from(*count.end())).sum();
        if !(1..=usize::from(NodeId::NUMBER_MAX)).contains(&most) {
            return Err(LayoutError::Size(most));
        }
        let all = groups.iter().enumerate();
        let mut members: Vec<(usize, u16)> =
            all.flat_map(|(group, (_, count))| (1..=*count.end()).map(move |number| (group, number))).collect();
        members.sort_by_key(|(group, number)| number.saturating_sub(*groups[*group].1.start()));
        Ok(ClusterLayout { groups, members, ..ClusterLayout::default() })
    }

    pub(crate) fn has_groups(&self) -> bool {
        !self.groups.is_empty()
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.groups.iter().map(|(name, _)| name.as_str())
    }

    /// The number of nodes in all groups.
    pub fn nodes(&self) -> RangeInclusive<u16> {
        self.groups.iter().map(|(_, count)| count.start()).sum()
            ..=self.groups.iter().map(|(_, count)| count.end()).sum()
    }

    /// Returns the position of a node's group.
    pub fn group_of(&self, id: NodeId) -> Option<usize> {
        self.member(id).map(|(group, _)| group)
    }

    /// Returns a further node of a group, which no seed has. It shows the races of a server that has only one worker.
    pub fn copy_of(&self, group: usize) -> Option<NodeId> {
        let number = u16::try_from(self.members.len() + 1 + group).ok()?;
        (number <= NodeId::NUMBER_MAX).then(|| NodeId::node(number))
    }

    /// Returns all nodes that a seed can give a group.
    pub fn members(&self, group: usize) -> impl Iterator<Item = NodeId> {
        (1..=*self.nodes().end()).map(NodeId::node).filter(move |id| self.group_of(*id) == Some(group))
    }

    /// Returns a name such as `db2`, or the id of a process without a group. A service without replicas has no number.
    pub fn host_name(&self, id: NodeId) -> String {
        let Some((group, number)) = self.member(id) else { return id.to_string() };
        let (name, count) = &self.groups[group];
        if self.hosts.is_some() && (number, *count.end()) == (1, 1) { name.clone() } else { format!("{name}{number}") }
    }

    /// Returns the names by which a script can aim at the nodes.
    pub(crate) fn wording(&self) -> Wording {
        let ids = (1..=*self.nodes().end()).map(NodeId::node);
        Wording::new(&ids.map(|id| (id, self.host_name(id))).collect(), Time::ZERO)
    }

    /// Returns why the nodes of a case do not fit, as a sentence without its subject. The shrinker knows only the fewest nodes of the
    /// whole cluster, so it also tries cases that leave a group too few.
    pub(crate) fn misfit(&self, nodes: &[NodeId]) -> Option<String> {
        if let Some(id) = nodes.iter().find(|id| self.has_groups() && self.member(**id).is_none()) {
            return Some(format!("is in a case with {id}, which belongs to no group: expected {self}"));
        }
        self.groups.iter().enumerate().find_map(|(group, (name, count))| {
            let (found, fewest) =
                (nodes.iter().filter(|id| self.group_of(**id) == Some(group)).count(), *count.start());
            (found < fewest.into())
                .then(|| format!("is in a case with {found} nodes of the group `{name}`: expected at least {fewest}"))
        })
    }

    fn member(&self, id: NodeId) -> Option<(usize, u16)> {
        let position = usize::from(id.number()) - 1;
        let copy = |group: usize| Some((group, self.groups.get(group)?.1.end() + 1));
        self.members.get(position).copied().or_else(|| copy(position - self.members.len())).filter(|_| !id.is_client())
    }
}

/// For example `n1 = db1, n2 = proxy1, n3 = db2`.
impl fmt::Display for ClusterLayout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ids = (1..=*self.nodes().end()).map(NodeId::node);
        f.write_str(&ids.map(|id| format!("{id} = {}", self.host_name(id))).collect::<Vec<_>>().join(", "))
    }
}

fn check_group(
    name: &str,
    count: &RangeInclusive<u16>,
    earlier: &[(String, RangeInclusive<u16>)],
) -> Result<(), GroupError> {
    let is_host_name = name.starts_with(|first: char| first.is_ascii_lowercase())
        && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
        && !name.ends_with('-')
        && name.len() <= NAME_BYTES_MAX;
    let clash = earlier.iter().find(|(other, _)| is_numbered(name, other) || is_numbered(other, name));
    if !is_host_name {
        Err(GroupError::NoHostName)
    } else if name == "localhost" || is_numbered(name, "n") || is_numbered(name, "c") {
        Err(GroupError::ReservedName)
    } else if count.is_empty() || *count.start() == 0 {
        Err(GroupError::Empty(count.clone()))
    } else if let Some((other, _)) = clash {
        Err(GroupError::Clash(other.clone()))
    } else {
        Ok(())
    }
}

/// Whether a name is the stem, with any digits behind it.
fn is_numbered(name: &str, stem: &str) -> bool {
    name.strip_prefix(stem).is_some_and(|rest| rest.bytes().all(|byte| byte.is_ascii_digit()))
}
