//! `foreign/foca`: the crate `foca` on nodes with datagram links. Clients tell nodes to leave for a while.
//!
//! The crate gets everything from the adapter: its timers, its random numbers, its name, and a way to send. It reads no
//! clock and iterates no hash map. Each step has its own random numbers ([`Dice`]). So nothing is left without a seed,
//! and `cargo xtask twin foreign/foca` finds no difference between two processes.
//!
//! A node counts its starts on disk, so its new name wins over all its earlier ones. It announces itself to one of the
//! others until the crate reports that another node knows it, and again whenever it seems unknown. The crate renews a
//! name after it was declared down.
//!
//! The scenario excludes `wipe`. A wiped machine counts from 1 again and reuses old names, but later ones win over
//! them. A random number in place of the count would be new, but would win only half the time. A name can only be new
//! and winning with the help of a clock or another node.
//!
//! | module | holds |
//! |---|---|
//! | here | the scenario: triggers, goals, checks |
//! | `usage` | the ways to use the crate: correctly, as in its examples, and wrongly |
//! | `config` | knobs, the crate's configuration, and the resulting bounds |
//! | `identity` | names |
//! | `message` | the vocabulary |
//! | `dice` | random numbers |
//! | `node` | the adapter: names, joining, leaving |
//! | `desk` | the adapter's state for the crate: timers, reported lists, outgoing messages |
//! | `client` | the workload of the clients |
//! | `survival` | the survival budget: a group survives all faults |

mod client;
mod config;
mod desk;
mod dice;
mod identity;
mod message;
mod node;
mod survival;
mod usage;

use std::time::Duration;

use campaign::Scenario;
use oracle::membership::{
    Accuracy, Agreement, Detection, DownHasCause, DownIsFinal, Incarnations, Notices, Rest, SuspicionStands, Unfailing,
};
use sim::{Checks, Limits, LivenessProperty, Property};

use self::config::demands;
pub use client::Client;
pub use dice::Dice;
pub use identity::Name;
pub use message::{Leave, Message, Packet, Protocol};
pub use node::Node;
pub use survival::Anybody;
pub use usage::{
    CAREFUL, Down, Entry, FROM_SELF, FromItself, Keeping, LEFT_ALONE, LINGERS, LOST_TIMERS, Leaving, Naming, UNDEAD,
    UNRENEWED, USAGES, Usage, WALL_CLOCK, WELL_KNOWN,
};

/// Returns the scenario for a usage of the crate.
pub fn hosted(usage: &Usage) -> Scenario {
    campaign::scenario::<Node>(usage.scenario)
        .about(usage.about)
        .nodes(usage.nodes.clone())
        .clients::<Client>(usage.clients.clone())
        .operations(1..=6)
        // The liveness properties wait for the last change of the group.
        .finish_within(Duration::ZERO)
        .safety(Duration::from_secs(5)..=Duration::from_secs(20))
        // The network is faster than in the crate's presets, and all other times are in proportion. Without faults, a
        // ping and its answer take 10 ms at most.
        .knob_octaves("rtt_ms", 20..=200)
        // "If unsure, err on the safe side with `probe_rtt * 3`."
        .knob("period_rtts", 3..=5)
        .knob("indirect_probes", 1..=3)
        // "From 5, for small clusters."
        .knob("transmissions", 5..=10)
        .knob("suspicion_periods", 3..=6)
        // In tenths of a period.
        .knob("gossip_tenths", 2..=10)
        .knob_octaves("announce_periods", 4..=32)
        .knob_octaves("announce_to_down_periods", 4..=16)
        .knob("announce_to", 1..=2)
        // The interval between two attempts to join.
        .knob_octaves("announce_ms", 200..=2_000)
        .knob_octaves("think_ms", 100..=2_000)
        .triggers(&["joined", "left", "suspected", "refuted", "held_down"])
        .goals(&[
            "active",
            "suspected",
            "refuted",
            "told_up",
            "told_down",
            "told_renamed",
            "left",
            "rejoined",
            "idle",
            "probed_indirectly",
            "forwarded_ack",
            "turned_away",
        ])
        .limits(Limits { messages_in_flight: 10_000, ..Limits::default() })
        .survival(Anybody)
        .checks(checks())
        .must_fail(usage.must_fail)
        .build()
}

/// Returns the checks, causes before their consequences.
fn checks() -> impl Checks<Protocol> {
    // Conclusions of members about each other.
    let concluded = (
        Property::new("incarnations", Incarnations::default()),
        Property::new("suspicion_stands", SuspicionStands::default()),
        Property::new("down_is_final", DownIsFinal::default()),
        Property::new("down_has_cause", DownHasCause::new(|case| demands(case).suspicion_min)),
    );
    let told = (Property::new("notices", Notices::default()), Property::new("unfailing", Unfailing));
    // If several properties are overdue at once, the last one is reported.
    let rest = Rest::new(|case| demands(case).sent_max);
    let healed = (
        LivenessProperty::bounded_by("rest", |case| demands(case).rest, rest),
        LivenessProperty::bounded_by("agreement", |case| demands(case).agreement, Agreement::default()),
        LivenessProperty::bounded_by("accuracy", |case| demands(case).agreement, Accuracy::default()),
        LivenessProperty::bounded_by("detection", |case| demands(case).detection, Detection::default()),
    );
    (concluded, told, healed)
}
