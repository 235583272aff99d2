//! The ways to use the crate: correctly, as in its examples and documentation, and in forbidden ways.

use std::ops::RangeInclusive;

/// One way to use the crate. Each way is a scenario.
pub trait Usage: Send + Sync + 'static {
    /// The name of the scenario.
    const SCENARIO: &'static str;
    /// A description of the scenario.
    const ABOUT: &'static str;
    /// The number of nodes.
    const NODES: RangeInclusive<u16> = 2..=7;
    /// The source of a node's name at a start.
    const NAMING: Naming = Naming::CountedStarts;
    /// The way to find the other nodes.
    const ENTRY: Entry = Entry::UntilActive;
    /// The treatment of an instance after it has left.
    const LEAVING: Leaving = Leaving::Ends;
    /// The treatment of packets from the node itself.
    const FROM_ITSELF: FromItself = FromItself::Ignored;
    /// The reaction to a message from a member that is down.
    const DOWN: Down = Down::IsTold;
    /// The number of clients. They tell nodes to leave.
    const CLIENTS: RangeInclusive<u16> = 0..=1;
    /// The treatment of timers.
    const TIMERS: Keeping = Keeping::All;
    /// The signature of the violation that the scenario must show, if there is one.
    const MUST_FAIL: Option<&'static str> = None;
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
#[derive(Clone, Copy, Debug)]
pub struct Careful;

impl Usage for Careful {
    const SCENARIO: &'static str = "foreign/foca";
    const ABOUT: &'static str =
        "foca, with all its extensions: members join, are suspected, refute, go down, come back; some leave on purpose";
}

/// After the first join, the crate must find the way back by itself.
#[derive(Clone, Copy, Debug)]
pub struct LeftAlone;

impl Usage for LeftAlone {
    const SCENARIO: &'static str = "foreign/foca/left-alone";
    const ABOUT: &'static str =
        "foca, without help to find the way back after the first join: fails by docs/results/findings/foca-idle.md";
    const ENTRY: Entry = Entry::AtStart;
    const MUST_FAIL: Option<&'static str> = Some("foreign::accuracy");
}

/// Nodes only get all addresses, as in the crate's example.
#[derive(Clone, Copy, Debug)]
pub struct WellKnown;

impl Usage for WellKnown {
    const SCENARIO: &'static str = "foreign/foca/well-known";
    const ABOUT: &'static str =
        "foca, given all addresses as in its example: fails by docs/results/findings/foca-idle.md";
    const ENTRY: Entry = Entry::Taught;
    const MUST_FAIL: Option<&'static str> = Some("foreign::accuracy");
}

/// Nodes keep an instance after it has left.
#[derive(Clone, Copy, Debug)]
pub struct Lingers;

impl Usage for Lingers {
    const SCENARIO: &'static str = "foreign/foca/lingers";
    const ABOUT: &'static str =
        "foca, with instances kept after they have left: fails by docs/results/findings/foca-left-refutes.md";
    const LEAVING: Leaving = Leaving::Stays;
    const MUST_FAIL: Option<&'static str> = Some("foreign::detection");
}

/// Errors for packets from the node itself count as failures.
#[derive(Clone, Copy, Debug)]
pub struct FromSelf;

impl Usage for FromSelf {
    const SCENARIO: &'static str = "foreign/foca/from-itself";
    const ABOUT: &'static str =
        "foca, which sends announcements to its own address: fails by docs/results/findings/foca-from-itself.md";
    const FROM_ITSELF: FromItself = FromItself::Fails;
    const MUST_FAIL: Option<&'static str> = Some("foreign::unfailing");
}

/// Names come from the wall clock, as in the crate's example.
#[derive(Clone, Copy, Debug)]
pub struct WallClock;

impl Usage for WallClock {
    const SCENARIO: &'static str = "foreign/foca/wall-clock";
    const ABOUT: &'static str = "must fail: names come from a wall clock, and it sometimes goes back";
    const NODES: RangeInclusive<u16> = 2..=2;
    const NAMING: Naming = Naming::WallSeconds;
    const MUST_FAIL: Option<&'static str> = Some("foreign::accuracy");
}

/// Nodes have the same name after each start.
#[derive(Clone, Copy, Debug)]
pub struct Unrenewed;

impl Usage for Unrenewed {
    const SCENARIO: &'static str = "foreign/foca/unrenewed";
    const ABOUT: &'static str = "must fail: a node has the same name after each start";
    const NODES: RangeInclusive<u16> = 2..=2;
    const NAMING: Naming = Naming::AddressAlone;
    const CLIENTS: RangeInclusive<u16> = 0..=0;
    const DOWN: Down = Down::IsIgnored;
    const MUST_FAIL: Option<&'static str> = Some("foreign::accuracy");
}

/// Like [`Unrenewed`], but members that are down are told so.
#[derive(Clone, Copy, Debug)]
pub struct Undead;

impl Usage for Undead {
    const SCENARIO: &'static str = "foreign/foca/undead";
    const ABOUT: &'static str =
        "foca, with fixed names and notices to down members: fails by docs/results/findings/foca-undead.md";
    const NODES: RangeInclusive<u16> = 2..=2;
    const NAMING: Naming = Naming::AddressAlone;
    const CLIENTS: RangeInclusive<u16> = 0..=0;
    const MUST_FAIL: Option<&'static str> = Some("sim::message_storm");
}

/// New timers replace earlier ones.
#[derive(Clone, Copy, Debug)]
pub struct LostTimers;

impl Usage for LostTimers {
    const SCENARIO: &'static str = "foreign/foca/lost-timers";
    const ABOUT: &'static str = "must fail: a new timer replaces the earlier one of the same kind";
    /// A timer is lost if one member suspects two others at once. In a larger group, another member would keep its
    /// timer and spread the news.
    const NODES: RangeInclusive<u16> = 3..=3;
    const TIMERS: Keeping = Keeping::OneOfAKind;
    const MUST_FAIL: Option<&'static str> = Some("foreign::detection");
}
