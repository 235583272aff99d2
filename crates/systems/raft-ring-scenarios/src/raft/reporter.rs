//! The facts and coverage goals that follow from the steps of the core.
//!
//! The reporter concludes nothing by itself. It reports a promise, such as a vote, together with the message that
//! carries it. So checkers notice a core that sends the message too early.

use adapters::LogState;
use oracle::consensus::{Entry, Limit, LogFact, Voters, Work, prefix};
use raft::{Body, Effect, FollowerStatus, Input, Members, Message, Mode, Payload, Raft, Record, Recovered, Role};
use sim::{Io, NodeId, Protocol, Request, content_hash};

use super::duties::{Duties, Duty};
use super::settings::{founders, sim_id};
use crate::replicated::{Command, Origin, snapshot};

/// Reports one life of a node. Each step calls the methods in their order here.
pub(super) struct Reporter {
    stated: LogState,
    origin: Origin,
    limits: Limits,
    membership: Membership,
    candidacy: Candidacy,
    /// The last index of the recovered log, if this node had appended that entry as a leader. `None` once the log has
    /// changed.
    own_end: Option<u64>,
    unfinished: Option<Work>,
    duties: Duties,
    /// The duty of the present step.
    duty: Option<Duty>,
}

/// Whether the members of this run change. Only such runs check the voters in force and unfinished work.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Membership {
    Fixed,
    Changing,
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
    Won,
}

impl Reporter {
    /// Reports the state found on the disk.
    pub(super) fn restart(recovered: &Recovered, io: &mut Io<'_, impl Protocol<Fact = LogFact>>) -> Reporter {
        let membership = if io.knob("founders") > 0 { Membership::Changing } else { Membership::Fixed };
        if membership == Membership::Changing {
            let founders = founders(io).into_iter().map(sim_id);
            io.fact(LogFact::Configured { index: 0, term: 0, voters: Voters::new(founders, []) });
        }
        let origin = Origin::new(io);
        let (term, vote) = (origin.stated_term(recovered.hard_state.term), recovered.hard_state.voted_for.map(sim_id));
        let covered = recovered.snapshot.iter().flat_map(|found| snapshot::decode(&found.state).0);
        let stated =
            LogState::restart(term, vote, covered.chain(recovered.log.iter().map(|entry| origin.entry(entry))), io);
        let own_end =
            stated.log().last().filter(|last| last.term == term && vote == Some(io.id())).map(|last| last.index);
        if own_end.is_some() && ends_with_promotion(&recovered.log) {
            io.reached("promoting_leader_crashed");
        }
        let limits = Limits {
            per_append: io.knob("max_entries_per_append"),
            in_flight: io.knob("max_entries_in_flight"),
            bytes_in_flight: io.knob("max_bytes_in_flight"),
        };
        Reporter {
            stated,
            origin,
            limits,
            membership,
            candidacy: Candidacy::No,
            own_end,
            unfinished: None,
            duties: Duties::default(),
            duty: None,
        }
    }

    /// Reports the claims of a new core.
    pub(super) fn started(&mut self, raft: &Raft, io: &mut Io<'_, impl Protocol<Fact = LogFact>>) {
        self.stated.commit(self.origin.stated(raft.commit_index()), io);
        self.voters(raft, io);
    }

    /// Returns the whole log, including the entries in the snapshot.
    pub(super) fn log(&self) -> &[Entry] {
        self.stated.log()
    }

    /// Returns the voters of the core, if they can change in this run.
    pub(super) fn changing_voters(&self, raft: &Raft) -> Option<Voters> {
        (self.membership == Membership::Changing).then(|| voters_of(raft.members()))
    }

    /// Reports an input, before the core gets it.
    pub(super) fn input(&mut self, raft: &Raft, input: &Input, io: &mut Io<'_, impl Protocol<Fact = LogFact>>) {
        if raft.has_lease(io.now().as_duration()) {
            io.fact(LogFact::Leased { term: self.origin.stated_term(raft.term()) });
        }
        self.duty = self.duties.of(raft, input);
        match input {
            Input::Propose { command, .. } if raft.role() == Role::Leader => io.fact(proposed(command)),
            Input::ProposeAll { commands, .. } if raft.role() == Role::Leader => {
                commands.iter().for_each(|command| io.fact(proposed(command)));
            }
            Input::Message { message: Message { term, body: Body::VoteRequest { .. } }, .. }
                if self.candidacy == Candidacy::Alone && *term == raft.term() =>
            {
                self.candidacy = Candidacy::Contested;
            }
            _ => {}
        }
    }

