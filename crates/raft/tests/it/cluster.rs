//! Several nodes in one process. A test controls their messages, writes and crashes.
//! After every step, the cluster checks Raft's safety properties against the nodes' disks, not against their messages.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash, Hasher};
use std::time::Duration;

use raft::{
    Body, Config, Effect, Effects, Entry, FollowerStatus, Index, Input, Members, Message, NodeId, Outcome, Payload,
    Persist, Position, Raft, Record, Recovered, RequestId, Role, Snapshot, Term, WriteId,
};

use crate::driver::config;

#[derive(Clone)]
pub struct Cluster {
    pub now: Duration,
    pub network: Vec<Envelope>,
    pub counts: Counts,
    nodes: BTreeMap<NodeId, Node>,
    /// The links, as (from, to), that lose all messages.
    cuts: BTreeSet<(NodeId, NodeId)>,
    ledger: Ledger,
    effects: Effects,
    /// The events since the last call of `take_events`; `None` if nobody called it, as in long runs.
    events: Option<Vec<Event>>,
}

#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Envelope {
    pub from: NodeId,
    pub to: NodeId,
    pub message: Message,
}

/// An input or a request of a node.
#[derive(Clone, Debug)]
pub enum Event {
    Received { node: NodeId, from: NodeId, message: Message },
    Durable { node: NodeId, write: WriteId },
    Wrote { node: NodeId, write: WriteId, records: Vec<Record> },
    Asked { node: NodeId, effect: Effect },
}

/// The effect of a crash on the records that were not durable.
#[derive(Debug)]
pub struct Tear {
    pub kept: Vec<Record>,
    pub lost: Vec<Record>,
}

/// The number of events of each kind, so that a test can require them.
#[derive(Clone, Debug, Default)]
pub struct Counts {
    pub elections: u64,
    pub commits: u64,
    pub truncations: u64,
    pub rejections: u64,
    pub torn_writes: u64,
    pub restarts: u64,
    pub reads: u64,
    pub transfers: u64,
    pub compactions: u64,
    pub restored: u64,
    pub changes: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Condition {
    Up,
    Down,
}

#[derive(Clone)]
struct Node {
    /// While the node is down, this is its state after the next start.
    raft: Raft,
    condition: Condition,
    disk: Recovered,
    under_way: VecDeque<(WriteId, Vec<Record>)>,
    withheld: Vec<(WriteId, Envelope)>,
    outcome: Option<Outcome>,
    machine: Machine,
}

/// A state machine that stores the position of each applied entry, as two numbers of 8 bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Machine(Vec<u8>);

impl Machine {
    fn apply(&mut self, entry: &Entry) {
        self.0.extend([entry.term.0, entry.index.0].iter().flat_map(|word| word.to_le_bytes()));
    }
}

/// The history of the whole cluster.
#[derive(Clone, Default)]
struct Ledger {
    leaders: BTreeMap<Term, NodeId>,
    votes: BTreeMap<(NodeId, Term), NodeId>,
    applied: BTreeMap<Index, Entry>,
    /// The unanswered reads of each node, with the last applied entry of the whole cluster at their arrival.
    reads: BTreeMap<(NodeId, RequestId), Index>,
    /// The followers of each leader with their match index, and the leader's term.
    matched: BTreeMap<NodeId, (Term, BTreeMap<NodeId, Index>)>,
}

impl Cluster {
    pub fn new(voter_count: u64) -> Self {
        Self::with_entries_per_append(voter_count, 4)
    }

    pub fn with_entries_per_append(voter_count: u64, max_entries_per_append: usize) -> Self {
        Self::configured(voter_count, |config| Config { max_entries_per_append, ..config })
    }

    /// Creates nodes with PreVote, CheckQuorum and a small window.
    pub fn steady(voter_count: u64) -> Self {
        let steady = |config| Config { pre_vote: true, check_quorum: true, max_entries_in_flight: 3, ..config };
        Self::configured(voter_count, steady)
    }

