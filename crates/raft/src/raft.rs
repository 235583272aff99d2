//! The node: its state, its public methods, and the dispatch of inputs.
//!
//! Further handlers are `impl Raft` blocks in other modules: `election`, `append` (a follower's side of replication),
//! `replication` (a leader's side), `change`, `compaction`, `reads`, `transfer` and `persistence`.

use std::collections::VecDeque;
use std::mem;
use std::sync::Arc;
use std::time::Duration;

use crate::config::Config;
use crate::configurations::Configurations;
use crate::counters::Counters;
use crate::digest::Digest;
use crate::durability::Durability;
use crate::effects::{Effect, Effects, Outcome};
use crate::entry::Payload;
use crate::error::Error;
use crate::follower_reads::QuestionId;
use crate::id::{Index, NodeId, Position, RequestId, Term, WriteId};
use crate::ignored::{Ignored, IgnoredCounts};
use crate::input::Input;
use crate::log::{Entries, Log};
use crate::members::Members;
use crate::message::{Body, Message};
use crate::record::{HardState, Recovered};
use crate::role::{Follower, Role, State};
use crate::snapshot::{Part, Snapshot};
use crate::timeout;

/// One node of a Raft cluster.
///
/// - **Construction**: [`Raft::new`], at the first start and at every restart.
/// - **Input**: only [`Raft::step`]. Inputs may come in any order.
/// - **Timer**: [`Raft::next_deadline`]. Ask again after every step.
/// - **Getters**: all other methods. They change nothing and are meant for hosts, logs and tests.
///
/// `now` is a monotonic time since an origin of the host's choice. The origin must be the same for all calls on one
/// instance.
#[derive(Clone, Debug)]
pub struct Raft {
    pub(crate) config: Config,
    pub(crate) hard_state: HardState,
    /// The election timeout of the current term. It is cached, because each append restarts the timer.
    pub(crate) election_timeout: Duration,
    pub(crate) log: Log,
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) configurations: Configurations,
    pub(crate) durability: Durability,
    /// The highest index known to be committed. It is not stored, so a restarted node continues from its snapshot.
    pub(crate) commit: Index,
    /// The last index emitted as [`Effect::Apply`] or included in a restored snapshot.
    pub(crate) applied: Index,
    /// Until this time, a leader counts as alive. This holds in later terms too, because its lease may depend on it.
    pub(crate) leader_alive_until: Duration,
    pub(crate) state: State,
    /// The reads allowed by a leader, each with the index that must be applied first.
    pub(crate) confirmed_reads: VecDeque<(Index, RequestId)>,
    /// The last question of this node to a leader.
    pub(crate) question: QuestionId,
    pub(crate) counters: Counters,
    ignored: IgnoredCounts,
}

impl Raft {
    /// Creates a node that starts as a follower from the state found on disk.
    ///
    /// # Errors
    ///
    /// [`Error::Config`] if the settings cannot work, [`Error::Recovery`] if the recovered state contradicts itself.
    pub fn new(now: Duration, config: Config, recovered: Recovered) -> Result<Self, Error> {
        config.check().map_err(Error::Config)?;
        let founders = Members::new(config.founders, Vec::new()).map_err(Error::Config)?;
        let config = Config { founders: founders.voters().to_vec(), ..config };
        recovered.check().map_err(Error::Recovery)?;
        let base = recovered.base();
        let Recovered { hard_state, snapshot, log } = recovered;
        let members = snapshot.as_ref().map_or_else(|| Arc::new(founders), |snapshot| Arc::clone(&snapshot.members));
        let mut configurations = Configurations::new(base.index, members);
        log.iter().for_each(|entry| configurations.append(entry));
        let log = Log::new(base, log);
        let election_timeout = timeout::election_timeout(&config, hard_state.term);
        let election_deadline = now.saturating_add(election_timeout);
        Ok(Self {
            hard_state,
            durability: Durability::new(log.last().index),
            log,
            snapshot,
            configurations,
            election_timeout,
            commit: base.index,
            applied: base.index,
            // This node may have promised a leader not to vote for others, and a lease may depend on it.
            leader_alive_until: if config.lease().is_some() {
                now.saturating_add(config.election_timeout_min)
            } else {
                Duration::ZERO
            },
            state: State::Follower(Follower { election_deadline, ..Follower::default() }),
            confirmed_reads: VecDeque::new(),
            question: QuestionId { incarnation: config.incarnation, number: 0 },
            counters: Counters::default(),
            ignored: IgnoredCounts::default(),
            config,
        })
    }

