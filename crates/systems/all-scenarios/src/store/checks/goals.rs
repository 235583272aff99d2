//! Coverage goals that no single node can see.

use std::collections::{BTreeMap, BTreeSet};

use sim::{BrokenProperty, Checks, Event, Observed, PlanEvent, ProcessEvent};
use store::{GroupId, NodeId, Notice, Placement, Roster};

use super::cluster::{Cluster, Group};
use crate::store::node::store_id;
use crate::store::{Noticed, Sharded};

pub(in crate::store) const GOALS: [&str; 8] = [
    "leader_crashed_in_move",
    "zone_lost_in_split",
    "zone_lost_for_good",
    "node_replaced_for_good",
    "removed_node_replaced",
    "joined_node_votes",
    "directory_moved",
    "range_returned_to_node",
];

#[derive(Clone, Debug, Default)]
pub(super) struct Goals {
    cluster: Cluster,
    /// The nodes that the heal has left out.
    lost: BTreeSet<NodeId>,
    reached: BTreeMap<&'static str, u64>,
}

impl Checks<Sharded> for Goals {
    fn observe(&mut self, observed: &Observed<'_, Sharded>, _: &mut Vec<BrokenProperty>) {
        match observed.what {
            Event::Fact(Noticed(Notice::Reconfigured(group, roster))) => self.reconfigured(*group, roster),
            Event::Fact(Noticed(Notice::Placed(placement))) => self.placed(placement),
            Event::Process(ProcessEvent::Died(_)) => self.died(store_id(observed.node)),
            Event::Plan(PlanEvent::Healed { core }) => self.healed(core),
            _ => {}
        }
        self.cluster.observe(observed);
    }

    fn reached(&self, goals: &mut BTreeMap<&'static str, u64>) {
        goals.extend(&self.reached);
    }
}

impl Goals {
    fn reconfigured(&mut self, group: GroupId, roster: &Roster) {
        let (Some(old), Some(placement)) = (self.cluster.before(group, roster), self.cluster.placement()) else {
            return;
        };
        let outgoing = || {
            old.roster.voters().map(|voter| voter.node).filter(|node| roster.voters().all(|voter| voter.node != *node))
        };
        let has_joined = |node| self.cluster.placements.get(&1).is_some_and(|first| !first.members.contains_key(&node));
        let goals = [
            ("node_replaced_for_good", outgoing().any(|node| self.lost.contains(&node))),
            ("removed_node_replaced", outgoing().any(|node| placement.is_removed(node))),
            ("joined_node_votes", roster.voters().any(|voter| has_joined(voter.node))),
            ("directory_moved", group == GroupId::Directory && outgoing().count() > 0),
            ("range_returned_to_node", old.removed.iter().any(|replica| roster.on(replica.node).is_some())),
        ];
        self.count(goals);
    }

    /// Looks for a working group that is one promotion away from a target without a running majority.
    fn placed(&mut self, placement: &Placement) {
        let Cluster { placements, groups, running, .. } = &self.cluster;
        if placements.contains_key(&placement.epoch.number) {
            return;
        }
        let works = |nodes: &[NodeId]| 2 * nodes.iter().filter(|node| running.contains(node)).count() > nodes.len();
        let mut doomed = placement.groups.iter().filter(|(_, it)| !it.target.is_empty() && !works(&it.target));
        let is_at_risk = doomed.any(|(group, assignment)| {
            groups.get(group).is_some_and(|Group { roster, loaded, .. }| {
                let has_copy = |node: &NodeId| roster.on(*node).is_some_and(|replica| loaded.contains(&replica));
                let voters: Vec<NodeId> = roster.voters().map(|voter| voter.node).collect();
                works(&voters) && assignment.target.iter().all(has_copy)
            })
        });
        self.count([("target_with_dead_majority", is_at_risk)]);
    }

    fn died(&mut self, node: NodeId) {
        let ranges = || self.cluster.groups.range(GroupId::Range(0)..).map(|(_, group)| group);
        let led_move =
            ranges().any(|group| group.roster.is_moving() && group.leaders.values().next_back() == Some(&node));
        let is_splitting = ranges().any(|group| group.donor.is_some() && group.roster.on(node).is_some());
        let ends_zone = self.is_whole_zone(node, |other| other == node || !self.cluster.running.contains(&other));
        self.count([("leader_crashed_in_move", led_move), ("zone_lost_in_split", is_splitting && ends_zone)]);
    }

    fn healed(&mut self, core: &[sim::NodeId]) {
        let members = self.cluster.placement().into_iter().flat_map(|placement| placement.members.keys().copied());
        self.lost = members.filter(|node| !core.contains(&sim::NodeId::node(node.0))).collect();
        let is_zone = self.lost.iter().any(|node| self.is_whole_zone(*node, |other| self.lost.contains(&other)));
        self.count([("zone_lost_for_good", is_zone)]);
    }

    /// Whether the zone of a node has several members, and all of them meet a condition.
    fn is_whole_zone(&self, node: NodeId, condition: impl Fn(NodeId) -> bool) -> bool {
        let Some(placement) = self.cluster.placement() else { return false };
        let zone = |node| placement.members.get(&node).map(|member| &member.profile.zone);
        let members = || placement.members.keys().copied().filter(|other| zone(*other) == zone(node));
        members().count() > 1 && members().all(condition)
    }

    fn count(&mut self, goals: impl IntoIterator<Item = (&'static str, bool)>) {
        for (goal, _) in goals.into_iter().filter(|(_, is_reached)| *is_reached) {
            *self.reached.entry(goal).or_default() += 1;
        }
    }
}
