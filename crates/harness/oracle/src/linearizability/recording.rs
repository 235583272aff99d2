//! A fast proof that a recorded history is linearizable.
//!
//! A [`History`](super::History) must keep each state that a later answer could need. In a recording all answers are known, and one
//! order is enough. The search here extends a single order by one segment at a time, so its time is linear if the state stays small.

use std::ops::Range;

use super::model::Model;
use super::search::{Expected, OPEN, Present, Search, Step};

/// The number of operations in a segment.
const SEGMENT: usize = 32;

/// The most presents that one attempt visits.
const VISITS_MAX: u64 = 200_000;

/// The number of operations after which a lost one is no longer tried. Each of them makes a visit slower.
const LOST_AGE_MAX: usize = 256;

/// The most segments that an attempt searches.
const BACK_MAX: usize = 16;

/// The attempts at a segment: the number of segments that each one searches, and whether it uses lost operations.
///
/// A lost write can repair a wrong order of other operations. It is then missing when a later answer needs it, so it comes last.
const ATTEMPTS: [(usize, Lost); 6] =
    [(1, Lost::Unused), (2, Lost::Unused), (1, Lost::Used), (2, Lost::Used), (4, Lost::Used), (BACK_MAX, Lost::Used)];

/// Whether operations without an answer may take effect.
#[derive(Clone, Copy)]
enum Lost {
    Unused,
    Used,
}

/// The operations of one object, with their answers. Leave out the rejected ones.
#[derive(Clone, Debug)]
pub struct Recording<M: Model> {
    steps: Vec<Step<M>>,
    /// The number of events so far.
    now: u64,
}

impl<M: Model> Default for Recording<M> {
    fn default() -> Recording<M> {
        Recording { steps: Vec::new(), now: 0 }
    }
}

impl<M: Model> Recording<M> {
    /// Begins an operation, and returns its index.
    pub fn invoke(&mut self, operation: M::Operation) -> usize {
        self.now += 1;
        self.steps.push(Step::new(operation, self.now));
        self.steps.len() - 1
    }

    /// Ends the operation with this index. An operation without an output may take effect at any later time, or never.
    pub fn returned(&mut self, index: usize, output: M::Output) {
        self.now += 1;
        self.steps[index].end(self.now, Expected::Only(output));
    }

    /// Whether the search finds an order that explains all answers. `false` is no verdict, because the search is incomplete.
    pub fn finds_order(&self) -> bool {
        self.finds_order_by(SEGMENT)
    }

    pub(super) fn finds_order_by(&self, segment: usize) -> bool {
        // The beginnings of one order, each with the number of steps that it has reached.
        let mut starts = vec![(0, Present::default())];
        for last in (1..=self.steps.len().div_ceil(segment)).map(|count| count * segment) {
            let attempt = |(back, lost): (usize, Lost)| {
                let index = starts.len().saturating_sub(back);
                let (first, start) = &starts[index];
                Some((index, self.extend(start, *first..last, lost)?))
            };
            let Some((index, next)) = ATTEMPTS.into_iter().find_map(attempt) else { return false };
            starts.truncate(index + 1);
            starts.push((last, next));
            starts.drain(..starts.len().saturating_sub(BACK_MAX));
        }
        true
    }

    /// Continues an order from the start of a range of steps to its end.
    fn extend(&self, start: &Present<M>, range: Range<usize>, lost: Lost) -> Option<Present<M>> {
        let first = range.start.saturating_sub(LOST_AGE_MAX);
        let open: Vec<usize> = match lost {
            Lost::Unused => Vec::new(),
            Lost::Used => (first..range.end.min(self.steps.len())).filter(|at| self.steps[*at].may_strike()).collect(),
        };
        let end = self.steps.get(range.end).map_or(OPEN, |step| step.began);
        Search::new(&self.steps, &open, &[start.without_guesses_before(first)]).find(end, VISITS_MAX).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::super::model::{counter, queue, register};
    use super::super::timeouts::Draws;
    use super::super::{Counter, Output, Queue, Register};
    use super::*;

    #[test]
    fn a_lost_operation_takes_effect_once() {
        for distance in [1, SEGMENT, LOST_AGE_MAX - 1, LOST_AGE_MAX, LOST_AGE_MAX + SEGMENT, 20 * SEGMENT] {
            let (mut recording, mut state) = (Recording::<Counter>::default(), Counter::default());
            recording.invoke(counter::Operation::Add(1));
            for (reads, is_valid) in [(distance, true), (1, false)] {
                state.apply(&counter::Operation::Add(1));
                for _ in 0..reads {
                    let read = recording.invoke(counter::Operation::Read);
                    recording.returned(read, state.apply(&counter::Operation::Read));
                }
                assert_eq!(recording.finds_order(), is_valid, "distance {distance}");
            }
        }
    }

    /// Only the lost pop can have taken 1, and it began after 3 was pushed. So the queue was never empty.
    #[test]
    fn an_old_lost_pop_still_follows_the_pushes_before_it() {
        use queue::Operation::{Pop, Push};

        let mut recording = Recording::<Queue<usize>>::default();
        let push = |recording: &mut Recording<Queue<usize>>, value| {
            let index = recording.invoke(Push(value));
            recording.returned(index, Output::Done);
        };
        (1..=2).for_each(|value| push(&mut recording, value));
        let (fast, slow) = (recording.invoke(Pop), recording.invoke(Pop));
        push(&mut recording, 3);
        recording.invoke(Pop);
        recording.returned(fast, Output::Found(Some(2)));
        (4..2 * LOST_AGE_MAX).for_each(|value| push(&mut recording, value));
        recording.returned(slow, Output::Found(None));
        assert!(!recording.finds_order());
    }

    #[test]
    fn a_long_history_with_swaps_and_lost_operations_has_an_order() {
        use register::Operation::{Read, Swap, Write};

        let mut draws = Draws { seed: 1, count: 0 };
        let (mut recording, mut state) = (Recording::<Register<usize>>::default(), Register::default());
        let mut clients = [const { None }; 5];
        while recording.steps.len() < 10_000 {
            let client = &mut clients[draws.below(5)];
            match client.take() {
                None => {
                    let operations = [Read, Write(draws.below(5)), Swap { from: draws.below(5), to: draws.below(5) }];
                    *client = Some((recording.invoke(operations[draws.below(3)].clone()), None));
                }
                Some((index, None)) => *client = Some((index, Some(state.apply(&recording.steps[index].operation)))),
                Some(_) if draws.below(100) == 0 => {}
                Some((index, Some(output))) => recording.returned(index, output),
            }
        }
        assert!(recording.finds_order());
    }
}
