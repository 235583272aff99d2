//! Finds silent nodes. Only the leader of the directory does this, and each leader begins anew.

use std::collections::BTreeMap;

use crate::id::NodeId;
use crate::placement::Placement;

/// The ticks since the last hello of each node.
#[derive(Debug, Default)]
pub(crate) struct Detector(BTreeMap<NodeId, u64>);

impl Detector {
    pub(crate) fn hear(&mut self, node: NodeId) {
        self.0.remove(&node);
    }

    /// Lets a tick pass. Returns the active members that have been silent for too long.
    pub(crate) fn tick(&mut self, placement: &Placement, silence_ticks: u64) -> Vec<NodeId> {
        let mut silent = Vec::new();
        for (node, _) in placement.active() {
            let age_ticks = self.0.entry(node).or_default();
            *age_ticks += 1;
            if *age_ticks > silence_ticks {
                silent.push(node);
            }
        }
        silent
    }
}
