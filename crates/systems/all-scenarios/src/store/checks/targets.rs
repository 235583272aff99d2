//! The laws of the ring hold for the targets of groups, and groups move only to their targets.

use std::collections::BTreeSet;

use store::{GroupId, NodeId, Notice, Placement, Roster};

use super::cluster::Cluster;
use super::{Verdict, demand, listed};

/// Each target has the full number of active nodes, in as many zones as possible.
pub(super) fn distinct_zones(cluster: &Cluster, _: NodeId, notice: &Notice) -> Verdict {
    let new = new_placement(cluster, notice)?;
    let node_count = new.replication_factor;
    let zones: BTreeSet<&String> = new.active().map(|(_, member)| &member.profile.zone).collect();
    let zone_count = zones.len().min(node_count);
    Some(new.groups.iter().try_for_each(|(group, assignment)| {
        let chosen = || {
            new.active().filter(|(node, _)| assignment.target.contains(node)).map(|(_, member)| &member.profile.zone)
        };
        if chosen().count() == node_count && chosen().collect::<BTreeSet<_>>().len() == zone_count {
            return Ok(());
        }
        let target = listed(assignment.target.clone());
        Err(format!("{group} has the target {target}: expected {node_count} active nodes in {zone_count} zones"))
    }))
}

/// A target changes by at most one node for each of its nodes that has joined or left the ring.
pub(super) fn bounded_movement(cluster: &Cluster, _: NodeId, notice: &Notice) -> Verdict {
    let new = new_placement(cluster, notice)?;
    let old = cluster.placements.get(&(new.epoch.number - 1)).filter(|old| has_targets(old))?;
    let [was_active, is_active] =
        [old, new].map(|placement| placement.active().map(|(node, _)| node).collect::<BTreeSet<_>>());
    Some(old.groups.iter().try_for_each(|(group, assignment)| {
        let (from, to) =
            (&assignment.target, &new.groups.get(group).ok_or_else(|| format!("{group} is missing"))?.target);
        let causes =
            was_active.symmetric_difference(&is_active).filter(|node| from.contains(node) || to.contains(node)).count();
        if to.iter().filter(|node| !from.contains(node)).count() <= causes {
            return Ok(());
        }
        Err(format!(
            "{group} moves from {} to {}: expected at most {causes} new nodes",
            listed(from.clone()),
            listed(to.clone())
        ))
    }))
}

/// The voters of a group are always one of its targets.
pub(super) fn moves_to_target(cluster: &Cluster, _: NodeId, notice: &Notice) -> Verdict {
    let Notice::Reconfigured(group, roster) = notice else { return None };
    cluster.before(*group, roster).filter(|old| old.roster.voters().ne(roster.voters()))?;
    demand(first_epoch(cluster, *group, roster).is_some(), || "no placement has these voters as its target".into())
}

/// A node that was dead before a target was chosen gets no vote by the move to it.
pub(super) fn live_voters(cluster: &Cluster, _: NodeId, notice: &Notice) -> Verdict {
    let Notice::Reconfigured(group, roster) = notice else { return None };
    let old = cluster.before(*group, roster).filter(|old| old.roster.voters().ne(roster.voters()))?;
    let epoch = first_epoch(cluster, *group, roster)?;
    let new = roster.voters().filter(|voter| old.roster.voters().all(|known| known != *voter)).map(|voter| voter.node);
    let mut down = new.filter(|node| !cluster.running.contains(node));
    let dead = down.find(|node| cluster.last_alive.get(node).is_none_or(|alive| *alive < epoch));
    Some(dead.map_or(Ok(()), |node| Err(format!("the new voter {node} died before epoch {epoch} chose this target"))))
}

/// Returns the first epoch in which these voters were the target of the group.
fn first_epoch(cluster: &Cluster, group: GroupId, roster: &Roster) -> Option<u64> {
    let voters: BTreeSet<NodeId> = roster.voters().map(|voter| voter.node).collect();
    cluster.placements.iter().find_map(|(epoch, placement)| {
        let target = &placement.groups.get(&group)?.target;
        (target.len() == voters.len() && target.iter().all(|node| voters.contains(node))).then_some(*epoch)
    })
}

fn new_placement<'a>(cluster: &Cluster, notice: &'a Notice) -> Option<&'a Placement> {
    let Notice::Placed(placement) = notice else { return None };
    (!cluster.placements.contains_key(&placement.epoch.number) && has_targets(placement)).then_some(placement)
}

fn has_targets(placement: &Placement) -> bool {
    placement.epoch.number > 0 && placement.active().count() >= placement.replication_factor
}
