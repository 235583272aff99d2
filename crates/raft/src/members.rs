//! The members of a cluster.

use std::collections::BTreeSet;
use std::iter;

use crate::digest::Digest;
use crate::error::ConfigError;
use crate::id::{Index, NodeId};
use crate::quorum;

/// The members of a cluster: voters, and learners, which get the log but do not vote.
///
/// During a change of several voters, a majority of the previous voters has to agree too (dissertation §4.3). Without
/// this rule, a change from n1 to n2 and n3 could have two leaders: n1 elects itself, and n2 and n3 elect n2.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Members {
    voters: Vec<NodeId>,
    outgoing: Vec<NodeId>,
    learners: Vec<NodeId>,
}

impl Members {
    /// Creates a list of members, in any order.
    ///
    /// # Errors
    ///
    /// There is no voter, or a node is listed twice.
    pub fn new(voters: Vec<NodeId>, learners: Vec<NodeId>) -> Result<Self, ConfigError> {
        if voters.is_empty() {
            return Err(ConfigError::NoVoters);
        }
        let all = sorted(voters.iter().chain(&learners).copied().collect())?;
        let (learners, voters) = all.into_iter().partition(|node| learners.contains(node));
        Ok(Self { voters, outgoing: Vec::new(), learners })
    }

    /// Adds the previous voters of a change. A host needs this whenever it decodes members: in entries and snapshots,
    /// from its disk or from the network.
    ///
    /// # Errors
    ///
    /// A node is listed twice.
    pub fn with_outgoing(self, outgoing: Vec<NodeId>) -> Result<Self, ConfigError> {
        Ok(Self { outgoing: sorted(outgoing)?, ..self })
    }

    /// Returns the voters, in order of id.
    #[must_use]
    pub fn voters(&self) -> &[NodeId] {
        &self.voters
    }

    /// Returns the previous voters during a change of several voters, in order of id. Otherwise the list is empty.
    #[must_use]
    pub fn outgoing(&self) -> &[NodeId] {
        &self.outgoing
    }

    /// Returns the learners, in order of id.
    #[must_use]
    pub fn learners(&self) -> &[NodeId] {
        &self.learners
    }

    /// Returns the next step towards `target`: new voters become learners first. Pass each result to
    /// [`Input::Change`](crate::Input::Change), until an entry with `target` is applied.
    #[must_use]
    pub fn step_towards(&self, target: &Self) -> Self {
        let is_new = |node: &&NodeId| !self.voters.contains(node) && !self.learners.contains(node);
        let new: Vec<NodeId> = target.voters.iter().filter(is_new).copied().collect();
        if new.is_empty() {
            return target.settled();
        }
        let mut learners = [self.learners.as_slice(), &new].concat();
        learners.sort_unstable();
        Self { voters: self.voters.clone(), outgoing: Vec::new(), learners }
    }

    /// Returns the first state of a change to other members. A change of one voter needs no intermediate state, because
    /// each old majority shares a node with each new one.
    pub(crate) fn change_to(&self, next: &Self) -> Self {
        let [old, new] = [self, next].map(|members| members.voters.iter().copied().collect::<BTreeSet<NodeId>>());
        let is_simple = old.symmetric_difference(&new).count() <= 1;
        let outgoing = if is_simple { Vec::new() } else { self.voters.clone() };
        Self { outgoing, ..next.clone() }
    }

    /// Returns the members after a change.
    pub(crate) fn settled(&self) -> Self {
        Self { outgoing: Vec::new(), ..self.clone() }
    }

    pub(crate) fn is_settled(&self) -> bool {
        self.outgoing.is_empty()
    }

    /// Whether the node is a voter, now or until the end of a change.
    pub(crate) fn has_vote(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.outgoing.contains(&node)
    }

    /// Returns the nodes with a vote, except one, in order of id.
    pub(crate) fn voters_except(&self, node: NodeId) -> BTreeSet<NodeId> {
        self.groups().flatten().copied().filter(|voter| *voter != node).collect()
    }

    /// Returns all nodes that need the log, except one, in order of id.
    pub(crate) fn all_except(&self, node: NodeId) -> BTreeSet<NodeId> {
        let learners = self.learners.iter().copied().filter(|learner| *learner != node);
        self.voters_except(node).into_iter().chain(learners).collect()
    }

    /// Whether these nodes can decide for the cluster.
    pub(crate) fn is_quorum(&self, nodes: &BTreeSet<NodeId>) -> bool {
        self.groups().all(|voters| quorum::is_elected(voters, nodes))
    }

    /// Returns the highest index reached by a quorum.
    pub(crate) fn committed_index(&self, matched: impl Fn(NodeId) -> Index) -> Index {
        let reached = |voters: &[NodeId]| quorum::committed_index(voters.iter().map(|voter| matched(*voter)));
        self.groups().map(reached).min().expect("invariant: there are voters")
    }

    pub(crate) fn digest(&self, digest: &mut Digest) {
        let Self { voters, outgoing, learners } = self;
        for nodes in [voters, outgoing, learners] {
            digest.count(nodes.len());
            nodes.iter().for_each(|node| digest.word(node.0));
        }
    }