    /// Reports the term and role changes. They come before changes to the log: a leader steps down first, and removes
    /// entries as a follower.
    pub(super) fn roles(&mut self, raft: &Raft, effects: &[Effect], io: &mut Io<'_, impl Protocol<Fact = LogFact>>) {
        self.stated.enter(self.origin.stated_term(raft.term()), raft.voted_for().map(sim_id), io);
        for effect in effects {
            let Effect::RoleChanged { role, term, .. } = effect else { continue };
            self.stated.lead((*role == Role::Leader).then_some(self.origin.stated_term(*term)), io);
            match (self.candidacy, role) {
                (_, Role::Leader) if !raft.members().outgoing().is_empty() => io.reached("change_inherited"),
                (Candidacy::Won, _) if !raft.members().voters().contains(&raft.id()) => io.reached("leader_removed"),
                // The node stands again: its last term brought neither a leader nor a later term.
                (Candidacy::Alone, Role::Candidate | Role::PreCandidate) => io.reached("election_failed"),
                (Candidacy::Contested, Role::Candidate | Role::PreCandidate) => {
                    io.reached("election_failed");
                    io.reached("election_contested");
                }
                _ => {}
            }
            self.candidacy = match role {
                Role::Candidate => Candidacy::Alone,
                Role::Leader => Candidacy::Won,
                Role::Follower | Role::PreCandidate => Candidacy::No,
            };
        }
    }

    /// Reports the change to the log that a record describes.
    pub(super) fn record(&mut self, raft: &Raft, record: &Record, io: &mut Io<'_, impl Protocol<Fact = LogFact>>) {
        match record {
            Record::HardState(_) => {}
            Record::Truncate { from } => {
                let from = self.origin.stated(*from);
                self.stated.truncate(from, io);
                if self.own_end.take().is_some_and(|end| from <= end) {
                    io.reached("crashed_leader_overwritten");
                }
            }
            Record::Snapshot { snapshot, .. } => {
                if !snapshot.members.outgoing().is_empty() {
                    io.reached("snapshot_during_change");
                }
                let (entries, _) = snapshot::decode(&snapshot.state);
                if self.stated.log().starts_with(&entries) {
                    let prefix = prefix(entries.iter().map(|entry| entry.payload));
                    io.fact(LogFact::Snapshotted { index: self.origin.stated(snapshot.last.index), prefix });
                } else {
                    io.reached("snapshot_installed");
                    self.own_end = None;
                    self.stated.install(entries, io);
                    if raft.members().learners().contains(&raft.id()) {
                        io.reached("snapshot_for_learner");
                    }
                }
            }
            Record::Append(entry) => self.append(raft, entry, io),
        }
    }

    /// Reports that the last record is on the disk once this request is durable.
    pub(super) fn written(&mut self, request: Request, io: &mut Io<'_, impl Protocol<Fact = LogFact>>) {
        self.stated.written(request, io);
    }

    /// Reports the claims of the core after a step with these records and effects.
    pub(super) fn claims(
        &mut self,
        raft: &Raft,
        records: &[Record],
        effects: &[Effect],
        io: &mut Io<'_, impl Protocol<Fact = LogFact>>,
    ) {
        let origin = self.origin;
        if raft.role() == Role::Leader {
            self.followers(raft, io);
        }
        self.stated.commit(origin.stated(raft.commit_index()), io);
        for record in records {
            if let Record::Snapshot { snapshot, .. } = record {
                let last = origin.stated(raft.last_position().index);
                let removed = last - raft.entries().len() as u64;
                io.fact(LogFact::Compacted { snapshot: origin.stated(snapshot.last.index), removed, last });
            }
        }
        if records.iter().any(may_change_voters) {
            self.voters(raft, io);
        }
        if self.membership == Membership::Changing && io.is_healed() {
            let work = unfinished(&raft.status());
            if std::mem::replace(&mut self.unfinished, work) != work {
                io.fact(LogFact::Unfinished(work));
            }
        }
        // A use within the limit would only fill the reports of other failures.
        if let Some((limit, amount, max)) = self.duty.map(|duty| self.duties.measure(duty, raft, effects))
            && amount > max
        {
            self.stated.uses(limit, amount, max, io);
        }
    }

    /// Reports the promises of a message that leaves after `wait`.
    pub(super) fn sent(
        &mut self,
        to: NodeId,
        message: &Message,
        wait: Option<Request>,
        io: &mut Io<'_, impl Protocol<Fact = LogFact>>,
    ) {
        let term = self.origin.stated_term(message.term);
        self.stated.show(term, wait, io);
        match &message.body {
            Body::VoteReply { granted: true } => io.when_durable(wait, LogFact::Voted { term, candidate: to }),
            Body::PreVoteReply { granted: true } => io.fact(LogFact::PreVoted { term: term + 1, candidate: to }),
            Body::Confirmed { .. } => io.fact(LogFact::Confirmed { term, leader: to }),
            Body::TimeoutNow { .. } => io.fact(LogFact::Nominated { term: term + 1, candidate: to }),
            Body::VoteRequest { is_transfer: true, .. } => io.reached("transfer_election"),
            Body::Append { entries, .. } => {
                self.stated.uses(Limit::EntriesPerAppend, entries.len() as u64, self.limits.per_append, io);
            }
            _ => {}
        }
    }

