//! The owners of all positions in each epoch, derived from the plans alone. A plan changes the owners of the epoch before.
//!
//! The checkers compare a node's own lookups with these owners. So they detect an error in either of the two.

use std::collections::BTreeMap;

use sim::NodeId;

use super::fact::Movement;
use super::range::Range;

/// The owners in one epoch. Maps the last position of each arc to its owner.
#[derive(Clone, Debug, Default)]
pub(crate) struct Owners(BTreeMap<u64, Option<NodeId>>);

impl Owners {
    /// The owner of a position.
    pub(crate) fn at(&self, position: u64) -> Option<NodeId> {
        let following = self.0.range(position..).next().or_else(|| self.0.first_key_value());
        following.and_then(|(_, owner)| *owner)
    }

    /// Returns the owner of a part of the range, if a part has another owner than `owner`. `Some(None)` is a part without an owner.
    fn other_than(&self, owner: Option<NodeId>, range: Range) -> Option<Option<NodeId>> {
        let mut arcs = range.intervals().flat_map(|(first, last)| self.0.range(first..=last));
        let other = arcs.find(|(_, other)| **other != owner).map(|(_, other)| *other);
        // The last part of the range may belong to an arc that ends outside.
        other.or_else(|| (self.at(range.end) != owner).then(|| self.at(range.end)))
    }

    fn give(&mut self, range: Range, to: Option<NodeId>) {
        let before = self.at(range.start);
        for (first, last) in range.intervals() {
            let ends: Vec<u64> = self.0.range(first..=last).map(|(end, _)| *end).collect();
            for end in ends {
                self.0.remove(&end);
            }
        }
        if range.start != range.end {
            self.0.entry(range.start).or_insert(before);
        }
        self.0.insert(range.end, to);
    }
}

/// The owners in each planned epoch.
#[derive(Clone, Debug)]
pub(crate) struct Plans {
    /// Indexed by epoch. Epoch 0 has no owners.
    epochs: Vec<Owners>,
}

impl Default for Plans {
    fn default() -> Plans {
        Plans { epochs: vec![Owners::default()] }
    }
}

/// The reason why a movement contradicts the plans.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Misfit {
    /// A part of the range belonged to this owner.
    OwnedBy(Option<NodeId>),
    /// Another movement of the epoch contains a part of the range.
    MovedTwice,
    /// The movement is not for this epoch, the last one.
    NotLast(u64),
}

impl Plans {
    /// Begins an epoch with the owners of the last one. Ignores an epoch out of order.
    pub(crate) fn begin(&mut self, epoch: u64) {
        if epoch == self.epochs.len() as u64 {
            self.epochs.extend(self.epochs.last().cloned());
        }
    }

    /// Adds a movement to the plan of the last epoch.
    pub(crate) fn add(&mut self, movement: &Movement) -> Result<(), Misfit> {
        let Movement { epoch, range, from, to } = *movement;
        let last = self.epochs.len() as u64 - 1;
        let [.., before, owners] = self.epochs.as_mut_slice() else { return Err(Misfit::NotLast(last)) };
        if epoch != last {
            return Err(Misfit::NotLast(last));
        }
        if let Some(other) = before.other_than(from, range) {
            return Err(Misfit::OwnedBy(other));
        }
        if owners.other_than(from, range).is_some() {
            return Err(Misfit::MovedTwice);
        }
        owners.give(range, to);
        Ok(())
    }

    /// The owners in an epoch, or `None` if it has not begun.
    pub(crate) fn owners(&self, epoch: u64) -> Option<&Owners> {
        self.epochs.get(usize::try_from(epoch).ok()?)
    }
}

/// Formats an owner as `n2` or `nobody`.
pub(crate) fn named(owner: Option<NodeId>) -> String {
    owner.map_or_else(|| "nobody".to_owned(), |node| node.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    const N1: Option<NodeId> = Some(NodeId::node(1));
    const N2: Option<NodeId> = Some(NodeId::node(2));

    fn movement(epoch: u64, (start, end): (u64, u64), from: Option<NodeId>, to: Option<NodeId>) -> Movement {
        Movement { epoch, range: Range { start, end }, from, to }
    }

    fn of_two() -> Plans {
        let mut plans = Plans::default();
        plans.begin(1);
        plans.add(&movement(1, (u64::MAX, u64::MAX), None, N1)).expect("nobody owns anything");
        plans.begin(2);
        plans.add(&movement(2, (10, 20), N1, N2)).expect("n1 owns everything");
        plans.add(&movement(2, (u64::MAX - 1, 5), N1, N2)).expect("n1 owns that too");
        plans
    }

    #[test]
    fn a_plan_changes_only_the_owners_of_its_ranges() {
        let plans = of_two();
        let owners = |epoch, positions: &[u64]| {
            let owners = plans.owners(epoch).expect("the epoch has begun");
            positions.iter().map(|position| owners.at(*position)).collect::<Vec<_>>()
        };
        assert_eq!(owners(0, &[0, 7]), [None, None]);
        assert_eq!(owners(1, &[0, 15, u64::MAX]), [N1, N1, N1]);
        assert_eq!(owners(2, &[10, 21, 6, u64::MAX - 1]), [N1, N1, N1, N1]);
        assert_eq!(owners(2, &[11, 20, u64::MAX, 0, 5]), [N2, N2, N2, N2, N2]);
    }

    #[test]
    fn movements_with_a_wrong_owner_or_an_overlap_are_refused() {
        let mut plans = of_two();
        plans.begin(3);
        assert_eq!(plans.add(&movement(3, (10, 21), N2, N1)), Err(Misfit::OwnedBy(N1)));
        assert_eq!(plans.add(&movement(3, (9, 20), N2, N1)), Err(Misfit::OwnedBy(N1)));
        assert_eq!(plans.add(&movement(3, (11, 12), N1, N2)), Err(Misfit::OwnedBy(N2)));
        assert_eq!(plans.add(&movement(3, (10, 20), N2, N1)), Ok(()));
        assert_eq!(plans.add(&movement(3, (19, 20), N2, None)), Err(Misfit::MovedTwice));
        assert_eq!(plans.add(&movement(3, (3, 3), N1, None)), Err(Misfit::OwnedBy(N2)));
    }
}
