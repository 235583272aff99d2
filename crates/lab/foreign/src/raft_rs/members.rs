//! Changes of the members. The crate adopts them when it applies their entry.

use oracle::consensus::Voters;
use protobuf::Message as _;
use raft::eraftpb::{
    ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState, Entry, EntryType,
};
use sim::{Io, NodeId, sample};

use super::message::Protocol;

/// The fewest voters. With two, the crate can lose its quorum for good: the leader applies its own removal and stops,
/// while the other voter does not know yet that it decides alone.
const VOTERS_MIN: usize = 3;

/// Returns the change in an entry.
pub(crate) fn change_of(entry: &Entry) -> Option<ConfChangeV2> {
    let is_change = entry.get_entry_type() == EntryType::EntryConfChangeV2;
    is_change.then(|| ConfChangeV2::parse_from_bytes(&entry.data).expect("only operators propose changes"))
}

/// Returns the members after a change. It does not ask the crate, so that checkers can compare both results.
pub(crate) fn after(mut members: ConfState, change: &ConfChangeV2) -> ConfState {
    members.voters_outgoing = if change.enter_joint().is_some() { members.voters.clone() } else { Vec::new() };
    members.learners.append(&mut members.learners_next);
    for step in &change.changes {
        let node = step.node_id;
        members.voters.retain(|voter| *voter != node);
        members.learners.retain(|learner| *learner != node);
        match step.get_change_type() {
            ConfChangeType::AddNode => members.voters.push(node),
            ConfChangeType::AddLearnerNode if members.voters_outgoing.contains(&node) => {
                members.learners_next.push(node)
            }
            ConfChangeType::AddLearnerNode => members.learners.push(node),
            ConfChangeType::RemoveNode => {}
        }
    }
    members
}

/// Returns the next change that an operator asks of the leader. After the faults, all nodes become voters.
pub(crate) fn next_change(members: &ConfState, io: &mut Io<'_, Protocol>) -> Option<ConfChangeV2> {
    if !members.voters_outgoing.is_empty() {
        // An empty change ends the joint state.
        return Some(ConfChangeV2::default());
    }
    let mut change = ConfChangeV2::default();
    for node_id in io.nodes().iter().map(|node| u64::from(node.number())).collect::<Vec<_>>() {
        let change_type = match if io.is_healed() { 0 } else { sample::below(io.draw("member"), 8) } {
            0..4 if !members.voters.contains(&node_id) => ConfChangeType::AddNode,
            4 => ConfChangeType::AddLearnerNode,
            5 => ConfChangeType::RemoveNode,
            _ => continue,
        };
        change.changes.push(ConfChangeSingle { change_type, node_id, ..ConfChangeSingle::default() });
    }
    if change.changes.len() > 1 {
        change.set_transition(ConfChangeTransition::Explicit);
    }
    (!change.changes.is_empty() && after(members.clone(), &change).voters.len() >= VOTERS_MIN).then_some(change)
}

pub(crate) fn voters_of(members: &ConfState) -> Voters {
    let node = |id: &u64| NodeId::node(u16::try_from(*id).expect("the cluster's own names"));
    Voters::new(members.voters.iter().map(node), members.voters_outgoing.iter().map(node))
}