    /// Processes one input, and adds all resulting work to `effects`.
    ///
    /// # Panics
    ///
    /// If `effects` still holds effects of an earlier step, if the host reports a write that was never requested, or if
    /// one of this crate's own invariants is broken. Continuing could make the node diverge from the others. The host
    /// must restart it from its durable state, or stop it.
    pub fn step(&mut self, now: Duration, input: Input, effects: &mut Effects) {
        assert!(effects.is_empty(), "expected empty effects, received those of an earlier step");
        match input {
            Input::Message { from, message } => self.on_message(now, from, message, effects),
            Input::Deadline => self.on_deadline(now, effects),
            Input::Propose { request, command } => self.on_propose(request, [command], effects),
            Input::ProposeAll { request, commands } => self.on_propose(request, commands, effects),
            Input::Read { request } => self.on_read(request, effects),
            Input::Transfer { request, to } => self.on_transfer(now, request, to, effects),
            Input::Change { request, members } => self.on_change(request, &members, effects),
            Input::Compact { request, index, state } => self.on_compact(request, index, state, effects),
            Input::Persisted { write } => self.on_persisted(now, write, effects),
        }
        self.apply_committed(effects);
        self.advance_change(now, effects);
        if self.has_reads() {
            self.advance_reads(now, effects);
        }
        self.check();
    }

    /// Returns when the next [`Input::Deadline`] is due. A time in the past means now. A node without reads has no
    /// deadline if it knows that it has no vote.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Duration> {
        match (self.role_deadline(), self.read_deadline()) {
            (Some(role), Some(read)) => Some(role.min(read)),
            (role, read) => role.or(read),
        }
    }

    /// Returns this node's id.
    #[must_use]
    pub fn id(&self) -> NodeId {
        self.config.id
    }

    /// Returns the settings, with the founders in order of id.
    #[must_use]
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns the members in force: those of the last such entry in the log. The entry may not be committed yet.
    #[must_use]
    pub fn members(&self) -> &Members {
        &self.configurations.latest().members
    }

    /// Returns this node's role in its current term.
    #[must_use]
    pub fn role(&self) -> Role {
        self.state.role()
    }

    /// Returns the current term. It may not be durable yet.
    #[must_use]
    pub fn term(&self) -> Term {
        self.hard_state.term
    }

    /// Returns the node that received this node's vote in the current term. The vote may not be durable yet.
    #[must_use]
    pub fn voted_for(&self) -> Option<NodeId> {
        self.hard_state.voted_for
    }

    /// Returns the leader of the current term, if known. It may be this node.
    #[must_use]
    pub fn leader(&self) -> Option<NodeId> {
        match &self.state {
            State::Follower(follower) => follower.leader,
            State::PreCandidate(_) | State::Candidate(_) => None,
            State::Leader(_) => Some(self.config.id),
        }
    }

    /// Returns the position of the last entry. The entry may not be durable yet.
    #[must_use]
    pub fn last_position(&self) -> Position {
        self.log.last()
    }

    /// Returns the last index through which the log is durable.
    #[must_use]
    pub fn durable_index(&self) -> Index {
        self.durability.durable_index()
    }

    /// Returns the highest index known to be committed.
    #[must_use]
    pub fn commit_index(&self) -> Index {
        self.commit
    }

    /// Returns the last index emitted as [`Effect::Apply`] or included in a restored snapshot.
    #[must_use]
    pub fn applied_index(&self) -> Index {
        self.applied
    }

    /// Returns the latest snapshot. It may not be durable yet.
    #[must_use]
    pub fn snapshot(&self) -> Option<&Snapshot> {
        self.snapshot.as_ref()
    }

    /// Returns the entries in memory, in order. Compacted entries are missing.
    #[must_use]
    pub fn entries(&self) -> Entries<'_> {
        self.log.entries()
    }

    /// Returns the number of ignored messages, by reason.
    #[must_use]
    pub fn ignored(&self) -> &IgnoredCounts {
        &self.ignored
    }

    /// Returns a fingerprint of everything that influences this node's future behaviour, with times relative to `now`.
    /// Nodes with equal digests behave alike from here on. This reads the whole log.
    #[must_use]
    pub fn digest(&self, now: Duration) -> u64 {
        // The counters do not influence behaviour.
        // The configurations follow from the snapshot and the log, and the timeout from the settings and the term.
        let Self {
            config,
            hard_state,
            log,
            snapshot,
            configurations: _,
            election_timeout: _,
            durability,
            commit,
            applied,
            leader_alive_until,
            state,
            confirmed_reads,
            question,
            counters: _,
            ignored: _,
        } = self;
        let mut digest = Digest::new();
        config.digest(&mut digest);
        digest.word(hard_state.term.0);
        digest.option(hard_state.voted_for.map(|voted_for| voted_for.0));
        log.digest(&mut digest);
        digest.count(usize::from(snapshot.is_some()));
        snapshot.iter().for_each(|snapshot| snapshot.digest(&mut digest));
        durability.digest(&mut digest);
        digest.word(commit.0);
        digest.word(applied.0);
        digest.remaining(*leader_alive_until, now);
        state.digest(now, durability.oldest(), &mut digest);
        digest.count(confirmed_reads.len());
        for (index, request) in confirmed_reads {
            digest.word(index.0);
            digest.word(request.0);
        }
        self.read_deadline().iter().for_each(|deadline| digest.remaining(*deadline, now));
        digest.word(question.number);
        digest.finish()
    }
}

