//! Group membership with failure detection: SWIM and similar protocols.
//!
//! Das, Gupta and Motivala describe SWIM in "SWIM: Scalable Weakly-consistent Infection-style Process Group Membership Protocol"
//! (DSN 2002). All section numbers in this module refer to this paper.
//!
//! A failure detector is sometimes wrong if delays have no bound. So during faults, the checkers only demand a cause for each
//! conclusion. After the heal, they demand correct and equal lists.
//!
//! # Map
//!
//! | module | property |
//! |---|---|
//! | `down_is_final` | an identity that is down never becomes active again |
//! | `suspicion_stands` | only the suspected member itself can end a suspicion |
//! | `down_has_cause` | no member is declared down without an earlier suspicion |
//! | `incarnations` | only a member itself can raise its incarnation |
//! | `notices` | a member's notices add up to its list |
//! | `unfailing` | a member processes all inputs without an error |
//! | `detection` | after the heal, no list contains a former member as active |
//! | `accuracy` | after the heal, all lists contain all members |
//! | `agreement` | after the heal, all members have the same list |
//! | `rest` | after the heal, a group without changes becomes quiet |
//! | `fact` | the facts |
//! | `lists` | the list of each member |
//! | `views` | the real members, and the list of each |
//!
//! # Reporting facts
//!
//! An adapter reports the changes of a step within that step, before any other node can know them:
//!
//! - [`MembershipFact::Joined`], [`MembershipFact::Left`] and [`MembershipFact::Refuted`] for the node itself;
//! - [`MembershipFact::Holds`] and [`MembershipFact::Forgot`] for its list, with one entry for each other node;
//! - [`MembershipFact::Told`] for each notice to its user;
//! - [`MembershipFact::Settled`] at the end.
//!
//! The healed core should contain all running nodes. Then `agreement` follows from `accuracy` and `detection`. Otherwise it
//! demands more: all members of the core must also agree about the running nodes outside it.

mod accuracy;
mod agreement;
mod detection;
mod down_has_cause;
mod down_is_final;
mod fact;
mod incarnations;
mod lists;
mod notices;
mod rest;
#[cfg(test)]
mod story;
mod suspicion_stands;
mod unfailing;
mod views;

pub use accuracy::Accuracy;
pub use agreement::Agreement;
pub use detection::Detection;
pub use down_has_cause::DownHasCause;
pub use down_is_final::DownIsFinal;
pub use fact::{Gossiping, Identity, MembershipFact, Notice, Standing};
pub use incarnations::Incarnations;
pub use notices::Notices;
pub use rest::Rest;
pub use suspicion_stands::SuspicionStands;
pub use unfailing::Unfailing;

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use sim::{LivenessProperty, Property};

    use super::*;
    use crate::story::survives_random_events;

    const LINES: [&str; 14] = [
        "boots",
        "crashes",
        "joins #",
        "leaves #",
        "refutes $.# #",
        "holds $.# alive #",
        "holds $.# suspected #",
        "holds $.# down #",
        "forgets $.#",
        "tells $.# up",
        "tells $.# down",
        "tells $.# $.#",
        "empties",
        "settles",
    ];

    #[test]
    fn checkers_survive_events_after_a_violation() {
        let concluded = (
            Property::new("incarnations", Incarnations::default()),
            (
                (
                    Property::new("down_is_final", DownIsFinal::default()),
                    Property::new("suspicion_stands", SuspicionStands::default()),
                ),
                Property::new("down_has_cause", DownHasCause::new(|_| Duration::from_millis(1))),
            ),
        );
        let healed = (
            LivenessProperty::new("rest", Duration::ZERO, Rest::new(|_| 1)),
            LivenessProperty::new("detection", Duration::ZERO, Detection::default()),
        );
        let notices = Property::new("notices", Notices::default());
        survives_random_events::<story::History>((concluded, (notices, healed)), &LINES);
    }
}
