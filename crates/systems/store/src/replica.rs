//! One member of one Raft group: carries out the effects of the core.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use raft::{
    Effect, Effects, Entry, HardState, Index, Input, Members, Outcome, Payload, Persist, Raft, Recovered, RequestId,
    Role, Snapshot, WriteId,
};

use crate::codec::{decode, encode};
use crate::config::{Config, RAFT_TICK};
use crate::id::{Caller, GroupId, NodeId, ReplicaId, Ticket};
use crate::journal::Record;
use crate::machine::{Call, Command, Machine};
use crate::message::{Message, Read, Reply, Task};
use crate::notice::Notice;
use crate::outbox::Outbox;
use crate::placement::Placement;
use crate::promotion::{self, Barrier};
use crate::roster::Roster;
use crate::status::Leadership;
use crate::steering::{self, Step};

#[derive(Debug)]
pub(crate) struct Replica {
    group: GroupId,
    raft: Raft,
    now: Duration,
    /// `None` until the first snapshot arrives.
    machine: Option<Machine>,
    /// The bytes of the entries applied since the last snapshot.
    applied_bytes: usize,
    writes: VecDeque<PendingWrite>,
    reads: BTreeMap<RequestId, (Caller, Call, Read)>,
    read_count: u64,
    /// The updates that this leader has proposed and not applied. It ignores their retries, which would add load to a slow group.
    proposed: BTreeMap<Ticket, Caller>,
    /// This leader's first entry, or that of its last [`Step`].
    last_step: Index,
    /// The barrier of a pending promotion. Any other step drops it.
    barrier: Option<Barrier>,
    /// The ticks for which this leader has not reached a learner.
    blocked_ticks: u64,
    /// The earliest time for another transfer of the leadership.
    next_transfer: Duration,
    /// The node in whose favour this one has resigned. Clients go there until it knows a leader.
    heir: Option<NodeId>,
    /// The buffer of every step. A step takes it out.
    effects: Option<Box<Effects>>,
}

/// A write of the core that is not durable yet.
#[derive(Debug)]
struct PendingWrite {
    id: WriteId,
    last_record: u64,
    /// The messages that wait for it.
    messages: Vec<(NodeId, Message)>,
}

/// The id of all requests except reads. The core replies to them within the step.
const AT_ONCE: RequestId = RequestId(0);

/// Entries without a command must cause snapshots too.
const ENTRY_OVERHEAD_BYTES: usize = 16;

/// A failed transfer blocks writes for one election timeout, so transfers must be much rarer.
const TRANSFER_INTERVAL_TICKS: u32 = 10 * Config::ELECTION_TICKS;

impl Replica {
    /// Creates a replica with the first snapshot of its group, or one that waits for a snapshot.
    ///
    /// The core takes this state for durable at once. That is safe: each vote and acknowledgement is of a later term, so
    /// it waits for a later record.
    pub(crate) fn create(
        group: GroupId,
        id: ReplicaId,
        snapshot: Option<Snapshot>,
        config: &Config,
        out: &mut Outbox,
    ) -> Self {
        let term = snapshot.as_ref().map(|snapshot| snapshot.last.term).unwrap_or_default();
        let state = Recovered { hard_state: HardState { term, voted_for: None }, snapshot, log: Vec::new() };
        let replica = Self::resume(group, id, state, config, out);
        replica.write_checkpoint(out);
        replica
    }

    pub(crate) fn resume(group: GroupId, id: ReplicaId, state: Recovered, config: &Config, out: &mut Outbox) -> Self {
        let snapshot = state.snapshot.clone();
        let raft = Raft::new(Duration::ZERO, config.raft(group, id), state);
        let mut replica = Self {
            group,
            raft: raft.expect("invariant: the settings are valid, and a core has produced the state"),
            now: Duration::ZERO,
            machine: None,
            applied_bytes: 0,
            writes: VecDeque::new(),
            reads: BTreeMap::new(),
            read_count: 0,
            proposed: BTreeMap::new(),
            last_step: Index::ZERO,
            barrier: None,
            blocked_ticks: 0,
            next_transfer: Duration::ZERO,
            heir: None,
            effects: None,
        };
        if let Some(snapshot) = snapshot {
            replica.restore(&snapshot, out);
        }
        replica
    }

    pub(crate) fn id(&self) -> ReplicaId {
        self.raft.id().into()
    }

