//! The crate `omnipaxos`, unmodified, on the storage of `foreign`.
//!
//! The crate assumes that a write is durable when its call returns. So messages and answers wait for all earlier writes.

use std::cell::RefCell;
use std::collections::{BTreeSet, VecDeque};
use std::hash::{Hash, Hasher};
use std::rc::Rc;
use std::time::Duration;
use std::{fmt, mem};

use foreign::omnipaxos::{Command, Record, Shared, Storage};
use omnipaxos::messages::Message;
use omnipaxos::messages::sequence_paxos::PaxosMsg;
use omnipaxos::util::LogEntry;
use omnipaxos::{ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig};
use raft_ring_scenarios::replicated::{Core, Damage, Host, Input, Peer, Service, Stored, encoded_size, node, number};
use serde::Serialize;
use sim::{Channel, Epoch, Io, Link, NodeId, Protocol, Refusal};

use super::client::{command, name};
use super::meter::Measured;

/// No log is compacted.
const SNAPSHOTS: bool = false;

const TICKS_PER_ROUND: u32 = 5;

pub(crate) struct Omnipaxos {
    paxos: OmniPaxos<Command<SNAPSHOTS>, Storage<SNAPSHOTS>>,
    shared: Rc<RefCell<Shared>>,
    tick: Duration,
    next_tick: Duration,
    writes: u64,
    /// The pending writes, each with the number of decided entries in it.
    pending: VecDeque<(u64, usize)>,
    applied: usize,
    /// Peers with a lost session.
    lost: BTreeSet<NodeId>,
}

#[derive(Clone, Serialize)]
pub(crate) struct Wire(Message<Command<SNAPSHOTS>>);

/// One call of the storage.
pub(crate) struct Call(Record);

impl Core for Omnipaxos {
    type Message = Wire;
    type Record = Call;
    type Write = u64;

    fn boot(calls: Vec<Call>, host: &mut Host<'_, '_, impl Service<Peer = Wire>, u64>) -> Result<Omnipaxos, Refusal> {
        let records: Vec<Record> = calls.into_iter().map(|call| call.0).collect();
        let (storage, shared) =
            Storage::recover(&records).ok_or_else(|| Refusal("a record cannot be decoded".into()))?;
        let paxos = config(host.io).build(storage).map_err(|error| Refusal(error.to_string()))?;
        let round = host.io.knob_ms("round_ms");
        let tick = round / TICKS_PER_ROUND;
        // Real nodes do not boot at the same instant, so their rounds have different phases.
        let next_tick = Duration::from_nanos(host.io.draw("phase") % round.as_nanos() as u64);
        let (pending, lost) = (VecDeque::new(), BTreeSet::new());
        let mut node = Omnipaxos { paxos, shared, tick, next_tick, writes: 0, pending, applied: 0, lost };
        node.apply(node.paxos.get_decided_idx(), host);
        Ok(node)
    }

    fn step(&mut self, input: Input<Omnipaxos>, host: &mut Host<'_, '_, impl Service<Peer = Wire>, u64>) {
        match input {
            Input::Message(_, Wire(message)) => self.paxos.handle_incoming(message),
            Input::Deadline => {
                self.next_tick = host.now() + self.tick;
                self.paxos.tick();
            }
            Input::Propose(command) => self.paxos.append(Command::new(name(&command))).expect("nobody reconfigures"),
            Input::Persisted(write) => {
                while let Some((_, decided)) = self.pending.pop_front_if(|(oldest, _)| *oldest <= write) {
                    self.apply(decided, host);
                }
            }
            Input::Link(peer, Link::Down) if !peer.is_client() => _ = self.lost.insert(peer),
            Input::Link(peer, Link::Up) if self.lost.remove(&peer) => self.paxos.reconnected(number(peer)),
            Input::Link(..) | Input::Compact(_) => {}
        }
        self.settle(host);
    }

    fn next_deadline(&self) -> Option<Duration> {
        Some(self.next_tick)
    }

    fn leader(&self) -> Option<NodeId> {
        let (leader, is_accepting) = self.paxos.get_current_leader()?;
        (is_accepting || leader != self.paxos.get_pid()).then(|| node(leader))
    }
}

impl Omnipaxos {
    /// Carries out the effects of a step.
    fn settle(&mut self, host: &mut Host<'_, '_, impl Service<Peer = Wire>, u64>) {
        let ballot = self.paxos.get_promise();
        let term = u64::from(ballot.n) << 16 | ballot.pid;
        host.enter(if self.leader() == Some(host.io.id()) { Epoch::Leads(term) } else { Epoch::Follows(term) });
        let calls = mem::take(&mut self.shared.borrow_mut().calls);
        let calls: Vec<Call> = calls.into_iter().map(|call| Call(call.record)).collect();
        if !calls.is_empty() {
            self.writes += 1;
            self.pending.push_back((self.writes, self.paxos.get_decided_idx()));
            host.persist(self.writes, &calls, |_, _, _| {});
        }
        let mut outgoing = Vec::new();
        self.paxos.take_outgoing_messages(&mut outgoing);
        for message in outgoing {
            host.send(node(message.get_receiver()), Wire(message), Some(self.writes));
        }
    }

    fn apply(&mut self, through: usize, host: &mut Host<'_, '_, impl Service<Peer = Wire>, u64>) {
        if through <= self.applied {
            return;
        }
        for entry in self.paxos.read_entries(self.applied..through).expect("decided entries stay") {
            let LogEntry::Decided(decided) = entry else { panic!("expected a decided entry, received {entry:?}") };
            host.apply(0, Some(&command(decided.0)));
        }
        self.applied = through;
    }
}

fn config(io: &Io<'_, impl Protocol>) -> OmniPaxosConfig {
    let nodes = io.nodes().iter().copied().map(number).collect();
    OmniPaxosConfig {
        cluster_config: ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None },
        server_config: ServerConfig {
            pid: number(io.id()),
            election_tick_timeout: TICKS_PER_ROUND.into(),
            resend_message_tick_timeout: 1,
            batch_size: 1,
            flush_batch_tick_timeout: 1,
            leader_priority: 0,
            buffer_size: 64,
        },
    }
}

impl Measured for Wire {
    fn names(&self) -> Vec<u64> {
        let Message::SequencePaxos(message) = &self.0 else { return Vec::new() };
        let commands = match &message.msg {
            PaxosMsg::Promise(promise) => promise.log_sync.as_ref().map_or(&[][..], |sync| &sync.suffix),
            PaxosMsg::AcceptSync(accept) => &accept.log_sync.suffix,
            PaxosMsg::AcceptDecide(accept) => &accept.entries,
            _ => &[],
        };
        commands.iter().map(|command| command.0).collect()
    }
}

impl Peer for Wire {
    const CHANNELS: &'static [Channel] = &[Channel::Stream];

    /// Only the shrinker needs tags.
    fn tag(&self) -> u64 {
        0
    }

    fn size(&self) -> usize {
        encoded_size(self)
    }

    fn damaged(self, _: Damage) -> Wire {
        unreachable!("streams are never damaged")
    }
}

impl Hash for Wire {
    fn hash<H: Hasher>(&self, state: &mut H) {
        postcard::to_allocvec(self).expect("a vector takes everything").hash(state);
    }
}

impl fmt::Display for Wire {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0)
    }
}

impl Stored for Call {
    fn encode(&self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(self.0.bytes());
    }

    fn decode(bytes: &[u8]) -> Option<Call> {
        Some(Call(Record::read(bytes)))
    }

    fn is_snapshot(&self) -> bool {
        false
    }
}