    pub fn configured(voter_count: u64, configure: impl Fn(Config) -> Config) -> Self {
        let node = |id| {
            let raft = Raft::new(Duration::ZERO, configure(config(id, voter_count)), Recovered::default());
            let node = Node {
                raft: raft.expect("a valid node"),
                condition: Condition::Up,
                disk: Recovered::default(),
                under_way: VecDeque::new(),
                withheld: Vec::new(),
                outcome: None,
                machine: Machine::default(),
            };
            (NodeId(id), node)
        };
        Self {
            now: Duration::ZERO,
            network: Vec::new(),
            counts: Counts::default(),
            nodes: (1..=voter_count).map(node).collect(),
            cuts: BTreeSet::new(),
            ledger: Ledger::default(),
            effects: Effects::new(),
            events: None,
        }
    }

    /// Sets the disk of a node that has not run yet.
    pub fn recover(&mut self, id: u64, disk: Recovered) {
        let node = self.node_mut(NodeId(id));
        assert_eq!(node.disk, Recovered::default(), "n{id} has run");
        node.disk = disk;
        self.boot(id);
    }

    /// Returns the events since the last call, and records events from now on.
    pub fn take_events(&mut self) -> Vec<Event> {
        self.events.replace(Vec::new()).unwrap_or_default()
    }

    pub fn ids(&self) -> Vec<u64> {
        self.nodes.keys().map(|id| id.0).collect()
    }

    pub fn is_up(&self, id: u64) -> bool {
        self.nodes[&NodeId(id)].condition == Condition::Up
    }

    pub fn ids_up(&self) -> Vec<u64> {
        self.ids().into_iter().filter(|id| self.is_up(*id)).collect()
    }

    /// Whether a message sent now from one node to the other can arrive.
    pub fn is_reachable(&self, from: NodeId, to: NodeId) -> bool {
        !self.cuts.contains(&(from, to)) && self.is_up(to.0)
    }

    /// Returns the messages that wait for a write of their sender.
    pub fn withheld(&self) -> impl Iterator<Item = &(WriteId, Envelope)> {
        self.nodes.values().flat_map(|node| &node.withheld)
    }

    pub fn raft(&self, id: u64) -> &Raft {
        &self.nodes[&NodeId(id)].raft
    }

    pub fn log_terms(&self, id: u64) -> Vec<u64> {
        self.raft(id).entries().iter().map(|entry| entry.term.0).collect()
    }

    pub fn has_writes(&self, id: u64) -> bool {
        !self.nodes[&NodeId(id)].under_way.is_empty()
    }

    /// Advances the time to a node's deadline, if it lies in the future, and reports the deadline.
    pub fn fire(&mut self, id: u64) {
        let deadline = self.raft(id).next_deadline().expect("a voter has one");
        self.now = self.now.max(deadline);
        self.step(NodeId(id), Input::Deadline);
    }

    pub fn propose(&mut self, id: u64, command: &str) -> Outcome {
        self.node_mut(NodeId(id)).outcome = None;
        let command = command.as_bytes().into();
        self.step(NodeId(id), Input::Propose { request: RequestId(0), command });
        let node = self.node_mut(NodeId(id));
        node.outcome.take().expect("a proposal is answered at once")
    }

    pub fn propose_all(&mut self, id: u64, commands: &[&str]) {
        let commands = commands.iter().map(|command| command.as_bytes().into()).collect();
        self.step(NodeId(id), Input::ProposeAll { request: RequestId(0), commands });
    }

    pub fn read(&mut self, id: u64, request: u64) {
        let request = RequestId(request);
        let last = self.ledger.applied.last_key_value().map_or(Index::ZERO, |(index, _)| *index);
        self.ledger.reads.insert((NodeId(id), request), last);
        self.step(NodeId(id), Input::Read { request });
    }

    pub fn unanswered_reads(&self) -> usize {
        self.ledger.reads.len()
    }

