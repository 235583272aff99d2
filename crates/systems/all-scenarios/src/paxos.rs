//! `paxos`: the Multi-Paxos core on nodes with a disk. Clients propose commands, retry and time out.

use std::borrow::Cow;
use std::mem;
use std::time::Duration;

use campaign::Builder;
use election::{Elector, Rank};
use oracle::consensus::{self, Entry, LogFact, Progress, SnapshotContent};
use paxos::{
    Ballot, Body, Config, Effect, Effects, Eligibility, Message, Paxos, Proposal, Record, Recovered, Role, Snapshot,
    Value, WriteId,
};
use sim::{Checks, DurableMajority, Epoch, NodeId, Refusal, Request, content_hash};

use crate::elected::{self, CoreMessage, Mixed, Order};
use raft_ring_scenarios::replicated::{
    self, Client, Command, Core, Damage, Input, Log, PROGRESS_BOUND, Server, Service, Stored, node, number, payload,
};

/// A message between two nodes.
pub type Wire = Mixed<Message>;

/// A node with a replicated log and no other state.
pub type Node = Server<Log<Wire>, Adapter>;

/// Returns the scenario `paxos`.
pub fn scenario() -> Builder<Node, Client<Wire>, impl Checks<Log<Wire>>, DurableMajority> {
    elected::cluster("paxos")
        .about("a replicated log by Multi-Paxos: ballots, concurrent slots, restarts; clients that propose and retry")
        .triggers(&["accepted"])
        .goals(&["accepted_behind_gap", "overloaded"])
        // 4 seeds in 1000 fill a gap.
        .rare_goal("gap_filled", 5_000)
        .checks(consensus::paxos_safety())
        .checker("snapshot_content", SnapshotContent::default())
        .liveness("liveness", PROGRESS_BOUND, Progress::default())
}

/// The core and its elector.
pub struct Adapter {
    paxos: Paxos,
    elector: Elector,
    effects: Effects,
}

type Host<'a, 'io, P> = replicated::Host<'a, 'io, P, WriteId>;

impl Core for Adapter {
    type Message = Wire;
    type Record = DiskRecord<'static>;
    type Write = WriteId;

    fn boot(
        records: Vec<Self::Record>,
        host: &mut Host<'_, '_, impl Service<Peer = Wire>>,
    ) -> Result<Adapter, Refusal> {
        let mut recovered = Recovered::default();
        records.into_iter().for_each(|record| recovered.replay(record.0.into_owned()));
        recovered.accepted.values().for_each(|proposal| host.io.fact(LogFact::Recovered(entry(proposal)).into()));
        host.restart(recovered.promised.0, []);
        if let Some(snapshot) = &recovered.snapshot {
            host.restore(&snapshot.state);
        }
        let io = &*host.io;
        let config = Config {
            id: id(io.id()),
            members: io.nodes().iter().copied().map(id).collect(),
            eligibility: if io.knob("longest_log") > 0 { Eligibility::LongestLog } else { Eligibility::AnyNode },
            window: io.knob("window") as usize,
            max_batch: io.knob("max_batch") as usize,
            max_pending: io.knob("max_pending") as usize,
        };
        let paxos = Paxos::new(config, recovered).map_err(|error| Refusal(error.to_string()))?;
        Ok(Adapter { paxos, elector: elected::elector(io)?, effects: Effects::new() })
    }

    fn step(&mut self, input: Input<Adapter>, host: &mut Host<'_, '_, impl Service<Peer = Wire>>) {
        let Some(input) = self.translate(input, host) else { return };
        let mut effects = mem::take(&mut self.effects);
        self.paxos.step(input, &mut effects);
        let (persist, list) = effects.drain();
        let (role, ballot) = (self.paxos.role(), self.paxos.promised().0);
        host.enter(if role == Role::Leader { Epoch::Leads(ballot) } else { Epoch::Follows(ballot) });
        if let Some(persist) = persist {
            let records = Vec::from_iter(persist.records.iter().map(|record| DiskRecord(Cow::Borrowed(record))));
            host.persist(persist.write, &records, |host, record, request| report(&record.0, request, role, host));
        }
        list.for_each(|effect| self.carry_out(effect, host));
        self.effects = effects;
    }

    fn next_deadline(&self) -> Option<Duration> {
        Some(self.elector.next_deadline())
    }

    fn leader(&self) -> Option<NodeId> {
        self.paxos.leader().map(|leader| node(leader.0))
    }
}

