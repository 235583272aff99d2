//! The adapter: hands inputs to the core, and carries out its effects.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::time::Duration;

use adapters::{Found, Tail};
use oracle::consensus::LogFact;
use raft::{Effect, Effects, Input, Outcome, Payload, Persist, Raft, RequestId, Role, WriteId};
use sim::{DiskError, Epoch, Io, NodeId, Process, Protocol, Refusal, Request, Status, Time};

use super::record::Described;
use super::reporter::Reporter;
use super::settings::{config, first_state, raft_id, sim_id};
use super::{Packet, operator};
use crate::replicated::{Answer, Command, Journal, Machine, Message, Origin, snapshot};

/// A node of protocol `P`: the core, its journal, and the state machine `M`.
pub struct Replica<P, M> {
    raft: Raft,
    journal: Journal<WriteId>,
    machine: M,
    /// The last entry applied to the machine.
    applied: u64,
    origin: Origin,
    reporter: Reporter,
    compact_every: u64,
    /// Proposals with a place in the log, by index.
    waiting: BTreeMap<u64, Waiting>,
    /// Proposals that wait for the end of a write, and their limit. Only `raft/bursts` has more than one.
    burst: Vec<(Proposer, Command)>,
    burst_max: usize,
    /// Reads without an answer.
    reads: BTreeMap<RequestId, (Proposer, Command)>,
    /// The number of reads so far.
    read_count: u64,
    /// The number of proposals that the core has refused as overloaded.
    refused: u32,
    /// The buffer of every step. A step takes it out.
    effects: Option<Box<Effects>>,
    protocol: PhantomData<fn() -> P>,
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

/// The number of refused proposals from which a leader ignores the repeats of a command that already waits in its log.
///
/// Until then it appends them, because duplicates test the sessions. But a retry storm can sustain itself: the repeats of small commands
/// keep the log full, each command is appended fifty times, and a large one never fits.
const REFUSED_MAX: u32 = 4_096;

/// The mean number of proposals between two transfers of the leadership.
const PROPOSALS_PER_TRANSFER: u64 = 32;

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
        let mut recovered = first_state::<M>(io);
        for record in records {
            recovered.replay(record).map_err(|error| Refusal(error.to_string()))?;
        }
        let mut reporter = Reporter::restart(&recovered, io);
        let raft = Raft::new(Duration::ZERO, config(io), recovered).map_err(|error| Refusal(described(&error)))?;
        reporter.started(&raft, io);
        let mut node = Replica {
            raft,
            journal,
            machine: M::default(),
            applied: 0,
            origin: Origin::new(io),
            reporter,
            compact_every: io.knob("compact_every"),
            waiting: BTreeMap::new(),
            burst: Vec::new(),
            burst_max: io.find_knob("burst_max").unwrap_or(1) as usize,
            reads: BTreeMap::new(),
            read_count: 0,
            refused: 0,
            effects: None,
            protocol: PhantomData,
        };
        if let Some(found) = node.raft.snapshot().cloned() {
            node.restore(&found, io);
        }
        Ok(node)
    }

    fn on_message(&mut self, from: NodeId, packet: Packet<M::Output>, io: &mut Io<'_, P>) {
        let Some(message) = packet.open() else { return io.reached("corrupted_dropped") };
        match message {
            Message::Peer(message) => self.step(Input::Message { from: raft_id(from), message }, &[], io),
            Message::Propose { ordinal, command } => self.propose(Proposer { client: from, ordinal }, command, io),
            Message::Answer { .. } => {}
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, P>) {
        // Otherwise a stalled disk would hold back the proposals for ever.
        self.propose_burst(io);
        if let Some(renewal) = operator::renewal(&self.raft, io) {
            self.step(renewal, &[], io);
        }
        self.step(Input::Deadline, &[], io);
        let period = io.find_knob("heartbeats_per_transfer");
        if let Some(transfer) = period.and_then(|period| operator::transfer(&self.raft, period, io)) {
            self.step(transfer, &[], io);
        }
        if let Some(change) = operator::change(&self.raft, io) {
            self.step(change, &[], io);
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        self.raft.next_deadline().map(Time::from_duration)
    }

    fn status(&self) -> Option<Status> {
        let term = self.origin.stated_term(self.raft.term());
        let indices = [self.raft.last_position().index, self.raft.durable_index(), self.raft.commit_index()];
        let [last, durable, committed] = indices.map(|index| self.origin.stated(index));
        let epoch = if self.raft.role() == Role::Leader { Epoch::Leads(term) } else { Epoch::Follows(term) };
        let role = match self.raft.role() {
            Role::Leader => "leader",
            Role::Follower => "follower",
            Role::Candidate => "candidate",
            Role::PreCandidate => "pre-candidate",
        };
        let mut text =
            format!("{role} in term {term}, last index {last}, durable index {durable}, commit index {committed}");
        text.extend(self.reporter.changing_voters(&self.raft).map(|voters| format!(", voters {voters:?}")));
        Some(Status { text, epoch: Some(epoch) })
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, P>) {
        if let Err(error) = result {
            // Only a boot can find out what is on the disk.
            return io.stop(format_args!("the journal: {error}"));
        }
        if let Some(write) = self.journal.synced(request, io) {
            self.step(Input::Persisted { write }, &[], io);
            self.propose_burst(io);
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
        if self.refused >= REFUSED_MAX && self.is_waiting(proposer) {
            return io.reached("overloaded");
        }
        if self.machine.read(&command).is_some() && io.knob("logged_reads") == 0 {
            self.read_count += 1;
            io.fact(LogFact::ReadAsked { read: self.read_count });
            let request = RequestId(self.read_count);
            self.reads.insert(request, (proposer, command));
            return self.step(Input::Read { request }, &[], io);
        }
        if self.burst_max > 1 && self.raft.role() == Role::Leader && self.journal.is_busy() {
            self.burst.push((proposer, command));
            if self.burst.len() == self.burst_max {
                self.propose_burst(io);
            }
        } else {
            // The core replies within the step, so all proposals can share the id 0.
            self.step(Input::Propose { request: RequestId(0), command }, &[proposer], io);
        }
        if let Some(transfer) = operator::transfer(&self.raft, PROPOSALS_PER_TRANSFER, io) {
            self.step(transfer, &[], io);
        }
    }

    /// Whether this leader has appended the command, and has not applied it yet.
    fn is_waiting(&self, Proposer { client, ordinal }: Proposer) -> bool {
        let is_it = |it: &Waiting| (it.term, it.client, it.ordinal) == (self.raft.term().0, client, ordinal);
        self.raft.role() == Role::Leader && self.waiting.values().any(is_it)
    }

    fn propose_burst(&mut self, io: &mut Io<'_, P>) {
        if self.burst.is_empty() {
            return;
        }
        let (proposers, commands): (Vec<_>, _) = self.burst.drain(..).unzip();
        let proposals = self.waiting.len();
        self.step(Input::ProposeAll { request: RequestId(0), commands }, &proposers, io);
        if proposers.len() > 1 {
            io.reached(if self.waiting.len() > proposals { "burst" } else { "burst_refused" });
        }
    }

    fn step(&mut self, input: Input, proposers: &[Proposer], io: &mut Io<'_, P>) {
        let mut effects = self.effects.take().unwrap_or_default();
        self.reporter.input(&self.raft, &input, io);
        self.raft.step(io.now().as_duration(), input, &mut effects);
        let (persist, list) = effects.drain();
        self.reporter.roles(&self.raft, list.as_slice(), io);
        let written = persist.as_ref().map(|persist| self.persist(persist, io));
        self.reporter.claims(&self.raft, persist.map_or(&[], |persist| persist.records), list.as_slice(), io);
        for effect in list {
            self.carry_out(effect, written, proposers, io);
        }
        self.effects = Some(effects);
        self.compact(io);
    }

    /// Passes a snapshot to the core after every `compact_every` applied entries.
    fn compact(&mut self, io: &mut Io<'_, P>) {
        let compacted = self.raft.snapshot().map_or(0, |snapshot| self.origin.stated(snapshot.last.index));
        if self.applied >= compacted + self.compact_every {
            let state = snapshot::encode(&self.reporter.log()[..self.applied as usize], &self.machine);
            self.step(Input::Compact { request: RequestId(0), index: self.origin.core(self.applied), state }, &[], io);
        }
    }

    /// Writes the records of a step. Returns the last request.
    fn persist(&mut self, persist: &Persist<'_>, io: &mut Io<'_, P>) -> Request {
        io.note(Described { records: persist.records, origin: self.origin });
        let mut last = None;
        for record in persist.records {
            self.reporter.record(&self.raft, record, io);
            let request = self.journal.write(record, io);
            self.reporter.written(request, io);
            last = Some(request);
        }
        let last = last.expect("a write has records");
        self.journal.seal(persist.write, last, io);
        last
    }

    /// Carries out one effect of a step. `written` is the last request of the step's own write, if it has one.
    fn carry_out(&mut self, effect: Effect, written: Option<Request>, proposers: &[Proposer], io: &mut Io<'_, P>) {
        match effect {
            // A candidate votes for itself. The core counts that vote, and sends its requests, after this write.
            Effect::RoleChanged { role: Role::Candidate, term, .. } => {
                io.when_durable(written, LogFact::Voted { term: self.origin.stated_term(term), candidate: io.id() });
            }
            Effect::RoleChanged { .. } => {}
            Effect::Send { to, message, after } => self.send(sim_id(to), message, after, io),
            Effect::Apply(entry) => self.apply(&entry, io),
            Effect::Restore(snapshot) => self.restore(&snapshot, io),
            // Nobody waits for the read that renews a lease.
            Effect::Read { request: RequestId(0) } => {}
            Effect::Read { request } => self.read(request, io),
            Effect::Reply { request, outcome } => {
                let reader = self.reads.remove(&request).map(|(reader, _)| [reader]);
                // Nobody waits for the answer to a transfer, a change or a compaction.
                let proposers = reader.as_ref().map_or(proposers, |reader| reader);
                for (later, proposer) in (0..proposers.len() as u64).rev().zip(proposers) {
                    self.place(outcome, later, *proposer, io);
                }
            }
            Effect::Ignored { from, reason } => io.note(format_args!("ignored a message of {from}: {reason}")),
        }
    }

    fn send(&mut self, to: NodeId, message: raft::Message, after: Option<WriteId>, io: &mut Io<'_, P>) {
        let wait = after.and_then(|write| self.journal.request(write));
        self.reporter.sent(to, &message, wait, io);
        io.send_after(wait, to, Packet::from(Message::Peer(message)).with_origin(self.origin));
    }

    fn apply(&mut self, entry: &raft::Entry, io: &mut Io<'_, P>) {
        io.fact(LogFact::Applied(self.origin.entry(entry)));
        let index = self.origin.stated(entry.index);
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
        let (entries, machine) = snapshot::decode(&snapshot.state);
        entries[self.applied as usize..].iter().for_each(|entry| io.fact(LogFact::Applied(*entry)));
        self.machine = M::restore(machine);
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

    /// Handles the core's reply to a proposal, or its refusal of a read. `later` counts the commands behind it in its burst.
    fn place(&mut self, outcome: Outcome, later: u64, Proposer { client, ordinal }: Proposer, io: &mut Io<'_, P>) {
        match outcome {
            Outcome::Appended { index, term } => {
                self.waiting.insert(self.origin.stated(index) - later, Waiting { term: term.0, client, ordinal });
            }
            Outcome::NotLeader { leader } => {
                let answer = Answer::NotLeader { leader: leader.map(sim_id) };
                io.send(client, Message::Answer { ordinal, answer }.into());
            }
            // The client asks again after its timeout.
            Outcome::Transferring { .. } => {}
            Outcome::Overloaded { .. } => {
                self.refused += 1;
                io.reached("overloaded");
            }
            Outcome::InvalidTarget
            | Outcome::Unsettled
            | Outcome::Lagging { .. }
            | Outcome::Compacted
            | Outcome::NotCompacted { .. } => unreachable!("clients only propose and read"),
        }
    }
}

/// Returns the error with its cause.
fn described(error: &raft::Error) -> String {
    match std::error::Error::source(error) {
        Some(cause) => format!("{error}: {cause}"),
        None => error.to_string(),
    }
}