    pub fn transfer(&mut self, id: u64, to: u64) {
        self.step(NodeId(id), Input::Transfer { request: RequestId(0), to: NodeId(to) });
    }

    /// Asks a node for other members.
    pub fn change(&mut self, id: u64, members: Members) -> Outcome {
        self.step(NodeId(id), Input::Change { request: RequestId(0), members });
        self.node_mut(NodeId(id)).outcome.take().expect("a change is answered at once")
    }

    /// Passes a snapshot of the state machine to a node. The node refuses it if it has applied nothing since the last
    /// one.
    pub fn compact(&mut self, id: u64) {
        let node = &self.nodes[&NodeId(id)];
        let (index, state) = (node.raft.applied_index(), node.machine.0.as_slice().into());
        self.step(NodeId(id), Input::Compact { request: RequestId(0), index, state });
    }

    /// Delivers a message, unless its receiver is down.
    pub fn deliver(&mut self, Envelope { from, to, message }: Envelope) {
        if self.is_up(to.0) {
            self.step(to, Input::Message { from, message });
        }
    }

    /// Cuts the link between two nodes. Messages already under way still arrive.
    pub fn cut(&mut self, a: u64, b: u64) {
        let (a, b) = (NodeId(a), NodeId(b));
        self.cuts.extend([(a, b), (b, a)]);
    }

    pub fn mend(&mut self) {
        self.cuts.clear();
    }

    /// Completes all writes, and delivers the matching messages that are under way now, but not the messages they
    /// cause.
    pub fn deliver_matching(&mut self, is_wanted: impl Fn(&Envelope) -> bool) {
        let ids = self.ids();
        ids.iter().for_each(|id| self.flush(*id));
        let (due, rest) = self.network.drain(..).partition(is_wanted);
        self.network = rest;
        let due: Vec<Envelope> = due;
        due.into_iter().for_each(|envelope| self.deliver(envelope));
        ids.iter().for_each(|id| self.flush(*id));
    }

    /// Completes a node's oldest write, and releases the messages that waited for it.
    pub fn flush_one(&mut self, id: u64) {
        let node = self.node_mut(NodeId(id));
        let Some((write, records)) = node.under_way.pop_front() else {
            return;
        };
        for record in records {
            node.disk.replay(record).expect("the core's own records");
        }
        let (due, rest) = node.withheld.drain(..).partition(|(after, _)| *after <= write);
        node.withheld = rest;
        due.into_iter().for_each(|(_, envelope)| self.release(envelope));
        self.step(NodeId(id), Input::Persisted { write });
    }

    pub fn flush(&mut self, id: u64) {
        while self.has_writes(id) {
            self.flush_one(id);
        }
    }

    /// Crashes a node and restarts it at once. The first `records_kept` records of its pending writes survive.
    pub fn restart(&mut self, id: u64, records_kept: usize) {
        self.crash(id, records_kept);
        self.start(id);
    }

    /// Crashes a node. The first `records_kept` records of its pending writes survive. Messages that waited for a write
    /// are never sent.
    pub fn crash(&mut self, id: u64, records_kept: usize) -> Tear {
        assert!(self.is_up(id), "n{id} is down");
        let node = self.node_mut(NodeId(id));
        let mut kept: Vec<Record> = node.under_way.drain(..).flat_map(|(_, records)| records).collect();
        let lost = kept.split_off(records_kept.min(kept.len()));
        for record in &kept {
            node.disk.replay(record.clone()).expect("any prefix is valid");
        }
        node.withheld.clear();
        node.condition = Condition::Down;
        self.ledger.reads.retain(|(reader, _), _| reader.0 != id);
        self.counts.torn_writes += u64::from(!kept.is_empty() && !lost.is_empty());
        self.boot(id);
        Tear { kept, lost }
    }

    pub fn start(&mut self, id: u64) {
        assert!(!self.is_up(id), "n{id} is up");
        self.boot(id);
        self.node_mut(NodeId(id)).condition = Condition::Up;
        self.counts.restarts += 1;
    }

