//! The adapter: hands inputs to the crate, carries out each `Ready`, and reports facts.
//!
//! The crate runs on while its data is on the way to the disk, as in TiKV (`advance_append_async`). Messages that need
//! the data wait for it.

use std::collections::VecDeque;

use adapters::{Found, Journal, LogState};
use oracle::consensus::{self, Acknowledged, LogFact};
use oracle::linearizability::model::map::Action;
use protobuf::Message as _;
use raft::eraftpb::{self, Entry, MessageType};
use raft::{Config, RawNode, ReadOnlyOption, ReadState, SnapshotStatus, StateRole};
use sim::{DiskError, Io, Link, NodeId, Process, Refusal, Request as DiskRequest, Time, content_hash, sample};
use slog::{Discard, Logger, o};

use super::machine::Machine;
use super::members;
use super::message::{Message, Protocol, Request, Stated};
use super::storage::Log;

/// A node: the crate, its log on disk, and the state machine.
pub struct Node {
    node: RawNode<Log>,
    journal: Journal,
    stated: LogState,
    machine: Machine,
    /// The last index applied to the state machine.
    applied: u64,
    /// The writes on their way to the disk, each with the number of its `Ready`.
    writes: VecDeque<(DiskRequest, u64)>,
    /// The last write of this life.
    written: Option<DiskRequest>,
    /// The last write with a new term, vote or commit index.
    hard_state_written: Option<DiskRequest>,
    /// Reads that wait until the state machine has reached their index.
    reads: Vec<ReadState>,
    next_tick: Time,
}

impl Process for Node {
    type Protocol = Protocol;

    fn boot(io: &mut Io<'_, Protocol>) -> Result<Node, Refusal> {
        let decode = |bytes: &[u8]| eraftpb::Message::parse_from_bytes(bytes).ok();
        let (journal, Found { records, .. }) = Journal::open(decode, io)?;
        let mut log = Log::new(io.nodes().iter().copied().map(raft_id).collect());
        records.into_iter().for_each(|record| log.store(record));
        let (term, vote) = (log.hard_state.term, sim_id(log.hard_state.vote));
        let stated = LogState::restart(term, vote, log.entries.iter().map(fact_of), io);
        let node = RawNode::new(&config(io), log, &Logger::root(Discard, o!()));
        let mut node = Node {
            node: node.map_err(|error| Refusal(error.to_string()))?,
            journal,
            stated,
            machine: Machine::default(),
            applied: 0,
            writes: VecDeque::new(),
            written: None,
            hard_state_written: None,
            reads: Vec::new(),
            next_tick: io.now(),
        };
        node.state_voters(node.node.store().compacted, io);
        node.settle(io);
        Ok(node)
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut Io<'_, Protocol>) {
        match message {
            Message::Peer(message) => {
                if message.get_msg_type() == MessageType::MsgSnapshot {
                    io.send(from, Message::SnapshotArrived);
                }
                // A forwarded request may come without a leader. Its client repeats it.
                _ = self.node.step(message);
            }
            Message::SnapshotArrived => self.node.report_snapshot(raft_id(from), SnapshotStatus::Finish),
            Message::Request(request) if request.operation.action == Action::Get => {
                self.node.read_index(request.encode());
            }
            Message::Request(request) => _ = self.node.propose(vec![], request.encode()),
            Message::Answer(..) => {}
        }
        self.settle(io);
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Protocol>) {
        self.next_tick = io.now() + io.knob_ms("tick_ms");
        // The crate panics if an election starts before a snapshot is on the disk: docs/results/findings/raft-rs-snapshot.md.
        if self.applied >= self.node.store().compacted || io.knob("tick_during_snapshots") > 0 {
            self.node.tick();
        }
        if sample::below(io.draw("transfer"), io.knob("transfer_ticks")) == 0 {
            let peer = adapters::any_node(io.draw("transferee"), io);
            self.node.transfer_leader(raft_id(peer));
        }
        self.change_members_sometimes(io);
        self.settle(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.next_tick)
    }

    fn on_disk(&mut self, request: DiskRequest, result: Result<(), DiskError>, io: &mut Io<'_, Protocol>) {
        if let Err(error) = result {
            return io.stop(error);
        }
        self.journal.synced(request, io);
        // A sync covers all earlier writes.
        while let Some((_, number)) = self.writes.pop_front_if(|(write, _)| *write < request) {
            self.node.on_persist_ready(number);
        }
        self.settle(io);
    }

    /// Reports that a snapshot is lost. It was on its way when the session ended, or was sent before the new one began.
    fn on_link(&mut self, peer: NodeId, _: Link, io: &mut Io<'_, Protocol>) {
        if !peer.is_client() {
            self.node.report_snapshot(raft_id(peer), SnapshotStatus::Failure);
            self.settle(io);
        }
    }
}