impl Raft {
    fn on_message(&mut self, now: Duration, from: NodeId, message: Message, effects: &mut Effects) {
        let Message { term, .. } = message;
        if let Some(reason) = self.reason_to_refuse(from, &message) {
            return self.ignore(from, reason, effects);
        }
        if term < self.term() {
            return self.on_stale(from, &message.body, effects);
        }
        let is_new_term = term > self.term();
        let seeks_election = match message.body {
            Body::PreVoteRequest { .. } => true,
            // Even in the node's current term: it may have entered this term by another message, after it heard the leader.
            Body::VoteRequest { is_transfer, .. } => !is_transfer,
            _ => false,
        };
        if seeks_election && self.knows_live_leader(now) {
            return self.ignore(from, Ignored::LeaderAlive, effects);
        }
        if is_new_term {
            let is_leader = matches!(message.body, Body::Append { .. } | Body::SnapshotPart(_) | Body::Confirm { .. });
            self.enter_term(now, term, is_leader.then_some(from), effects);
        }
        match message.body {
            Body::PreVoteRequest { last } => self.on_pre_vote_request(from, last, effects),
            Body::VoteRequest { last, .. } => self.on_vote_request(now, from, last, effects),
            Body::Append { previous, entries, commit } => {
                self.on_append(now, from, previous, entries, commit, effects);
            }
            Body::SnapshotPart(part) => self.on_snapshot_part(now, from, &part, effects),
            Body::Confirm { round } => self.on_confirm(now, from, round, effects),
            // A reply from a later term answers an obsolete request. `TimeoutNow` never begins a term, because its
            // receiver has acknowledged an append of that term.
            _ if is_new_term => {}
            Body::PreVoteReply { granted } => self.on_pre_vote_reply(now, from, granted, effects),
            Body::VoteReply { granted } => self.on_vote_reply(now, from, granted, effects),
            Body::AppendAccepted { matched } => self.on_append_accepted(from, matched, effects),
            Body::AppendRejected { previous, hint } => {
                self.on_append_rejected(from, previous, hint, effects);
            }
            Body::PartWanted { last, offset } => self.on_part_wanted(from, last, offset, effects),
            Body::Confirmed { round } => self.on_confirmed(from, round, effects),
            Body::ReadIndexRequest { question } => self.on_read_index_request(from, question, effects),
            Body::ReadIndexReply { question, index } => self.on_read_index_reply(from, question, index, effects),
            Body::TimeoutNow { last } => self.on_timeout_now(now, from, last, effects),
        }
    }

    /// Returns when the next election or the next heartbeat is due.
    #[inline]
    fn role_deadline(&self) -> Option<Duration> {
        let has_timer = matches!(self.state, State::Leader(_)) || self.may_stand();
        has_timer.then(|| self.state.deadline())
    }

