//! The adapter: hands inputs to the core, carries out its effects, and reports the facts that follow.
//!
//! The adapter concludes nothing by itself. It reports a promise, such as a vote, together with the message that
//! carries it. So checkers notice a core that sends the message too early.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::mem;
use std::time::Duration;

use hosting::{Found, LogState, Tail};
use oracle::consensus::{Entry, Limit, LogFact, Voters};
use raft::{
    Body, Config, Effect, Effects, FollowerStatus, Index, Input, Members, Mode, Outcome, Payload, Persist, Raft,
    Record, Recovered, RequestId, Role, Term, WriteId,
};
use sim::{DiskError, Epoch, Io, NodeId, Process, Protocol, Refusal, Request, Status, Time, content_hash, sample};

use super::journal::Journal;
use super::snapshot;
use super::{Answer, Command, Machine, Message, Packet};

/// A node of protocol `P`: the core, its journal, and the state machine `M`.
pub struct Replica<P, M> {
    raft: Raft,
    journal: Journal,
    machine: M,
    /// The last entry applied to the machine.
    applied: u64,
    stated: LogState,
    limits: Limits,
    /// The candidacy of this node, until it wins or loses.
    candidacy: Candidacy,
    /// The last index of the recovered log, if this node had appended that entry as a leader. `None` once the log has
    /// changed.
    own_end: Option<u64>,
    /// Proposals with a place in the log, by index.
    waiting: BTreeMap<u64, Waiting>,
    /// Reads without an answer.
    reads: BTreeMap<RequestId, (Proposer, Command)>,
    /// The number of reads so far.
    read_count: u64,
    /// The buffer of every step. It is empty between steps.
    effects: Effects,
    protocol: PhantomData<fn() -> P>,
}

/// The declared limits on entries and their bytes.
#[derive(Clone, Copy)]
struct Limits {
    per_append: u64,
    in_flight: u64,
    bytes_in_flight: u64,
}

/// Whether a node stands for election, and whether it has a rival.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Candidacy {
    No,
    /// It knows no other candidate of its term.
    Alone,
    /// Another candidate of the same term has asked for its vote. Only one of them can win.
    Contested,
}

/// A proposal with a place in the log.
#[derive(Clone, Copy, Debug)]
struct Waiting {
    term: u64,
    client: NodeId,
    ordinal: u32,
}

/// The number of waiting proposals and reads at which a leader ignores further ones. Without a limit, clients that
/// repeat their commands can append them faster than a slow cluster commits them, and no client ever gets an answer.
const WAITING_MAX: usize = 256;

/// The client behind a command.
#[derive(Clone, Copy)]
struct Proposer {
    client: NodeId,
    ordinal: u32,
}

