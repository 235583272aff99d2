//! `kv`: a key-value store on Raft, Paxos or Zab, judged by the answers that clients see.
//!
//! Clients write and read a few contended keys. After a timeout they ask another node, or give up. After the heal they
//! only read, and see each key once more.
//!
//! | module | holds |
//! |---|---|
//! | here | the vocabulary, and the scenario |
//! | `store` | the state machine; with client sessions, it carries out a repeated request only once |
//! | `request` | commands of the log |
//! | `client` | the workload of the clients |

mod client;
mod request;
mod store;

use std::marker::PhantomData;
use std::time::Duration;

use adapters::KEYS;
use campaign::Builder;
use oracle::consensus::{
    Acknowledged, AtRest, LeaseExclusive, LeasePromise, LogFact, ReadFloor, ReadQuorum, Replicated,
};
use oracle::linearizability::model::map::Operation;
use oracle::linearizability::{Answer, FinalAnswers, Linearizability, Map, Modelled, Output};
use sim::{AllReturn, Case, Checker, Checks, DurableMajority, Judgement, Observed, Process, Protocol};

use crate::raft::members::changing;
use crate::raft::{Replica, cluster};
use crate::replicated::{Core, Packet, Peer, Server, Service};

pub use client::Client;
pub use request::Response;
pub use store::Store;

/// The vocabulary of a cluster whose cores exchange `M`, and of its clients.
pub struct Kv<M = raft::Message>(PhantomData<M>);

impl<M: Peer> Protocol for Kv<M> {
    type Message = Packet<Response, M>;
    type Fact = LogFact;
    type Operation = Operation;
    type Reply = Answer<Output<String>>;
}

impl<M: Peer> Service for Kv<M> {
    type Peer = M;
    type Machine = Store;
}

impl<M: Peer> Replicated for Kv<M> {
    fn log_fact(fact: &LogFact) -> Option<&LogFact> {
        Some(fact)
    }

    /// The scenario judges the answers by linearizability.
    fn acknowledged(_: &Self::Reply) -> Option<Acknowledged> {
        None
    }
}

impl<M: Peer> Modelled for Kv<M> {
    type Model = Map;

    fn operation(operation: &Operation) -> Option<Operation> {
        Some(operation.clone())
    }

    fn answer(reply: &Self::Reply) -> Option<Self::Reply> {
        Some(reply.clone())
    }

    /// An operation takes effect when the first node applies its entry. Some reads have no entry.
    fn effect(fact: &LogFact) -> Option<u64> {
        if let LogFact::Executed { operation } = fact { Some(*operation) } else { None }
    }
}

/// The vocabulary of the store on the core `C`.
pub type On<C> = Kv<<C as Core>::Message>;

/// A node of the store on the core `C`.
pub type NodeOn<C> = Server<On<C>, C>;

/// A node of the store on Raft.
pub type Node = Replica<Kv, Store>;

/// The time allowed for the final reads after the heal. It is long for the same reasons as in the scenario `raft`.
const FINAL_READS_BOUND: Duration = Duration::from_secs(120);

/// The largest error in the rate of a clock in `kv/leases`, in millionths.
const CLOCK_ERROR_PPM: u32 = 100_000;

/// The largest difference between the rates of two clocks: one is too slow, and the other too fast.
const DRIFT_PPM: u64 = 2 * CLOCK_ERROR_PPM as u64;

/// Returns the scenario `kv/leases`.
pub fn leases() -> Builder<Node, Client, impl Checks<Kv>, DurableMajority> {
    store("kv/leases")
        .about("kv with leases: a leader allows reads without asking the others each time")
        .knob("lease_drift_ppm", DRIFT_PPM..=DRIFT_PPM)
        .knob("check_quorum", 1..=1)
        .knob("logged_reads", 0..=0)
        .clock_drift_max_ppm(CLOCK_ERROR_PPM)
        .triggers(&["confirmed"])
        .checker("lease_promise", LeasePromise::new(promise))
        .checker("lease_exclusive", LeaseExclusive::default())
}

/// Returns the scenario `kv/members`.
pub fn members() -> Builder<Node, Client, impl Checks<Kv>, AllReturn> {
    changing(store("kv/members"))
        .about("kv with changing members, in some runs with leases, and with logs that begin at a late index")
        .knob_octaves("first_index_bits", 1..=61)
        // Only runs with CheckQuorum can have them.
        .knob("leases", 0..=1)
        .knob("lease_drift_ppm", DRIFT_PPM..=DRIFT_PPM)
        .clock_drift_max_ppm(CLOCK_ERROR_PPM)
        .checker("read_quorum", IfLeases::new(false, ReadQuorum::default()))
        .checker("lease_promise", IfLeases::new(true, LeasePromise::new(promise)))
        .checker("lease_exclusive", LeaseExclusive::default())
        .liveness("at_rest", FINAL_READS_BOUND, AtRest::default())
}

/// A checker for only the runs with leases, or for only those without.
#[derive(Clone)]
struct IfLeases<C> {
    needs_leases: bool,
    applies: bool,
    checker: C,
}

impl<C> IfLeases<C> {
    fn new(needs_leases: bool, checker: C) -> IfLeases<C> {
        IfLeases { needs_leases, applies: false, checker }
    }
}

impl<C: Checker<Kv>> Checker<Kv> for IfLeases<C> {
    fn begin(&mut self, case: &Case) {
        self.applies = self.needs_leases == (case.knobs["leases"] > 0 && case.knobs["check_quorum"] > 0);
        self.checker.begin(case);
    }

    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, Kv>) -> Judgement {
        if self.applies { self.checker.observe(observed) } else { Judgement::Irrelevant }
    }
}

/// Returns a true time that ends before the shortest election timeout does, even on the fastest clock.
fn promise(case: &Case) -> Duration {
    let timeout = Duration::from_millis(case.knobs["election_timeout_ms"]);
    timeout - timeout * CLOCK_ERROR_PPM / 1_000_000
}

/// Returns the scenario `kv`.
pub fn scenario() -> Builder<Node, Client, impl Checks<Kv>, DurableMajority> {
    store("kv").checker("read_quorum", ReadQuorum::default())
}

fn store(name: &str) -> Builder<Node, Client, impl Checks<Kv>, DurableMajority> {
    judged(cluster::<Node, Client>(name).checker("read_floor", ReadFloor::default()))
        .about("a key-value store on raft; clients write, read, time out and retry")
        .knob("extra_reads_percent", 0..=90)
        .knob("spread_reads", 0..=1)
        // Transfers at proposals alone would spare idle leaders, and those that no client reaches.
        .knob_octaves("heartbeats_per_transfer", 2..=256)
        .goals(&["read_without_entry", "read_by_follower"])
        // Commands are short and few: 2 seeds in 1000 of `kv/members` overload a leader.
        .rare_goal("overloaded", 10_000)
}

/// Adds the workload of a store to a cluster, and the checks of its answers.
pub fn judged<M: Peer, N: Process<Protocol = Kv<M>>>(
    cluster: Builder<N, Client<M>, impl Checks<Kv<M>>, DurableMajority>,
) -> Builder<N, Client<M>, impl Checks<Kv<M>>, DurableMajority> {
    cluster
        .nodes(1..=5)
        .clients::<Client<M>>(2..=5)
        // The search for linearizability takes long if many operations overlap.
        .knob_octaves("client_window", 1..=4)
        .goals(&["gave_up", "repeated", "session_expired"])
        .checker("linearizability", Linearizability::default())
        .liveness("final_reads", FINAL_READS_BOUND, FinalAnswers::new(KEYS.len() as u32))
}
