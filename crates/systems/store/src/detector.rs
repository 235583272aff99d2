//! Finds silent nodes. Only the leader of the directory does this, and each leader begins anew.
//!
//! A missing hello may mean no more than one broken link. So the leader first probes a suspect through other nodes, as in SWIM (Das,
//! Gupta and Motivala, DSN 2002).

use std::collections::BTreeMap;

use crate::id::NodeId;
use crate::placement::Placement;

/// The nodes that relay a probe for one suspect in one tick.
const RELAY_COUNT: usize = 3;

/// The ticks since the last sign of life of each node.
#[derive(Debug, Default)]
pub(crate) struct Detector(BTreeMap<NodeId, u64>);

/// The judgement on a node that has not been heard for a while.
pub(crate) enum Verdict {
    /// It has been silent for half of `silence_ticks`. These nodes should probe it.
    Suspect(Vec<NodeId>),
    Silent,
}

impl Detector {
    pub(crate) fn hear(&mut self, node: NodeId) {
        self.0.remove(&node);
    }

    /// Lets a tick pass on the leader. Returns the active members that are suspect or silent.
    pub(crate) fn tick(&mut self, leader: NodeId, placement: &Placement, silence_ticks: u64) -> Vec<(NodeId, Verdict)> {
        let mut missed = Vec::new();
        for (node, _) in placement.active() {
            let age_ticks = self.0.entry(node).or_default();
            *age_ticks += 1;
            if *age_ticks > silence_ticks {
                missed.push((node, Verdict::Silent));
            } else if *age_ticks > silence_ticks / 2 {
                let others = placement.active().map(|(other, _)| other).filter(|other| ![leader, node].contains(other));
                missed.push((node, Verdict::Suspect(relays(others.collect(), *age_ticks))));
            }
        }
        missed
    }
}

/// The nodes take turns, because the first ones may be dead too.
fn relays(mut nodes: Vec<NodeId>, turn: u64) -> Vec<NodeId> {
    let first = (turn * RELAY_COUNT as u64).checked_rem(nodes.len() as u64).unwrap_or(0);
    nodes.rotate_left(first as usize);
    nodes.truncate(RELAY_COUNT);
    nodes
}
