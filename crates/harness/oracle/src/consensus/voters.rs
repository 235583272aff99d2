//! Sets of nodes, and the voters of a configuration.

use std::fmt;

use sim::NodeId;

/// A set of nodes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(crate) struct Nodes(u64);

/// The voters of a configuration.
///
/// During a change of several voters, the previous ones have to agree too. So there can be two groups.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct Voters {
    voters: Nodes,
    /// Empty, except during a change.
    outgoing: Nodes,
}

impl Voters {
    /// Returns a configuration with one or two groups of voters. The second one may be empty.
    pub fn new(voters: impl IntoIterator<Item = NodeId>, outgoing: impl IntoIterator<Item = NodeId>) -> Voters {
        Voters { voters: voters.into_iter().collect(), outgoing: outgoing.into_iter().collect() }
    }

    pub(crate) fn include(&self, node: NodeId) -> bool {
        self.voters.contains(node) || self.outgoing.contains(node)
    }

    /// Whether these voters may replace `previous`: at most one voter changes, or a change of several voters begins or
    /// ends.
    pub(crate) fn may_replace(&self, previous: &Voters) -> bool {
        if !previous.outgoing.is_empty() {
            return self.voters == previous.voters && self.outgoing.is_empty();
        }
        let changed = Nodes(self.voters.0 ^ previous.voters.0);
        self.outgoing == previous.voters || self.outgoing.is_empty() && changed.len() <= 1
    }

    /// Returns a group without a majority in `nodes`.
    #[inline]
    pub(crate) fn without_majority(&self, nodes: Nodes) -> Option<Nodes> {
        let is_without_majority = |group: &Nodes| !group.is_empty() && group.common(nodes).len() < group.majority();
        [self.voters, self.outgoing].into_iter().find(is_without_majority)
    }
}

impl Nodes {
    /// A set with one node.
    ///
    /// # Panics
    /// If the node's number is above 64.
    #[inline]
    pub(crate) fn only(node: NodeId) -> Nodes {
        assert!(node.number() <= 64, "expected a node from n1 to n64, received {node}");
        Nodes(1 << (node.number() - 1))
    }

    pub(crate) fn insert(&mut self, node: NodeId) {
        self.0 |= Nodes::only(node).0;
    }

    pub(crate) fn remove(&mut self, node: NodeId) {
        self.0 &= !Nodes::only(node).0;
    }

    pub(crate) fn contains(self, node: NodeId) -> bool {
        self.0 & Nodes::only(node).0 != 0
    }

    pub(crate) fn common(self, other: Nodes) -> Nodes {
        Nodes(self.0 & other.0)
    }

    pub(crate) fn len(self) -> u32 {
        self.0.count_ones()
    }

    pub(crate) fn majority(self) -> u32 {
        self.len() / 2 + 1
    }

    pub(crate) fn is_empty(self) -> bool {
        self.0 == 0
    }

    pub(crate) fn iter(self) -> impl Iterator<Item = NodeId> {
        let rests = std::iter::successors(Some(self.0), |rest| Some(rest & rest.wrapping_sub(1)));
        rests.take_while(|rest| *rest != 0).map(|rest| NodeId::node(rest.trailing_zeros() as u16 + 1))
    }
}

impl FromIterator<NodeId> for Nodes {
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> Nodes {
        nodes.into_iter().fold(Nodes::default(), |mut set, node| {
            set.insert(node);
            set
        })
    }
}

impl fmt::Debug for Nodes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

/// Writes the text for a trace, such as `[n1, n2]`.
impl fmt::Debug for Voters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.voters)?;
        if self.outgoing.is_empty() { Ok(()) } else { write!(f, " together with the outgoing {:?}", self.outgoing) }
    }
}
