//! The ways to use the crate: correctly, and in ways forbidden by its documentation.

use std::fmt::Debug;
use std::hash::Hash;
use std::ops::RangeInclusive;

/// One way to use the crate. Each way is a scenario.
pub trait Usage: Copy + Debug + Hash + Send + Sync + 'static {
    /// The name of the scenario.
    const SCENARIO: &'static str;
    /// A description of the scenario.
    const ABOUT: &'static str;
    /// The number of nodes.
    const NODES: RangeInclusive<u16> = 3..=5;
    /// The way to keep the log from growing forever.
    const COMPACTION: Compaction = Compaction::TrimDecided;
    /// Whether every node must catch up after the heal. Otherwise only clients must get answers.
    const CATCH_UP: bool = false;
    /// The misuse, if there is one.
    const MISUSE: Option<Misuse> = None;
    /// The signature of the violation that the scenario must show, if there is one.
    const MUST_FAIL: Option<&'static str> = None;
    /// The facts that trigger faults.
    const TRIGGERS: &'static [&'static str] =
        &["proposed", "term_entered", "elected", "appended", "truncated", "snapshotted"];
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
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Careful;

impl Usage for Careful {
    const SCENARIO: &'static str = "foreign/omnipaxos";
    const ABOUT: &'static str =
        "omnipaxos, with trims of entries decided by all: ballots, replication, restarts; clients that append and read";
}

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
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct WholeSnapshots;

impl Usage for WholeSnapshots {
    const SCENARIO: &'static str = "foreign/omnipaxos/whole-snapshots";
    const ABOUT: &'static str =
        "omnipaxos, three nodes, with snapshots of all decided entries: restarts and synchronization by snapshot";
    const NODES: RangeInclusive<u16> = 3..=3;
    const COMPACTION: Compaction = Compaction::SnapshotAtOnce;
}

/// Trims as far as the crate allows.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Trims;

impl Usage for Trims {
    const SCENARIO: &'static str = "foreign/omnipaxos/trims";
    const ABOUT: &'static str =
        "omnipaxos, trimmed as far as it allows: fails by docs/results/findings/omnipaxos-trim.md";
    const COMPACTION: Compaction = Compaction::TrimAccepted;
    const MUST_FAIL: Option<&'static str> = Some("foreign::commit_bounds");
}

/// Snapshots of decided entries.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Snapshots;

impl Usage for Snapshots {
    const SCENARIO: &'static str = "foreign/omnipaxos/snapshots";
    const ABOUT: &'static str =
        "omnipaxos, its log compacted into snapshots: fails by docs/results/findings/omnipaxos-delta-snapshot.md";
    const COMPACTION: Compaction = Compaction::Snapshot;
    const MUST_FAIL: Option<&'static str> = Some("foreign::snapshot_content");
}

/// Every node must catch up.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct CatchUp;

impl Usage for CatchUp {
    const SCENARIO: &'static str = "foreign/omnipaxos/catch-up";
    const ABOUT: &'static str = "omnipaxos, and every node must catch up after the heal: fails by docs/results/findings/omnipaxos-left-behind.md";
    const CATCH_UP: bool = true;
    const MUST_FAIL: Option<&'static str> = Some("foreign::liveness");
}

/// Promises leave before they are durable.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct EarlyPromise;

impl Usage for EarlyPromise {
    const SCENARIO: &'static str = "foreign/omnipaxos/early-promise";
    const ABOUT: &'static str = "must fail: a promise is sent before it is durable";
    const MISUSE: Option<Misuse> = Some(Misuse::EarlyPromise);
    const MUST_FAIL: Option<&'static str> = Some("foreign::term_monotonic");
    /// The time from a promise to the end of its sync is short, so faults must strike exactly there.
    const TRIGGERS: &'static [&'static str] = &["term_entered"];
}

/// Acknowledgements leave before the entries are durable.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct EarlyAccepted;

impl Usage for EarlyAccepted {
    const SCENARIO: &'static str = "foreign/omnipaxos/early-accepted";
    const ABOUT: &'static str = "must fail: entries are acknowledged before they are durable";
    const MISUSE: Option<Misuse> = Some(Misuse::EarlyAccepted);
    const MUST_FAIL: Option<&'static str> = Some("foreign::acked_is_durable");
}

/// Nodes restart without their storage.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Unrecovered;

impl Usage for Unrecovered {
    const SCENARIO: &'static str = "foreign/omnipaxos/unrecovered";
    const ABOUT: &'static str = "must fail: after a crash, a node restarts with an empty storage";
    const MISUSE: Option<Misuse> = Some(Misuse::Unrecovered);
    const MUST_FAIL: Option<&'static str> = Some("foreign::term_monotonic");
}

/// Clients read undecided entries.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct UndecidedRead;

impl Usage for UndecidedRead {
    const SCENARIO: &'static str = "foreign/omnipaxos/undecided-read";
    const ABOUT: &'static str = "must fail: clients can read undecided entries";
    const MISUSE: Option<Misuse> = Some(Misuse::UndecidedRead);
    const MUST_FAIL: Option<&'static str> = Some("foreign::read_content");
}
