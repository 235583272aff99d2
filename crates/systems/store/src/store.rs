//! The node: passes inputs to its replicas, and creates and drops them.

mod directory;
mod replicas;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raft::Body;

use crate::config::Config;
use crate::detector::Detector;
use crate::effect::{Effect, Input};
use crate::id::{Caller, DiskId, GroupId, NodeId};
use crate::machine::{Call, Machine, State};
use crate::message::{Message, Packet, Reply, Request};
use crate::notice::Notice;
use crate::outbox::Outbox;
use crate::placement::{Change, Placement};
use crate::range::PartitionId;
use crate::recovery::{Recovery, RecoveryError};
use crate::replica::Replica;
use crate::status::Status;

/// One node of the store, with its replicas of many groups.
#[derive(Debug)]
pub struct Store {
    config: Config,
    disk: DiskId,
    placement: Arc<Placement>,
    replicas: BTreeMap<GroupId, Replica>,
    detector: Detector,
    /// The nodes that were sent the placement since the last tick.
    informed: BTreeSet<NodeId>,
    ticks: usize,
    /// The ticks since the directory last answered a hello.
    unanswered_ticks: u32,
    /// The last record of the start. Until it is durable, a crash can lose `disk` and recovered records.
    start_record: u64,
    /// The number of ticks for which the oldest pending sync has lasted.
    sync_ticks: u32,
    /// The ticks that a stopping node still needs.
    leave_ticks: Option<u32>,
    out: Outbox,
}

/// A leader transfers its leadership if a sync holds it back this long. The core would soon step down, and the election could split.
const RESIGN_TICKS: u32 = Config::ELECTION_TICKS - 1;

/// A node falls silent if a sync takes this long, so that other nodes take over its replicas.
const STALL_TICKS: u32 = 2 * Config::ELECTION_TICKS;

impl Store {
    /// Starts a node from the numbered records of its journal. `incarnation` must differ from that of all earlier starts
    /// under this name, as a random number does.
    ///
    /// # Errors
    ///
    /// The journal belongs to another node, or is damaged.
    pub fn new<'a>(
        config: Config,
        incarnation: u64,
        records: impl IntoIterator<Item = (u64, &'a [u8])>,
    ) -> Result<Self, RecoveryError> {
        let Recovery { journal, node, replicas } = Recovery::read(config.id, records)?;
        let mut store = Self {
            config,
            disk: node.as_ref().map_or(DiskId(incarnation), |(disk, _)| *disk),
            placement: Arc::default(),
            replicas: BTreeMap::new(),
            detector: Detector::default(),
            informed: BTreeSet::new(),
            ticks: 0,
            unanswered_ticks: u32::MAX,
            start_record: 0,
            sync_ticks: 0,
            leave_ticks: None,
            out: Outbox::new(journal),
        };
        for (group, (id, state)) in replicas {
            store.replicas.insert(group, Replica::resume(group, id, state, &store.config, &mut store.out));
        }
        let placement = node.map_or_else(|| store.bootstrap(), |(_, placement)| placement);
        store.adopt(placement);
        store.start_record = store.out.journal.last();
        Ok(store)
    }

    /// Processes one input.
    ///
    /// # Panics
    ///
    /// If the host reports a sync of records that do not exist, or if one of this crate's invariants is broken.
    pub fn step(&mut self, input: Input) {
        match input {
            Input::Synced { through } => self.on_synced(through),
            _ if !self.is_serving() => {}
            Input::Tick => self.on_tick(),
            Input::Packet { from, packet } => self.on_packet(from, packet),
            Input::Request { from, request } => self.on_request(from, request),
            Input::Remove(node) => self.request(Change::Remove(node)),
        }
        let directory = self.replicas.get(&GroupId::Directory).and_then(Replica::machine);
        if let Some(Machine { state: State::Directory(placement), .. }) = directory
            && !Arc::ptr_eq(placement, &self.placement)
        {
            self.learn(Arc::clone(placement));
        }
    }

    /// Takes out the effects of the start and of all steps so far. They have at most one sync, and one packet for each node.
    pub fn effects(&mut self) -> impl Iterator<Item = Effect> {
        self.out.drain(self.placement.epoch, self.disk)
    }

    /// Prepares a stop: passes the leaderships to other nodes, and takes no new ones. Their groups then need no election timeout.
    ///
    /// Go on with all inputs while the node [`is_preparing_stop`](Self::is_preparing_stop), and then drop it.
    pub fn prepare_stop(&mut self) {
        if self.leave_ticks.is_none() {
            self.leave_ticks = Some(if self.can_resign() { Config::ELECTION_TICKS } else { 0 });
        }
    }

    /// Whether [`prepare_stop`](Self::prepare_stop) has not ended yet. It takes at most [`Config::ELECTION_TICKS`].
    #[must_use]
    pub fn is_preparing_stop(&self) -> bool {
        self.is_serving() && self.leave_ticks.is_some_and(|left| left > 0)
    }

    /// Returns the latest placement that this node knows.
    #[must_use]
    pub fn placement(&self) -> &Arc<Placement> {
        &self.placement
    }

