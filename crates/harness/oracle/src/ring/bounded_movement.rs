//! Only planned ranges move, with exactly their keys, and no more of them than necessary.

use std::collections::{BTreeMap, BTreeSet};

use sim::{Checker, Flaw, Judgement, NodeId, Observed, Witness};

use super::fact::{Change, Item, Movement, Partitioned, RingFact, ring_fact};
use super::holdings::Holdings;
use super::owners::{Misfit, Plans, named};
use super::tail::is_beyond_chance;
use crate::by_node::ByNode;

/// The distribution of a ring's positions.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Spread {
    /// Practically uniform and without collisions. The number of moved positions has a limit.
    Uniform,
    /// Any distribution. The number of moved positions has no limit.
    Any,
}

/// A plan moves each position at most once, from its current owner, and no more positions than chance explains. A range is
/// accepted once, with exactly the keys held by its last owner.
#[derive(Clone, Debug)]
pub struct BoundedMovement {
    spread: Spread,
    plans: Plans,
    change: Option<Change>,
    /// The number of positions moved by the plan of the last epoch so far.
    moved: u128,
    /// All planned movements, by epoch and last position of the range.
    movements: BTreeMap<(u64, u64), (Movement, State)>,
    holdings: Holdings,
    /// The keys received by each node since it last accepted a range.
    received: ByNode<Vec<Item>>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum State {
    Planned,
    Accepted,
}

impl BoundedMovement {
    /// For a ring whose positions come about like this.
    pub fn new(spread: Spread) -> BoundedMovement {
        BoundedMovement {
            spread,
            plans: Plans::default(),
            change: None,
            moved: 0,
            movements: BTreeMap::new(),
            holdings: Holdings::default(),
            received: ByNode::default(),
        }
    }
}

impl<P: Partitioned> Checker<P> for BoundedMovement {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let node = observed.node;
        match ring_fact(observed) {
            Some(RingFact::Decided { epoch, change, .. }) => {
                self.plans.begin(*epoch);
                (self.change, self.moved) = (Some(*change), 0);
            }
            Some(RingFact::Planned(movement)) => return self.plan(movement, observed.witness(movement.epoch)),
            Some(RingFact::Written { item, .. }) => self.holdings.put(node, item),
            Some(RingFact::Received { item, .. }) => self.received.get_mut(node).push(*item),
            Some(RingFact::Accepted(movement)) => return self.accept(movement, observed.witness(movement.epoch)),
            Some(RingFact::Released(movement)) => drop(self.holdings.take(node, movement.range)),
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl BoundedMovement {
    fn plan(&mut self, movement: &Movement, here: Witness) -> Judgement {
        let fits = self.plans.add(movement);
        if fits.is_ok() {
            self.movements.insert((movement.epoch, movement.range.end), (*movement, State::Planned));
            self.moved += movement.range.width();
        }
        let flaw = |why: String| Flaw { explanation: format!("the plan moves {movement}{why}"), witnesses: vec![here] };
        match fits {
            Err(Misfit::OwnedBy(owner)) => Judgement::Violated(Box::new(flaw(format!(
                " from {}, but {} owned a part of it",
                named(movement.from),
                named(owner)
            )))),
            Err(Misfit::NotLast(last)) => {
                Judgement::Violated(Box::new(flaw(format!(", but the last decided epoch is {last}"))))
            }
            Err(Misfit::MovedTwice) => {
                Judgement::Violated(Box::new(flaw(", but another movement contains a part of it".into())))
            }
            Ok(()) => {
                let Change { tokens_changed, tokens_total, .. } =
                    self.change.expect("an epoch is decided before it is planned");
                let is_allowed =
                    self.spread == Spread::Any || !is_beyond_chance(self.moved, tokens_changed, tokens_total);
                Judgement::holds_if(is_allowed, || {
                    flaw(format!(
                        " and {} positions in total, too many for a change of {tokens_changed} in {tokens_total} tokens",
                        self.moved
                    ))
                })
            }
        }
    }

    fn accept(&mut self, movement: &Movement, here: Witness) -> Judgement {
        let received = std::mem::take(self.received.get_mut(here.node));
        let why = self.objection(movement, here.node, &received);
        received.iter().for_each(|item| self.holdings.put(here.node, item));
        Judgement::holds_if(why.is_none(), || Flaw {
            explanation: format!("{} accepted {movement}, but {}", here.node, why.unwrap_or_default()),
            witnesses: vec![here],
        })
    }

    /// Returns the reason why the node must not accept this movement with these keys, if there is one.
    fn objection(&mut self, movement: &Movement, node: NodeId, received: &[Item]) -> Option<String> {
        let planned = self.movements.get_mut(&(movement.epoch, movement.range.end));
        let planned = planned.filter(|(planned, _)| planned == movement && movement.to == Some(node));
        let Some((_, state)) = planned else { return Some("the plan has no such movement".into()) };
        if std::mem::replace(state, State::Accepted) == State::Accepted {
            return Some("had already accepted it".into());
        }
        if let Some(item) = received.iter().find(|item| !movement.range.contains(item.position)) {
            return Some(format!("the received {item} is outside the range"));
        }
        let from = movement.from?;
        if let Some(item) = received.iter().find(|item| self.holdings.version(from, item) != Some(item.version)) {
            return Some(format!("{from} does not hold the received {item}"));
        }
        let held = self.holdings.within(from, movement.range).count();
        // A key received twice must not compensate for a missing one.
        let got = received.iter().collect::<BTreeSet<&Item>>().len();
        (held != got).then(|| format!("received only {got} of the {held} keys on {from}"))
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::{accepts, refuses};
    use super::*;

    const TWO_EPOCHS: &str = "n1 decides 1 a n2+4/4
        n1 plans 1 0..0 >n2
        n2 writes 1 7@15=1
        n2 writes 1 8@20=1
        n2 writes 1 9@21=1
        n1 decides 2 b n3+4/8
        n1 plans 2 10..20 n2>n3
        ";

    fn any() -> BoundedMovement {
        BoundedMovement::new(Spread::Any)
    }

    #[track_caller]
    fn refuses_after_two_epochs(history: &str, explanation: &str) {
        refuses(any(), &format!("{TWO_EPOCHS}{history}"), explanation);
    }

    #[test]
    fn a_range_may_move_with_its_keys_and_move_again() {
        let history = "n3 received 2 7@15=1
            n3 received 2 8@20=1
            n3 accepts 2 10..20 n2>n3
            n3 writes 2 8@20=2
            n2 releases 2 10..20 n2>n3
            n1 decides 3 c n3-4/8
            n1 plans 3 10..20 n3>n2
            n2 received 3 7@15=1
            n2 received 3 8@20=2
            n2 accepts 3 10..20 n3>n2";
        accepts(BoundedMovement::new(Spread::Uniform), &format!("{TWO_EPOCHS}{history}"));
    }

    #[test]
    fn a_plan_that_contradicts_owners_or_other_movements_is_refused() {
        let stranger =
            "the plan moves (0000000000000014, 0000000000000016] of epoch 2 from n4, but n2 owned a part of it";
        refuses_after_two_epochs("n1 plans 2 20..22 n4>n3", stranger);
        let twice = "the plan moves (0000000000000013, 0000000000000016] of epoch 2, but another movement contains a part of it";
        refuses_after_two_epochs("n1 plans 2 19..22 n2>n3", twice);
        let late = "the plan moves (0000000000000014, 0000000000000016] of epoch 1, but the last decided epoch is 2";
        refuses_after_two_epochs("n1 plans 1 20..22 n2>n3", late);
        let without_epochs =
            "the plan moves (0000000000000014, 0000000000000016] of epoch 1, but the last decided epoch is 0";
        refuses(any(), "n1 plans 1 20..22 n2>n3", without_epochs);
    }

    #[test]
    fn more_moves_than_chance_explains_are_refused_if_positions_are_uniform() {
        let history = "n1 decides 1 a n2+4/4
            n1 plans 1 0..0 >n2
            n1 decides 2 b n3+4/192
            n1 plans 2 0..8000000000000000000 n2>n3";
        let half = "the plan moves (0000000000000000, 6f05b59d3b200000] of epoch 2 and 8000000000000000000 positions in total, too many for \
                    a change of 4 in 192 tokens";
        refuses(BoundedMovement::new(Spread::Uniform), history, half);
        accepts(any(), history);
    }

    #[test]
    fn an_unplanned_or_repeated_movement_is_refused() {
        refuses_after_two_epochs(
            "n3 accepts 2 10..21 n2>n3",
            "n3 accepted (000000000000000a, 0000000000000015] of epoch 2, but the plan has no such movement",
        );
        refuses_after_two_epochs(
            "n4 accepts 2 10..20 n2>n3",
            "n4 accepted (000000000000000a, 0000000000000014] of epoch 2, but the plan has no such movement",
        );
        let once = "n3 received 2 7@15=1\nn3 received 2 8@20=1\nn3 accepts 2 10..20 n2>n3\n";
        let twice = "n3 accepted (000000000000000a, 0000000000000014] of epoch 2, but had already accepted it";
        refuses_after_two_epochs(&format!("{once}n3 accepts 2 10..20 n2>n3"), twice);
    }

    #[test]
    fn a_range_with_missing_or_additional_keys_is_refused() {
        let accepted = "\nn3 accepts 2 10..20 n2>n3";
        for (received, why) in [
            ("n3 received 2 7@15=1", "received only 1 of the 2 keys on n2"),
            ("n3 received 2 7@15=1\nn3 received 2 7@15=1", "received only 1 of the 2 keys on n2"),
            ("n3 received 2 9@21=1", "the received key 9 at version 1 is outside the range"),
            ("n3 received 2 7@15=2", "n2 does not hold the received key 7 at version 2"),
            ("n3 received 2 6@15=1", "n2 does not hold the received key 6 at version 1"),
        ] {
            let explanation = format!("n3 accepted (000000000000000a, 0000000000000014] of epoch 2, but {why}");
            refuses_after_two_epochs(&format!("{received}{accepted}"), &explanation);
        }
    }
}
