//! In each epoch at most one node accepts writes for a key.

use std::collections::BTreeMap;

use sim::{Checker, Flaw, Judgement, NodeId, Observed, Witness};

use super::fact::{Item, Partitioned, RingFact, ring_fact, subject};
use super::owners::{Plans, named};

/// A node accepts a write only if the plans make it the key's owner in its current epoch. After a write in an epoch, no node
/// accepts one for the same key in an earlier epoch.
#[derive(Clone, Debug, Default)]
pub struct SingleOwner {
    plans: Plans,
    /// The epoch of the last write to each key.
    writes: BTreeMap<u64, (u64, Witness)>,
}

impl<P: Partitioned> Checker<P> for SingleOwner {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        match ring_fact(observed) {
            Some(RingFact::Decided { epoch, .. }) => self.plans.begin(*epoch),
            // `bounded_movement` reports movements that contradict the plans.
            Some(RingFact::Planned(movement)) => drop(self.plans.add(movement)),
            Some(RingFact::Written { epoch, item }) => {
                return self.write(*epoch, item, observed.witness(subject(item.key)));
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl SingleOwner {
    fn write(&mut self, epoch: u64, item: &Item, here: Witness) -> Judgement {
        let (node, key) = (here.node, item.key);
        let (last, there) = *self.writes.entry(key).or_insert((epoch, here));
        self.writes.insert(key, (epoch, here));
        if last > epoch || (last == epoch && there.node != node) {
            let explanation = format!(
                "{node} accepted a write for key {key} in epoch {epoch}, but {} had accepted one in epoch {last} at {}",
                there.node, there.time
            );
            return Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![there, here] }));
        }
        let owner: Option<NodeId> = self.plans.owners(epoch).and_then(|owners| owners.at(item.position));
        Judgement::holds_if(owner == Some(node), || Flaw {
            explanation: format!(
                "{node} accepted a write for key {key} in epoch {epoch}, but {} owned its position {:016x}",
                named(owner),
                item.position
            ),
            witnesses: vec![here],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::{accepts, refuses};
    use super::*;

    const TWO_EPOCHS: &str = "n1 decides 1 a n2+4/4
        n1 plans 1 0..0 >n2
        n1 decides 2 b n3+4/8
        n1 plans 2 10..20 n2>n3
        ";

    #[test]
    fn the_old_and_the_new_owner_may_write_in_their_epochs() {
        let history = "n2 writes 1 7@15=1\nn3 writes 2 7@15=2\nn2 writes 1 8@20=1\nn2 writes 2 9@21=1";
        accepts(SingleOwner::default(), &format!("{TWO_EPOCHS}{history}"));
    }

    #[test]
    fn a_write_on_another_node_than_the_owner_is_refused() {
        let other = "n3 accepted a write for key 7 in epoch 2, but n2 owned its position 0000000000000015";
        refuses(SingleOwner::default(), &format!("{TWO_EPOCHS}n3 writes 2 7@21=1"), other);
        let early = "n3 accepted a write for key 7 in epoch 1, but n2 owned its position 000000000000000f";
        refuses(SingleOwner::default(), &format!("{TWO_EPOCHS}n3 writes 1 7@15=1"), early);
        let unplanned = "n3 accepted a write for key 7 in epoch 9, but nobody owned its position 000000000000000f";
        refuses(SingleOwner::default(), &format!("{TWO_EPOCHS}n3 writes 9 7@15=1"), unplanned);
    }

    #[test]
    fn a_write_in_an_earlier_epoch_than_the_last_is_refused() {
        let history = format!("{TWO_EPOCHS}n3 writes 2 7@15=1\nn2 writes 1 7@15=2");
        let stale = "n2 accepted a write for key 7 in epoch 1, but n3 had accepted one in epoch 2 at 0.005s";
        refuses(SingleOwner::default(), &history, stale);
    }

    #[test]
    fn writes_on_two_nodes_in_one_epoch_are_refused() {
        let history = format!("{TWO_EPOCHS}n3 writes 2 7@15=1\nn2 writes 2 7@15=2");
        let both = "n2 accepted a write for key 7 in epoch 2, but n3 had accepted one in epoch 2 at 0.005s";
        refuses(SingleOwner::default(), &history, both);
    }
}
