//! `foreign/omnipaxos`: the crate `omnipaxos` on nodes with a disk and session links. Clients append commands and read
//! the log.
//!
//! The crate expects a synchronous storage: when a call of its `Storage` returns, the write is durable. The adapter
//! does not make the core wait. Instead, all messages, answers and facts of a step wait for the writes up to this step.
//! If a crash comes first, it looks like a crash before the step.
//!
//! With `serde` as its only optional feature, the crate reads no clock, draws no random numbers and iterates no hash map. So it
//! needs no seed, and `cargo xtask twin foreign/omnipaxos` finds no difference between two processes.
//!
//! A client appends one command at a time. It continues when a node reports the index of the decided command. This
//! report can be late or lost. The client then appends the same command at another node, so the log may contain it
//! twice.
//!
//! A client can also read decided entries from any node, from the beginning of the log or from the end of its known
//! part. The answer is as old as the state of that node. It must be a part of the one log, and no shorter than earlier
//! answers of the node. It may lack entries already reported to the client as decided. So reads are not linearizable,
//! and the crate does not promise it.
//!
//! | module | holds |
//! |---|---|
//! | here | the scenario: knobs, triggers, goals, checks |
//! | `message` | the vocabulary |
//! | `command` | the entries of the log, and snapshots of them |
//! | `usage` | the ways to use the crate: correctly, with snapshots or trims, and wrongly |
//! | `node` | the adapter |
//! | `storage` | the crate's `Storage`, with a list of calls for the journal |
//! | `mirror` | the complete log of the storage, and its changes as facts |
//! | `record` | the storage's operations as bytes |
//! | `client` | the workload of the clients |

mod client;
mod command;
mod message;
mod mirror;
mod node;
mod record;
mod storage;
mod usage;

use std::time::Duration;

use campaign::Scenario;
use oracle::consensus::{Integrity, Progress, ReadContent, ReadMonotonic, SnapshotContent, log_safety};
use sim::{Checks, LivenessProperty, Property};

pub use client::Client;
pub use command::{Command, Snapshot};
pub use message::{Answer, Message, Operation, Protocol, Reply, Stretch, Wanted};
pub use node::Node;
pub use record::Record;
pub use storage::{Call, Shared, Storage};
pub use usage::{
    CAREFUL, CATCH_UP, Compaction, EARLY_ACCEPTED, EARLY_PROMISE, Misuse, SNAPSHOTS, TRIMS, UNDECIDED_READ,
    UNRECOVERED, USAGES, Usage, WHOLE_SNAPSHOTS,
};

/// The time allowed for progress after the heal.
const PROGRESS_BOUND: Duration = Duration::from_secs(60);

/// Returns the scenario for a usage of the crate.
pub fn hosted(usage: &Usage) -> Scenario {
    if usage.compaction.is_by_snapshot() { scenario::<true>(usage) } else { scenario::<false>(usage) }
}

/// `S` says whether the log has snapshots, as in all types of this module. The crate takes that from the type of its entries.
fn scenario<const S: bool>(usage: &Usage) -> Scenario {
    campaign::scenario::<Node<S>>(usage.scenario)
        .about(usage.about)
        .nodes(usage.nodes.clone())
        .clients::<Client<S>>(1..=4)
        // Clients still have operations left after the heal, so each of them can be required to make progress.
        .operations(2_000..=2_000)
        .finish_within(Duration::ZERO)
        // An election timeout is longer than the round trip of a heartbeat.
        .knob_octaves("tick_ms", 10..=40)
        .knob("election_ticks", 4..=12)
        .knob_octaves("resend_ticks", 2..=40)
        .knob_octaves("batch_size", 1..=8)
        .knob_octaves("flush_batch_ticks", 1..=10)
        .knob("priorities", 0..=1)
        // With 0, messages leave after every call.
        .knob("outgoing_ms", 0..=4)
        // Has no effect if every step ends with a snapshot.
        .knob_octaves("compact_every", 2..=128)
        .knob("reads_percent", 0..=60)
        .knob_octaves("client_timeout_ms", 50..=2_000)
        .knob_octaves("think_ms", 5..=1_000)
        .triggers(usage.triggers)
        .goals(&goals(usage))
        .checks(checks::<S>(usage))
        .must_fail(usage.must_fail)
        .build()
}

/// Returns the checks, causes before their consequences.
fn checks<const S: bool>(usage: &Usage) -> impl Checks<Protocol<S>> + use<S> {
    let contents = (
        Property::new("snapshot_content", SnapshotContent::default()),
        Property::new("integrity", Integrity::default()),
    );
    let reads = (
        Property::new("read_content", ReadContent::default()),
        Property::new("read_monotonic", ReadMonotonic::default()),
    );
    let progress = if usage.catch_up { Progress::default() } else { Progress::of_clients() };
    (contents, log_safety(), reads, LivenessProperty::new("liveness", PROGRESS_BOUND, progress))
}

/// Returns the coverage goals. An elected leader and an applied entry are no goals, because without them many others
/// fail too.
fn goals(usage: &Usage) -> Vec<&'static str> {
    let mut goals = vec!["deposed", "truncated", "reconnected", "forwarded", "read", "read_stale"];
    if usage.misuse != Some(Misuse::Unrecovered) {
        goals.push("recovered");
    }
    goals.extend_from_slice(if usage.compaction.is_by_snapshot() {
        &["snapshotted", "restored", "installed", "read_snapshot"]
    } else {
        &["trimmed", "read_trimmed"]
    });
    goals
}
