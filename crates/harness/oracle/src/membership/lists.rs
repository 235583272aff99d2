//! The list of each member.

use sim::{NodeId, Observed, Witness};

use super::fact::{Gossiping, Identity, MembershipFact, Standing, membership_fact, starts_again, subject};
use crate::by_node::ByNode;

/// The list of each member, according to its facts. A list has at most one entry for each node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lists(ByNode<Vec<Entry>>);

/// The entry for one node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Entry {
    pub(crate) identity: Identity,
    pub(crate) incarnation: u64,
    pub(crate) standing: Standing,
    /// The event that created the entry.
    pub(crate) since: Witness,
}

/// A new entry, and the one it replaced.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Change {
    pub(crate) before: Option<Entry>,
    pub(crate) now: Entry,
}

impl Lists {
    /// Updates the lists. Returns the change if the observation is a new entry.
    pub(crate) fn observe<P: Gossiping>(&mut self, observed: &Observed<'_, P>) -> Option<Change> {
        if starts_again(observed) {
            self.0.get_mut(observed.node).clear();
        }
        match membership_fact(observed)? {
            MembershipFact::Forgot(identity) => {
                self.0.get_mut(observed.node).retain(|entry| entry.identity.node != identity.node);
                None
            }
            MembershipFact::Holds { identity, incarnation, standing } => {
                let since = observed.witness(subject(identity.node));
                let new = Entry { identity: *identity, incarnation: *incarnation, standing: *standing, since };
                Some(set(self.0.get_mut(observed.node), new))
            }
            _ => None,
        }
    }

    /// Returns the active members in a node's list, without the node itself.
    pub(crate) fn active(&self, node: NodeId) -> impl Iterator<Item = Identity> + '_ {
        let list = self.0.get(node).map(Vec::as_slice).unwrap_or_default();
        list.iter().filter(|entry| entry.standing.is_active()).map(|entry| entry.identity)
    }
}

impl Entry {
    /// Whether both entries have the same content.
    fn equals(&self, other: &Entry) -> bool {
        (self.identity, self.incarnation, self.standing) == (other.identity, other.incarnation, other.standing)
    }
}

fn set(list: &mut Vec<Entry>, mut new: Entry) -> Change {
    let Some(entry) = list.iter_mut().find(|entry| entry.identity.node == new.identity.node) else {
        list.push(new);
        return Change { before: None, now: new };
    };
    // A repeated entry keeps its time.
    if entry.equals(&new) {
        new.since = entry.since;
    }
    let before = std::mem::replace(entry, new);
    Change { before: Some(before), now: new }
}