    /// Whether the sender of a packet has other founders, or uses the name of a member with another journal.
    #[must_use]
    pub fn is_stranger(&self, from: NodeId, packet: &Packet) -> bool {
        packet.epoch.is_foreign(self.placement.epoch) || self.placement.is_impostor(from, packet.disk)
    }

    /// Returns a copy of the state for operators.
    #[must_use]
    pub fn status(&self) -> Status {
        Status {
            id: self.config.id,
            placement: Arc::clone(&self.placement),
            replica_count: self.replicas.len(),
            leaderships: self.replicas.values().filter_map(Replica::leadership).collect(),
        }
    }
}

/// The inputs.
impl Store {
    fn is_serving(&self) -> bool {
        self.out.journal.durable() >= self.start_record && self.sync_ticks < STALL_TICKS
    }

    fn on_synced(&mut self, through: u64) {
        if through > self.out.journal.durable() {
            self.sync_ticks = 0;
            self.out.journal.synced(through);
            self.replicas.values_mut().for_each(|replica| replica.synced(&mut self.out));
        }
    }

    fn on_tick(&mut self) {
        self.sync_ticks += u32::from(self.out.journal.durable() < self.out.journal.last());
        if self.sync_ticks == STALL_TICKS {
            return self.out.notice(Notice::Stalled);
        }
        self.ticks = self.ticks.wrapping_add(1);
        self.informed.clear();
        self.create_split_ranges();
        self.report_rosters();
        for replica in self.replicas.values_mut() {
            replica.tick(&self.config, &mut self.out);
            if self.leave_ticks.is_none() {
                replica.steer(&self.placement, &self.config, &mut self.out);
            }
        }
        if let Some(left) = self.leave_ticks.map(|left| left.saturating_sub(1)) {
            // For one more tick, the node sends its votes, and redirects clients to the new leaders.
            self.leave_ticks = Some(if self.can_resign() { left } else { left.min(1) });
        }
        self.say_hello();
        self.detect_silence();
        self.shorten_journal();
    }

    fn can_resign(&self) -> bool {
        self.replicas.values().any(Replica::can_resign)
    }

    fn on_packet(&mut self, from: NodeId, packet: Packet) {
        // An impostor needs the placement too, to learn that it must stop.
        if packet.epoch.is_before(self.placement.epoch) && self.informed.insert(from) {
            self.out.send(from, Message::Placement(Arc::clone(&self.placement)));
        }
        if self.is_stranger(from, &packet) {
            return self.out.notice(Notice::Stranger(from));
        }
        packet.messages.into_iter().for_each(|message| self.on_message(from, packet.disk, message));
        packet.relayed.into_iter().for_each(|message| self.on_relayed(from, message));
    }

    fn on_message(&mut self, sender: NodeId, disk: DiskId, message: Message) {
        match message {
            // After an acknowledgement, the new leader would hand back to this node, which the ring prefers. Its group would take no
            // writes until that transfer has expired.
            Message::Raft {
                message: raft::Message { body: Body::Append { .. } | Body::TimeoutNow { .. }, .. },
                ..
            } if self.leave_ticks.is_some() => {}
            Message::Raft { group, from, to, message } => {
                if let Some(replica) = self.replicas.get_mut(&group).filter(|replica| replica.id() == to) {
                    // The leadership goes to the first follower that answers: one that has just stopped still counts as responsive.
                    let is_unfit =
                        self.leave_ticks.is_some() || (self.sync_ticks >= RESIGN_TICKS && replica.awaits_disk());
                    let resigns = is_unfit && matches!(message.body, Body::AppendAccepted { .. });
                    replica.receive(from, message, &mut self.out);
                    if resigns {
                        replica.resign(from, &mut self.out);
                    }
                }
            }
            Message::Hello { profile, unanswered_ticks } => self.on_hello(sender, disk, profile, unanswered_ticks),
            Message::Welcome => self.unanswered_ticks = 0,
            Message::Change(change) => self.propose(change),
            Message::Placement(placement) => self.learn(placement),
        }
    }

    fn on_request(&mut self, from: Caller, Request { ticket, epoch, partition, task }: Request) {
        if epoch.is_before(self.placement.epoch) {
            return self.out.respond(from, ticket, Reply::Stale(Arc::clone(&self.placement)));
        }
        if epoch.is_foreign(self.placement.epoch) {
            return;
        }
        let partition = PartitionId::new(partition);
        let Some(replica) = self.route(partition.position).and_then(|group| self.replicas.get_mut(&group)) else {
            return self.out.respond(from, ticket, Reply::Unavailable);
        };
        self.out.notice(Notice::Routed { ticket, epoch: epoch.number });
        replica.serve(from, Call { ticket, partition }, task, &mut self.out);
    }

    /// Returns the range with a position. A new range serves before it is listed, because the directory may be down.
    fn route(&self, position: u64) -> Option<GroupId> {
        let listed = self.placement.route(position)?;
        self.replicas.range(listed..=GroupId::Range(position)).next_back().map(|(group, _)| *group)
    }
}