    fn on_deadline(&mut self, now: Duration, effects: &mut Effects) {
        self.expire_reads(now, effects);
        if self.role_deadline().is_none_or(|deadline| now < deadline) {
            return;
        }
        match &self.state {
            State::Follower(_) | State::PreCandidate(_) | State::Candidate(_) => self.start_election(now, effects),
            State::Leader(leader) => {
                let heartbeat_is_due = now >= leader.heartbeat_deadline;
                if now >= leader.contact_deadline {
                    self.check_contact(now, effects);
                }
                if heartbeat_is_due {
                    // These do nothing if the node has just stepped down.
                    self.check_disk(now, effects);
                    self.expire_transfer(now);
                    self.ask_for_confirmation(effects);
                    self.send_heartbeats(now, effects);
                }
            }
        }
    }

    fn on_propose<C>(&mut self, request: RequestId, commands: C, effects: &mut Effects)
    where
        C: AsRef<[Arc<[u8]>]> + IntoIterator<Item = Arc<[u8]>>,
    {
        let Some(bytes) = commands.as_ref().iter().map(|command| command.len()).reduce(usize::saturating_add) else {
            return;
        };
        let outcome = self.reason_to_refuse_proposal().or_else(|| self.reason_to_refuse_bytes(bytes));
        if let Some(outcome) = outcome {
            return effects.push(Effect::Reply { request, outcome });
        }
        self.counters.proposals += commands.as_ref().len() as u64;
        let Position { term, index } = self.append_own(commands.into_iter().map(Payload::Command), effects);
        let outcome = Outcome::Appended { index, term };
        effects.push(Effect::Reply { request, outcome });
        self.replicate(effects);
    }

    pub(crate) fn reason_to_refuse_proposal(&self) -> Option<Outcome> {
        match &self.state {
            State::Leader(leader) => leader.transfer.map(|transfer| Outcome::Transferring { to: transfer.to }),
            _ => Some(Outcome::NotLeader { leader: self.leader() }),
        }
    }

    fn reason_to_refuse_bytes(&self, more: usize) -> Option<Outcome> {
        let bytes = self.uncommitted_bytes();
        let is_too_much = bytes > 0 && bytes.saturating_add(more) > self.config.max_uncommitted_bytes;
        is_too_much.then_some(Outcome::Overloaded { bytes })
    }

    /// Returns the bytes of this leader's own uncommitted commands. Those of earlier terms do not count, because a new leader would
    /// otherwise refuse proposals until it has committed them.
    pub(crate) fn uncommitted_bytes(&self) -> usize {
        let last = self.log.last().index;
        if self.has_committed_in_term() {
            return self.log.bytes(self.commit, last);
        }
        let inherited = self.log.last_at_most(last, Term(self.term().0.saturating_sub(1))).index;
        self.log.bytes(self.commit.max(inherited), last)
    }

    fn on_persisted(&mut self, now: Duration, write: WriteId, effects: &mut Effects) {
        self.durability.complete(write);
        match self.state {
            State::Follower(_) | State::PreCandidate(_) => {}
            State::Candidate(_) => self.count_own_vote(now, effects),
            State::Leader(_) => self.advance_commit(),
        }
    }

    /// Answers a request of an earlier term, so that its sender learns the current term and steps down. Without an
    /// answer, a node that returns from a partition would not learn it.
    fn on_stale(&mut self, from: NodeId, body: &Body, effects: &mut Effects) {
        match *body {
            // Without an answer, a node with a lower term would repeat its request forever.
            Body::PreVoteRequest { .. } => self.send(from, Body::PreVoteReply { granted: false }, None, effects),
            Body::VoteRequest { .. } => {
                self.send(from, Body::VoteReply { granted: false }, None, effects);
            }
            // The answer names no append. The sender may lead the current term too, and would take it for the rejection of
            // a probe at the same index.
            Body::Append { .. } => {
                self.send(from, Body::AppendRejected { previous: Index::ZERO, hint: Position::ZERO }, None, effects);
            }
            Body::SnapshotPart(Part { last, .. }) => {
                self.send(from, Body::PartWanted { last, offset: 0 }, None, effects);
            }
            Body::PreVoteReply { .. }
            | Body::VoteReply { .. }
            | Body::AppendAccepted { .. }
            | Body::AppendRejected { .. }
            | Body::PartWanted { .. }
            // `Confirm` gets no answer. Rounds begin at 1 in each leadership, so a sender that leads again could count it for a later
            // round.
            | Body::Confirm { .. }
            | Body::Confirmed { .. }
            | Body::ReadIndexRequest { .. }
            | Body::ReadIndexReply { .. }
            | Body::TimeoutNow { .. } => {}
        }
        self.ignore(from, Ignored::StaleTerm, effects);
    }

