//! The nodes' part of the property `recovery`.

use sim::{NodeCondition, NodeId, RecoveryGap, Shortfall, UnrecoveredNode};

use super::startup::StartupProgress;

impl StartupProgress {
    /// Returns one of these healed nodes that is not ready, or has not recovered for good.
    pub fn unrecovered<'a>(&self, mut healed: impl Iterator<Item = &'a NodeId> + Clone) -> Option<NodeId> {
        let is_unstable = |id: &&NodeId| self.nodes.get(id).is_some_and(|node| node.history.unstable.is_some());
        self.unready(healed.clone()).or_else(|| healed.find(is_unstable).copied())
    }

    /// Says why these healed nodes have not recovered. One that keeps exiting comes first, because the others may only wait for it.
    pub fn shortfall<'a>(&self, mut healed: impl Iterator<Item = &'a NodeId> + Clone) -> Option<Shortfall> {
        let first = self.unrecovered(healed.clone())?;
        let keeps_exiting = |id: &NodeId| {
            self.unrecovered([id].into_iter()).is_some()
                && self.nodes.get(id).is_some_and(|node| node.history.has_exited())
        };
        let culprit = healed.find(|id| keeps_exiting(id) && !keeps_exiting(&first));
        let failed = self.describe(*culprit.unwrap_or(&first));
        let history = self.nodes.get(&failed.node).map(|node| &node.history);
        Some(Shortfall {
            failed,
            waiting: culprit.map(|_| self.describe(first)),
            gap: history.map_or(RecoveryGap::Readiness, |history| history.gap()),
            last_exit: history.and_then(|history| history.exited_at),
        })
    }

    /// Says why a node is not ready, or has not recovered.
    pub fn missing(&self, id: NodeId) -> String {
        self.describe(id).to_string()
    }

    /// Names a node whose thread is in a spin loop.
    pub fn spinning(&self) -> Option<Shortfall> {
        let (id, place) = self.nodes.iter().find_map(|(id, node)| Some((id, node.history.spins_in.as_ref()?)))?;
        let failed = UnrecoveredNode { node: *id, condition: NodeCondition::SpinLoop(place.clone()) };
        Some(Shortfall { failed, waiting: None, gap: RecoveryGap::Progress, last_exit: None })
    }

    fn describe(&self, id: NodeId) -> UnrecoveredNode {
        let node = self.nodes.get(&id);
        let condition =
            node.and_then(|node| node.history.condition().or(node.missing.clone().map(NodeCondition::NotReady)));
        UnrecoveredNode { node: id, condition: condition.unwrap_or(NodeCondition::NotBooted) }
    }
}