impl Adapter {
    /// Returns the input for the core, unless the elector takes or drops it.
    fn translate(
        &mut self,
        input: Input<Adapter>,
        host: &mut Host<'_, '_, impl Service<Peer = Wire>>,
    ) -> Option<paxos::Input> {
        Some(match input {
            Input::Message(from, Mixed::Core(message)) => {
                let is_admitted = !message.is_candidacy() || self.elector.admits_candidates(host.now());
                is_admitted.then_some(paxos::Input::Message { from: id(from), message })?
            }
            Input::Propose(command) => paxos::Input::Propose { command },
            Input::Compact(state) => paxos::Input::Compact(Snapshot { last: self.paxos.applied(), state }),
            Input::Persisted(write) => paxos::Input::Persisted { write },
            _ => {
                let (rank, write) = (Rank([0, 0, self.paxos.rank().0]), self.paxos.awaited_write());
                match elected::consult(&mut self.elector, &input, rank, write.map(WriteId::get), host)? {
                    Order::Campaign => paxos::Input::Campaign,
                    Order::Heartbeat => paxos::Input::Heartbeat,
                    Order::Resign => paxos::Input::Resign,
                }
            }
        })
    }

    fn carry_out(&mut self, effect: Effect, host: &mut Host<'_, '_, impl Service<Peer = Wire>>) {
        let now = host.now();
        match effect {
            Effect::Send { to, message, after } => {
                match &message.body {
                    Body::Promise { accepted, .. } if !accepted.is_empty() => host.io.reached("history_fetched"),
                    Body::Accepted { previous, last, complete } if complete < previous && previous < last => {
                        host.io.reached("accepted_behind_gap");
                    }
                    _ => {}
                }
                host.show(message.ballot.0, after);
                host.send(node(to.0), Mixed::Core(message), after);
            }
            Effect::Apply { value, .. } => host.apply(0, command(&value)),
            Effect::Restore(snapshot) => {
                host.io.reached("snapshot_installed");
                host.restore(&snapshot.state);
            }
            Effect::RoleChanged { role: Role::Leader, .. } => self.elector.lead(now),
            Effect::RoleChanged { ballot, .. } => self.elector.follow(now, ballot.0),
            Effect::Heard { role: Role::Leader, .. } => self.elector.heard_leader(now),
            Effect::Heard { role: Role::Candidate, .. } => self.elector.voted(now),
            Effect::Heard { role: Role::Follower, from } => self.elector.heard_follower(from.0),
            Effect::Refused(_) => host.refuse(),
        }
    }
}

/// Reports a record that is durable with `request`.
fn report(record: &Record, request: Request, role: Role, host: &mut Host<'_, '_, impl Service>) {
    match record {
        Record::Accepted(proposal) => {
            if role == Role::Leader && proposal.value == Value::Noop {
                host.io.reached("gap_filled");
                host.io.fact(LogFact::Proposed { payload: payload(None) }.into());
            }
            host.io.when_durable(request, LogFact::Accepted(entry(proposal)).into());
        }
        Record::Snapshot(Recovered { snapshot, .. }) => {
            snapshot.iter().for_each(|new| host.report_snapshot(new.last.0, &new.state))
        }
        Record::Promised(_) | Record::Chosen(_) => {}
    }
}

fn id(node: NodeId) -> paxos::NodeId {
    paxos::NodeId(number(node))
}

fn command(value: &Value) -> Option<&Command> {
    if let Value::Command(command) = value { Some(command) } else { None }
}

fn entry(Proposal { slot, ballot, value }: &Proposal) -> Entry {
    Entry { index: slot.0, term: ballot.0, payload: payload(command(value)) }
}

impl CoreMessage for Message {
    fn tag(&self) -> u64 {
        let slot = match &self.body {
            Body::Accept { previous, .. } | Body::Accepted { previous, .. } => previous.0,
            Body::Snapshot(snapshot) => snapshot.last.0,
            Body::Prepare { .. } | Body::Promise { .. } | Body::Rejected => 0,
        };
        content_hash(&(mem::discriminant(&self.body), self.ballot, slot))
    }

    fn damaged(self, damage: Damage) -> Message {
        Message { ballot: Ballot(damage.flipped(self.ballot.0)), ..self }
    }
}

/// A record of the core on disk.
pub struct DiskRecord<'a>(Cow<'a, Record>);

impl Stored for DiskRecord<'_> {
    fn encode(&self, bytes: &mut Vec<u8>) {
        elected::encode(&self.0, bytes);
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        postcard::from_bytes(bytes).ok().map(DiskRecord)
    }

    fn is_snapshot(&self) -> bool {
        matches!(*self.0, Record::Snapshot(_))
    }
}