    pub(crate) fn machine(&self) -> Option<&Machine> {
        self.machine.as_ref()
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.raft.role() == Role::Leader
    }

    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.raft.leader().map(|leader| ReplicaId::from(leader).node)
    }

    /// Returns the state if this replica leads and has applied all steps, including those of earlier leaders. A majority
    /// then has an entry of this leader, and so has the group's first snapshot.
    pub(crate) fn settled_machine(&self) -> Option<&Machine> {
        self.machine().filter(|_| self.is_leader() && self.raft.applied_index() >= self.last_step)
    }

    pub(crate) fn leadership(&self) -> Option<Leadership> {
        let machine = self.machine().filter(|_| self.is_leader())?;
        Some(Leadership {
            group: self.group,
            term: self.raft.term().0,
            bytes: machine.shard().map_or(0, |shard| shard.range.bytes()),
            lag: self.raft.followers().map(|follower| steering::lag(&self.raft, &follower)).max().unwrap_or(0),
        })
    }

    pub(crate) fn tick(&mut self, config: &Config, out: &mut Outbox) {
        self.now += RAFT_TICK;
        self.step(Input::Deadline, out);
        let snapshot_bytes = self.raft.snapshot().map_or(0, |snapshot| snapshot.state.len());
        if let Some(machine) = self.machine()
            && self.applied_bytes > config.log_bytes.max(snapshot_bytes)
        {
            let (index, state) = (self.raft.applied_index(), encode(machine).into());
            self.step(Input::Compact { request: AT_ONCE, index, state }, out);
            self.applied_bytes = 0;
        }
    }

    /// Lets a leader take one step towards the placement.
    pub(crate) fn steer(&mut self, placement: &Placement, config: &Config, out: &mut Outbox) {
        let target = placement.groups.get(&self.group).map_or(&[][..], |assignment| &assignment.target);
        self.blocked_ticks = if steering::misses_learner(&self.raft, target) { self.blocked_ticks + 1 } else { 0 };
        // Each new leader of the directory restarts the failure detector, so earlier transfers would hide a dead learner forever.
        let is_blocked = self.blocked_ticks.saturating_sub(config.silence_ticks) > TRANSFER_INTERVAL_TICKS.into();
        let Some(machine) = self.settled_machine() else { return };
        // The transfer comes first. A leader that removes itself would force an election.
        if self.now >= self.next_transfer
            && let Some(to) = steering::successor(&self.raft, target, is_blocked)
        {
            self.next_transfer = self.now + RAFT_TICK * TRANSFER_INTERVAL_TICKS;
            self.step(Input::Transfer { request: AT_ONCE, to }, out);
            return;
        }
        let step = steering::next_step(self.group, machine, placement, config.range_bytes);
        let barrier = self.barrier.take();
        let outcome = match step {
            Some(Step::Propose(command)) => self.propose(&command, out),
            Some(Step::Reconfigure(members)) => self.reconfigure(members, out),
            Some(Step::Promote(wanted)) => self.promote(wanted, barrier, out),
            None => None,
        };
        if let Some(Outcome::Appended { index, .. }) = outcome {
            self.last_step = index;
        }
    }

    /// Whether this replica leads, and another one could.
    pub(crate) fn can_resign(&self) -> bool {
        steering::has_heir(&self.raft)
    }

    /// Whether the others have committed entries that this node's disk lacks.
    pub(crate) fn awaits_disk(&self) -> bool {
        self.raft.commit_index() > self.raft.durable_index()
    }

    /// Transfers the leadership to a follower, if that one is ready for it.
    pub(crate) fn resign(&mut self, to: ReplicaId, out: &mut Outbox) {
        let to = to.into();
        if self.raft.followers().any(|follower| follower.id == to && steering::is_ready(&self.raft, &follower))
            && let Some(Outcome::Transferring { to }) = self.step(Input::Transfer { request: AT_ONCE, to }, out)
        {
            self.heir = Some(ReplicaId::from(to).node);
        }
    }

    pub(crate) fn receive(&mut self, from: ReplicaId, message: raft::Message, out: &mut Outbox) {
        self.step(Input::Message { from: from.into(), message }, out);
    }

    pub(crate) fn serve(&mut self, from: Caller, call: Call, task: Task, out: &mut Outbox) {
        let ticket = call.ticket;
        match task {
            _ if !self.is_leader() => out.respond(from, ticket, self.redirect()),
            Task::Read(read) => {
                self.read_count += 1;
                let request = RequestId(self.read_count);
                self.reads.insert(request, (from, call, read));
                self.step(Input::Read { request }, out);
            }
            Task::Update(_) if self.proposed.contains_key(&ticket) => {}
            Task::Update(update) => match self.propose(&Command::Update(call, update), out) {
                Some(Outcome::Appended { .. }) => _ = self.proposed.insert(ticket, from),
                _ => out.respond(from, ticket, Reply::Unavailable),
            },
        }
    }

    pub(crate) fn propose(&mut self, command: &Command, out: &mut Outbox) -> Option<Outcome> {
        self.step(Input::Propose { request: AT_ONCE, command: encode(command).into() }, out)
    }

    /// Completes the writes that are durable now.
    pub(crate) fn synced(&mut self, out: &mut Outbox) {
        while let Some(write) = self.writes.pop_front_if(|write| write.last_record <= out.journal.durable()) {
            write.messages.into_iter().for_each(|(to, message)| out.send(to, message));
            self.step(Input::Persisted { write: write.id }, out);
        }
    }

    /// Writes the whole state of the core, so that its earlier records become garbage.
    pub(crate) fn write_checkpoint(&self, out: &mut Outbox) {
        let hard_state = HardState { term: self.raft.term(), voted_for: self.raft.voted_for() };
        let snapshot = self.raft.snapshot().cloned();
        let included = snapshot.as_ref().map_or(Index::ZERO, |snapshot| snapshot.last.index);
        let log = self.raft.entries().iter().filter(|entry| entry.index > included).cloned().collect();
        out.journal.append(&Record::Replica(self.group, self.id(), Recovered { hard_state, snapshot, log }));
    }
}

