//! `raft`: the Raft core on nodes with a disk. Clients propose commands, retry and time out.
//!
//! One client in four has up to `client_window` commands under way, and the others have one. A command is done when a
//! node reports its index in the log. This report can be late or lost. The client then proposes the same command to
//! another node, so the log may contain it twice.
//!
//! | module | holds |
//! |---|---|
//! | here | the vocabulary, and the scenario: knobs, triggers, goals, checks |
//! | `node` | the adapter: carries out the core's effects |
//! | `reporter` | the facts and coverage goals of each step |
//! | `settings` | the core's settings and first state, from the knobs |
//! | `operator` | requests for other leaders and members |
//! | `journal` | the core's records on disk |
//! | `snapshot` | the content of snapshots |
//! | `packet` | messages with a checksum |
//! | `client` | the workload of the clients |
//! | [`members`] | scenario `raft/members`: nodes join and leave |
//! | [`partial`] | scenario `raft/partial`: some links between nodes stay broken |

mod client;
mod journal;
pub mod members;
mod node;
mod operator;
mod packet;
pub mod partial;
mod reporter;
mod settings;
mod snapshot;

use std::fmt;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Duration;

use campaign::Builder;
use oracle::consensus::{
    self, Acknowledged, Backtracking, CompactionBounds, DeclaredLimits, Integrity, LogFact, Replicated, SnapshotContent,
};
use raft::Body;
use sim::{
    Case, Checks, DurableMajority, FaultClass, FaultKind, Faults, Payload, Process, Property, Protocol, Steady,
    content_hash,
};

pub use client::Client;
pub use node::Replica;
pub use packet::Packet;

/// The vocabulary of a cluster and its clients.
pub struct Log;

impl Protocol for Log {
    type Message = Packet;
    type Fact = LogFact;
    type Operation = Command;
    type Reply = Acknowledged;
}

impl Replicated for Log {
    fn log_fact(fact: &LogFact) -> Option<&LogFact> {
        Some(fact)
    }

    fn acknowledged(reply: &Acknowledged) -> Option<Acknowledged> {
        Some(*reply)
    }
}

/// A command for the log.
pub type Command = Arc<[u8]>;

/// The state machine of a node. It applies the committed commands, in their order.
pub trait Machine: Clone + Default + 'static {
    /// The result of a command.
    type Output: Output;

    /// Applies the command at an index of the log.
    fn apply(&mut self, index: u64, command: &Command) -> Self::Output;

    /// Returns the result of a command that changes nothing, and `None` for other commands.
    fn read(&self, _: &Command) -> Option<Self::Output> {
        None
    }

    /// Returns the number of the client's operation that took effect with this result, if the machine knows it.
    fn effect(_: &Command, _: &Self::Output) -> Option<u64> {
        None
    }

    /// Returns the whole state as bytes.
    fn save(&self) -> Vec<u8>;

    /// Returns the machine with a saved state.
    fn restore(state: &[u8]) -> Self;
}

/// The result of a command, as a part of messages.
pub trait Output: Clone + fmt::Debug + Hash + Send + 'static {}

impl<O: Clone + fmt::Debug + Hash + Send + 'static> Output for O {}

/// Keeps nothing. The result of a command is its index.
#[derive(Clone, Default)]
pub struct Indices;

impl Machine for Indices {
    type Output = u64;

    fn apply(&mut self, index: u64, _: &Command) -> u64 {
        index
    }

    fn save(&self) -> Vec<u8> {
        Vec::new()
    }

    fn restore(_: &[u8]) -> Indices {
        Indices
    }
}

/// A node with a replicated log and no other state.
pub type Node = Replica<Log, Indices>;

/// A message between processes.
#[derive(Clone, Hash)]
pub enum Message<O = u64> {
    /// A message of the core, between nodes.
    Peer(raft::Message),
    /// A client's command.
    Propose {
        /// The ordinal of the client's operation. The answer repeats it.
        ordinal: u32,
        /// The command.
        command: Command,
    },
    /// The answer to a client.
    Answer {
        /// The ordinal of the client's operation.
        ordinal: u32,
        /// The result.
        answer: Answer<O>,
    },
}

/// Formats the message for traces, such as `vote granted, term 7`.
impl<O: fmt::Debug> fmt::Debug for Message<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Peer(message) => write!(f, "{message}"),
            Message::Propose { ordinal, .. } => write!(f, "proposes its operation {ordinal}"),
            Message::Answer { ordinal, answer } => match answer {
                Answer::Applied(output) => write!(f, "operation {ordinal} returned {output:?}"),
                Answer::Superseded => write!(f, "operation {ordinal} was superseded"),
                Answer::NotLeader { leader: Some(leader) } => {
                    write!(f, "cannot take operation {ordinal}: {leader} leads")
                }
                Answer::NotLeader { leader: None } => write!(f, "cannot take operation {ordinal}: knows no leader"),
            },
        }
    }
}

/// The answer to a command.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Answer<O = u64> {
    /// The command was applied, with this result.
    Applied(O),
    /// Another entry was applied at the index of the proposal.
    Superseded,
    /// The asked node is not the leader.
    NotLeader {
        /// The leader, if the node knows one.
        leader: Option<sim::NodeId>,
    },
}

