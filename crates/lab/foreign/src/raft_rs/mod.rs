//! `foreign/raft-rs`: a map of texts, replicated by the crate `raft` 0.7 with its default features.
//!
//! Members change only in `foreign/raft-rs/members` and `foreign/raft-rs/old-terms`.
//!
//! Any node accepts requests, and the crate forwards them to the leader. Reads use
//! `ReadIndex`, or the lease of the leader. From time to time a node asks for another leader, and compacts its log. A
//! node that lacks compacted entries gets a snapshot.
//!
//! The crate draws election timeouts from the random numbers of the thread. The adapter replaces each of them, and
//! `cargo xtask twin foreign/raft-rs` finds no difference between two processes.
//!
//! | module | holds |
//! |---|---|
//! | here | the scenarios: knobs, triggers, goals, checks |
//! | `message` | the vocabulary |
//! | `node` | the adapter |
//! | `storage` | the crate's `Storage` |
//! | `members` | changes of the members |
//! | `machine` | the replicated state machine |
//! | `client` | the workload of the clients |

mod client;
mod machine;
mod members;
mod message;
mod node;
mod storage;

use std::time::Duration;

use adapters::Client;
use campaign::{Builder, Scenario};
use oracle::consensus;
use oracle::linearizability::Linearizability;
use sim::{AllReturn, Case, Checks, Fault, Item, Plan, Target, Time};

pub use client::Operations;
pub use message::{Message, Protocol, Reply, Request, Stated};
pub use node::Node;

/// The time allowed for progress after the heal.
const PROGRESS_BOUND: Duration = Duration::from_secs(60);

/// Returns the scenarios.
pub fn scenarios() -> Vec<Scenario> {
    vec![
        cluster("foreign/raft-rs")
            .about("raft (raft-rs), a replicated map: elections, snapshots, leader transfers, and linearizable reads")
            .goals(&["deposed", "truncated", "recovered", "compacted", "snapshotted"])
            .build(),
        changing("foreign/raft-rs/members")
            .about("raft, with voters and learners that join and leave, alone or through a joint state")
            .knob("pre_vote", 1..=1)
            .build(),
        changing("foreign/raft-rs/old-terms")
            .about(
                "raft, with changing members and without PreVote: fails by docs/results/findings/raft-rs-old-terms.md",
            )
            .knob("pre_vote", 0..=0)
            .must_fail("foreign::liveness")
            .build(),
        cluster("foreign/raft-rs/lease-reads")
            .about("raft, reads by the lease of the leader: fails by docs/results/findings/raft-rs-lease-reads.md")
            .knob("lease_reads", 1..=1)
            .knob("check_quorum", 1..=1)
            .faults(sim::with_random_arrangement(sim::Faults::swarm()))
            .arrange(isolate_in_turn)
            .knob("reads_percent", 80..=95)
            .knob_octaves("think_ms", 1..=20)
            .must_fail("foreign::linearizability")
            .build(),
        cluster("foreign/raft-rs/next-index")
            .about("raft, which sends known entries again: fails by docs/results/findings/raft-rs-next-index.md")
            .knob("exact_next_index", 1..=1)
            .must_fail("foreign::progress_sanity")
            .build(),
        cluster("foreign/raft-rs/snapshot")
            .about(
                "raft, with elections while a snapshot is written: fails by docs/results/findings/raft-rs-snapshot.md",
            )
            .knob("tick_during_snapshots", 1..=1)
            .knob_octaves("compact_every", 1..=8)
            .must_fail("sim::panic")
            .build(),
        cluster("foreign/raft-rs/early-acknowledgements")
            .about("must fail: a node confirms entries before they are durable")
            .knob("early_acknowledgements", 1..=1)
            .must_fail("foreign::match_truth")
            .build(),
    ]
}

/// Separates one node after the other from its peers, each for half a second. Clients still reach it.
fn isolate_in_turn(case: &mut Case) {
    let seconds = case.plan.heal.at_ns.as_nanos() / 1_000_000_000;
    for (second, node) in (0..seconds).zip(case.nodes.iter().cycle()) {
        let other = case.nodes.iter().copied().filter(|other| other != node).collect();
        case.plan.items.push(
            Item::at(
                Time::from_nanos(second * 1_000_000_000 + 500_000_000),
                Fault::PartialPartition,
                Target::Between { one: vec![*node], other },
            )
            .lasting_ns(500_000_000)
            .with_id(Plan::ARRANGED_IDS + second as u32),
        );
    }
}

fn cluster(name: &str) -> Builder<Node, Client<Operations>, impl Checks<Protocol>> {
    unchecked(name).checks(consensus::checks(PROGRESS_BOUND)).checker("linearizability", Linearizability::default())
}

fn changing(name: &str) -> Builder<Node, Client<Operations>, impl Checks<Protocol>, AllReturn> {
    unchecked(name)
        .nodes(4..=6)
        .knob_octaves("change_ticks", 2..=32)
        .survival(AllReturn)
        .goals(&["members_changed", "change_begun", "leader_removed", "snapshotted"])
        .checks(consensus::raft_safety_with_changes())
        .checker("linearizability", Linearizability::default())
        .liveness("liveness", PROGRESS_BOUND, consensus::Progress::default())
}

fn unchecked(name: &str) -> Builder<Node, Client<Operations>, ()> {
    campaign::scenario::<Node>(name)
        .nodes(3..=5)
        .clients::<Client<Operations>>(1..=4)
        // Clients still have operations left after the heal, so each of them can be required to make progress.
        .operations(2_000..=2_000)
        .finish_within(Duration::ZERO)
        .knob_octaves("tick_ms", 10..=40)
        .knob("election_ticks", 4..=12)
        .knob("heartbeat_ticks", 1..=3)
        .knob_octaves("message_bytes", 1..=1_024)
        .knob_octaves("messages_in_flight", 1..=256)
        .knob("check_quorum", 0..=1)
        .knob("pre_vote", 0..=1)
        .knob("lease_reads", 0..=0)
        .knob("skip_empty_commits", 0..=1)
        .knob("batch_append", 0..=1)
        .knob_octaves("compact_every", 1..=256)
        .knob_octaves("transfer_ticks", 16..=4_096)
        // 0 means fixed members.
        .knob("change_ticks", 0..=0)
        .knob("reads_percent", 20..=80)
        .knob_octaves("client_timeout_ms", 50..=2_000)
        .knob_octaves("think_ms", 5..=1_000)
        .triggers(&["term_entered", "elected", "appended", "truncated", "snapshotted"])
        // Scenarios with known bugs or wrong use change these.
        .knob("exact_next_index", 0..=0)
        .knob("tick_during_snapshots", 0..=0)
        .knob("early_acknowledgements", 0..=0)
}
