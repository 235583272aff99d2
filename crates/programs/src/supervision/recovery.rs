//! The nodes' part of the property `recovery`.

use std::sync::Arc;

use campaign::internal::{ALSO, ErrorLog, Errors, Lack, Shortfall};
use sim::{NodeId, RunContext, RunState};

use super::startup::Startup;

/// Passes a [`Shortfall`] on to the campaign, because `Liveness::missing` can return only its sentence.
#[derive(Clone, Default)]
pub struct Diagnosis(RunState<Option<Arc<ErrorLog>>>);

impl Diagnosis {
    pub fn attach(&self, context: &RunContext) {
        *self.0.lock() = context.get::<ErrorLog>();
    }

    /// Records a shortfall, and returns its sentence.
    pub fn state(&self, found: Option<(Shortfall, String)>) -> Option<String> {
        let (shortfall, sentence) = found.unzip();
        self.with_errors(|errors| errors.shortfall = shortfall);
        sentence
    }

    pub fn with_errors(&self, change: impl FnOnce(&mut Errors)) {
        if let Some(log) = &*self.0.lock() {
            change(&mut log.lock());
        }
    }
}

impl Startup {
    /// Returns one of these healed nodes that is not ready, or has not recovered for good.
    pub fn unrecovered<'a>(&self, mut healed: impl Iterator<Item = &'a NodeId> + Clone) -> Option<NodeId> {
        let is_unstable = |id: &&NodeId| self.nodes.get(id).is_some_and(|node| node.history.unstable.is_some());
        self.unready(healed.clone()).or_else(|| healed.find(is_unstable).copied())
    }

    /// Says why these healed nodes have not recovered. One that keeps exiting comes first, because the others may only wait for it.
    pub fn shortfall<'a>(&self, mut healed: impl Iterator<Item = &'a NodeId> + Clone) -> Option<(Shortfall, String)> {
        let first = self.unrecovered(healed.clone())?;
        let keeps_exiting = |id: &NodeId| {
            self.unrecovered([id].into_iter()).is_some()
                && self.nodes.get(id).is_some_and(|node| node.history.has_exited())
        };
        let (node, sentence) = match healed.find(|id| keeps_exiting(id) && !keeps_exiting(&first)) {
            Some(culprit) => (*culprit, format!("{}{ALSO}{}", self.missing(*culprit), self.missing(first))),
            None => (first, self.missing(first)),
        };
        let history = self.nodes.get(&node).map(|node| &node.history);
        let reason = history.map_or(Lack::Readiness, |history| history.lack());
        Some((Shortfall { node, reason, last_exit: history.and_then(|history| history.exited_at) }, sentence))
    }

    /// Says why a node is not ready, or has not recovered.
    pub fn missing(&self, id: NodeId) -> String {
        let reason = self.nodes.get(&id).and_then(|node| node.history.shortfall().or_else(|| node.missing.clone()));
        format!("{id} {}", reason.as_deref().unwrap_or("did not boot"))
    }

    /// Names a node whose thread is in a spin loop.
    pub fn spinning(&self) -> Option<(Shortfall, String)> {
        let (id, place) = self.nodes.iter().find_map(|(id, node)| Some((id, node.history.spins_in.as_ref()?)))?;
        let shortfall = Shortfall { node: *id, reason: Lack::Progress, last_exit: None };
        Some((shortfall, format!("{id} did not leave its loop in {place}")))
    }
}
