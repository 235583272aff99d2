//! The ways to use the crate: correctly, and in ways forbidden by its documentation.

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
    /// The way to keep the log from growing forever.
    pub(super) compaction: Compaction,
    /// Whether every node must catch up after the heal. Otherwise only clients must get answers.
    pub(super) catch_up: bool,
    /// The misuse, if there is one.
    pub(super) misuse: Option<Misuse>,
    /// The signature of the violation that the scenario must show, if there is one.
    pub(super) must_fail: Option<&'static str>,
    /// The facts that trigger faults.
    pub(super) triggers: &'static [&'static str],
}

/// All ways, in the order of lists and campaigns.
pub const USAGES: [&Usage; 9] = [
    &CAREFUL,
    &WHOLE_SNAPSHOTS,
    &TRIMS,
    &SNAPSHOTS,
    &CATCH_UP,
    &EARLY_PROMISE,
    &EARLY_ACCEPTED,
    &UNRECOVERED,
    &UNDECIDED_READ,
];

impl Usage {
    /// Returns the usage of the scenario with this name. Unlike a knob, it is no part of a case, so the shrinker cannot change it.
    pub(super) fn of(scenario: &str) -> &'static Usage {
        USAGES.into_iter().find(|usage| usage.scenario == scenario).expect("each scenario is made of a listed usage")
    }
}

/// A way to compact the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Compaction {
    /// Nodes trim the entries that every node has reported as decided.
    TrimDecided,
    /// Nodes trim as far as the crate allows.
    TrimAccepted,
    /// From time to time, nodes take a snapshot of the decided entries.
    Snapshot,
    /// Nodes take a snapshot of newly decided entries within the same step.
    SnapshotAtOnce,
}

impl Compaction {
    /// Whether snapshots replace the compacted entries.
    pub fn is_by_snapshot(self) -> bool {
        matches!(self, Compaction::Snapshot | Compaction::SnapshotAtOnce)
    }
}

/// A misuse of the crate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Misuse {
    /// Messages do not wait until a promise is durable.
    EarlyPromise,
    /// Messages do not wait until entries are durable.
    EarlyAccepted,
    /// A restarted node begins with an empty storage.
    Unrecovered,
    /// Clients can read the whole log, including undecided entries.
    UndecidedRead,
}

/// Correct use.
pub const CAREFUL: Usage = Usage {
    scenario: "foreign/omnipaxos",
    about: "omnipaxos, with trims of entries decided by all: ballots, replication, restarts; clients that append and read",
    nodes: 3..=5,
    compaction: Compaction::TrimDecided,
    catch_up: false,
    misuse: None,
    must_fail: None,
    triggers: &["proposed", "term_entered", "elected", "appended", "truncated", "snapshotted"],
};

/// Snapshots that are always complete. The crate merges all others into the wrong snapshot.
///
/// A node synchronizes another one with a `Complete` snapshot if it has compacted at least as much as the other has
/// decided. Otherwise it sends a `Delta` of the newer entries (`InternalStorage::create_diff_snapshot`). Deltas [lose
/// entries](../../../../../docs/results/findings/omnipaxos-delta-snapshot.md), so a node may only send a snapshot while it has
/// compacted all its decided entries. Here, each node takes a snapshot at the end of each step.
///
/// There is one exception within a step: `SequencePaxos::handle_majority_promises` adopts the decided entries of the
/// others, and synchronizes them before it returns. This is harmless with three nodes. Only one other node takes part.
/// It gets a snapshot only if it had decided less than the new leader, and the leader has compacted all those entries.
/// With four or five nodes, a third one may have decided an index in between, and gets a delta.
///
/// A scenario with trims cannot use snapshots too. `Snapshot::use_snapshots` has no `self`, so the choice belongs to
/// the program and not to the run. Without snapshots, a node gets a log with a hole if it lacks entries from the
/// snapshots of others, as [after a trim](../../../../../docs/results/findings/omnipaxos-trim.md).
pub const WHOLE_SNAPSHOTS: Usage = Usage {
    scenario: "foreign/omnipaxos/whole-snapshots",
    about: "omnipaxos, three nodes, with snapshots of all decided entries: restarts and synchronization by snapshot",
    nodes: 3..=3,
    compaction: Compaction::SnapshotAtOnce,
    ..CAREFUL
};

/// Trims as far as the crate allows.
pub const TRIMS: Usage = Usage {
    scenario: "foreign/omnipaxos/trims",
    about: "omnipaxos, trimmed as far as it allows: fails by docs/results/findings/omnipaxos-trim.md",
    compaction: Compaction::TrimAccepted,
    must_fail: Some("foreign::commit_bounds"),
    ..CAREFUL
};

/// Snapshots of decided entries.
pub const SNAPSHOTS: Usage = Usage {
    scenario: "foreign/omnipaxos/snapshots",
    about: "omnipaxos, its log compacted into snapshots: fails by docs/results/findings/omnipaxos-delta-snapshot.md",
    compaction: Compaction::Snapshot,
    must_fail: Some("foreign::snapshot_content"),
    ..CAREFUL
};

/// Every node must catch up.
pub const CATCH_UP: Usage = Usage {
    scenario: "foreign/omnipaxos/catch-up",
    about: "omnipaxos, and every node must catch up after the heal: fails by docs/results/findings/omnipaxos-left-behind.md",
    catch_up: true,
    must_fail: Some("foreign::liveness"),
    ..CAREFUL
};

/// Promises leave before they are durable.
pub const EARLY_PROMISE: Usage = Usage {
    scenario: "foreign/omnipaxos/early-promise",
    about: "must fail: a promise is sent before it is durable",
    misuse: Some(Misuse::EarlyPromise),
    must_fail: Some("foreign::term_monotonic"),
    // The time from a promise to the end of its sync is short, so faults must strike exactly there.
    triggers: &["term_entered"],
    ..CAREFUL
};

/// Acknowledgements leave before the entries are durable.
pub const EARLY_ACCEPTED: Usage = Usage {
    scenario: "foreign/omnipaxos/early-accepted",
    about: "must fail: entries are acknowledged before they are durable",
    misuse: Some(Misuse::EarlyAccepted),
    must_fail: Some("foreign::acked_is_durable"),
    ..CAREFUL
};

/// Nodes restart without their storage.
pub const UNRECOVERED: Usage = Usage {
    scenario: "foreign/omnipaxos/unrecovered",
    about: "must fail: after a crash, a node restarts with an empty storage",
    misuse: Some(Misuse::Unrecovered),
    must_fail: Some("foreign::term_monotonic"),
    ..CAREFUL
};

/// Clients read undecided entries.
pub const UNDECIDED_READ: Usage = Usage {
    scenario: "foreign/omnipaxos/undecided-read",
    about: "must fail: clients can read undecided entries",
    misuse: Some(Misuse::UndecidedRead),
    must_fail: Some("foreign::read_content"),
    ..CAREFUL
};
