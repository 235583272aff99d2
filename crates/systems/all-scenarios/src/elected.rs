//! The common parts of Paxos and Zab: an elector beside each core, the same knobs, and the same encoding.

use std::fmt;
use std::hash::Hash;
use std::time::Duration;

use campaign::Builder;
use election::{Advice, Config, Elector, Rank};
use raft_ring_scenarios::kv;
use serde::Serialize;
use sim::{DurableMajority, Io, NodeId, Process, Protocol, Refusal, content_hash};

use raft_ring_scenarios::replicated::{Core, Damage, Host, Input, Peer, Service, encoded_size, number};

/// A message of an elector or of a core.
#[derive(Clone, Hash, Serialize)]
pub enum Mixed<M> {
    /// A message of the elector.
    Election(election::Message),
    /// A message of the core.
    Core(M),
}

/// An input that an elector gives to its core.
pub(crate) enum Order {
    Campaign,
    Heartbeat,
    Resign,
}

/// Returns the common parts of all scenarios with Paxos or Zab: everything except the properties.
pub(crate) fn cluster<N, C>(name: &str) -> Builder<N, C, (), DurableMajority>
where
    N: Process,
    C: Process<Protocol = N::Protocol>,
{
    raft_ring_scenarios::replicated::cluster(name)
        .knob("longest_log", 0..=1)
        .knob_octaves("window", 1..=256)
        .knob_octaves("max_batch", 1..=64)
        .knob_octaves("max_pending", 8..=1_024)
        .triggers(&["restarted", "term_entered", "term_shown", "elected", "deposed", "applied"])
        .goals(&["elected", "deposed", "resigned", "recovered", "torn_tail", "compacted", "snapshot_installed"])
        .goals(&["history_fetched", "corrupted_dropped"])
}

pub(crate) fn elector(io: &Io<'_, impl Protocol>) -> Result<Elector, Refusal> {
    let timeout_min = io.knob_ms("election_timeout_ms");
    let config = Config {
        nodes: io.nodes().len(),
        timeout_min,
        timeout_max: timeout_min + io.knob_ms("election_spread_ms"),
        heartbeat_interval: timeout_min / io.knob("heartbeats_per_timeout") as u32,
        pre_vote: io.knob("pre_vote") > 0,
        check_quorum: io.knob("check_quorum") > 0,
        seed: io.seed(),
    };
    Elector::new(Duration::ZERO, config).map_err(|error| Refusal(error.to_string()))
}

/// Passes an input to the elector, and sends its messages. Returns its order for the core.
pub(crate) fn consult<M, C: Core<Message = Mixed<M>>>(
    elector: &mut Elector,
    input: &Input<C>,
    rank: Rank,
    awaited_write: Option<u64>,
    host: &mut Host<'_, '_, impl Service<Peer = Mixed<M>>, C::Write>,
) -> Option<Order> {
    let advice = match *input {
        Input::Deadline => {
            elector.awaits_write(host.now(), awaited_write);
            elector.on_deadline(host.now(), rank)?
        }
        Input::Message(from, Mixed::Election(message)) => {
            elector.on_message(host.now(), number(from), message, rank)?
        }
        _ => return None,
    };
    match (advice, input) {
        (Advice::Campaign, _) => return Some(Order::Campaign),
        (Advice::Heartbeat, _) => return Some(Order::Heartbeat),
        (Advice::Resign, _) => {
            host.io.reached("resigned");
            return Some(Order::Resign);
        }
        (Advice::Reply(message), Input::Message(from, _)) => host.send(*from, Mixed::Election(message), None),
        (Advice::Reply(_), _) => unreachable!("only a message gets a reply"),
        (Advice::Broadcast(message), _) => {
            let others: Vec<NodeId> = host.io.nodes().iter().copied().filter(|node| *node != host.io.id()).collect();
            others.into_iter().for_each(|to| host.send(to, Mixed::Election(message), None));
        }
    }
    None
}

/// Appends a value to `bytes`, for `postcard::from_bytes`.
pub(crate) fn encode(value: &impl Serialize, bytes: &mut Vec<u8>) {
    *bytes = postcard::to_extend(value, std::mem::take(bytes)).expect("a vector takes everything");
}

/// The parts of [`Peer`] that differ between the messages of the cores.
pub trait CoreMessage: Clone + fmt::Display + Hash + Send + Serialize + 'static {
    /// See [`Peer::tag`].
    fn tag(&self) -> u64;

    /// See [`Peer::damaged`].
    #[must_use]
    fn damaged(self, damage: Damage) -> Self;
}

impl<M: CoreMessage> Peer for Mixed<M> {
    fn tag(&self) -> u64 {
        match self {
            Mixed::Election(message) => content_hash(&std::mem::discriminant(message)),
            Mixed::Core(message) => message.tag(),
        }
    }

    fn size(&self) -> usize {
        if let Mixed::Core(message) = self { encoded_size(message) } else { 0 }
    }

    fn damaged(self, damage: Damage) -> Mixed<M> {
        match self {
            Mixed::Election(election::Message::Poll(_)) => Mixed::Election(election::Message::Support),
            Mixed::Election(election::Message::Support) => Mixed::Election(election::Message::Poll(Rank::default())),
            Mixed::Core(message) => Mixed::Core(message.damaged(damage)),
        }
    }
}

impl<M: fmt::Display> fmt::Display for Mixed<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Mixed::Election(message) => message.fmt(f),
            Mixed::Core(message) => message.fmt(f),
        }
    }
}

/// Returns the scenario `kv` on the core of Paxos or Zab. Reads go through the log.
pub fn kv<C: Core>(
    name: &str,
) -> Builder<kv::NodeOn<C>, kv::Client<C::Message>, impl sim::Checks<kv::On<C>>, DurableMajority> {
    kv::judged(cluster(name))
}