    /// Completes writes and delivers messages among these nodes until none are left. Messages to and from other nodes
    /// are lost.
    pub fn settle(&mut self, ids: &[u64]) {
        let is_among = |id: NodeId| ids.contains(&id.0);
        for _ in 0..10_000 {
            ids.iter().for_each(|id| self.flush(*id));
            self.network.retain(|envelope| is_among(envelope.from) && is_among(envelope.to));
            if self.network.is_empty() {
                return;
            }
            let envelope = self.network.remove(0);
            self.deliver(envelope);
        }
        panic!("expected the messages among {ids:?} to end, received 10000");
    }

    /// Lets a node campaign, and requires that it wins with these voters.
    pub fn elect(&mut self, id: u64, among: &[u64]) {
        self.fire(id);
        self.settle(among);
        assert_eq!(self.raft(id).role(), Role::Leader, "n{id} among {among:?}");
    }

    /// Returns the node with the earliest deadline.
    pub fn next_to_fire(&self) -> u64 {
        let up = self.nodes.values().filter(|node| node.condition == Condition::Up);
        let next = up.filter_map(|node| Some((node.raft.next_deadline()?, node.raft.id()))).min();
        next.expect("a voter is up").1.0
    }

    pub fn digests(&self) -> Vec<u64> {
        self.nodes.values().map(|node| node.raft.digest(self.now)).collect()
    }

    /// Returns a hash of everything that influences the future: nodes, disks and messages.
    pub fn fingerprint(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        for node in self.nodes.values() {
            (node.raft.digest(self.now), node.condition, &node.disk.hard_state).hash(&mut hasher);
            (&node.disk.snapshot, &node.disk.log, &node.under_way, &node.withheld).hash(&mut hasher);
        }
        // The order of messages has no influence.
        let mut messages: Vec<u64> = self
            .network
            .iter()
            .map(|envelope| BuildHasherDefault::<DefaultHasher>::default().hash_one(envelope))
            .collect();
        messages.sort_unstable();
        messages.hash(&mut hasher);
        hasher.finish()
    }

    fn node_mut(&mut self, id: NodeId) -> &mut Node {
        self.nodes.get_mut(&id).expect("a node of this cluster")
    }

    /// Replaces a node's instance by a new one, built from its disk.
    fn boot(&mut self, id: u64) {
        let now = self.now;
        let node = self.node_mut(NodeId(id));
        let config = node.raft.config().clone();
        let config = Config { incarnation: config.incarnation + 1, ..config };
        node.raft = Raft::new(now, config, node.disk.clone()).expect("a valid node");
        node.machine = Machine(node.disk.snapshot.as_ref().map_or(Vec::new(), |snapshot| snapshot.state.to_vec()));
    }

    fn step(&mut self, id: NodeId, input: Input) {
        assert!(self.is_up(id.0), "{id} is down");
        self.note(|| match &input {
            Input::Message { from, message } => {
                Some(Event::Received { node: id, from: *from, message: message.clone() })
            }
            Input::Persisted { write } => Some(Event::Durable { node: id, write: *write }),
            Input::Deadline
            | Input::Propose { .. }
            | Input::Read { .. }
            | Input::Change { .. }
            | Input::Transfer { .. }
            | Input::ProposeAll { .. }
            | Input::Compact { .. } => None,
        });
        let mut effects = std::mem::take(&mut self.effects);
        let now = self.now;
        let node = self.node_mut(id);
        let commit_before = node.raft.commit_index();
        node.raft.step(now, input, &mut effects);
        let (persist, others) = effects.drain();
        if let Some(Persist { write, records }) = persist {
            self.note(|| Some(Event::Wrote { node: id, write, records: records.to_vec() }));
            let node = self.node_mut(id);
            node.under_way.push_back((write, records.to_vec()));
            let truncations = records.iter().filter(|r| matches!(r, Record::Truncate { .. }));
            self.counts.truncations += truncations.count() as u64;
        }
        others.for_each(|effect| self.carry_out(id, effect));
        self.effects = effects;
        self.check(id, commit_before);
    }

