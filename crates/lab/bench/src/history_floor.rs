//! The plain search for linearizability by Wing, Gong and Lowe: depth first, with a set of visited orders.

use std::hash::{BuildHasherDefault, Hasher};

use oracle::linearizability::Output;
use oracle::linearizability::model::register::Operation;

use crate::recording::{Call, Recording};

/// The most operations of a history. Each is one bit in a set.
pub(crate) const CALLS_MAX: usize = u128::BITS as usize;

/// Whether an order of operations explains all answers. An operation without an answer ends after all others.
pub(crate) fn is_linearizable(Recording { calls, events }: &Recording) -> bool {
    // A list of all events that are not in the order yet. Event 0 is its head, and the last one its end.
    let known = |id: &usize| calls[*id].output.is_some();
    let mut first = vec![0; calls.len()];
    let mut second = vec![0; calls.len()];
    let mut ids = vec![0];
    for id in events {
        if first[*id] == 0 {
            first[*id] = ids.len();
            ids.push(*id);
        } else if known(id) {
            second[*id] = ids.len();
            ids.push(*id);
        }
    }
    for id in (0..calls.len()).filter(|id| !known(id)) {
        second[id] = ids.len();
        ids.push(id);
    }
    let end = ids.len();
    let mut next: Vec<usize> = (1..=end + 1).collect();
    let mut previous: Vec<usize> = (0..=end).map(|at: usize| at.saturating_sub(1)).collect();
    let mut visited = Visited::default();
    let (mut state, mut ordered, mut stack) = (None, 0_u128, Vec::new());
    let mut at = next[0];
    while next[0] != end {
        let id = ids[at];
        if at == first[id] {
            let after = apply(state, &calls[id]);
            if let Some(after) = after
                && visited.insert((ordered | 1 << id, after))
            {
                stack.push((id, std::mem::replace(&mut state, after)));
                ordered |= 1 << id;
                for gone in [first[id], second[id]] {
                    next[previous[gone]] = next[gone];
                    previous[next[gone]] = previous[gone];
                }
                at = next[0];
            } else {
                at = next[at];
            }
        } else {
            let Some((id, before)) = stack.pop() else { return false };
            state = before;
            ordered &= !(1 << id);
            for back in [second[id], first[id]] {
                next[previous[back]] = back;
                previous[next[back]] = back;
            }
            at = next[first[id]];
        }
    }
    true
}

/// Returns the value after an operation, or `None` if the output does not fit.
fn apply(value: Option<u8>, Call { operation, output }: &Call) -> Option<Option<u8>> {
    let (after, actual) = match operation {
        Operation::Read => (value, Output::Found(value)),
        Operation::Write(value) => (Some(*value), Output::Done),
        Operation::Swap { from, to } if value == Some(*from) => (Some(*to), Output::Held(true)),
        Operation::Swap { .. } => (value, Output::Held(false)),
    };
    output.as_ref().is_none_or(|output| *output == actual).then_some(after)
}

#[expect(clippy::disallowed_types, reason = "the order of the elements does not matter")]
type Visited = std::collections::HashSet<(u128, Option<u8>), BuildHasherDefault<Mix>>;

/// A fast hash for small keys, as in the compiler of Rust.
#[derive(Default)]
struct Mix(u64);

impl Hasher for Mix {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for part in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..part.len()].copy_from_slice(part);
            self.0 = (self.0.rotate_left(5) ^ u64::from_le_bytes(word)).wrapping_mul(0x517c_c1b7_2722_0a95);
        }
    }
}
