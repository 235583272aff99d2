//! The nodes and clients of all protocols. Each core runs in the same [`Server`], with the same journal, clients and checkers.
//!
//! | module | holds |
//! |---|---|
//! | here | the vocabulary, and one run |
//! | `client` | the workload |
//! | `meter` | counts messages and syncs |
//! | `timeline` | the events of a run |
//! | `raft`, `omnipaxos` | adapters; those of Paxos and Zab are in `all-scenarios` |

mod client;
mod meter;
mod omnipaxos;
mod raft;
mod timeline;

use std::marker::PhantomData;

use oracle::consensus::{Acknowledged, LogFact, Replicated, broadcast_safety};
use raft_ring_scenarios::replicated::{Core, Indices, Packet, Peer, Server, Service, faults};
use sim::labels::is_reserved;
use sim::{AllReturn, Case, NodeId, RunOptions};

pub(crate) use self::client::{LOAD, PROBE, payload};
use self::meter::{Measured, Meter};
pub(crate) use self::omnipaxos::Omnipaxos;
pub(crate) use self::raft::Raft;
use self::timeline::Recorder;
pub(crate) use self::timeline::{Seen, Timeline};

/// Runs a case until its heal.
pub(crate) fn run<C: Core<Message: Measured>>(case: &Case) -> Result<Timeline, String> {
    let recorder = Recorder::default();
    let mut builder = campaign::scenario::<Meter<Server<Lab<C::Message>, C>>>(&case.scenario);
    for (name, value) in case.knobs.iter().filter(|(name, _)| !is_reserved(name)) {
        builder = builder.knob(name, *value..=*value);
    }
    let builder = builder.clients::<client::Client<C::Message>>(0..=2).faults(faults()).survival(AllReturn);
    let scenario = builder.checks(broadcast_safety()).checker("recorder", recorder.clone()).build();
    let outcome = scenario.run(case, &mut RunOptions { until_heal: true, ..RunOptions::default() });
    match outcome.map_err(|error| error.to_string())?.violation() {
        Some(violation) => Err(format!("{}: {}", violation.signature, violation.message())),
        None => Ok(recorder.take()),
    }
}

/// The vocabulary of a cluster whose cores exchange `M`.
pub(crate) struct Lab<M>(PhantomData<M>);

#[derive(Clone, Copy, Debug, Hash)]
pub(crate) enum Fact {
    Log(LogFact),
    /// A node received a message of another node. `entries` counts the commands of the client [`LOAD`] in it.
    Received {
        from: NodeId,
        bytes: u64,
        entries: u64,
    },
    Synced,
}

impl<M: Peer> sim::Protocol for Lab<M> {
    type Message = Packet<u64, M>;
    type Fact = Fact;
    type Operation = ();
    type Reply = ();
}

impl<M: Peer> Service for Lab<M> {
    type Peer = M;
    type Machine = Indices;
}

impl<M: Peer> Replicated for Lab<M> {
    fn log_fact(fact: &Fact) -> Option<&LogFact> {
        if let Fact::Log(fact) = fact { Some(fact) } else { None }
    }

    fn acknowledged((): &()) -> Option<Acknowledged> {
        None
    }
}

impl From<LogFact> for Fact {
    fn from(fact: LogFact) -> Fact {
        Fact::Log(fact)
    }
}

impl sim::Fact for Fact {
    fn label(&self) -> &'static str {
        match self {
            Fact::Log(fact) => fact.label(),
            Fact::Received { .. } => "received",
            Fact::Synced => "synced",
        }
    }
}
