//! `zab`: the Zab core on nodes with a disk. Clients propose commands, retry and time out.
//!
//! Facts call an epoch a term, and count transactions from the beginning of the history.

use std::borrow::Cow;
use std::mem;
use std::time::Duration;

use campaign::Builder;
use election::{Elector, Rank};
use oracle::consensus::{self, Entry, Progress, SnapshotContent};
use sim::{Checks, DurableMajority, Epoch, NodeId, Refusal, content_hash};
use zab::{
    Body, Config, Effect, Effects, Eligibility, Message, Position, Record, Recovered, Role, Snapshot, Transaction,
    WriteId, Zab, Zxid,
};

use crate::elected::{self, CoreMessage, Mixed, Order};
use raft_ring_scenarios::replicated::{
    self, Client, Core, Damage, Input, Log, PROGRESS_BOUND, Server, Service, Stored, node, number, payload, snapshot,
};

/// A message between two nodes.
pub type Wire = Mixed<Message>;

/// A node with a replicated log and no other state.
pub type Node = Server<Log<Wire>, Adapter>;

/// Returns the scenario `zab`.
pub fn scenario() -> Builder<Node, Client<Wire>, impl Checks<Log<Wire>>, DurableMajority> {
    elected::cluster("zab")
        .about(
            "a replicated log by Zab: discovery, synchronization, broadcast, restarts; clients that propose and retry",
        )
        .triggers(&["appended", "truncated", "durable"])
        .goals(&["truncated", "durably_truncated", "rejoined", "overloaded"])
        .checks(consensus::zab_safety())
        .checker("snapshot_content", SnapshotContent::default())
        .liveness("liveness", PROGRESS_BOUND, Progress::default())
}

/// The core and its elector.
pub struct Adapter {
    zab: Zab,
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
        let Recovered { epochs, history } = &recovered;
        let mut log = history.snapshot.as_ref().map_or(Vec::new(), |found| snapshot::decode(&found.state).0);
        history.transactions.iter().for_each(|transaction| log.push(entry(transaction, &log)));
        host.restart(epochs.accepted.0, log);
        if let Some(snapshot) = &history.snapshot {
            commit(snapshot.last, host);
            host.restore(&snapshot.state);
        }
        let io = &*host.io;
        let config = Config {
            id: id(io.id()),
            members: io.nodes().iter().copied().map(id).collect(),
            eligibility: if io.knob("longest_log") > 0 { Eligibility::NewestHistory } else { Eligibility::AnyNode },
            window: io.knob("window") as usize,
            max_batch: io.knob("max_batch") as usize,
            max_pending: io.knob("max_pending") as usize,
        };
        let zab = Zab::new(config, recovered).map_err(|error| Refusal(error.to_string()))?;
        Ok(Adapter { zab, elector: elected::elector(io)?, effects: Effects::new() })
    }

    fn step(&mut self, input: Input<Adapter>, host: &mut Host<'_, '_, impl Service<Peer = Wire>>) {
        let Some(input) = self.translate(input, host) else { return };
        let mut effects = mem::take(&mut self.effects);
        self.zab.step(input, &mut effects);
        let (persist, list) = effects.drain();
        let epoch = self.zab.epochs().accepted.0;
        host.enter(if self.zab.role() == Role::Leader { Epoch::Leads(epoch) } else { Epoch::Follows(epoch) });
        if let Some(persist) = persist {
            let records = Vec::from_iter(persist.records.iter().map(|record| DiskRecord(Cow::Borrowed(record))));
            host.persist(persist.write, &records, |host, record, _| report(&record.0, host));
        }
        commit(self.zab.committed(), host);
        list.for_each(|effect| self.carry_out(effect, host));
        self.effects = effects;
    }

    fn next_deadline(&self) -> Option<Duration> {
        Some(self.elector.next_deadline())
    }

    fn leader(&self) -> Option<NodeId> {
        self.zab.leader().map(|leader| node(leader.0))
    }
}