impl Replica {
    /// Passes an input to the core. Returns its reply to a request with the id [`AT_ONCE`].
    fn step(&mut self, input: Input, out: &mut Outbox) -> Option<Outcome> {
        let mut effects = self.effects.take().unwrap_or_default();
        self.raft.step(self.now, input, &mut effects);
        let (persist, list) = effects.drain();
        if let Some(persist) = persist {
            self.persist(persist, out);
        }
        let mut reply = None;
        for effect in list {
            match effect {
                Effect::Send { to, message, after } => self.send(to.into(), message, after, out),
                Effect::Apply(entry) => self.apply(entry, out),
                Effect::Restore(snapshot) => self.restore(&snapshot, out),
                Effect::RoleChanged { role: Role::Leader, .. } => self.lead(out),
                Effect::Read { request } => self.answer_read(request, out),
                Effect::Reply { request, outcome } => match self.reads.remove(&request) {
                    Some((from, call, _)) => out.respond(from, call.ticket, self.redirect()),
                    None => reply = Some(outcome),
                },
                Effect::RoleChanged { leader: Some(_), .. } => self.heir = None,
                Effect::RoleChanged { .. } | Effect::Ignored { .. } => {}
            }
        }
        self.effects = Some(effects);
        reply
    }

    fn reconfigure(&mut self, members: Members, out: &mut Outbox) -> Option<Outcome> {
        self.step(Input::Change { request: AT_ONCE, members }, out)
    }

    /// Appends a barrier, waits for it, or changes the voters.
    fn promote(&mut self, wanted: Members, barrier: Option<Barrier>, out: &mut Outbox) -> Option<Outcome> {
        if !promotion::is_due(&self.raft, &wanted) {
            return None;
        }
        match barrier.filter(|barrier| barrier.wanted == wanted) {
            Some(barrier) if barrier.is_passed(&self.raft) => self.reconfigure(wanted, out),
            Some(barrier) => {
                self.barrier = Some(barrier);
                None
            }
            None => {
                // The barrier repeats the members, because nodes up to 42ff58bf cannot decode a new command.
                let outcome = self.reconfigure(self.raft.members().clone(), out);
                if let Some(Outcome::Appended { index, .. }) = outcome {
                    self.barrier = Some(Barrier { wanted, index });
                }
                outcome
            }
        }
    }

    fn persist(&mut self, Persist { write, records }: Persist<'_>, out: &mut Outbox) {
        if records.iter().any(|record| matches!(record, raft::Record::Snapshot { .. })) {
            self.write_checkpoint(out);
        } else {
            records.iter().for_each(|record| out.journal.append(&Record::Raft(self.group, record.clone())));
        }
        self.writes.push_back(PendingWrite { id: write, last_record: out.journal.last(), messages: Vec::new() });
    }

    fn send(&mut self, to: ReplicaId, message: raft::Message, after: Option<WriteId>, out: &mut Outbox) {
        let message = Message::Raft { group: self.group, from: self.id(), to, message };
        match after.and_then(|id| self.writes.iter_mut().rfind(|write| write.id == id)) {
            Some(write) => write.messages.push((to.node, message)),
            None => out.send(to.node, message),
        }
    }

    fn apply(&mut self, entry: Entry, out: &mut Outbox) {
        let machine = self.machine.as_mut().expect("invariant: each log begins with a snapshot");
        let position = entry.position();
        self.applied_bytes += ENTRY_OVERHEAD_BYTES;
        match entry.payload {
            Payload::Noop => {}
            Payload::Members(members) => {
                machine.roster = Roster { version: machine.roster.version + 1, members };
                out.notice(Notice::Reconfigured(self.group, machine.roster.clone()));
            }
            Payload::Command(bytes) => {
                self.applied_bytes += bytes.len();
                let Some((ticket, reply)) = machine.apply(position, decode(&bytes), out) else { return };
                if let Some(to) = self.proposed.remove(&ticket) {
                    out.respond(to, ticket, reply);
                }
            }
        }
    }

    fn restore(&mut self, snapshot: &Snapshot, out: &mut Outbox) {
        self.machine = Some(decode(&snapshot.state));
        self.applied_bytes = 0;
        out.notice(Notice::Loaded(self.group, self.id()));
    }

    fn lead(&mut self, out: &mut Outbox) {
        self.proposed.clear();
        self.barrier = None;
        self.last_step = self.raft.last_position().index;
        out.notice(Notice::Elected { group: self.group, term: self.raft.term().0 });
    }

    fn answer_read(&mut self, request: RequestId, out: &mut Outbox) {
        let (from, call, read) = self.reads.remove(&request).expect("invariant: the core allows a read once");
        let machine = self.machine().expect("invariant: a leader has the state");
        out.respond(from, call.ticket, machine.read(&call.partition, read));
    }

    fn redirect(&self) -> Reply {
        self.leader().or(self.heir).map_or(Reply::Unavailable, Reply::Redirect)
    }
}