    fn reason_to_refuse(&self, from: NodeId, message: &Message) -> Option<Ignored> {
        if from == self.config.id {
            Some(Ignored::Impostor)
        } else if !message.is_well_formed() {
            Some(Ignored::Malformed)
        } else if message.body.is_for_leader() && self.is_stranger(from) {
            Some(Ignored::Stranger)
        } else {
            None
        }
    }

    /// Whether this node leads and the other one is no follower. Requests may come from such nodes: they can be members by an entry
    /// that this node lacks.
    fn is_stranger(&self, node: NodeId) -> bool {
        let State::Leader(leader) = &self.state else { return false };
        !leader.peers.iter().any(|peer| peer.id == node)
    }

    /// Emits the entries that are committed and also durable on this node. A leader can learn from its followers that
    /// an entry is committed before its own disk has it. If it applied such an entry and crashed, its state machine
    /// would be ahead of its log.
    fn apply_committed(&mut self, effects: &mut Effects) {
        let through = self.commit.min(self.durability.durable_index());
        if self.applied < self.log.base().index {
            // Only a snapshot of a leader includes entries that this node has not applied.
            let snapshot = self.snapshot.as_ref().expect("invariant: only a snapshot replaces entries");
            if through < snapshot.last.index {
                return;
            }
            self.applied = snapshot.last.index;
            effects.push(Effect::Restore(snapshot.clone()));
        }
        if self.applied < through {
            let count = (through.0 - self.applied.0) as usize;
            assert!(through <= self.log.last().index, "invariant: committed entries are in the log");
            for entries in self.log.pieces(self.applied.next(), count) {
                effects.apply(entries);
            }
            self.applied = Index(self.applied.0 + count as u64);
        }
    }

    fn check(&self) {
        let Position { term, index: last } = self.log.last();
        assert!(self.applied <= self.commit, "invariant: only committed entries are applied");
        assert!(self.commit <= last, "invariant: committed entries are in the log");
        assert!(self.durability.durable_index() <= last, "invariant: durable entries are in the log");
        assert!(term <= self.term(), "invariant: no entry has a later term than the node");
        let votes_for_itself = self.voted_for() == Some(self.config.id);
        let needs_own_vote = matches!(self.role(), Role::Candidate | Role::Leader);
        assert!(!needs_own_vote || votes_for_itself, "invariant: a candidate or leader voted for itself");
    }

    /// Sends a message once the current term and vote are durable, since every message carries the sender's term. A
    /// node that revealed a term and then forgot it could vote in it again.
    pub(crate) fn send(&self, to: NodeId, body: Body, after: Option<WriteId>, effects: &mut Effects) {
        self.send_with(to, || body, after, effects);
    }

    /// Like [`send`](Self::send), for a frequent message.
    pub(crate) fn send_with(
        &self,
        to: NodeId,
        body: impl FnOnce() -> Body,
        after: Option<WriteId>,
        effects: &mut Effects,
    ) {
        let after = after.max(self.durability.hard_state_wait());
        effects.push_with(move || Effect::Send { to, message: Message { term: self.term(), body: body() }, after });
    }

    pub(crate) fn ignore(&mut self, from: NodeId, reason: Ignored, effects: &mut Effects) {
        self.ignored.add(reason);
        effects.push(Effect::Ignored { from, reason });
    }

    /// Changes the role, reports it, and refuses the reads of the previous role.
    pub(crate) fn become_role(&mut self, state: State, effects: &mut Effects) {
        let previous = mem::replace(&mut self.state, state);
        let (role, term, leader) = (self.role(), self.term(), self.leader());
        if role == Role::Leader {
            self.log.count_bytes();
        } else {
            self.log.stop_counting_bytes();
        }
        effects.push(Effect::RoleChanged { role, term, leader });
        self.counters.elections += u64::from(role == Role::Candidate);
        self.counters.leaderships += u64::from(role == Role::Leader);
        self.refuse_all_reads(previous.reads(), effects);
    }

    /// Returns the end of an election timeout of the current term that starts now.
    pub(crate) fn election_deadline(&self, now: Duration) -> Duration {
        now.saturating_add(self.election_timeout)
    }
}
