//! The states of the nodes at a violation.

use std::collections::{BTreeMap, BTreeSet};

use sim::internal::{NodeState, SMALL_CLUSTER_MAX, abridged_state};
use sim::{Event, NodeId, ProcessEvent, Record, Status, Violation};

/// The number of characters shown of a state.
const STATE_WIDTH: usize = 400;

/// Follows the states of the nodes of a run.
#[derive(Default)]
pub(super) struct States {
    last: BTreeMap<NodeId, LastState>,
    down: BTreeSet<NodeId>,
}

/// The last words about a node, such as `is Node { term: 1 }` or `leads 1: log 12`.
struct LastState {
    text: String,
    /// The length of its leading `is `, which a node that is down does not get.
    verb_len: usize,
}

impl LastState {
    fn of_value(value: &str) -> LastState {
        LastState { text: format!("is {value}"), verb_len: "is ".len() }
    }
}

impl States {
    /// Takes a state, before the records of its event. So a status replaces it.
    pub(super) fn add(&mut self, state: &NodeState) {
        self.last.insert(state.node, LastState::of_value(&state.text));
    }

    pub(super) fn observe(&mut self, record: &Record) {
        let Some(node) = record.node.filter(|node| !node.is_client()) else { return };
        match &record.what {
            Event::Status(Status { text, epoch: None }) => _ = self.last.insert(node, LastState::of_value(text)),
            Event::Status(_) => _ = self.last.insert(node, LastState { text: record.what.to_string(), verb_len: 0 }),
            Event::Process(ProcessEvent::Booted { .. }) => _ = self.down.remove(&node),
            Event::Process(ProcessEvent::Died(_) | ProcessEvent::Stopped { .. } | ProcessEvent::Refused { .. }) => {
                self.down.insert(node);
            }
            _ => {}
        }
    }

    /// Returns a line for each node that the explanation does not describe. In a large cluster, only those with evidence get one.
    pub(super) fn lines(&self, nodes: &[NodeId], violation: &Violation) -> Vec<String> {
        let has_evidence = |node| violation.node == Some(node) || violation.witnesses.iter().any(|it| it.node == node);
        let is_shown = |node: &&NodeId| {
            !self.last.is_empty()
                && (nodes.len() <= SMALL_CLUSTER_MAX || has_evidence(**node))
                && !violation.explanation.contains(&format!("\n{node} is "))
        };
        let line = |node: &NodeId| {
            let abridged = |state: &LastState| abridged_state(&state.text, STATE_WIDTH).replace('\n', " ");
            match (self.last.get(node), self.down.contains(node)) {
                (Some(state), false) => format!("{node} {}", abridged(state)),
                (Some(state), true) => format!("{node} is down; before: {}", &abridged(state)[state.verb_len..]),
                (None, true) => format!("{node} is down"),
                (None, false) => format!("{node} has no state yet"),
            }
        };
        nodes.iter().filter(is_shown).take(SMALL_CLUSTER_MAX).map(line).collect()
    }
}
