//! The targets of the faults in a fresh seed.

use crate::case::parts::Target;
use crate::case::stream::Stream;
use crate::vocabulary::{NodeId, PPM};

/// Draws some of these processes, in a random order.
pub(super) fn members(stream: &mut Stream, ids: &[NodeId], count: usize) -> Vec<NodeId> {
    let mut members = ids.to_vec();
    stream.choose(&mut members, count);
    members.truncate(count);
    members
}

/// Draws the nodes of one rack: at least two, and a minority of the cluster.
pub(super) fn rack(stream: &mut Stream, nodes: &[NodeId]) -> Target {
    let minority = (nodes.len() as u64 - 1) / 2;
    let size = 2 + stream.below(minority - 1) as usize;
    Target::Nodes(sorted(members(stream, nodes, size)))
}

/// Draws one side of a partition: some nodes, but not all of several, and each client with an even chance.
pub(super) fn side(stream: &mut Stream, nodes: &[NodeId], clients: &[NodeId]) -> Target {
    let size = 1 + stream.below((nodes.len() as u64 - 1).max(1)) as usize;
    let mut side = members(stream, nodes, size);
    side.extend(clients.iter().filter(|_| stream.chance(PPM / 2)));
    Target::Nodes(sorted(side))
}

/// Draws a link between a node and another process.
pub(super) fn link(stream: &mut Stream, nodes: &[NodeId], clients: &[NodeId]) -> Target {
    let from = nodes[stream.below(nodes.len() as u64) as usize];
    let others: Vec<NodeId> = nodes.iter().chain(clients).copied().filter(|id| *id != from).collect();
    Target::Link { from, to: others[stream.below(others.len() as u64) as usize] }
}

/// Draws two groups of nodes. At least one more node reaches both, so there must be three nodes or more.
pub(super) fn between(stream: &mut Stream, nodes: &[NodeId]) -> Target {
    let mut members = nodes.to_vec();
    let parted_max = nodes.len() as u64 - 1;
    let first = 1 + stream.below(parted_max - 1) as usize;
    let second = 1 + stream.below(parted_max - first as u64) as usize;
    stream.choose(&mut members, first + second);
    let (one, other) = members[..first + second].split_at_mut(first);
    one.sort_unstable();
    other.sort_unstable();
    Target::Between { one: one.to_vec(), other: other.to_vec() }
}

/// Draws a partition that isolates the first node, or else divides the nodes into a minority and a majority. Each client is on either side.
pub(super) fn split(stream: &mut Stream, nodes: &[NodeId], clients: &[NodeId]) -> Target {
    let count = if stream.chance(PPM / 2) { 1 } else { (nodes.len() / 2).max(1) };
    // A partition in one direction mutes the named side, so either side must get its turn.
    let (few, others) = nodes.split_at(count);
    let mut side = if stream.chance(PPM / 4) && !others.is_empty() { others } else { few }.to_vec();
    // Only clients on both sides can see a split brain.
    let (all, is_divided) = (clients.len() as u64, clients.len() > 1 && stream.chance(PPM / 4 * 3));
    let joining = stream.between(&if is_divided { 1..=all - 1 } else { 0..=all });
    side.extend(members(stream, clients, joining as usize));
    // A single node must lose at least one client.
    side.truncate((nodes.len() + clients.len() - 1).max(1));
    Target::Nodes(sorted(side))
}

/// Draws two halves, and one node that still reaches both. Each client is in either half, or reaches both too.
pub(super) fn bridge(stream: &mut Stream, nodes: &[NodeId], clients: &[NodeId]) -> Target {
    let mut one = members(stream, nodes, nodes.len() - 1);
    let mut other = one.split_off(one.len() / 2);
    for client in clients {
        match stream.below(3) {
            0 => one.push(*client),
            1 => other.push(*client),
            _ => {}
        }
    }
    Target::Between { one: sorted(one), other: sorted(other) }
}

/// Draws a ring of four or more nodes, in which each one reaches only its neighbours. So each node sees a majority, and no two see the
/// same one.
pub(super) fn majorities(stream: &mut Stream, nodes: &[NodeId]) -> Vec<Target> {
    let (circle, count) = (members(stream, nodes, nodes.len()), nodes.len());
    let reach = (count / 2).div_ceil(2);
    let cut = |(position, id): (usize, &NodeId)| {
        let far = circle.get(position + reach + 1..count.min(count + position - reach))?;
        (!far.is_empty()).then(|| Target::Between { one: vec![*id], other: sorted(far.to_vec()) })
    };
    circle.iter().enumerate().filter_map(cut).collect()
}

fn sorted(mut ids: Vec<NodeId>) -> Vec<NodeId> {
    ids.sort_unstable();
    ids
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::vocabulary::Hex;

    #[test]
    fn each_node_of_a_ring_sees_a_majority_of_its_own() {
        for count in 4..=12 {
            let nodes: Vec<NodeId> = (1..=count).map(NodeId::node).collect();
            let cuts = majorities(&mut Stream::new(Hex(1), "", ""), &nodes);
            let parts = |from, to| {
                cuts.iter().any(
                    |cut| matches!(cut, Target::Between { one, other } if one.contains(from) && other.contains(to)),
                )
            };
            let view = |own| nodes.iter().filter(|peer| !parts(own, *peer) && !parts(*peer, own)).collect();
            let views: BTreeSet<Vec<&NodeId>> = nodes.iter().map(view).collect();
            assert_eq!(views.len(), nodes.len());
            assert!(views.iter().all(|view| view.len() > nodes.len() / 2), "{views:?}");
        }
    }
}
