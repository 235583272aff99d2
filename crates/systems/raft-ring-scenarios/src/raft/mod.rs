//! `raft`: the Raft core on nodes with a disk. Clients propose commands, retry and time out.
//!
//! | module | holds |
//! |---|---|
//! | here | the scenarios `raft` and `raft/bursts`: knobs, triggers, goals, checks |
//! | `node` | the adapter: carries out the core's effects |
//! | `reporter` | the facts and coverage goals of each step |
//! | `duties` | whether the core reacts to its peers as it must |
//! | `settings` | the core's settings and first state, from the knobs |
//! | `operator` | requests for other leaders, other members and new leases |
//! | `record` | the core's records as bytes |
//! | `message` | tags, sizes and damage of the core's messages |
//! | [`members`] | scenario `raft/members`: nodes join and leave |
//! | [`partial`] | scenario `raft/partial`: some links between nodes stay broken |
//! | `requests` | scenario `raft/requests`: each request succeeds at its first try in a healthy cluster |

mod duties;
pub mod members;
mod message;
mod node;
mod operator;
pub mod partial;
mod record;
mod reporter;
#[cfg(feature = "registry")]
pub mod requests;
mod settings;

use std::time::Duration;

use campaign::{BoxedBuilder, Builder, Scenario, boxed};
use oracle::consensus::{self, Backtracking, CompactionBounds, DeclaredLimits, Integrity, Replicated, SnapshotContent};
use sim::{Case, Checks, DurableMajority, Process, Property, Steady, Survival};

use crate::replicated::{self, Indices, PROGRESS_BOUND};

pub use node::Replica;

/// The vocabulary of a cluster and its clients.
pub type Log = replicated::Log<raft::Message>;

/// A client that proposes commands.
pub type Client = replicated::Client<raft::Message>;

/// A message between processes, with its checksum.
pub type Packet<O = u64> = replicated::Packet<O, raft::Message>;

/// A node with a replicated log and no other state.
pub type Node = Replica<Log, Indices>;

/// The most operations of a run that demands steady elections. Busy clients would double the events of each run.
const STEADY_OPERATIONS_MAX: u32 = 500;

/// Returns an interval that is long enough for the next election of an unstable cluster, or zero if the run demands
/// none.
///
/// Without PreVote, a node outside of the healed core can depose every leader: n4 reaches only n1, stands again and
/// again, and n1 takes each new term to the others (dissertation §4.2.3).
fn quiet_interval(case: &Case) -> Duration {
    let operations: u32 = case.workload.clients.iter().map(|client| client.operations).sum();
    let is_demanded = case.knobs["pre_vote"] > 0 && operations <= STEADY_OPERATIONS_MAX;
    let delay_ms = case.knobs["election_delay_ms"] * case.nodes.len() as u64;
    let timeout_ms = case.knobs["election_timeout_ms"] + case.knobs["election_spread_ms"] + delay_ms;
    if is_demanded { Duration::from_millis(5 * timeout_ms) } else { Duration::ZERO }
}

/// Returns the scenario `raft`.
pub fn scenario() -> BoxedBuilder<Node, Client> {
    boxed(scenario_on::<Node>())
}

/// Finishes a variation of these scenarios with the engine of this crate. A test would compile an unoptimised one.
#[inline(never)]
pub fn build(builder: BoxedBuilder<Node, Client>) -> Scenario {
    builder.build()
}

/// Returns `raft` with other nodes, such as a variation of [`Node`].
pub fn scenario_on<N: Process<Protocol = Log>>() -> Builder<N, Client, impl Checks<Log>, DurableMajority> {
    judged("raft")
}

/// Returns the scenario `raft/bursts`.
pub fn bursts() -> BoxedBuilder<Node, Client> {
    boxed(with_frequent_snapshots(judged::<Node>("raft/bursts")))
        .about(
            "raft with group commit: a leader collects proposals while its disk is busy, and passes them as one input",
        )
        .knob_octaves("burst_max", 2..=64)
        .goals(&["burst", "burst_refused"])
}

/// Lets most runs compact their logs often, and keep few entries.
///
/// A snapshot can then end within the uncommitted entries of a deposed leader or within a change of members, or arrive after later entries.
fn with_frequent_snapshots<N, C, K, S>(cluster: Builder<N, C, K, S>) -> Builder<N, C, K, S>
where
    N: Process,
    C: Process<Protocol = N::Protocol>,
    K: Checks<N::Protocol>,
    S: Survival<N::Protocol>,
{
    cluster.knob_octaves("compact_every", 2..=512).knob_octaves("trailing_entries", 0..=32).triggers(&["snapshotted"])
}

fn judged<N: Process<Protocol = Log>>(name: &str) -> Builder<N, Client, impl Checks<Log> + use<N>, DurableMajority> {
    cluster(name).goals(&["overloaded"]).checks(consensus::checks(PROGRESS_BOUND)).checks(core_checks()).liveness(
        "steady_elections",
        PROGRESS_BOUND,
        Steady::new("elected", 0, quiet_interval),
    )
}

/// Returns the properties that this core has beyond those of any Raft.
fn core_checks<P: Replicated>() -> impl Checks<P> {
    (
        Property::new("declared_limits", DeclaredLimits),
        Property::new("backtracking", Backtracking::default()),
        Property::new("snapshot_content", SnapshotContent::default()),
        Property::new("compaction_bounds", CompactionBounds::default()),
        Property::new("integrity", Integrity::default()),
    )
}

/// Returns the common parts of all scenarios with this core: everything except the properties.
pub(crate) fn cluster<N, C>(name: &str) -> Builder<N, C, (), DurableMajority>
where
    N: Process,
    C: Process<Protocol = N::Protocol>,
{
    replicated::cluster(name)
        .about("a replicated log by Raft: elections, replication, restarts; clients that propose and retry")
        // Each node waits longer than the one before it, by this time.
        .knob_octaves("election_delay_ms", 0..=100)
        .knob_octaves("max_entries_per_append", 1..=64)
        .knob_octaves("max_entries_in_flight", 1..=256)
        .knob_octaves("max_message_bytes", 256..=65_536)
        .knob_octaves("max_bytes_in_flight", 256..=1_048_576)
        .knob_octaves("max_uncommitted_bytes", 1_024..=1_048_576)
        .knob("trailing_entries", 0..=32)
        // In half of the runs, reads are entries of the log.
        .knob("logged_reads", 0..=1)
        // 0 means no leases.
        .knob("lease_drift_ppm", 0..=0)
        .knob("transfers", 0..=1)
        // The number of voters at the beginning, if members change.
        .knob("founders", 0..=0)
        // The first term is 2^first_term_bits - 2. Terms soon need one more bit, so code that stores too few bits
        // fails.
        .knob("first_term_bits", 1..=61)
        // The same for the first index. Only `kv/members` raises it. Reports count both from their first values, except in the
        // core's own errors and panics.
        .knob("first_index_bits", 1..=1)
        .triggers(&["restarted", "term_entered", "voted", "elected", "deposed"])
        .triggers(&["appended", "truncated", "durable", "applied"])
        .goals(&[
            "elected",
            "election_failed",
            // Two candidates stood in one term, and one of them neither won nor learned of a winner. A split vote does
            // this.
            "election_contested",
            "deposed",
            "transfer_election",
            "transfer_to_unreachable",
            // A leader crashed with appended entries that it had not replicated. After its restart, another leader
            // removes them.
            "crashed_leader_overwritten",
            "truncated",
            "durably_truncated",
            "recovered",
            "torn_tail",
            "superseded",
            "compacted",
            "snapshot_installed",
            "corrupted_dropped",
        ])
}
