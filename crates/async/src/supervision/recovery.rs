//! The nodes' part of the property `recovery`.

use campaign::internal::ALSO;
use sim::NodeId;

use super::startup::Startup;

impl Startup {
    /// Returns one of these healed nodes that is not ready, or has not recovered for good.
    pub(crate) fn unrecovered<'a>(&self, mut healed: impl Iterator<Item = &'a NodeId> + Clone) -> Option<NodeId> {
        let is_unstable = |id: &&NodeId| self.nodes.get(id).is_some_and(|node| node.history.unstable.is_some());
        self.unready(healed.clone()).or_else(|| healed.find(is_unstable).copied())
    }

    /// Says why these healed nodes have not recovered. One that keeps exiting comes first, because the others may only wait for it.
    pub(crate) fn shortfall<'a>(&self, mut healed: impl Iterator<Item = &'a NodeId> + Clone) -> Option<String> {
        let first = self.unrecovered(healed.clone())?;
        let keeps_exiting = |id: &NodeId| {
            self.unrecovered([id].into_iter()).is_some()
                && self.nodes.get(id).is_some_and(|node| node.history.has_exited())
        };
        Some(match healed.find(|id| keeps_exiting(id) && !keeps_exiting(&first)) {
            Some(culprit) => format!("{}{ALSO}{}", self.missing(*culprit), self.missing(first)),
            None => self.missing(first),
        })
    }

    /// Says why a node is not ready, or has not recovered.
    pub(crate) fn missing(&self, id: NodeId) -> String {
        let reason = self.nodes.get(&id).and_then(|node| node.history.shortfall().or_else(|| node.missing.clone()));
        format!("{id} {}", reason.as_deref().unwrap_or("did not boot"))
    }

    /// Names a node whose thread is in a spin loop.
    pub(crate) fn spinning(&self) -> Option<String> {
        let (id, place) = self.nodes.iter().find_map(|(id, node)| Some((id, node.history.spins_in.as_ref()?)))?;
        Some(format!("{id} did not leave its loop in {place}"))
    }
}
