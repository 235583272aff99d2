//! The adapter: hands inputs to the crate, writes the operations of its storage to disk, sends its messages, and
//! reports facts.
//!
//! The crate assumes that its writes are durable when a step ends. Here it runs on, and the messages, answers and facts
//! of a step wait for the last write before them. If the process dies first, nobody has seen the step.
//!
//! | module | holds |
//! |---|---|
//! | here | inputs, writes, messages, and leadership |
//! | `decided` | decided entries: the node applies them, answers their clients, and serves reads |
//! | `compaction` | trims and snapshots, so that the log does not grow forever |

mod compaction;
mod decided;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use adapters::{Found, Journal, Tail};
use omnipaxos::messages::sequence_paxos::{PaxosMessage, PaxosMsg};
use omnipaxos::{ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig};
use oracle::consensus::LogFact;
use sim::{DiskError, Io, Link, NodeId, Process, Refusal, Request, Time, Timers};

use super::command::Command;
use super::message::{Message, Protocol};
use super::mirror;
use super::record::Record;
use super::storage::{Call, Shared, Storage};
use super::usage::{Misuse, Usage};

type Outgoing<const S: bool> = omnipaxos::messages::Message<Command<S>>;

/// A node: the crate and its journal.
pub struct Node<const S: bool> {
    paxos: OmniPaxos<Command<S>, Storage<S>>,
    usage: &'static Usage,
    shared: Rc<RefCell<Shared>>,
    journal: Journal,
    /// The last write of this life. Answers and facts wait for it.
    last: Option<Request>,
    /// The last write before any message may leave. It equals `last`, unless the usage has a [`Misuse`].
    awaited: Option<Request>,
    timers: Timers<Timer>,
    stated: Stated,
    /// The clients waiting for a command, by its name.
    waiting: BTreeMap<u64, NodeId>,
    /// The decided index of each peer, as the peer reported it.
    decided: BTreeMap<NodeId, u64>,
    /// Peers with a lost session in this life.
    lost: BTreeSet<NodeId>,
    outgoing: Vec<Outgoing<S>>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Timer {
    Tick,
    Outgoing,
}

/// The last reported state, to recognise changes.
#[derive(Clone, Copy, Debug, Default)]
struct Stated {
    /// The latest ballot in any message, sent or still waiting for a write.
    shown: u64,
    /// The ballot led by this node.
    leads: Option<u64>,
    decided: u64,
    applied: u64,
    compacted: usize,
}

impl<const S: bool> Process for Node<S> {
    type Protocol = Protocol<S>;

    fn boot(io: &mut Io<'_, Protocol<S>>) -> Result<Node<S>, Refusal> {
        let (journal, Found { mut records, tail }) = Journal::open(|bytes| Some(Record::read(bytes)), io)?;
        if tail == Tail::Torn {
            io.reached("torn_tail");
        }
        let usage = Usage::of(io.scenario());
        if usage.misuse == Some(Misuse::Unrecovered) {
            records.clear();
        }
        let recovered = Storage::recover(&records);
        let (storage, shared) = recovered.ok_or_else(|| Refusal("a record cannot be decoded".into()))?;
        shared.borrow().mirror.entries().for_each(|entry| io.fact(LogFact::Recovered(entry)));
        let paxos = config(io).build(storage).map_err(|error| Refusal(error.to_string()))?;
        let term = mirror::term(paxos.get_promise());
        io.fact(LogFact::Restarted { term, voted_for: None });
        let stated = Stated { shown: term, compacted: paxos.get_compacted_idx(), ..Stated::default() };
        let mut node = Node {
            paxos,
            usage,
            shared,
            journal,
            last: None,
            awaited: None,
            timers: Timers::default(),
            stated,
            waiting: BTreeMap::new(),
            decided: BTreeMap::new(),
            lost: BTreeSet::new(),
            outgoing: Vec::new(),
        };
        node.timers.set(Timer::Tick, io.now() + io.knob_ms("tick_ms"));
        node.timers.set(Timer::Outgoing, io.now());
        node.settle(io);
        Ok(node)
    }

