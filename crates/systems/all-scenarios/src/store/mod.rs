//! `store`: the sharded store, while nodes join, leave and fail for good, zones are lost, and ranges split and move.
//!
//! | module | holds |
//! |---|---|
//! | here | the vocabulary, and the scenario |
//! | `node` | the adapter, and the settings from the knobs |
//! | `client` | the adapter of the client |
//! | `partition` | the model of a partition, and the workload |
//! | `losses` | the loss of nodes and zones, and the survival budget |
//! | `checks` | the properties besides linearizability |

mod checks;
mod client;
mod losses;
mod node;
mod partition;

use std::fmt;
use std::time::Duration;

use campaign::Builder;
use oracle::linearizability::{Answer, FinalAnswers, Linearizability, Modelled};
use serde::{Deserialize, Serialize};
use sim::{Checks, Fact, FaultClass, FaultKind, Faults, Payload, Property, Protocol, content_hash};
use store::{GroupId, Notice, Operation, Output, Packet, Request, Response, Ticket};

pub use client::Client;
pub use losses::{Losses, plan_losses};
pub use node::{Node, zone};
pub use partition::{PARTITIONS, Partition, final_read, operation};

/// The vocabulary of a cluster and its clients.
pub struct Sharded;

impl Protocol for Sharded {
    type Message = Message;
    type Fact = Noticed;
    type Operation = Operation;
    type Reply = Answer<Output>;
}

/// A message between processes.
#[derive(Clone, Hash, Serialize)]
pub enum Message {
    /// From a node to a node.
    Packet(Packet),
    /// From a client to a node.
    Request(Request),
    /// From a node to a client.
    Response(Response),
}

/// A notice of a node, as a fact.
#[derive(Clone, Hash, Serialize, Deserialize)]
pub struct Noticed(pub Notice);

/// The time allowed for repairs and final reads after the heal.
const REPAIR_BOUND: Duration = Duration::from_secs(60);

/// Returns the scenario `store`.
pub fn scenario() -> Builder<Node, Client, impl Checks<Sharded>, Losses> {
    campaign::scenario::<Node>("store")
        .about("a sharded store on ring and raft; ranges split and move, and nodes and zones are lost")
        .nodes(3..=7)
        .clients::<Client>(2..=4)
        .operations(1..=300)
        // The liveness properties demand the final reads. More of them would test nothing new.
        .finish_within(Duration::ZERO)
        .safety(Duration::from_secs(2)..=Duration::from_secs(10))
        .knob("zones", 3..=5)
        .knob("founders", 3..=7)
        // With at least five founders.
        .knob("five_replicas", 0..=1)
        .knob("ranges", 1..=3)
        // The other nodes join one after the other, at this interval.
        .knob("join_ms", 0..=2_000)
        // The number of a node that asks to be removed. Most numbers name no node.
        .knob("leaver", 0..=15)
        .knob("leave_ms", 0..=5_000)
        .knob_octaves("tick_ms", 30..=100)
        .knob_octaves("silence_ticks", 5..=50)
        .knob_octaves("range_bytes", 4..=128)
        .knob_octaves("log_bytes", 64..=65_536)
        .knob_octaves("segment_bytes", 512..=65_536)
        .knob_octaves("client_window", 1..=4)
        .knob_octaves("think_ms", 5..=200)
        .knob("restart_reads", 0..=1)
        .knob_octaves("patience_ms", 200..=20_000)
        .faults(sim::with_random_arrangement(
            Faults::swarm()
                .with(FaultKind::IoError)
                .with(FaultKind::NoSpace)
                .classed(FaultKind::BitRot, FaultClass::Detected),
        ))
        .survival(Losses::default())
        .arrange(plan_losses)
        .triggers(&["placed", "elected", "loaded", "dropped", "reconfigured", "split", "released", "executed"])
        .goals(&["split", "released", "dropped", "stalled", "gave_up", "trimmed_journal_recovered"])
        .goals(&checks::GOALS)
        .rare_goal("target_with_dead_majority", 2_000)
        .checks(checks())
        .liveness("final_reads", REPAIR_BOUND, FinalAnswers::new(PARTITIONS as u32))
}

/// Returns the properties of the store under any host.
pub fn checks() -> impl Checks<Sharded> {
    (Property::new("linearizability", Linearizability::default()), checks::all(REPAIR_BOUND))
}

impl Modelled for Sharded {
    type Model = Partition;

    fn operation(operation: &Operation) -> Option<Operation> {
        Some(operation.clone())
    }

    fn answer(reply: &Answer<Output>) -> Option<Answer<Output>> {
        Some(reply.clone())
    }

    fn effect(fact: &Noticed) -> Option<u64> {
        if let Notice::Executed { ticket, .. } = fact.0 { Some(operation_number(ticket)) } else { None }
    }
}

/// Returns the [number](sim::OperationId::number) of an operation of a [`Client`].
fn operation_number(ticket: Ticket) -> u64 {
    ticket.client.0 << 32 | (ticket.number % client::RESTART_STEP)
}

impl Payload for Message {
    fn tag(&self) -> u64 {
        match self {
            // A packet mixes the messages of all groups, so it has no single meaning.
            Message::Packet(_) => 0,
            Message::Request(Request { ticket, .. }) | Message::Response(Response { ticket, .. }) => {
                content_hash(ticket)
            }
        }
    }

    fn len(&self) -> u32 {
        let len = postcard::serialize_with_flavor(self, postcard::ser_flavors::Size::default());
        len.expect("messages are plain data") as u32
    }
}

impl Fact for Noticed {
    fn label(&self) -> &'static str {
        self.0.label()
    }

    fn subject(&self) -> u64 {
        match &self.0 {
            Notice::Placed(placement) => placement.epoch.number,
            Notice::Elected { group, .. }
            | Notice::Loaded(group, _)
            | Notice::Dropped(group, _)
            | Notice::Reconfigured(group, _)
            | Notice::Released(group) => content_hash(group),
            Notice::Split { given, .. } => content_hash(&GroupId::Range(given.first)),
            Notice::Routed { ticket, .. } | Notice::Executed { ticket, .. } => operation_number(*ticket),
            Notice::Stranger(_) | Notice::Stalled => 0,
        }
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Packet(packet) => packet.fmt(f),
            Message::Request(request) => request.fmt(f),
            Message::Response(response) => response.fmt(f),
        }
    }
}

impl fmt::Debug for Noticed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}