    fn note(&mut self, event: impl FnOnce() -> Option<Event>) {
        if let Some(events) = &mut self.events {
            events.extend(event());
        }
    }

    fn carry_out(&mut self, from: NodeId, effect: Effect) {
        self.note(|| Some(Event::Asked { node: from, effect: effect.clone() }));
        match effect {
            Effect::Send { to, message, after } => {
                let envelope = Envelope { from, to, message };
                match after {
                    Some(write) => self.node_mut(from).withheld.push((write, envelope)),
                    None => self.release(envelope),
                }
            }
            Effect::Apply(entry) => {
                self.counts.commits += 1;
                let first = self.ledger.applied.entry(entry.index).or_insert_with(|| entry.clone());
                let is_change = first == &entry && matches!(entry.payload, Payload::Members(_));
                self.counts.changes += u64::from(is_change);
                assert_eq!(first, &entry, "state machine safety");
                self.node_mut(from).machine.apply(&entry);
            }
            Effect::Restore(snapshot) => {
                self.counts.restored += 1;
                let mut expected = Machine::default();
                self.ledger.applied.range(..=snapshot.last.index).for_each(|(_, entry)| expected.apply(entry));
                let machine = Machine(snapshot.state.to_vec());
                assert_eq!(machine, expected, "{from} restores exactly the applied entries");
                self.node_mut(from).machine = machine;
            }
            Effect::RoleChanged { role: Role::Leader, term, .. } => {
                self.counts.elections += 1;
                let first = *self.ledger.leaders.entry(term).or_insert(from);
                assert_eq!(first, from, "election safety in term {term}");
                self.check_leader_completeness(from);
            }
            Effect::Reply { request, outcome } => {
                self.counts.compactions += u64::from(outcome == Outcome::Compacted);
                self.ledger.reads.remove(&(from, request));
                self.node_mut(from).outcome = Some(outcome);
            }
            Effect::Read { request } => {
                self.counts.reads += 1;
                let expected = self.ledger.reads.remove(&(from, request)).expect("each read has one answer");
                let received = self.raft(from.0).applied_index();
                assert!(received >= expected, "{from} allows a read after {received}, expected {expected}");
            }
            Effect::RoleChanged { .. } | Effect::Ignored { .. } => {}
        }
    }

    /// Sends a message, and checks that its claims are durable.
    fn release(&mut self, envelope: Envelope) {
        let Envelope { from, to, message } = &envelope;
        let disk = &self.nodes[from].disk;
        assert!(disk.hard_state.term >= message.term, "{from} reveals a term that is not durable");
        match &message.body {
            Body::VoteReply { granted: true } => self.check_vote(*from, message.term, *to),
            Body::VoteRequest { is_transfer, .. } => {
                self.counts.transfers += u64::from(*is_transfer);
                self.check_vote(*from, message.term, *from);
            }
            Body::AppendAccepted { matched } => {
                let last =
                    disk.log.last().map(Entry::position).or(disk.snapshot.as_ref().map(|snapshot| snapshot.last));
                let last = last.unwrap_or(Position::ZERO).index;
                assert!(last >= *matched, "{from} acknowledges entries that are not durable");
            }
            Body::AppendRejected { .. } => self.counts.rejections += 1,
            Body::PreVoteRequest { .. }
            | Body::PreVoteReply { .. }
            | Body::VoteReply { granted: false }
            | Body::Append { .. }
            | Body::SnapshotPart(_)
            | Body::PartWanted { .. }
            | Body::Confirm { .. }
            | Body::Confirmed { .. }
            | Body::ReadIndexRequest { .. }
            | Body::ReadIndexReply { .. }
            | Body::TimeoutNow { .. } => {}
        }
        if self.is_reachable(*from, *to) {
            self.network.push(envelope);
        }
    }

