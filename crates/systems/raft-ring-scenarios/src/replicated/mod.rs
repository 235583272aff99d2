//! The common parts of all scenarios with a replicated log: state machines, clients, messages and disks.
//!
//! [`Server`] hosts any [`Core`] with these parts. The scenarios of Raft have a node of their own, because they also test reads, leases
//! and changing members.
//!
//! | module | holds |
//! |---|---|
//! | here | the vocabulary, the cluster and its faults |
//! | `machine`, `snapshot` | state machines, and the content of their snapshots |
//! | `message`, `packet` | messages, and their checksum |
//! | `origin` | the first term and index of a run |
//! | `journal` | the records of a core on disk |
//! | `client` | the workload of the clients |
//! | `server`, `host` | a node for any core, and its services to the core |

mod client;
mod host;
mod journal;
mod machine;
mod message;
mod origin;
mod packet;
mod server;
pub mod snapshot;

use std::marker::PhantomData;
use std::time::Duration;

use campaign::Builder;
use oracle::consensus::{Acknowledged, LogFact, Replicated};
use sim::{
    Case, DurableMajority, Fault, FaultClass, FaultKind, Faults, Item, LASTING_STALLS, NodeId, Plan, Process, Protocol,
    Target, Time, When, content_hash, mix, sample,
};

pub use client::Client;
pub use host::{Host, Service};
pub(crate) use journal::Journal;
pub use journal::Stored;
pub use machine::{Command, Indices, Machine, Output};
pub(crate) use message::HEADER;
pub use message::{Answer, Damage, Message, Peer, encoded_size};
pub use origin::Origin;
pub use packet::Packet;
pub use server::{Core, Input, Server};

/// The vocabulary of a cluster whose cores exchange `M`, and of its clients.
pub struct Log<M>(PhantomData<M>);

impl<M: Peer> Protocol for Log<M> {
    type Message = Packet<u64, M>;
    type Fact = LogFact;
    type Operation = Command;
    type Reply = Acknowledged;
}

impl<M: Peer> Service for Log<M> {
    type Peer = M;
    type Machine = Indices;
}

impl<M: Peer> Replicated for Log<M> {
    fn log_fact(fact: &LogFact) -> Option<&LogFact> {
        Some(fact)
    }

    fn acknowledged(reply: &Acknowledged) -> Option<Acknowledged> {
        Some(*reply)
    }
}

/// Returns the number by which cores know a node.
pub fn number(node: NodeId) -> u64 {
    node.number().into()
}

/// Returns the node with a [`number`].
pub fn node(number: u64) -> NodeId {
    NodeId::node(u16::try_from(number).expect("the cluster's own names"))
}

/// Returns the payload of facts about a command, or about a no-op. It equals the hash of the same [`raft::Payload`].
pub fn payload(command: Option<&Command>) -> u64 {
    content_hash(&command)
}

/// The time allowed for progress after the heal. Half of 3 000 runs needed 0.4 s, and the slowest 18 s. A client thinks
/// for up to 1 s, and waits up to 2 s for each dead node that it asks. Several elections of up to 1 s can fail in a
/// row. These delays depend on chance, and campaigns have many runs, so the bound is far above 18 s.
pub const PROGRESS_BOUND: Duration = Duration::from_secs(60);

/// Returns the faults that a node with a journal survives.
pub fn faults() -> Faults {
    Faults::swarm().with(FaultKind::IoError).with(FaultKind::NoSpace).classed(FaultKind::BitRot, FaultClass::Detected)
}

/// Returns the cluster, the workload and the knobs that all cores have in common.
pub fn cluster<N, C>(name: &str) -> Builder<N, C, (), DurableMajority>
where
    N: Process,
    C: Process<Protocol = N::Protocol>,
{
    campaign::default_arrange(campaign::scenario::<N>(name), stall_for_good)
        .nodes(1..=7)
        .survival(DurableMajority)
        .clients::<C>(1..=4)
        // Long workloads last beyond the heal, so clients must make progress. Short ones leave the cluster idle.
        .operations(1..=500)
        // The liveness properties demand answers. The rest of a long workload would only keep a healthy cluster busy.
        .finish_within(Duration::ZERO)
        .latency(Duration::ZERO..=Duration::from_millis(5))
        .knob_octaves("election_timeout_ms", 50..=500)
        // Never 0, because equal timeouts cause a livelock.
        .knob_octaves("election_spread_ms", 20..=500)
        .knob("heartbeats_per_timeout", 2..=10)
        .knob_octaves("compact_every", 16..=4_096)
        .knob("pre_vote", 0..=1)
        .knob("check_quorum", 0..=1)
        // The smallest segment holds one or two records.
        .knob_octaves("segment_bytes", 128..=65_536)
        // A leader without a quorum appends all these operations, and its log diverges.
        .knob_octaves("client_window", 1..=16)
        .knob_octaves("client_timeout_ms", 50..=2_000)
        .knob_octaves("think_ms", 0..=1_000)
        .knob(LASTING_STALLS, 0..=1)
        .faults(sim::with_random_arrangement(faults()))
}

/// Stalls one disk shortly before the heal. If it is that of a leader outside of the healed core, progress needs another leader.
fn stall_for_good(case: &mut Case) {
    if case.knobs[LASTING_STALLS] > 0 {
        let place = sample::below(mix(case.seed.0, content_hash(LASTING_STALLS)), case.nodes.len() as u64);
        let when = When::at(Time::from_nanos(case.plan.heal.at_ns.as_nanos() / 100 * 99));
        let (id, target, fault) = (Plan::ARRANGED_IDS, Target::Node(case.nodes[place as usize]), Fault::DiskStall);
        case.plan.items.push(Item::new(when, fault, target).with_id(id));
    }
}