impl Node {
    /// Carries out the effects of an input.
    fn settle(&mut self, io: &mut Io<'_, Protocol>) {
        self.set_election_timeout(io);
        self.apply_snapshot(io);
        while self.node.has_ready() {
            self.carry_out_ready(io);
        }
        self.serve_reads(io);
        self.compact(io);
    }

    /// Replaces the election timeout, because the crate draws it from the random numbers of the thread. It draws a new
    /// one only when it resets the elapsed time.
    fn set_election_timeout(&mut self, io: &mut Io<'_, Protocol>) {
        if self.node.raft.election_elapsed == 0 {
            let ticks = self.node.raft.election_timeout();
            let more = sample::below(io.draw("election_timeout"), ticks as u64) as usize;
            self.node.raft.set_randomized_election_timeout(ticks + more);
        }
    }

    fn carry_out_ready(&mut self, io: &mut Io<'_, Protocol>) {
        let mut ready = self.node.ready();
        let raft = &self.node.raft;
        self.stated.enter(raft.term, sim_id(raft.vote), io);
        self.stated.lead((raft.state == StateRole::Leader).then_some(raft.term), io);
        if ready.hs().is_some() || !ready.entries().is_empty() || !ready.snapshot().is_empty() {
            let record = self.node.store().record(raft.hard_state(), ready.snapshot(), ready.entries());
            let bytes = record.write_to_bytes().expect("a record can be encoded");
            if !ready.snapshot().is_empty() {
                self.stated.install(Log::covered(ready.snapshot()).iter().map(fact_of), io);
                self.state_voters(ready.snapshot().get_metadata().index, io);
            }
            self.node.mut_store().store(record);
            ready.entries().iter().for_each(|entry| self.state_appended(entry, io));
            let write = self.journal.append(&bytes, io);
            self.journal.sync(io);
            self.stated.written(write, io);
            self.writes.push_back((write, ready.number()));
            self.written = Some(write);
            if ready.hs().is_some() {
                self.hard_state_written = Some(write);
            }
        }
        self.state_progress(io);
        self.stated.commit(self.node.raft.raft_log.committed, io);
        for message in ready.take_messages() {
            self.send(message, None, io);
        }
        for message in ready.take_persisted_messages() {
            let after = match message.get_msg_type() {
                MessageType::MsgAppendResponse if io.knob("early_acknowledgements") > 0 => self.hard_state_written,
                _ => self.written,
            };
            self.send(message, after, io);
        }
        for entry in ready.take_committed_entries() {
            self.apply(&entry, io);
            self.apply_change(&entry, io);
        }
        self.reads.extend(ready.take_read_states());
        self.node.advance_append_async(ready);
        self.node.advance_apply_to(self.applied);
    }

    fn state_appended(&mut self, entry: &Entry, io: &mut Io<'_, Protocol>) {
        if members::change_of(entry).is_some() {
            let voters = members::voters_of(&self.node.store().members(entry.index));
            io.fact(LogFact::Configured { index: entry.index, term: entry.term, voters }.into());
        }
        self.stated.append(fact_of(entry), io);
    }

    fn state_voters(&self, applied: u64, io: &mut Io<'_, Protocol>) {
        if io.knob("change_ticks") > 0 {
            let voters = members::voters_of(&self.node.raft.prs().conf().to_conf_state());
            io.fact(LogFact::Adopted { voters, applied: Some(applied) }.into());
        }
    }

    fn state_progress(&mut self, io: &mut Io<'_, Protocol>) {
        let peers = self.node.raft.prs();
        // The crate sometimes sends entries again that are known to match. Only one scenario reports this, because it
        // would hide all other bugs: docs/results/findings/raft-rs-next-index.md.
        let exact = io.knob("exact_next_index") > 0;
        let followers = io.nodes().iter().filter(|node| **node != io.id()).filter_map(|node| {
            let peer = peers.get(raft_id(*node))?;
            let next = if exact { peer.next_idx } else { peer.next_idx.max(peer.matched + 1) };
            Some((*node, peer.matched, next))
        });
        self.stated.progress(followers.collect::<Vec<_>>(), io);
    }

    fn send(&mut self, message: eraftpb::Message, after: Option<DiskRequest>, io: &mut Io<'_, Protocol>) {
        let to = sim_id(message.to).expect("messages have a receiver");
        self.stated.show(self.node.raft.term, after, io);
        let vote = match message.get_msg_type() {
            MessageType::MsgRequestVote => Some(io.id()),
            MessageType::MsgRequestVoteResponse if !message.reject => Some(to),
            _ => None,
        };
        if let Some(candidate) = vote {
            io.when_durable(after, LogFact::Voted { term: message.term, candidate }.into());
        }
        io.send_after(after, to, Message::Peer(message));
    }

