//! The acceptors of each slot that is not chosen yet.

use std::collections::VecDeque;

use crate::id::Slot;

#[derive(Clone, Debug)]
pub(crate) struct Tally {
    /// All slots through this one are chosen.
    chosen: Slot,
    /// The acceptors of each later slot, with one bit for each member.
    open: VecDeque<u64>,
}

impl Tally {
    pub(crate) fn new(chosen: Slot) -> Tally {
        Tally { chosen, open: VecDeque::new() }
    }

    /// Notes that the member at `place` has accepted the slots after `previous`, through `last`.
    pub(crate) fn add(&mut self, place: usize, previous: Slot, last: Slot) {
        let [start, end] = [previous, last].map(|slot| slot.0.saturating_sub(self.chosen.0) as usize);
        self.open.resize(self.open.len().max(end), 0);
        self.open.range_mut(start..end).for_each(|acceptors| *acceptors |= 1 << place);
    }

    /// Returns the end of the chosen slots. Slots behind a gap may be chosen too, but nobody can apply them yet.
    pub(crate) fn advance(&mut self, quorum: usize) -> Slot {
        while self.open.pop_front_if(|acceptors| acceptors.count_ones() as usize >= quorum).is_some() {
            self.chosen = self.chosen.next();
        }
        self.chosen
    }
}