impl Adapter {
    /// Returns the input for the core, unless the elector takes or drops it.
    fn translate(
        &mut self,
        input: Input<Adapter>,
        host: &mut Host<'_, '_, impl Service<Peer = Wire>>,
    ) -> Option<zab::Input> {
        Some(match input {
            Input::Message(from, Mixed::Core(message)) => {
                let is_admitted = !message.is_candidacy() || self.elector.admits_candidates(host.now());
                is_admitted.then_some(zab::Input::Message { from: id(from), message })?
            }
            Input::Propose(command) => zab::Input::Propose { command },
            Input::Compact(state) => zab::Input::Compact(Snapshot { last: self.zab.delivered(), state }),
            Input::Persisted(write) => zab::Input::Persisted { write },
            _ => {
                let (rank, write) = (rank(self.zab.rank()), self.zab.awaited_write());
                match elected::consult(&mut self.elector, &input, rank, write.map(WriteId::get), host)? {
                    Order::Campaign => zab::Input::Campaign,
                    Order::Heartbeat => zab::Input::Heartbeat,
                    Order::Resign => zab::Input::Resign,
                }
            }
        })
    }

    fn carry_out(&mut self, effect: Effect, host: &mut Host<'_, '_, impl Service<Peer = Wire>>) {
        let now = host.now();
        match effect {
            Effect::Send { to, message, after } => {
                match &message.body {
                    Body::AckEpoch { diff: Some(_), .. } => host.io.reached("history_fetched"),
                    Body::Rejoin { .. } => host.io.reached("rejoined"),
                    _ => {}
                }
                // These two only report the epoch, and promise nothing.
                if !matches!(message.body, Body::Announce { .. } | Body::AcceptedEpoch) {
                    host.show(message.epoch.0, after);
                }
                host.send(node(to.0), Mixed::Core(message), after);
            }
            Effect::Deliver(Transaction { zxid, command }) => host.apply(zxid.epoch.0, Some(&command)),
            Effect::Restore(snapshot) => {
                host.io.reached("snapshot_installed");
                host.restore(&snapshot.state);
            }
            Effect::RoleChanged { role: Role::Synchronizing | Role::Leader, .. } => self.elector.lead(now),
            Effect::RoleChanged { epoch, .. } => self.elector.follow(now, epoch.0),
            Effect::Heard { role: Role::Synchronizing | Role::Leader, .. } => self.elector.heard_leader(now),
            Effect::Heard { role: Role::Candidate, .. } => self.elector.voted(now),
            Effect::Heard { role: Role::Follower, from } => self.elector.heard_follower(from.0),
            Effect::Refused(_) => host.refuse(),
        }
    }
}

/// Reports the change to the history that a record describes.
fn report(record: &Record, host: &mut Host<'_, '_, impl Service>) {
    match record {
        Record::Epochs(_) => {}
        Record::Truncate(after) => host.report(|state, io| state.truncate(index(*after, state.log()) + 1, io)),
        Record::Append(transaction) => host.report(|state, io| state.append(entry(transaction, state.log()), io)),
        Record::Snapshot(Recovered { history, .. }) => {
            let Snapshot { last, state } = history.snapshot.as_ref().expect("the record has a snapshot");
            let (entries, _) = snapshot::decode(state);
            if !host.log().starts_with(&entries) {
                host.report(|state, io| state.install(entries, io));
            }
            host.report_snapshot(index(*last, host.log()), state);
        }
    }
}

fn commit(through: Zxid, host: &mut Host<'_, '_, impl Service>) {
    host.report(|state, io| state.commit(index(through, state.log()), io));
}

/// Returns the index of a transaction in a log that has all earlier epochs.
fn index(zxid: Zxid, log: &[Entry]) -> u64 {
    log.partition_point(|entry| entry.term < zxid.epoch.0) as u64 + zxid.counter
}

fn entry(Transaction { zxid, command }: &Transaction, log: &[Entry]) -> Entry {
    Entry { index: index(*zxid, log), term: zxid.epoch.0, payload: payload(Some(command)) }
}

fn id(node: NodeId) -> zab::NodeId {
    zab::NodeId(number(node))
}

fn rank(Position { current, last }: Position) -> Rank {
    Rank([current.0, last.epoch.0, last.counter])
}

impl CoreMessage for Message {
    fn tag(&self) -> u64 {
        let zxid = match self.body {
            Body::Proposal { previous: zxid, .. } | Body::Ack { last: zxid } | Body::Rejoin { last: zxid } => zxid,
            _ => Zxid::default(),
        };
        content_hash(&(mem::discriminant(&self.body), self.epoch, zxid))
    }

    fn damaged(self, damage: Damage) -> Message {
        Message { epoch: zab::Epoch(damage.flipped(self.epoch.0)), ..self }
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