    /// Returns the groups of voters. Each of them has to agree.
    fn groups(&self) -> impl Iterator<Item = &[NodeId]> {
        iter::once(&*self.voters).chain((!self.is_settled()).then_some(&*self.outgoing))
    }
}

/// Sorts a list of different nodes.
fn sorted(mut nodes: Vec<NodeId>) -> Result<Vec<NodeId>, ConfigError> {
    nodes.sort_unstable();
    match nodes.windows(2).find(|pair| pair[0] == pair[1]) {
        Some(pair) => Err(ConfigError::DuplicateMember { node: pair[0] }),
        None => Ok(nodes),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(ids: &[u64]) -> Vec<NodeId> {
        ids.iter().copied().map(NodeId).collect()
    }

    fn members(voters: &[u64], outgoing: &[u64], learners: &[u64]) -> Members {
        let members = Members::new(nodes(voters), nodes(learners)).expect("valid members");
        members.with_outgoing(nodes(outgoing)).expect("different nodes")
    }

    #[test]
    fn lists_without_voters_and_repeated_nodes_are_refused() {
        let create = |voters, learners| Members::new(nodes(voters), nodes(learners)).err();
        assert_eq!(create(&[], &[1]), Some(ConfigError::NoVoters));
        assert_eq!(create(&[2, 1, 2], &[]), Some(ConfigError::DuplicateMember { node: NodeId(2) }));
        assert_eq!(create(&[1, 2], &[3, 1]), Some(ConfigError::DuplicateMember { node: NodeId(1) }));
        assert_eq!(create(&[3, 1], &[2]), None);
    }

    #[test]
    fn only_a_change_of_several_voters_needs_both_majorities() {
        let old = members(&[1, 2, 3], &[], &[4]);
        let table = [
            (members(&[1, 2, 3, 4], &[], &[]), &[][..]),
            (members(&[1, 2], &[], &[3]), &[]),
            (members(&[1, 2, 3], &[], &[5, 6]), &[]),
            (members(&[1, 2, 4], &[], &[]), &[1, 2, 3]),
            (members(&[1], &[], &[]), &[1, 2, 3]),
        ];
        for (next, outgoing) in table {
            let first = old.change_to(&next);
            assert_eq!(first.outgoing(), nodes(outgoing), "{next:?}");
            assert_eq!(first.settled(), next);
        }
    }

    #[test]
    fn new_voters_are_learners_first() {
        let (now, target) = (members(&[1, 2], &[], &[4]), members(&[2, 3], &[], &[]));
        let first = now.step_towards(&target);
        assert_eq!(first, members(&[1, 2], &[], &[3, 4]));
        assert_eq!(first.step_towards(&target), target);
    }

    /// Tries all pairs of groups of up to three voters among five nodes, with all sets of nodes that agree.
    #[test]
    fn quorum_of_a_change_is_a_majority_of_each_group() {
        let subset = |bits: u32| (1..=5).filter(|id| bits >> (id - 1) & 1 == 1).collect::<Vec<u64>>();
        let groups: Vec<Vec<u64>> = (1..32).map(subset).filter(|group| group.len() <= 3).collect();
        for (voters, outgoing) in groups.iter().flat_map(|a| groups.iter().map(move |b| (a, b))) {
            let joint = members(voters, outgoing, &[]);
            for agreeing in (0..32).map(subset) {
                let has_majority =
                    |group: &[u64]| 2 * group.iter().filter(|voter| agreeing.contains(voter)).count() > group.len();
                let expected = has_majority(voters) && has_majority(outgoing);
                assert_eq!(
                    joint.is_quorum(&nodes(&agreeing).into_iter().collect()),
                    expected,
                    "{joint:?} {agreeing:?}"
                );
                let matched = |node: NodeId| Index(u64::from(agreeing.contains(&node.0)));
                assert_eq!(joint.committed_index(matched), Index(u64::from(expected)), "{joint:?} {agreeing:?}");
            }
        }
    }

    #[test]
    fn both_groups_of_voters_have_to_agree() {
        let joint = members(&[3, 4, 5], &[1, 2, 3], &[6]);
        let is_quorum = |ids| joint.is_quorum(&nodes(ids).into_iter().collect());
        assert!(is_quorum(&[2, 3, 4]) && is_quorum(&[1, 2, 4, 5]));
        assert!(!is_quorum(&[3, 4, 5]) && !is_quorum(&[1, 2, 3]) && !is_quorum(&[3, 4, 6]));

        let committed = |matched: [u64; 5]| joint.committed_index(|node| Index(matched[node.0 as usize - 1])).0;
        assert_eq!(committed([9, 9, 9, 0, 0]), 0);
        assert_eq!(committed([0, 7, 9, 8, 0]), 7);
        assert_eq!(joint.all_except(NodeId(3)).into_iter().collect::<Vec<NodeId>>(), nodes(&[1, 2, 4, 5, 6]));
    }
}