    /// Reports the progress of each follower, and the most entries and bytes in flight to one of them.
    fn followers(&mut self, raft: &Raft, io: &mut Io<'_, impl Protocol<Fact = LogFact>>) {
        let (origin, mut entries_max, mut bytes_max) = (self.origin, 0, 0);
        let mut followers = raft.followers().map(|follower| {
            let (entries, bytes) = in_flight(&follower);
            (entries_max, bytes_max) = (entries.max(entries_max), bytes.max(bytes_max));
            (sim_id(follower.id), origin.stated(follower.progress.matched()), origin.stated(follower.progress.next()))
        });
        self.stated.progress(&mut followers, io);
        // `progress` reads nothing if the core has not announced its leadership. The limits count even then.
        followers.for_each(drop);
        self.stated.uses(Limit::EntriesInFlight, entries_max, self.limits.in_flight, io);
        self.stated.uses(Limit::BytesInFlight, bytes_max, self.limits.bytes_in_flight, io);
    }

    fn append(&mut self, raft: &Raft, entry: &raft::Entry, io: &mut Io<'_, impl Protocol<Fact = LogFact>>) {
        let stated = self.origin.entry(entry);
        self.own_end = None;
        if raft.role() == Role::Leader && !matches!(entry.payload, Payload::Command(_)) {
            io.fact(LogFact::Proposed { payload: stated.payload });
        }
        if let Payload::Members(members) = &entry.payload {
            io.fact(LogFact::Configured { index: stated.index, term: stated.term, voters: voters_of(members) });
        }
        self.stated.append(stated, io);
    }

    fn voters(&self, raft: &Raft, io: &mut Io<'_, impl Protocol<Fact = LogFact>>) {
        if let Some(voters) = self.changing_voters(raft) {
            io.fact(LogFact::Adopted { voters, applied: None });
        }
    }
}

fn proposed(command: &Command) -> LogFact {
    LogFact::Proposed { payload: content_hash(&Payload::Command(command.clone())) }
}

fn voters_of(members: &Members) -> Voters {
    Voters::new(members.voters().iter().copied().map(sim_id), members.outgoing().iter().copied().map(sim_id))
}

fn members_of(entry: &raft::Entry) -> Option<&Members> {
    if let Payload::Members(members) = &entry.payload { Some(members) } else { None }
}

fn may_change_voters(record: &Record) -> bool {
    match record {
        Record::HardState(_) => false,
        Record::Truncate { .. } | Record::Snapshot { .. } => true,
        Record::Append(entry) => members_of(entry).is_some(),
    }
}

/// Whether the last entry turns a learner into a voter.
fn ends_with_promotion(log: &[raft::Entry]) -> bool {
    let Some((last, earlier)) = log.split_last() else { return false };
    let change = members_of(last).zip(earlier.iter().rev().find_map(members_of));
    change.is_some_and(|(new, old)| old.learners().iter().any(|learner| new.voters().contains(learner)))
}

/// Returns the entries and bytes in flight to a follower. A probe does not count: its next index is a guess. The bytes of a single
/// entry do not count either, because it may exceed the limit.
fn in_flight(FollowerStatus { progress, bytes_in_flight, .. }: &FollowerStatus) -> (u64, u64) {
    let count = if progress.mode() == Mode::Replicate { progress.next().0 - progress.matched().0 - 1 } else { 0 };
    (count, if count > 1 { *bytes_in_flight as u64 } else { 0 })
}

/// Returns work that must end after the heal. The operator then promotes all learners.
fn unfinished(status: &raft::Status) -> Option<Work> {
    let in_flight: usize = status.followers.iter().map(|follower| follower.bytes_in_flight).sum();
    let is_searching = status.followers.iter().any(|follower| follower.progress.mode() != Mode::Replicate);
    let kinds = [
        (Work::Change, status.members.outgoing().len() + status.members.learners().len() > 0),
        (Work::Transfer, status.transfer.is_some()),
        (Work::Reads, status.pending_reads > 0),
        (Work::Entries, is_searching || status.uncommitted_bytes + status.pending_writes + in_flight > 0),
    ];
    kinds.into_iter().find_map(|(work, is_unfinished)| is_unfinished.then_some(work))
}
