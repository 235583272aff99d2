//! A preference list begins with the owner, and keeps the order of the unchanged nodes (DeCandia et al. 2007, *Dynamo*, §4.3).

use std::collections::BTreeMap;
use std::sync::Arc;

use sim::{Checker, Flaw, Judgement, NodeId, Observed, Witness};

use super::fact::{Change, Direction, Partitioned, RingFact, ring_fact};
use super::owners::{Plans, named};

/// A list has as many distinct members as it has replicas, or all members if there are fewer. It begins with the owner. From one
/// epoch to the next, only the changed node may come, go, or take another place.
#[derive(Clone, Debug, Default)]
pub struct PreferenceLists {
    plans: Plans,
    /// The last decided epoch, and the node that it changed.
    last: Option<(u64, NodeId)>,
    /// The number of tokens of each member.
    members: BTreeMap<NodeId, u32>,
    /// The last list of each position.
    lists: BTreeMap<u64, List>,
}

#[derive(Clone, Debug)]
struct List {
    epoch: u64,
    nodes: Arc<[NodeId]>,
    witness: Witness,
}

impl<P: Partitioned> Checker<P> for PreferenceLists {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        match ring_fact(observed) {
            Some(RingFact::Decided { epoch, change, .. }) => {
                self.plans.begin(*epoch);
                self.last = Some((*epoch, change.node));
                self.change(change);
            }
            // `bounded_movement` reports movements that contradict the plans.
            Some(RingFact::Planned(movement)) => drop(self.plans.add(movement)),
            Some(RingFact::Listed { epoch, position, replicas, nodes }) => {
                let list = List { epoch: *epoch, nodes: Arc::clone(nodes), witness: observed.witness(*epoch) };
                return self.judge(*position, *replicas, list);
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl PreferenceLists {
    fn change(&mut self, change: &Change) {
        let tokens = self.members.entry(change.node).or_default();
        *tokens = match change.direction {
            Direction::Gains => tokens.saturating_add(change.tokens_changed),
            Direction::Loses => tokens.saturating_sub(change.tokens_changed),
        };
        if *tokens == 0 {
            self.members.remove(&change.node);
        }
    }

    fn judge(&mut self, position: u64, replicas: u32, list: List) -> Judgement {
        let last = self.lists.insert(position, list.clone());
        let before = last.filter(|before| Some(before.epoch) == list.epoch.checked_sub(1));
        let why = self.objection(position, replicas, &list).or_else(|| self.reordered(before.as_ref()?, &list));
        let List { epoch, witness: here, .. } = list;
        Judgement::holds_if(why.is_none(), || Flaw {
            explanation: format!(
                "{} listed nodes for position {position:016x} in epoch {epoch}, but {}",
                here.node,
                why.unwrap_or_default()
            ),
            witnesses: before.map(|before| before.witness).into_iter().chain([here]).collect(),
        })
    }

    /// Returns the reason why the list is wrong in its own epoch, if there is one.
    fn objection(&self, position: u64, replicas: u32, List { epoch, nodes, .. }: &List) -> Option<String> {
        if self.last.is_none_or(|(last, _)| last != *epoch) {
            return Some("it is not the last decided epoch".into());
        }
        if let Some(stranger) = nodes.iter().find(|node| !self.members.contains_key(node)) {
            return Some(format!("{stranger} is not a member"));
        }
        if let Some(twice) = (1..nodes.len()).find(|place| nodes[..*place].contains(&nodes[*place])) {
            return Some(format!("{} is in the list twice", nodes[twice]));
        }
        let expected = self.members.len().min(replicas as usize);
        if nodes.len() != expected {
            return Some(format!("the list has length {}, expected {expected}", nodes.len()));
        }
        let owner = self.plans.owners(*epoch).and_then(|owners| owners.at(position));
        let first = nodes.first().copied();
        (first.is_some() && first != owner)
            .then(|| format!("{} is first, and {} is the owner", named(first), named(owner)))
    }

    /// Returns the reason why the list does not follow from the one of the epoch before, if there is one.
    fn reordered(&self, before: &List, list: &List) -> Option<String> {
        let (_, changed) = self.last?;
        let unchanged = |list: &List| list.nodes.iter().copied().filter(|node| *node != changed).collect::<Vec<_>>();
        let (old, new) = unchanged(before).into_iter().zip(unchanged(list)).find(|(old, new)| old != new)?;
        Some(format!("{new} took the place of {old}, and only {changed} has changed"))
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::{accepts, refuses};
    use super::*;

    /// n2 owns the circle in epoch 1, n3 joins in epoch 2, and n1 in epoch 3.
    const THREE_EPOCHS: &str = "n1 decides 1 a n2+4/4
        n1 plans 1 0..0 >n2
        n1 lists 1 15:2 n2
        n1 decides 2 b n3+4/8
        n1 plans 2 10..20 n2>n3
        n1 lists 2 15:2 n3 n2
        n1 decides 3 c n1+4/12
        n1 plans 3 30..40 n2>n1
        ";

    #[track_caller]
    fn refuses_after_three_epochs(list: &str, why: &str) {
        let explanation = format!("n1 listed nodes for position 000000000000000f in epoch 3, but {why}");
        refuses(PreferenceLists::default(), &format!("{THREE_EPOCHS}n1 lists 3 15:{list}"), &explanation);
    }

    #[test]
    fn a_changed_node_may_come_move_and_go() {
        let history = "n1 lists 3 15:2 n3 n1
            n1 decides 4 d n1-2/12
            n1 lists 4 15:9 n3 n2 n1
            n1 decides 5 e n1-2/10
            n1 lists 5 15:2 n3 n2
            n1 lists 5 25:1 n2
            n1 lists 5 25:0";
        accepts(PreferenceLists::default(), &format!("{THREE_EPOCHS}{history}"));
    }

    #[test]
    fn a_list_with_wrong_nodes_is_refused() {
        refuses_after_three_epochs("2 n3 n3", "n3 is in the list twice");
        refuses_after_three_epochs("2 n3 n4", "n4 is not a member");
        refuses_after_three_epochs("9 n3 n2", "the list has length 2, expected 3");
        refuses_after_three_epochs("2 n3 n2 n1", "the list has length 3, expected 2");
    }

    #[test]
    fn a_list_that_does_not_begin_with_the_owner_is_refused() {
        refuses_after_three_epochs("2 n2 n3", "n2 is first, and n3 is the owner");
    }

    #[test]
    fn a_new_order_of_unchanged_nodes_is_refused() {
        let history = "n1 lists 3 15:3 n3 n2 n1
            n1 decides 4 d n3+1/13
            n1 lists 4 15:3 n3 n1 n2";
        let why = "n1 listed nodes for position 000000000000000f in epoch 4, but n1 took the place of n2, and only n3 has changed";
        refuses(PreferenceLists::default(), &format!("{THREE_EPOCHS}{history}"), why);
    }

    #[test]
    fn a_list_of_another_epoch_than_the_last_is_refused() {
        let why = "n1 listed nodes for position 000000000000000f in epoch 1, but it is not the last decided epoch";
        refuses(PreferenceLists::default(), &format!("{THREE_EPOCHS}n1 lists 1 15:1 n2"), why);
    }
}