    fn check_vote(&mut self, voter: NodeId, term: Term, candidate: NodeId) {
        let hard_state = self.nodes[&voter].disk.hard_state;
        let is_durable = hard_state.term > term || hard_state.voted_for == Some(candidate);
        assert!(is_durable, "{voter} reveals a vote that is not durable");
        let first = *self.ledger.votes.entry((voter, term)).or_insert(candidate);
        assert_eq!(first, candidate, "{voter} votes once in term {term}");
    }

    fn check_leader_completeness(&self, leader: NodeId) {
        let raft = &self.nodes[&leader].raft;
        // A late vote can elect a leader of an earlier term.
        for entry in self.ledger.applied.values().filter(|entry| entry.term < raft.term()) {
            let held = Held::at(entry.index, raft.entries().iter(), raft.snapshot());
            assert!(held.is(entry), "leader completeness of {leader}: expected {entry:?}, received {held:?}");
        }
    }

    fn check(&mut self, id: NodeId, commit_before: Index) {
        let raft = &self.nodes[&id].raft;
        let matched = raft.followers().map(|follower| (follower.id, follower.progress.matched())).collect();
        let before = self.ledger.matched.insert(id, (raft.term(), matched)).unwrap_or_default();
        for FollowerStatus { id: follower, progress, .. } in raft.followers().filter(|_| before.0 == raft.term()) {
            let before = before.1.get(&follower).copied().unwrap_or_default();
            assert!(progress.matched() >= before, "{id} lowers the match index of {follower}");
        }
        let commit = raft.commit_index();
        assert!(commit >= commit_before, "{id} lowers its commit index");
        if raft.role() == Role::Leader && commit > commit_before {
            let Held::Entry(entry) = Held::at(commit, raft.entries().iter(), raft.snapshot()) else {
                panic!("{id} commits a compacted entry");
            };
            assert_eq!(entry.term, raft.term(), "a leader commits by counting in its own term");
            let holds = |node: &&Node| Held::at(commit, node.disk.log.iter(), node.disk.snapshot.as_ref()).is(entry);
            let holders: Vec<NodeId> = self.nodes.values().filter(holds).map(|node| node.raft.id()).collect();
            for voters in [raft.members().voters(), raft.members().outgoing()] {
                let count = voters.iter().filter(|voter| holders.contains(voter)).count();
                assert!(voters.is_empty() || count * 2 > voters.len(), "{commit} is on the disks of {holders:?}");
            }
        }
        self.check_log_matching(raft);
    }

    fn check_log_matching(&self, raft: &Raft) {
        for other in self.nodes.values().map(|node| &node.raft) {
            let first = |raft: &Raft| raft.entries().iter().next().map_or(Index(u64::MAX), |entry| entry.index);
            let both_have = first(raft).max(first(other));
            let [own, others] =
                [raft, other].map(|raft| raft.entries().iter().skip_while(move |entry| entry.index < both_have));
            let both = own.zip(others);
            let agreeing = both.clone().enumerate().filter(|(_, (a, b))| a.term == b.term).last();
            let prefix_len = agreeing.map_or(0, |(offset, _)| offset + 1);
            assert!(both.take(prefix_len).all(|(a, b)| a == b), "log matching");
        }
    }
}

/// The entry at an index of a log.
#[derive(Debug)]
enum Held<'a> {
    Nothing,
    Entry(&'a Entry),
    /// A snapshot includes the entry.
    Compacted,
}

impl<'a> Held<'a> {
    fn at(index: Index, mut log: impl DoubleEndedIterator<Item = &'a Entry>, snapshot: Option<&Snapshot>) -> Self {
        match log.rfind(|entry| entry.index == index) {
            Some(entry) => Self::Entry(entry),
            None if snapshot.is_some_and(|snapshot| snapshot.last.index >= index) => Self::Compacted,
            None => Self::Nothing,
        }
    }

    fn is(&self, entry: &Entry) -> bool {
        match self {
            Self::Nothing => false,
            Self::Entry(held) => *held == entry,
            Self::Compacted => true,
        }
    }
}
