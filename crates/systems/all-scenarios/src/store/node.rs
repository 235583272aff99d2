//! The adapter: hands inputs to the store, and carries out its effects.

use std::time::Duration;

use adapters::Found;
use sim::{DiskError, Io, NodeId, Process, Refusal, Request, Status, Time, sample};
use store::{Caller, Config, Effect, Input, Placement, Profile, Store};
use wal::Sequence;

use super::{Message, Noticed, Sharded};
use raft_ring_scenarios::segments::Segments;

/// A node of the store with its journal.
pub struct Node {
    store: Store,
    journal: Segments,
    next_tick: Time,
}

/// Returns the number of a node's zone.
pub fn zone(node: NodeId, zone_count: u64) -> u64 {
    u64::from(node.number()) % zone_count
}

impl Process for Node {
    type Protocol = Sharded;

    fn boot(io: &mut Io<'_, Sharded>) -> Result<Node, Refusal> {
        let segments = wal::Config { segment_bytes: io.knob("segment_bytes") };
        let (journal, Found { records, .. }) =
            Segments::open(segments, |number, bytes| Some((number.0, bytes.to_vec())), io)?;
        if records.first().is_some_and(|(number, _)| *number > 1) {
            io.reached("trimmed_journal_recovered");
        }
        let records = records.iter().map(|(number, bytes)| (*number, bytes.as_slice()));
        let store =
            Store::new(config(io), io.incarnation().into(), records).map_err(|error| Refusal(error.to_string()))?;
        let mut node = Node { store, journal, next_tick: first_tick(io) };
        node.carry_out(io);
        Ok(node)
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut Io<'_, Sharded>) {
        self.store.step(match message {
            Message::Packet(packet) => Input::Packet { from: store_id(from), packet },
            Message::Request(request) => Input::Request { from: Caller(from.number()), request },
            Message::Response(_) => unreachable!("only clients get responses"),
        });
        self.carry_out(io);
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Sharded>) {
        self.next_tick = io.now() + io.knob_ms("tick_ms");
        self.store.step(Input::Tick);
        if self.wants_to_leave(io) {
            self.store.step(Input::Remove(store_id(io.id())));
        }
        self.carry_out(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.next_tick)
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, Sharded>) {
        if let Err(error) = result {
            return io.stop(format_args!("the journal: {error}"));
        }
        self.store.step(Input::Synced { through: self.journal.synced(request, io).0 });
        self.carry_out(io);
    }

    fn status(&self) -> Option<Status> {
        let store::Status { placement, replica_count, leaderships, .. } = self.store.status();
        let text = format!("epoch {}, {replica_count} replicas, leads {}", placement.epoch.number, leaderships.len());
        Some(Status { text, epoch: None })
    }
}

impl Node {
    fn carry_out(&mut self, io: &mut Io<'_, Sharded>) {
        for effect in self.store.effects() {
            match effect {
                Effect::Append(record) => _ = self.journal.append(&record, io),
                Effect::Sync { .. } => self.journal.sync(io),
                Effect::Trim { before } => self.journal.remove_before(Sequence(before), io),
                Effect::Send { to, packet } => io.send(NodeId::node(to.0), Message::Packet(packet)),
                Effect::Respond { to, response } => io.send(NodeId::client(to.0), Message::Response(response)),
                Effect::Notice(notice) => io.fact(Noticed(notice)),
                Effect::DataLost => io.stop("the cluster knows this node with another journal"),
            }
        }
    }

    fn wants_to_leave(&self, io: &Io<'_, Sharded>) -> bool {
        let is_due =
            io.knob("leaver") == u64::from(io.id().number()) && io.now().as_duration() >= io.knob_ms("leave_ms");
        is_due && !self.store.placement().is_removed(store_id(io.id()))
    }
}

pub(super) fn store_id(node: NodeId) -> store::NodeId {
    store::NodeId(node.number())
}

fn founders<'a>(io: &'a Io<'_, Sharded>) -> &'a [NodeId] {
    &io.nodes()[..io.nodes().len().min(io.knob("founders") as usize)]
}

/// A node that joins is unknown to the cluster until its first tick.
fn first_tick(io: &mut Io<'_, Sharded>) -> Time {
    let phase = Duration::from_micros(sample::below(io.draw("phase"), 1_000 * io.knob("tick_ms")));
    let turn = io.nodes()[founders(io).len()..].iter().filter(|node| **node <= io.id()).count() as u32;
    io.now() + phase + io.knob_ms("join_ms") * if io.incarnation() == 1 { turn } else { 0 }
}

fn config(io: &Io<'_, Sharded>) -> Config {
    let profile = |node| Profile::in_zone(zone(node, io.knob("zones")).to_string());
    let founders = founders(io);
    let founding = if founders.contains(&io.id()) {
        let replica_count = if founders.len() >= 5 && io.knob("five_replicas") == 1 { 5 } else { 3 };
        let profiles = founders.iter().map(|node| (store_id(*node), profile(*node))).collect();
        Placement::founding(profiles, replica_count, io.knob("ranges") as u16).expect("there are at least three nodes")
    } else {
        Placement::default()
    };
    Config {
        id: store_id(io.id()),
        profile: profile(io.id()),
        founding,
        contacts: founders.iter().copied().map(store_id).collect(),
        silence_ticks: io.knob("silence_ticks"),
        range_bytes: io.knob("range_bytes") as usize,
        log_bytes: io.knob("log_bytes") as usize,
    }
}