impl<O: Output> Payload for Message<O> {
    /// Returns a hash of the kind and the identifying fields, such as "append, term 3, previous 41". Entries and commit
    /// indices do not count.
    fn tag(&self) -> u64 {
        match self {
            Message::Peer(raft::Message { term, body }) => match body {
                Body::PreVoteRequest { .. } => content_hash(&("pre-vote request", term)),
                Body::PreVoteReply { granted } => content_hash(&("pre-vote reply", term, granted)),
                Body::VoteRequest { .. } => content_hash(&("vote request", term)),
                Body::VoteReply { granted } => content_hash(&("vote reply", term, granted)),
                Body::Append { previous, .. } => content_hash(&("append", term, previous.index)),
                Body::AppendAccepted { matched } => content_hash(&("accepted", term, matched)),
                Body::AppendRejected { previous, .. } => content_hash(&("rejected", term, previous)),
                Body::SnapshotPart(part) => content_hash(&("part", term, part.last.index, part.offset)),
                Body::PartWanted { last, offset } => content_hash(&("part wanted", term, last.index, offset)),
                Body::Confirm { round } => content_hash(&("confirm", term, round)),
                Body::Confirmed { round } => content_hash(&("confirmed", term, round)),
                Body::ReadIndexRequest { question } => content_hash(&("index wanted", term, question)),
                Body::ReadIndexReply { question, .. } => content_hash(&("read index", term, question)),
                Body::TimeoutNow { .. } => content_hash(&("timeout now", term)),
            },
            Message::Propose { ordinal, .. } => content_hash(&("propose", ordinal)),
            Message::Answer { ordinal, answer } => content_hash(&("answer", ordinal, std::mem::discriminant(answer))),
        }
    }

    fn len(&self) -> u32 {
        const HEADER: usize = 32;
        let payload = match self {
            Message::Peer(raft::Message { body: Body::Append { entries, .. }, .. }) => {
                entries.iter().map(|entry| HEADER + command_len(&entry.payload)).sum()
            }
            Message::Peer(raft::Message { body: Body::SnapshotPart(part), .. }) => part.bytes.len(),
            Message::Propose { command, .. } => command.len(),
            Message::Peer(_) | Message::Answer { .. } => 0,
        };
        u32::try_from(HEADER + payload).unwrap_or(u32::MAX)
    }
}

fn command_len(payload: &raft::Payload) -> usize {
    match payload {
        raft::Payload::Noop | raft::Payload::Members(_) => 0,
        raft::Payload::Command(command) => command.len(),
    }
}

/// The time allowed for progress after the heal. Half of 3 000 runs needed 0.4 s, and the slowest 18 s. A client thinks
/// for up to 1 s, and waits up to 2 s for each dead node that it asks. Several elections of up to 1 s can fail in a
/// row. These delays depend on chance, and campaigns have many runs, so the bound is far above 18 s.
const PROGRESS_BOUND: Duration = Duration::from_secs(60);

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
pub fn scenario() -> Builder<Node, Client, impl Checks<Log>, DurableMajority> {
    scenario_on::<Node>()
}

/// Returns `raft` with other nodes, such as a variation of [`Node`].
pub fn scenario_on<N: Process<Protocol = Log>>() -> Builder<N, Client, impl Checks<Log>, DurableMajority> {
    cluster("raft").goals(&["overloaded"]).checks(consensus::checks(PROGRESS_BOUND)).checks(core_checks()).liveness(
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
    campaign::scenario::<N>(name)
        .about("a replicated log by Raft: elections, replication, restarts; clients that propose and retry")
        .nodes(1..=7)
        .survival(DurableMajority)
        .clients::<C>(1..=4)
        // Long workloads last beyond the heal, so clients must make progress. Short ones leave the cluster idle.
        .operations(1..=500)
        .latency(Duration::ZERO..=Duration::from_millis(5))
        .knob_octaves("election_timeout_ms", 50..=500)
        // Never 0, because equal timeouts cause a livelock.
        .knob_octaves("election_spread_ms", 20..=500)
        // Each node waits longer than the one before it, by this time.
        .knob_octaves("election_delay_ms", 0..=100)
        .knob("heartbeats_per_timeout", 2..=10)
        .knob_octaves("max_entries_per_append", 1..=64)
        .knob_octaves("max_entries_in_flight", 1..=256)
        .knob_octaves("compact_every", 16..=4_096)
        .knob_octaves("max_message_bytes", 256..=65_536)
        .knob_octaves("max_bytes_in_flight", 256..=1_048_576)
        .knob_octaves("max_uncommitted_bytes", 1_024..=1_048_576)
        .knob("trailing_entries", 0..=32)
        .knob("pre_vote", 0..=1)
        .knob("check_quorum", 0..=1)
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
        // The same for the first index. Only `kv/members` raises it: messages and facts then count entries differently,
        // so traces are harder to read.
        .knob("first_index_bits", 1..=1)
        // The smallest segment holds one or two records.
        .knob_octaves("segment_bytes", 128..=65_536)
        // A leader without a quorum appends all these operations, and its log diverges.
        .knob_octaves("client_window", 1..=16)
        .knob_octaves("client_timeout_ms", 50..=2_000)
        .knob_octaves("think_ms", 0..=1_000)
        .faults(
            Faults::swarm()
                .with(FaultKind::IoError)
                .with(FaultKind::NoSpace)
                .classed(FaultKind::BitRot, FaultClass::Detected),
        )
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
        // Few seeds have slow links, and even fewer have links slow enough to fill a queue: 19 of 1000, and 15 of 1000
        // in `raft/partial`.
        .rare_goal("fault:queue_overflow", 1_500)
}