impl<P, M> Process for Replica<P, M>
where
    P: Protocol<Message = Packet<M::Output>, Fact = LogFact>,
    M: Machine,
{
    type Protocol = P;

    fn boot(io: &mut Io<'_, P>) -> Result<Replica<P, M>, Refusal> {
        let (journal, Found { records, tail }) = Journal::open(io)?;
        if tail == Tail::Torn {
            io.reached("torn_tail");
        }
        if io.knob("founders") > 0 {
            let founders = founders(io).into_iter().map(sim_id);
            io.fact(LogFact::Configured { index: 0, term: 0, voters: Voters::new(founders, []) });
        }
        let mut recovered = Recovered::default();
        recovered.hard_state.term = Term((1 << io.knob("first_term_bits")) - 2);
        for record in records {
            recovered.replay(record).map_err(|error| Refusal(error.to_string()))?;
        }
        let (term, vote) = (recovered.hard_state.term.0, recovered.hard_state.voted_for.map(sim_id));
        let covered = recovered.snapshot.as_ref().map_or(Vec::new(), |found| snapshot::decode::<M>(&found.state).0);
        let stated = LogState::restart(term, vote, covered.into_iter().chain(recovered.log.iter().map(fact_of)), io);
        let raft = Raft::new(Duration::ZERO, config(io), recovered).map_err(|error| Refusal(described(&error)))?;
        let last = raft.last_position();
        let own_end = (last.term.0 == term && vote == Some(io.id())).then_some(last.index.0);
        let mut node = Replica {
            raft,
            journal,
            machine: M::default(),
            applied: 0,
            stated,
            limits: Limits {
                per_append: io.knob("max_entries_per_append"),
                in_flight: io.knob("max_entries_in_flight"),
                bytes_in_flight: io.knob("max_bytes_in_flight"),
            },
            candidacy: Candidacy::No,
            own_end,
            waiting: BTreeMap::new(),
            reads: BTreeMap::new(),
            read_count: 0,
            effects: Effects::new(),
            protocol: PhantomData,
        };
        node.stated.commit(node.raft.commit_index().0, io);
        if let Some(found) = node.raft.snapshot().cloned() {
            node.restore(&found, io);
        }
        Ok(node)
    }

    fn on_message(&mut self, from: NodeId, packet: Packet<M::Output>, io: &mut Io<'_, P>) {
        let Some(message) = packet.open() else { return io.reached("corrupted_dropped") };
        match message {
            Message::Peer(message) => {
                if self.is_of_rival(&message) {
                    self.candidacy = Candidacy::Contested;
                }
                self.step(Input::Message { from: raft_id(from), message }, None, io);
            }
            Message::Propose { ordinal, command } => self.propose(Proposer { client: from, ordinal }, command, io),
            Message::Answer { .. } => {}
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, P>) {
        self.step(Input::Deadline, None, io);
        self.change_members_sometimes(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.raft.next_deadline().map(Time::from_duration)
    }

    fn status(&self) -> Option<Status> {
        let (term, last) = (self.raft.term().0, self.raft.last_position().index.0);
        let (durable, committed) = (self.raft.durable_index().0, self.raft.commit_index().0);
        let epoch = if self.raft.role() == Role::Leader { Epoch::Leads(term) } else { Epoch::Follows(term) };
        let text = format!("{last} entries, {durable} durable, {committed} committed");
        Some(Status { text, epoch: Some(epoch) })
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, P>) {
        if let Err(error) = result {
            // Only a boot can find out what is on the disk.
            return io.stop(format_args!("the journal: {error}"));
        }
        if let Some(write) = self.journal.synced(request, io) {
            self.step(Input::Persisted { write }, None, io);
        }
    }
}

impl<P, M> Replica<P, M>
where
    P: Protocol<Message = Packet<M::Output>, Fact = LogFact>,
    M: Machine,
{
    fn propose(&mut self, proposer: Proposer, command: Command, io: &mut Io<'_, P>) {
        if self.raft.role() == Role::Leader && self.waiting.len() + self.reads.len() >= WAITING_MAX {
            return io.reached("overloaded");
        }
        if self.machine.read(&command).is_some() && io.knob("logged_reads") == 0 {
            self.read_count += 1;
            io.fact(LogFact::ReadAsked { read: self.read_count });
            let request = RequestId(self.read_count);
            self.reads.insert(request, (proposer, command));
            return self.step(Input::Read { request }, None, io);
        }
        // The core replies within the step, so all proposals can share the id 0.
        self.step(Input::Propose { request: RequestId(0), command }, Some(proposer), io);
        self.transfer_sometimes(io);
    }

    /// Moves the leadership now and then, as operators do. They leave the cluster alone after the faults.
    fn transfer_sometimes(&mut self, io: &mut Io<'_, P>) {
        let is_due = self.raft.role() == Role::Leader && !io.is_healed() && sample::below(io.draw("transfer"), 32) == 0;
        if is_due && io.knob("transfers") > 0 {
            let to = raft_id(hosting::any_node(io.draw("successor"), io));
            self.step(Input::Transfer { request: RequestId(0), to }, None, io);
        }
    }

    /// Asks for other members now and then. After the faults, all nodes become voters.
    fn change_members_sometimes(&mut self, io: &mut Io<'_, P>) {
        if io.knob("founders") == 0 || self.raft.role() != Role::Leader {
            return;
        }
        if !io.is_healed() && sample::below(io.draw("change"), 8) > 0 {
            return;
        }
        // Half of the nodes are voters, and a quarter are learners.
        let chosen = if io.is_healed() { u64::MAX } else { io.draw("members") };
        let is_chosen = |node: &NodeId, bits: u64| bits >> (node.number() % 32) & 1 > 0;
        let (voters, others): (Vec<NodeId>, _) = io.nodes().iter().partition(|node| is_chosen(node, chosen));
        let learners = others.into_iter().filter(|node| is_chosen(node, chosen >> 32));
        let target = Members::new(voters.into_iter().map(raft_id).collect(), learners.map(raft_id).collect());
        let members = target.map(|target| self.raft.members().step_towards(&target));
        if let Ok(members) = members
            && members != *self.raft.members()
        {
            self.step(Input::Change { request: RequestId(0), members }, None, io);
        }
    }

    /// Whether the message is a vote request of another candidate for the same term.
    fn is_of_rival(&self, message: &raft::Message) -> bool {
        let stands = self.candidacy != Candidacy::No;
        stands && message.term == self.raft.term() && matches!(message.body, Body::VoteRequest { .. })
    }

    fn step(&mut self, input: Input, proposer: Option<Proposer>, io: &mut Io<'_, P>) {
        let mut effects = mem::take(&mut self.effects);
        let has_led = self.raft.role() == Role::Leader;
        self.raft.step(io.now().as_duration(), input, &mut effects);
        if has_led && self.raft.role() == Role::Follower && !self.raft.members().voters().contains(&self.raft.id()) {
            io.reached("leader_removed");
        }
        let (persist, list) = effects.drain();
        self.stated.enter(self.raft.term().0, self.raft.voted_for().map(sim_id), io);
        self.state_roles(list.as_slice(), io);
        let written = persist.map(|persist| self.persist(&persist, io));
        let followers = self.raft.followers();
        let followers =
            followers.map(|FollowerStatus { id, progress, .. }| (sim_id(id), progress.matched().0, progress.next().0));
        self.stated.progress(followers, io);
        let (entries, bytes) = self.in_flight();
        self.stated.uses(Limit::EntriesInFlight, entries, self.limits.in_flight, io);
        self.stated.uses(Limit::BytesInFlight, bytes, self.limits.bytes_in_flight, io);
        self.stated.commit(self.raft.commit_index().0, io);
        for effect in list {
            self.carry_out(effect, written, proposer, io);
        }
        self.effects = effects;
        self.compact(io);
    }

    /// Passes a snapshot to the core after every `compact_every` applied entries.
    fn compact(&mut self, io: &mut Io<'_, P>) {
        let compacted = self.raft.snapshot().map_or(0, |snapshot| snapshot.last.index.0);
        if self.applied >= compacted + io.knob("compact_every") {
            io.reached("compacted");
            let state = snapshot::encode(&self.stated.log()[..self.applied as usize], &self.machine);
            self.step(Input::Compact { request: RequestId(0), index: Index(self.applied), state }, None, io);
        }
    }

    /// Returns the highest number of entries, and of bytes, in flight to one follower. A probe does not count: its next index is a
    /// guess. The bytes of a single entry do not count either, because it may exceed the limit.
    fn in_flight(&self) -> (u64, u64) {
        let replicating = self.raft.followers().filter(|follower| follower.progress.mode() == Mode::Replicate);
        replicating.fold((0, 0), |(entries, bytes), FollowerStatus { progress, bytes_in_flight, .. }| {
            let count = progress.next().0 - progress.matched().0 - 1;
            (entries.max(count), if count > 1 { bytes.max(bytes_in_flight as u64) } else { bytes })
        })
    }

    /// Reports role changes. They come before changes to the log: a leader steps down first, and removes entries as a
    /// follower.
    fn state_roles(&mut self, list: &[Effect], io: &mut Io<'_, P>) {
        for effect in list {
            let Effect::RoleChanged { role, term, .. } = effect else { continue };
            self.stated.lead((*role == Role::Leader).then_some(term.0), io);
            if *role == Role::Leader && !self.raft.members().outgoing().is_empty() {
                io.reached("change_inherited");
            }
            if matches!(role, Role::Candidate | Role::PreCandidate) {
                self.state_failed_election(io);
            }
            self.candidacy = if *role == Role::Candidate { Candidacy::Alone } else { Candidacy::No };
        }
    }

    /// Reports a failed election: the node stands again, and its last term brought neither a leader nor a later term.
    fn state_failed_election(&self, io: &mut Io<'_, P>) {
        if self.candidacy != Candidacy::No {
            io.reached("election_failed");
        }
        if self.candidacy == Candidacy::Contested {
            io.reached("election_contested");
        }
    }

    /// Writes the records of a step. Returns the last request.
    fn persist(&mut self, persist: &Persist<'_>, io: &mut Io<'_, P>) -> Request {
        let mut last = None;
        for record in persist.records {
            match record {
                Record::HardState(_) => {}
                Record::Truncate { from } => {
                    self.stated.truncate(from.0, io);
                    if self.own_end.take().is_some_and(|end| from.0 <= end) {
                        io.reached("crashed_leader_overwritten");
                    }
                }
                Record::Snapshot { snapshot, .. } => {
                    let (entries, _) = snapshot::decode::<M>(&snapshot.state);
                    if !self.stated.log().starts_with(&entries) {
                        self.own_end = None;
                        self.stated.install(entries, io);
                    }
                }
                // The write of a snapshot repeats the entries after it.
                Record::Append(entry) if self.stated.log().get(entry.index.0 as usize - 1) == Some(&fact_of(entry)) => {
                }
                Record::Append(entry) => {
                    self.own_end = None;
                    if let Payload::Members(members) = &entry.payload {
                        let voters = members.voters().iter().copied().map(sim_id);
                        let voters = Voters::new(voters, members.outgoing().iter().copied().map(sim_id));
                        io.fact(LogFact::Configured { index: entry.index.0, term: entry.term.0, voters });
                    }
                    self.stated.append(fact_of(entry), io);
                }
            }
            let request = self.journal.write(record, io);
            self.stated.written(request, io);
            last = Some(request);
        }
        let last = last.expect("a write has records");
        self.journal.seal(persist.write, last, io);
        last
    }

    /// Carries out one effect of a step. `written` is the last request of the step's own write, if it has one.
    fn carry_out(&mut self, effect: Effect, written: Option<Request>, proposer: Option<Proposer>, io: &mut Io<'_, P>) {
        match effect {
            // A candidate votes for itself. The core counts that vote, and sends its requests, after this write.
            Effect::RoleChanged { role: Role::Candidate, term, .. } => {
                io.when_durable(written, LogFact::Voted { term: term.0, candidate: io.id() });
            }
            Effect::RoleChanged { .. } => {}
            Effect::Send { to, message, after } => self.send(sim_id(to), message, after, io),
            Effect::Apply(entry) => self.apply(&entry, io),
            Effect::Restore(snapshot) => self.restore(&snapshot, io),
            Effect::Read { request } => self.read(request, io),
            Effect::Reply { request, outcome } => {
                let reader = self.reads.remove(&request).map(|(reader, _)| reader);
                // Nobody waits for the answer to a transfer, a change or a compaction.
                if let Some(proposer) = reader.or(proposer) {
                    self.place(outcome, proposer, io);
                }
            }
            Effect::Ignored { from, reason } => io.note(format_args!("ignored a message of {from}: {reason}")),
        }
    }

    fn send(&mut self, to: NodeId, message: raft::Message, after: Option<WriteId>, io: &mut Io<'_, P>) {
        let wait = after.and_then(|write| self.journal.request(write));
        let term = message.term.0;
        self.stated.show(term, wait, io);
        if message.body == (Body::VoteReply { granted: true }) {
            io.when_durable(wait, LogFact::Voted { term, candidate: to });
        }
        if let Body::VoteRequest { is_transfer: true, .. } = message.body {
            io.reached("transfer_election");
        }
        if let Body::Append { entries, .. } = &message.body {
            self.stated.uses(Limit::EntriesPerAppend, entries.len() as u64, self.limits.per_append, io);
        }
        io.send_after(wait, to, Message::Peer(message).into());
    }

    fn apply(&mut self, entry: &raft::Entry, io: &mut Io<'_, P>) {
        io.fact(LogFact::Applied(fact_of(entry)));
        let index = entry.index.0;
        self.applied = index;
        let output = match &entry.payload {
            Payload::Command(command) => {
                let output = self.machine.apply(index, command);
                if let Some(operation) = M::effect(command, &output) {
                    io.fact(LogFact::Executed { operation });
                }
                Some(output)
            }
            Payload::Noop => None,
            Payload::Members(members) => {
                io.reached(if members.outgoing().is_empty() { "members_changed" } else { "change_begun" });
                None
            }
        };
        let Some(Waiting { term, client, ordinal }) = self.waiting.remove(&index) else { return };
        let answer = match output.filter(|_| entry.term.0 == term) {
            Some(output) => Answer::Applied(output),
            None => {
                io.reached("superseded");
                Answer::Superseded
            }
        };
        io.send(client, Message::Answer { ordinal, answer }.into());
    }

    /// Replaces the state machine. Clients that wait for an entry in the snapshot repeat their commands.
    fn restore(&mut self, snapshot: &raft::Snapshot, io: &mut Io<'_, P>) {
        if self.raft.members().learners().contains(&self.raft.id()) {
            io.reached("snapshot_for_learner");
        }
        let (entries, machine) = snapshot::decode(&snapshot.state);
        entries[self.applied as usize..].iter().for_each(|entry| io.fact(LogFact::Applied(*entry)));
        self.machine = machine;
        self.applied = entries.len() as u64;
        self.waiting = self.waiting.split_off(&(self.applied + 1));
    }

    /// Answers a read from the state machine.
    fn read(&mut self, request: RequestId, io: &mut Io<'_, P>) {
        let (Proposer { client, ordinal }, command) = self.reads.remove(&request).expect("the core allows a read once");
        let output = self.machine.read(&command).expect("only reads are kept");
        io.fact(LogFact::ReadServed { read: request.0 });
        io.reached("read_without_entry");
        if self.raft.role() == Role::Follower {
            io.reached("read_by_follower");
        }
        io.send(client, Message::Answer { ordinal, answer: Answer::Applied(output) }.into());
    }

    /// Handles the core's reply to a proposal, or its refusal of a read.
    fn place(&mut self, outcome: Outcome, Proposer { client, ordinal }: Proposer, io: &mut Io<'_, P>) {
        match outcome {
            Outcome::Appended { index, term } => {
                self.waiting.insert(index.0, Waiting { term: term.0, client, ordinal });
            }
            Outcome::NotLeader { leader } => {
                let answer = Answer::NotLeader { leader: leader.map(sim_id) };
                io.send(client, Message::Answer { ordinal, answer }.into());
            }
            // The client asks again after its timeout.
            Outcome::Transferring { .. } => {}
            Outcome::Overloaded { .. } => io.reached("overloaded"),
            Outcome::NotPeer
            | Outcome::Unsettled
            | Outcome::Lagging { .. }
            | Outcome::Compacted
            | Outcome::NotCompacted { .. } => unreachable!("clients only propose and read"),
        }
    }
}

fn config(io: &Io<'_, impl Protocol>) -> Config {
    let shortest = io.knob_ms("election_timeout_ms");
    let heartbeats = u32::try_from(io.knob("heartbeats_per_timeout")).expect("the knob is at most 10");
    Config {
        id: raft_id(io.id()),
        incarnation: io.incarnation().into(),
        voters: founders(io),
        election_timeout_min: shortest,
        election_timeout_max: shortest + io.knob_ms("election_spread_ms"),
        election_delay: io.knob_ms("election_delay_ms") * u32::from(io.id().number() - 1),
        heartbeat_interval: shortest / heartbeats,
        max_entries_per_append: io.knob("max_entries_per_append") as usize,
        max_entries_in_flight: io.knob("max_entries_in_flight") as usize,
        max_message_bytes: io.knob("max_message_bytes") as usize,
        max_bytes_in_flight: io.knob("max_bytes_in_flight") as usize,
        max_uncommitted_bytes: io.knob("max_uncommitted_bytes") as usize,
        trailing_entries: io.knob("trailing_entries") as usize,
        pre_vote: io.knob("pre_vote") > 0,
        check_quorum: io.knob("check_quorum") > 0,
        lease_drift_ppm: u32::try_from(io.knob("lease_drift_ppm")).ok().filter(|drift| *drift > 0),
        seed: io.seed(),
    }
}

/// Returns the voters with which the cluster begins.
fn founders(io: &Io<'_, impl Protocol>) -> Vec<raft::NodeId> {
    let count = match io.knob("founders") as usize {
        0 => io.nodes().len(),
        count => count,
    };
    io.nodes().iter().take(count).copied().map(raft_id).collect()
}

fn fact_of(entry: &raft::Entry) -> Entry {
    Entry { index: entry.index.0, term: entry.term.0, payload: content_hash(&entry.payload) }
}

fn raft_id(id: NodeId) -> raft::NodeId {
    raft::NodeId(u64::from(id.number()))
}

fn sim_id(id: raft::NodeId) -> NodeId {
    NodeId::node(u16::try_from(id.0).expect("the cluster's own names"))
}

/// Returns the error with its cause.
fn described(error: &raft::Error) -> String {
    match std::error::Error::source(error) {
        Some(cause) => format!("{error}: {cause}"),
        None => error.to_string(),
    }
}
