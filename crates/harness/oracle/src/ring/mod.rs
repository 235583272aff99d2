//! Keys distributed over nodes by a consistent-hash ring. Each key has one copy. The members change in numbered epochs, and each
//! change moves some ranges to new owners.
//!
//! # Map
//!
//! | module | property |
//! |---|---|
//! | `agreement` | all nodes have the same tokens, owners and plan for an epoch, even after a crash |
//! | `monotonicity` | keys only move to or from the changed node |
//! | `bounded_movement` | ranges move with exactly their keys, and not more of them than chance explains |
//! | `preference_lists` | a preference list begins with the owner, and keeps the order of the unchanged nodes |
//! | `single_owner` | in each epoch, at most one node accepts writes for a key |
//! | `no_key_lost` | no written key is lost, and no client gets an outdated version |
//! | `progress` | after the heal, nodes learn all epochs, ranges reach their new owners, and clients get answers |
//! | `fact` | the facts |
//! | `range`, `tail` | arcs of the circle, and an upper limit for the share of some tokens |
//! | `owners`, `holdings` | the owners according to the plans, and the keys on each node |
//!
//! # Reporting facts
//!
//! An adapter reports durable facts by [`Io::when_durable`](sim::Io::when_durable), together with the record on disk:
//!
//! - For a new epoch, the deciding node reports [`RingFact::Decided`], then [`RingFact::Planned`] for each range of the plan,
//!   then [`RingFact::Listed`] for the preference lists of some positions. All other nodes report [`RingFact::Learned`].
//! - For an accepted range, the new owner reports [`RingFact::Received`] for each key, then [`RingFact::Accepted`]. The old owner
//!   reports [`RingFact::Released`].
//! - For a write, the owner reports [`RingFact::Written`].
//!
//! In epoch 1, the plan assigns all positions to their first owners. These ranges are not offered or accepted.
//!
//! At a boot, report [`RingFact::Found`] for each key, then [`RingFact::Recovered`]. The checkers expect these keys to be durable, so
//! call [`Io::sync_surviving`](sim::Io::sync_surviving).
//!
//! Each node computes the digest of an epoch from its own tokens, owners and plan. A digest of the members alone would hide two
//! nodes that place tokens differently.

mod agreement;
mod bounded_movement;
mod fact;
mod holdings;
mod monotonicity;
mod no_key_lost;
mod owners;
mod preference_lists;
mod progress;
mod range;
mod single_owner;
#[cfg(test)]
mod story;
mod tail;

use std::time::Duration;

use sim::{Checks, LivenessProperty, Property};

pub use agreement::Agreement;
pub use bounded_movement::{BoundedMovement, Spread};
pub use fact::{Access, Answered, Change, Direction, Item, Movement, Partitioned, RingFact};
pub use monotonicity::Monotonicity;
pub use no_key_lost::NoKeyLost;
pub use preference_lists::PreferenceLists;
pub use progress::Progress;
pub use range::Range;
pub use single_owner::SingleOwner;

/// Returns all checks of the family. Progress has to be made within `bound` of the heal.
///
/// If a step violates several properties, the first one in this order is reported. Causes come before their consequences.
pub fn checks<P: Partitioned>(spread: Spread, bound: Duration) -> impl Checks<P> {
    let epochs = (
        Property::new("agreement", Agreement::default()),
        Property::new("monotonicity", Monotonicity::default()),
        Property::new("bounded_movement", BoundedMovement::new(spread)),
        Property::new("preference_lists", PreferenceLists::default()),
    );
    let keys =
        (Property::new("single_owner", SingleOwner::default()), Property::new("no_key_lost", NoKeyLost::default()));
    (epochs, keys, LivenessProperty::new("liveness", bound, Progress::default()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::story::survives_random_events;

    const LINES: [&str; 20] = [
        "boots",
        "crashes",
        "decides # a $+4/4",
        "decides # b $-1/8",
        "plans # #..# $>$",
        "plans # #..# >$",
        "plans # #..# $>",
        "lists # #:# $ $",
        "learns # a",
        "found #@#=#",
        "recovered # b",
        "writes # #@#=#",
        "received # #@#=#",
        "accepts # #..# $>$",
        "accepts # #..# >$",
        "releases # #..# $>$",
        "c1 asks #",
        "c1 wrote # #",
        "c1 read # #",
        "plans # 0..0 >$",
    ];

    #[test]
    fn checkers_survive_events_after_a_violation() {
        for spread in [Spread::Uniform, Spread::Any] {
            survives_random_events::<story::History>(checks(spread, Duration::ZERO), &LINES);
        }
    }
}