    fn on_message(&mut self, from: NodeId, message: Message<S>, io: &mut Io<'_, Protocol<S>>) {
        match message {
            Message::Peer(message) => self.paxos.handle_incoming(message),
            Message::Decided(index) => _ = self.decided.insert(from, index),
            Message::Append(command) => self.append(from, command, io),
            Message::Read(wanted) => self.show(from, wanted, io),
            Message::Answer(_) | Message::Stretch(_) => {}
        }
        self.settle(io);
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Protocol<S>>) {
        while let Some(timer) = self.timers.pop_due(io.now()) {
            match timer {
                Timer::Tick => {
                    self.timers.set(Timer::Tick, io.now() + io.knob_ms("tick_ms"));
                    self.compact(io);
                    self.paxos.tick();
                    self.settle(io);
                    self.send_decided(io);
                }
                Timer::Outgoing => {
                    let every = io.knob_ms("outgoing_ms");
                    if !every.is_zero() {
                        self.timers.set(Timer::Outgoing, io.now() + every);
                    }
                    self.let_out(io);
                }
            }
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        self.timers.next_deadline()
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, Protocol<S>>) {
        result.expect("this scenario excludes requests that fail");
        self.journal.synced(request, io);
    }

    fn on_link(&mut self, peer: NodeId, link: Link, io: &mut Io<'_, Protocol<S>>) {
        if peer.is_client() {
            return;
        }
        match link {
            Link::Down => _ = self.lost.insert(peer),
            // The first session of a life is no reconnection.
            Link::Up if self.lost.remove(&peer) => {
                io.reached("reconnected");
                self.paxos.reconnected(pid(peer));
                self.settle(io);
            }
            Link::Up => {}
        }
    }
}

impl<const S: bool> Node<S> {
    /// Carries out the effects of a step.
    fn settle(&mut self, io: &mut Io<'_, Protocol<S>>) {
        self.write(io);
        self.state_leadership(io);
        self.state_decided(io);
        self.compact_at_once(io);
        self.state_compacted(io);
        if io.knob("outgoing_ms") == 0 {
            self.let_out(io);
        }
    }

    fn write(&mut self, io: &mut Io<'_, Protocol<S>>) {
        let calls = std::mem::take(&mut self.shared.borrow_mut().calls);
        if calls.is_empty() {
            return;
        }
        for call in calls {
            let request = self.journal.append(call.record.bytes(), io);
            self.last = Some(request);
            if is_awaited(&call, self.usage) {
                self.awaited = Some(request);
            }
            for fact in call.facts {
                match fact {
                    LogFact::Durable(_) | LogFact::DurablyTruncated { .. } => io.when_durable(request, fact),
                    in_memory => io.fact(in_memory),
                }
            }
        }
        self.journal.sync(io);
    }

    fn state_leadership(&mut self, io: &mut Io<'_, Protocol<S>>) {
        let leads = self.paxos.get_current_leader() == Some((self.paxos.get_pid(), true));
        let leads = leads.then(|| mirror::term(self.paxos.get_promise()));
        let led = std::mem::replace(&mut self.stated.leads, leads);
        if led != leads {
            if let Some(term) = led {
                self.state(LogFact::Deposed { term }, io);
            }
            if let Some(term) = leads {
                self.state(LogFact::Elected { term }, io);
            }
        }
    }

    fn let_out(&mut self, io: &mut Io<'_, Protocol<S>>) {
        let mut outgoing = std::mem::take(&mut self.outgoing);
        self.paxos.take_outgoing_messages(&mut outgoing);
        for message in outgoing.drain(..) {
            let to = NodeId::node(u16::try_from(message.get_receiver()).expect("the cluster's own names"));
            if let omnipaxos::messages::Message::SequencePaxos(PaxosMessage { msg, .. }) = &message {
                if let PaxosMsg::ProposalForward(_) = msg {
                    io.reached("forwarded");
                }
                self.state_shown(io);
            }
            io.send_after(self.awaited, to, Message::Peer(message));
        }
        self.outgoing = outgoing;
    }

    /// Reports the ballot that a message of Sequence Paxos shows to its receiver.
    fn state_shown(&mut self, io: &mut Io<'_, Protocol<S>>) {
        let term = mirror::term(self.paxos.get_promise());
        if term > self.stated.shown {
            self.stated.shown = term;
            io.when_durable(self.awaited, LogFact::Shown { term });
        }
    }

    /// Reports a fact of this step.
    fn state(&self, fact: LogFact, io: &mut Io<'_, Protocol<S>>) {
        io.when_durable(self.last, fact);
    }
}

/// Whether messages wait until this call is durable, as they must.
fn is_awaited(call: &Call, usage: &Usage) -> bool {
    match usage.misuse {
        Some(Misuse::EarlyPromise) => !call.facts.iter().any(|fact| matches!(fact, LogFact::Entered { .. })),
        Some(Misuse::EarlyAccepted) => !call.facts.iter().any(|fact| matches!(fact, LogFact::Durable(_))),
        Some(Misuse::Unrecovered | Misuse::UndecidedRead) | None => true,
    }
}

fn config<const S: bool>(io: &Io<'_, Protocol<S>>) -> OmniPaxosConfig {
    OmniPaxosConfig {
        cluster_config: ClusterConfig {
            configuration_id: 1,
            nodes: io.nodes().iter().copied().map(pid).collect(),
            flexible_quorum: None,
        },
        server_config: ServerConfig {
            pid: pid(io.id()),
            election_tick_timeout: io.knob("election_ticks"),
            resend_message_tick_timeout: io.knob("resend_ticks"),
            batch_size: io.knob("batch_size") as usize,
            flush_batch_tick_timeout: io.knob("flush_batch_ticks"),
            leader_priority: if io.knob("priorities") > 0 { u32::from(io.id().number()) } else { 0 },
            buffer_size: 64,
        },
    }
}

fn pid(id: NodeId) -> omnipaxos::util::NodeId {
    u64::from(id.number())
}
