//! What the checks know of the changes of members.

use std::collections::{BTreeMap, BTreeSet};

use programs::vocabulary::Vocabulary;
use sim::{Event, Fact, NodeId, OPERATOR_FACT, Observed, ProcessEvent};

#[derive(Clone, Default)]
pub(crate) struct MembershipChanges {
    leaving: BTreeMap<NodeId, PendingRemoval>,
    left: BTreeSet<NodeId>,
}

#[derive(Clone, Default)]
struct PendingRemoval {
    /// The node that tries it now. A second try could end late, and remove the replacement.
    by: Option<NodeId>,
    /// The end of the last try, as a sentence without its subject.
    setback: Option<String>,
}

impl MembershipChanges {
    /// Notes that a node must leave. Returns whether it is the turn of `by` to remove it.
    pub(crate) fn claim_removal(&mut self, id: NodeId, by: Option<NodeId>) -> bool {
        if self.has_left(id) {
            return false;
        }
        let removal = self.leaving.entry(id).or_default();
        let is_free = removal.by.is_none();
        removal.by = removal.by.or(by);
        is_free && by.is_some()
    }

    pub(crate) fn fail_removal(&mut self, id: NodeId, ending: &str) {
        self.leaving.insert(id, PendingRemoval { by: None, setback: Some(ending.to_owned()) });
    }

    pub(crate) fn has_left(&self, id: NodeId) -> bool {
        self.left.contains(&id)
    }

    pub(crate) fn is_leaving(&self, id: NodeId) -> bool {
        self.leaving.contains_key(&id)
    }

    /// Describes a removal that has not succeeded yet.
    pub(crate) fn missing(&self) -> Option<String> {
        let (id, PendingRemoval { setback, .. }) = self.leaving.first_key_value()?;
        let setback = setback.as_ref().map_or(String::new(), |setback| format!(" (it last {setback})"));
        Some(format!("`members.leave` did not remove {id}{setback}"))
    }

    /// A crash can drop the actions of a node's last step. So a node has left only once the fact with its number is seen.
    pub(crate) fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        match observed.what {
            Event::Fact(fact)
                if fact.label() == OPERATOR_FACT && (1..=NodeId::NUMBER_MAX.into()).contains(&fact.subject()) =>
            {
                let id = NodeId::node(fact.subject() as u16);
                self.leaving.remove(&id);
                self.left.insert(id);
            }
            Event::Process(ProcessEvent::Booted { .. }) => _ = self.left.remove(&observed.node),
            Event::Process(ProcessEvent::Died(_)) => {
                self.leaving.values_mut().for_each(|removal| _ = removal.by.take_if(|by| *by == observed.node))
            }
            _ => {}
        }
    }
}
