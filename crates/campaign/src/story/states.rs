//! The states of the nodes at a violation.

use std::collections::{BTreeMap, BTreeSet};

use sim::{
    Claim, Epoch, Event, Finding, NodeId, NodeState, ProcessEvent, Record, SMALL_CLUSTER_MAX, Status, contrasted_states,
};

/// The number of characters shown of a state.
const STATE_WIDTH: usize = 400;

/// Follows the states of the nodes of a run.
#[derive(Default)]
pub(super) struct States {
    /// The last words about each node, such as `is Node { term: 1 }` or `leads epoch 1: log 12`.
    last: BTreeMap<NodeId, String>,
    down: BTreeSet<NodeId>,
}

impl States {
    /// Takes a state, before the records of its event. So a status replaces it.
    pub(super) fn add(&mut self, state: &NodeState) {
        self.last.insert(state.node, format!("is {}", state.text));
    }

    pub(super) fn observe(&mut self, record: &Record) {
        let Some(node) = record.node.filter(|node| !node.is_client()) else { return };
        match record.what {
            Event::Status(Status { ref text, epoch: Some(epoch) }) => {
                let place = match epoch {
                    Epoch::Leads(number) => format!("leads epoch {number}"),
                    Epoch::Follows(number) => format!("is in epoch {number}"),
                };
                self.last.insert(node, format!("{place}: {text}"));
            }
            Event::Status(_) => _ = self.last.insert(node, record.what.to_string()),
            Event::Process(ProcessEvent::Booted { .. }) => _ = self.down.remove(&node),
            Event::Process(ProcessEvent::Died(_) | ProcessEvent::Stopped { .. } | ProcessEvent::Refused { .. }) => {
                self.down.insert(node);
            }
            _ => {}
        }
    }

    /// Returns a line for each node that the claim does not describe. In a large cluster, only those with evidence get one.
    pub(super) fn lines(&self, nodes: &[NodeId], violation: &Finding) -> Vec<String> {
        let has_evidence = |node| violation.node == Some(node) || violation.witnesses.iter().any(|it| it.node == node);
        let is_described = |node| matches!(&violation.claim, Claim::OfStates { states, .. } if states.iter().any(|(own, _)| *own == node));
        let is_shown = |node: &&NodeId| {
            !self.last.is_empty() && (nodes.len() <= SMALL_CLUSTER_MAX || has_evidence(**node)) && !is_described(**node)
        };
        let shown = Vec::from_iter(nodes.iter().filter(is_shown).take(SMALL_CLUSTER_MAX));
        let (known, states): (Vec<&NodeId>, Vec<&str>) =
            shown.iter().filter_map(|node| Some((*node, self.last.get(node)?.as_str()))).unzip();
        let states = BTreeMap::from_iter(known.into_iter().zip(contrasted_states(&states, STATE_WIDTH)));
        let line = |node: &NodeId| {
            let state = states.get(node).map(|state| state.replace('\n', " "));
            match (state, self.down.contains(node)) {
                (Some(state), false) => format!("{node} {state}"),
                (Some(state), true) => format!("{node} is down; before: {}", state.trim_start_matches("is ")),
                (None, true) => format!("{node} is down"),
                (None, false) => format!("{node} has no state yet"),
            }
        };
        shown.into_iter().map(line).collect()
    }
}