    /// Applies a received snapshot, once it is on the disk.
    fn apply_snapshot(&mut self, io: &mut Io<'_, Protocol>) {
        let log = &self.node.raft.raft_log;
        let through = log.store.compacted;
        if self.applied < through && log.persisted >= through {
            self.stated.commit(log.committed, io);
            let entries = log.store.entries[self.applied as usize..through as usize].to_vec();
            entries.iter().for_each(|entry| self.apply(entry, io));
            self.node.advance_apply_to(self.applied);
        }
    }

    fn apply(&mut self, entry: &Entry, io: &mut Io<'_, Protocol>) {
        self.applied = entry.index;
        let fact = fact_of(entry);
        io.fact(LogFact::Applied(fact).into());
        // Each leader begins its term with an empty entry.
        if entry.data.is_empty() || members::change_of(entry).is_some() {
            return;
        }
        let request = Request::decode(&entry.data).expect("only clients propose entries");
        let reply = self.machine.apply(&request, Acknowledged { index: fact.index, payload: fact.payload });
        // A request older than the client's last one has no effect.
        if reply.is_some() {
            io.fact(Stated::Effect(request.id()));
        }
        if let Some(reply) = reply
            && self.node.raft.state == StateRole::Leader
        {
            io.send(request.client, Message::Answer(request.ordinal, reply));
        }
    }

    fn change_members_sometimes(&mut self, io: &mut Io<'_, Protocol>) {
        let (raft, ticks) = (&self.node.raft, io.knob("change_ticks"));
        let may_change = ticks > 0 && raft.state == StateRole::Leader && !raft.has_pending_conf();
        if may_change
            && sample::below(io.draw("change"), ticks) == 0
            && let Some(change) = members::next_change(&self.node.store().members(self.applied), io)
        {
            _ = self.node.propose_conf_change(vec![], change);
        }
    }

    fn apply_change(&mut self, entry: &Entry, io: &mut Io<'_, Protocol>) {
        let Some(change) = members::change_of(entry) else { return };
        let members = self.node.apply_conf_change(&change).expect("operators propose valid changes");
        self.state_voters(entry.index, io);
        io.reached(if members.voters_outgoing.is_empty() { "members_changed" } else { "change_begun" });
        // The crate leaves this to its host. A removed leader would send heartbeats forever, and drop all proposals.
        let raft = &mut self.node.raft;
        if raft.state == StateRole::Leader && !raft.promotable() {
            raft.become_follower(raft.term, raft::INVALID_ID);
            self.set_election_timeout(io);
            io.reached("leader_removed");
        }
    }

    fn serve_reads(&mut self, io: &mut Io<'_, Protocol>) {
        for read in self.reads.extract_if(.., |read| read.index <= self.applied) {
            let request = Request::decode(&read.request_ctx).expect("only clients read");
            io.fact(Stated::Effect(request.id()));
            io.send(request.client, Message::Answer(request.ordinal, self.machine.get(&request.operation)));
        }
    }

    fn compact(&mut self, io: &mut Io<'_, Protocol>) {
        let log = self.node.mut_store();
        // A new member refuses a snapshot that does not list it, so a change needs a new one.
        let fresh = log.entries.get(log.compacted as usize..self.applied as usize).unwrap_or_default();
        let is_outdated = log.compacted > 0 && fresh.iter().any(|entry| members::change_of(entry).is_some());
        if is_outdated || fresh.len() as u64 >= io.knob("compact_every") {
            log.compacted = self.applied;
            io.reached("compacted");
        }
    }
}

fn config(io: &Io<'_, Protocol>) -> Config {
    Config {
        id: raft_id(io.id()),
        election_tick: io.knob("election_ticks") as usize,
        heartbeat_tick: io.knob("heartbeat_ticks") as usize,
        max_size_per_msg: io.knob("message_bytes"),
        max_inflight_msgs: io.knob("messages_in_flight") as usize,
        check_quorum: io.knob("check_quorum") > 0,
        pre_vote: io.knob("pre_vote") > 0,
        read_only_option: if io.knob("lease_reads") > 0 { ReadOnlyOption::LeaseBased } else { ReadOnlyOption::Safe },
        skip_bcast_commit: io.knob("skip_empty_commits") > 0,
        batch_append: io.knob("batch_append") > 0,
        ..Config::default()
    }
}

fn fact_of(entry: &Entry) -> consensus::Entry {
    consensus::Entry { index: entry.index, term: entry.term, payload: content_hash(&entry.data[..]) }
}

fn raft_id(id: NodeId) -> u64 {
    u64::from(id.number())
}

/// Returns the node with this name, or `None` for 0.
fn sim_id(id: u64) -> Option<NodeId> {
    (id > 0).then(|| NodeId::node(u16::try_from(id).expect("the cluster's own names")))
}
