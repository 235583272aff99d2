//! After the heal, all groups reach their targets.

use std::collections::BTreeSet;

use sim::{Event, Liveness, Observed, PlanEvent};
use store::{GroupId, MemberState, NodeId, Notice, Placement};

use super::cluster::{Cluster, Group};
use super::listed;
use crate::store::node::store_id;
use crate::store::{Noticed, Sharded};

/// The placement knows the living and the dead nodes. No split or move is under way. Each healed node has a copy of
/// exactly the groups in which it votes.
#[derive(Clone, Debug, Default)]
pub(super) struct Repaired {
    cluster: Cluster,
    healed: Vec<NodeId>,
    copies: BTreeSet<(NodeId, GroupId)>,
}

impl Liveness<Sharded> for Repaired {
    fn observe(&mut self, observed: &Observed<'_, Sharded>) {
        self.cluster.observe(observed);
        match observed.what {
            Event::Plan(PlanEvent::Healed { core }) => self.healed = core.iter().copied().map(store_id).collect(),
            Event::Fact(Noticed(Notice::Loaded(group, replica))) => _ = self.copies.insert((replica.node, *group)),
            Event::Fact(Noticed(Notice::Dropped(group, replica))) => _ = self.copies.remove(&(replica.node, *group)),
            _ if observed.is_boot() && !observed.node.is_client() => {
                self.copies.retain(|(node, _)| *node != store_id(observed.node))
            }
            _ => {}
        }
    }

    fn met(&self) -> bool {
        self.defect().is_none()
    }

    fn missing(&self) -> String {
        self.defect().unwrap_or_default()
    }
}

impl Repaired {
    fn defect(&self) -> Option<String> {
        let Some(placement) = self.cluster.placement() else { return Some("no node started".into()) };
        let is_absent =
            |node: &&NodeId| placement.members.get(node).is_none_or(|member| member.state == MemberState::Silent);
        if let Some(node) = self.healed.iter().find(is_absent) {
            return Some(format!("{node} was not admitted"));
        }
        if let Some((node, _)) = placement.active().find(|(node, _)| !self.cluster.running.contains(node)) {
            return Some(format!("the loss of {node} was not detected"));
        }
        self.cluster.groups.iter().find_map(|(id, group)| self.group_defect(*id, group, placement))
    }

    fn group_defect(&self, id: GroupId, Group { roster, donor, .. }: &Group, placement: &Placement) -> Option<String> {
        let Some(assignment) = placement.groups.get(&id).filter(|_| donor.is_none()) else {
            return Some(format!("the split of {id} did not end"));
        };
        if roster.is_moving() || assignment.target.iter().any(|node| roster.on(*node).is_none()) {
            return Some(format!("{id} did not move from {roster} to {}", listed(assignment.target.clone())));
        }
        self.healed.iter().find_map(|node| match (roster.on(*node), self.copies.contains(&(*node, id))) {
            (Some(_), false) => Some(format!("{node} got no copy of {id}")),
            (None, true) => Some(format!("{node} did not drop {id}")),
            _ => None,
        })
    }
}
