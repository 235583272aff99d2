//! The decisions of the coordinator: a node joins, leaves or gets another weight.

use oracle::ring::{Change, Direction};
use ring::{Ring, Scheme};
use sim::{Io, NodeId, sample};

use super::Keys;
use super::store::Store;

/// The next epoch.
pub(crate) struct Decision<S: Scheme> {
    pub(crate) ring: Ring<S>,
    pub(crate) change: Change,
}

/// Draws a node, and changes its membership. A node outside the ring joins. A member leaves with a probability of one
/// third, unless it is the last. Otherwise it gets another weight.
///
/// The coordinator derives the new ring from the previous one. Other nodes derive it too, or build it from its members.
/// All must get the same ring.
pub(crate) fn decide<S: Scheme>(store: &Store<S>, io: &mut Io<'_, Keys>) -> Decision<S> {
    let node = any_candidate(io);
    let name = store.name(node);
    let old = store.ring();
    let weight = old.vnodes(&name);
    let new = match weight {
        None => {
            io.reached("joined");
            old.with_node(name, any_weight(node, io))
        }
        Some(_) if old.len() > 1 && sample::below(io.draw("fate"), 3) == 0 => {
            io.reached("left");
            old.without_node(&name)
        }
        Some(weight) => {
            io.reached("reweighted");
            let other = any_weight(node, io);
            // If the draw repeats the old weight, the node gets one more.
            old.with_vnodes(&name, other + u32::from(other == weight))
        }
    };
    let ring = new.expect("the change fits the ring");
    if ring.tokens().len() > 500 {
        io.reached("large_ring");
    }
    let change = change(node, old, &ring, (weight, ring.vnodes(&store.name(node))));
    Decision { ring, change }
}

fn any_candidate(io: &mut Io<'_, Keys>) -> NodeId {
    let candidates = io.nodes().len() as u64 - 1;
    let chosen = 1 + sample::below(io.draw("who"), candidates);
    io.nodes()[chosen as usize]
}

/// Draws a number of virtual nodes. Only the first candidate can be *strong*, with up to a thousand of them. A plan
/// between two strong nodes would move hundreds of ranges, and the run would do little else. Most ranges of a single
/// strong node are adjacent, and move as one.
fn any_weight(node: NodeId, io: &mut Io<'_, Keys>) -> u32 {
    let is_strong = node == io.nodes()[1] && sample::below(io.draw("strong"), 4) == 0;
    let vnodes_max = io.knob(if is_strong { "vnodes_max_strong" } else { "vnodes_max" });
    let weight = 1 + sample::below(io.draw("weight"), vnodes_max);
    u32::try_from(weight).expect("the knob is small")
}

fn change<S: Scheme>(node: NodeId, old: &Ring<S>, new: &Ring<S>, weights: (Option<u32>, Option<u32>)) -> Change {
    let (before, after) = (weights.0.unwrap_or_default(), weights.1.unwrap_or_default());
    let token_count = |ring: &Ring<S>| u32::try_from(ring.tokens().len()).expect("a ring has fewer than 2^32 tokens");
    Change {
        node,
        direction: if after > before { Direction::Gains } else { Direction::Loses },
        tokens_changed: after.abs_diff(before),
        tokens_total: token_count(old).max(token_count(new)),
    }
}
