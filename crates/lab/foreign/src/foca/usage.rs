//! The ways to use the crate: correctly, as in its examples and documentation, and in forbidden ways.

use std::ops::RangeInclusive;

/// One way to use the crate. Each way is a scenario.
#[derive(Debug)]
pub struct Usage {
    /// The name of the scenario.
    pub(super) scenario: &'static str,
    /// A description of the scenario.
    pub(super) about: &'static str,
    /// The number of nodes.
    pub(super) nodes: RangeInclusive<u16>,
    /// The source of a node's name at a start.
    pub(super) naming: Naming,
    /// The way to find the other nodes.
    pub(super) entry: Entry,
    /// The treatment of an instance after it has left.
    pub(super) leaving: Leaving,
    /// The treatment of packets from the node itself.
    pub(super) from_itself: FromItself,
    /// The reaction to a message from a member that is down.
    pub(super) down: Down,
    /// The number of clients. They tell nodes to leave.
    pub(super) clients: RangeInclusive<u16>,
    /// The treatment of timers.
    pub(super) timers: Keeping,
    /// The signature of the violation that the scenario must show, if there is one.
    pub(super) must_fail: Option<&'static str>,
}

/// All ways, in the order of lists and campaigns.
pub const USAGES: [&Usage; 9] =
    [&CAREFUL, &LEFT_ALONE, &WELL_KNOWN, &LINGERS, &FROM_SELF, &UNDEAD, &WALL_CLOCK, &UNRENEWED, &LOST_TIMERS];

impl Usage {
    /// Returns the usage of the scenario with this name. Unlike a knob, it is no part of a case, so the shrinker cannot change it.
    pub(super) fn of(scenario: &str) -> &'static Usage {
        USAGES.into_iter().find(|usage| usage.scenario == scenario).expect("each scenario is made of a listed usage")
    }
}

/// The source of a node's name at a start.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Naming {
    /// A count of starts on disk. It is durable before the node uses the name.
    CountedStarts,
    /// The seconds of the wall clock, as in the crate's example of an agent.
    WallSeconds,
    /// Nothing but the address, at each start.
    AddressAlone,
}

/// The way to find the other nodes. At first, a node gets all addresses as members that are down, as in the crate's
/// bootstrap example. Nodes with [`Naming::AddressAlone`] do not get them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Entry {
    /// The node announces itself to the others until the crate reports that it is known, and again whenever this is in
    /// doubt.
    UntilActive,
    /// The node does so only after a start. Later the crate must find the way back by itself.
    AtStart,
    /// The node only gets the addresses, as in the example.
    Taught,
}

/// The treatment of an instance after it has left.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Leaving {
    /// The node drops it. To return, it creates another one with another name.
    Ends,
    /// The node keeps it. To return, it changes the instance's name.
    Stays,
}

/// The treatment of a packet that a node got from itself. The crate refuses such packets with an error.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FromItself {
    /// The adapter ignores the error.
    Ignored,
    /// The adapter reports the error as a failure.
    Fails,
}

/// The reaction to a message from a member that is down: `Config::notify_down_members`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Down {
    /// The sender is told that it is down.
    IsTold,
    /// There is no reaction.
    IsIgnored,
}

/// The treatment of timers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Keeping {
    /// Every timer fires.
    All,
    /// A new timer replaces the earlier one of the same kind.
    OneOfAKind,
}

/// Correct use.
pub const CAREFUL: Usage = Usage {
    scenario: "foreign/foca",
    about: "foca, with all its extensions: members join, are suspected, refute, go down, come back; some leave on purpose",
    nodes: 2..=7,
    naming: Naming::CountedStarts,
    entry: Entry::UntilActive,
    leaving: Leaving::Ends,
    from_itself: FromItself::Ignored,
    down: Down::IsTold,
    clients: 0..=1,
    timers: Keeping::All,
    must_fail: None,
};

/// After the first join, the crate must find the way back by itself.
pub const LEFT_ALONE: Usage = Usage {
    scenario: "foreign/foca/left-alone",
    about: "foca, without help to find the way back after the first join: fails by docs/results/findings/foca-idle.md",
    entry: Entry::AtStart,
    must_fail: Some("foreign::accuracy"),
    ..CAREFUL
};

/// Nodes only get all addresses, as in the crate's example.
pub const WELL_KNOWN: Usage = Usage {
    scenario: "foreign/foca/well-known",
    about: "foca, given all addresses as in its example: fails by docs/results/findings/foca-idle.md",
    entry: Entry::Taught,
    must_fail: Some("foreign::accuracy"),
    ..CAREFUL
};

/// Nodes keep an instance after it has left.
pub const LINGERS: Usage = Usage {
    scenario: "foreign/foca/lingers",
    about: "foca, with instances kept after they have left: fails by docs/results/findings/foca-left-refutes.md",
    leaving: Leaving::Stays,
    must_fail: Some("foreign::detection"),
    ..CAREFUL
};

/// Errors for packets from the node itself count as failures.
pub const FROM_SELF: Usage = Usage {
    scenario: "foreign/foca/from-itself",
    about: "foca, which sends announcements to its own address: fails by docs/results/findings/foca-from-itself.md",
    from_itself: FromItself::Fails,
    must_fail: Some("foreign::unfailing"),
    ..CAREFUL
};

/// Names come from the wall clock, as in the crate's example.
pub const WALL_CLOCK: Usage = Usage {
    scenario: "foreign/foca/wall-clock",
    about: "must fail: names come from a wall clock, and it sometimes goes back",
    nodes: 2..=2,
    naming: Naming::WallSeconds,
    must_fail: Some("foreign::accuracy"),
    ..CAREFUL
};

/// Nodes have the same name after each start.
pub const UNRENEWED: Usage = Usage {
    scenario: "foreign/foca/unrenewed",
    about: "must fail: a node has the same name after each start",
    nodes: 2..=2,
    naming: Naming::AddressAlone,
    clients: 0..=0,
    down: Down::IsIgnored,
    must_fail: Some("foreign::accuracy"),
    ..CAREFUL
};

/// Like [`UNRENEWED`], but members that are down are told so.
pub const UNDEAD: Usage = Usage {
    scenario: "foreign/foca/undead",
    about: "foca, with fixed names and notices to down members: fails by docs/results/findings/foca-undead.md",
    nodes: 2..=2,
    naming: Naming::AddressAlone,
    clients: 0..=0,
    must_fail: Some("sim::message_storm"),
    ..CAREFUL
};

/// New timers replace earlier ones.
pub const LOST_TIMERS: Usage = Usage {
    scenario: "foreign/foca/lost-timers",
    about: "must fail: a new timer replaces the earlier one of the same kind",
    // A timer is lost if one member suspects two others at once. In a larger group, another member would keep its
    // timer and spread the news.
    nodes: 3..=3,
    timers: Keeping::OneOfAKind,
    must_fail: Some("foreign::detection"),
    ..CAREFUL
};
