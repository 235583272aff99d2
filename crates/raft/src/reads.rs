//! Linearizable reads without log entries: ReadIndex (dissertation §6.4).
//!
//! A leader may answer a read from its state machine once two conditions hold:
//!
//! - **It still leads.** A partitioned leader does not know of newer writes. So a quorum has to confirm its term after the
//!   read has arrived. One round of confirmations serves all reads that wait for it.
//! - **Its state machine is recent enough.** It must include every entry committed before the read arrived. A new leader does
//!   not know the last of them until an entry of its own term commits.
//!
//! A follower asks its leader for the commit index, and answers once it has applied this entry. The leader answers the
//! question like a read of its own. One question serves all reads that wait for it.
//!
//! With leases, a confirmation counts for later reads too (dissertation §6.4.1). Followers that hear a leader refuse
//! votes for the shortest election timeout, so nobody else can lead before.

use std::collections::BTreeSet;
use std::mem;
use std::time::Duration;

use crate::effects::{Effect, Effects, Outcome};
use crate::follower_reads::QuestionId;
use crate::id::{Index, NodeId, RequestId};
use crate::ignored::Ignored;
use crate::message::Body;
use crate::raft::Raft;
use crate::role::{Follower, State};
use crate::rounds::{Lease, Reader, Round};

impl Raft {
    /// Whether this node leads and may allow a read now without asking the others.
    #[must_use]
    pub fn has_lease(&self, now: Duration) -> bool {
        let State::Leader(leader) = &self.state else { return false };
        matches!(leader.reads.lease, Lease::Until(end) if now < end) && self.has_committed_in_term()
    }

    pub(crate) fn on_read(&mut self, request: RequestId, effects: &mut Effects) {
        match &mut self.state {
            State::Leader(leader) => leader.reads.waiting.push(Reader::Own(request)),
            State::Follower(Follower { leader: Some(_), reads, .. }) => reads.waiting.push(request),
            _ => self.refuse_reads([request], effects),
        }
    }

    /// Answers a follower after the next confirmation. Its earlier question needs no answer any more.
    pub(crate) fn on_read_index_request(&mut self, from: NodeId, question: QuestionId, effects: &mut Effects) {
        let State::Leader(leader) = &mut self.state else {
            return self.ignore(from, Ignored::NotLeader, effects);
        };
        let waiting = &mut leader.reads.waiting;
        let is_newer = |known: QuestionId| known.incarnation == question.incarnation && known.number > question.number;
        if waiting
            .iter()
            .any(|reader| matches!(reader, Reader::Follower { id, question } if *id == from && is_newer(*question)))
        {
            return self.ignore(from, Ignored::StaleRequest, effects);
        }
        waiting.retain(|reader| !matches!(reader, Reader::Follower { id, .. } if *id == from));
        waiting.push(Reader::Follower { id: from, question });
    }

    /// Lets the reads of the last question continue. An answer to an earlier question could lack a write that was committed
    /// before the reads arrived.
    pub(crate) fn on_read_index_reply(
        &mut self,
        from: NodeId,
        question: QuestionId,
        index: Index,
        effects: &mut Effects,
    ) {
        match &mut self.state {
            State::Follower(Follower { reads, .. }) if question == self.question && !reads.asked.is_empty() => {
                self.confirmed_reads.extend(reads.asked.drain(..).map(|request| (index, request)));
            }
            _ => self.ignore(from, Ignored::LateConfirmation, effects),
        }
    }

    /// Confirms the leadership of the sender. Its question is also a sign of life.
    pub(crate) fn on_confirm(&mut self, now: Duration, from: NodeId, round: u64, effects: &mut Effects) {
        if self.accept_leader(now, from, effects) {
            self.send(from, Body::Confirmed { round }, None, effects);
        }
    }

    pub(crate) fn on_confirmed(&mut self, from: NodeId, round: u64, effects: &mut Effects) {
        let State::Leader(leader) = &mut self.state else {
            return self.ignore(from, Ignored::NotLeader, effects);
        };
        leader.record_reply(from);
        match &mut leader.reads.round {
            Some(current) if leader.reads.rounds == round => _ = current.votes.insert(from),
            _ => self.ignore(from, Ignored::LateConfirmation, effects),
        }
    }

    /// Whether `advance_reads` may have work.
    pub(crate) fn has_reads(&self) -> bool {
        let has_unconfirmed = match &self.state {
            State::Leader(leader) => !leader.reads.waiting.is_empty() || leader.reads.round.is_some(),
            State::Follower(follower) => !follower.reads.waiting.is_empty(),
            State::PreCandidate(_) | State::Candidate(_) => false,
        };
        has_unconfirmed || !self.confirmed_reads.is_empty()
    }

    /// Asks for confirmations, and allows confirmed reads once their index is applied.
    pub(crate) fn advance_reads(&mut self, now: Duration, effects: &mut Effects) {
        self.use_lease(now, effects);
        // A single node confirms this round at once.
        self.begin_round(now, effects);
        self.end_round(effects);
        // Reads that arrived during the round need another one.
        self.begin_round(now, effects);
        self.begin_question(now, effects);
        while let Some((_, request)) = self.confirmed_reads.pop_front_if(|(index, _)| *index <= self.applied) {
            self.counters.reads += 1;
            effects.push(Effect::Read { request });
        }
    }

    /// Asks the leader about waiting reads, if it has answered the last question.
    fn begin_question(&mut self, now: Duration, effects: &mut Effects) {
        if let State::Follower(Follower { reads, .. }) = &mut self.state
            && reads.asked.is_empty()
            && !reads.waiting.is_empty()
        {
            reads.asked = mem::take(&mut reads.waiting);
            reads.deadline = now.saturating_add(self.config.election_timeout_max);
            self.question.number += 1;
            self.ask_for_index(effects);
        }
    }

    /// Returns when the reads of this follower expire, if it has any.
    pub(crate) fn read_deadline(&self) -> Option<Duration> {
        let State::Follower(Follower { reads, .. }) = &self.state else { return None };
        (!reads.asked.is_empty() || !self.confirmed_reads.is_empty()).then_some(reads.deadline)
    }

    /// Refuses the reads of this follower if their index or its entry has not arrived in time. Both may never come:
    ///
    /// 1. n1 removes n4, a learner, and sends it nothing any more. So n4 does not learn of its removal.
    /// 2. n4 never stands for election, so no change of its role ends its reads.
    pub(crate) fn expire_reads(&mut self, now: Duration, effects: &mut Effects) {
        if self.read_deadline().is_some_and(|deadline| now >= deadline)
            && let State::Follower(Follower { reads, .. }) = &mut self.state
        {
            let unconfirmed = mem::take(reads).requests();
            self.refuse_all_reads(unconfirmed, effects);
        }
    }

    /// Refuses the confirmed reads, and these others.
    pub(crate) fn refuse_all_reads(&mut self, unconfirmed: Vec<RequestId>, effects: &mut Effects) {
        let confirmed = mem::take(&mut self.confirmed_reads).into_iter().map(|(_, request)| request);
        self.refuse_reads(confirmed.chain(unconfirmed), effects);
    }

    /// Asks the leader for the index that the reads of this follower need. Heartbeats repeat this, because messages can be lost.
    pub(crate) fn ask_for_index(&self, effects: &mut Effects) {
        if let State::Follower(Follower { leader: Some(leader), reads, .. }) = &self.state
            && !reads.asked.is_empty()
        {
            self.send(*leader, Body::ReadIndexRequest { question: self.question }, None, effects);
        }
    }

    /// Allows waiting reads during a lease.
    fn use_lease(&mut self, now: Duration, effects: &mut Effects) {
        if self.has_lease(now)
            && let State::Leader(leader) = &mut self.state
        {
            let readers = mem::take(&mut leader.reads.waiting);
            self.confirm(readers, self.commit, effects);
        }
    }

    fn begin_round(&mut self, now: Duration, effects: &mut Effects) {
        let may_begin = self.has_committed_in_term();
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        let reads = &mut leader.reads;
        if reads.round.is_some() || reads.waiting.is_empty() || !may_begin {
            return;
        }
        reads.rounds += 1;
        let votes = BTreeSet::from([self.config.id]);
        reads.round = Some(Round { readers: mem::take(&mut reads.waiting), begun: now, index: self.commit, votes });
        self.ask_for_confirmation(effects);
    }

    /// Ends a round that a quorum has confirmed.
    fn end_round(&mut self, effects: &mut Effects) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        let (members, reads) = (&self.configurations.latest().members, &mut leader.reads);
        let Some(round) = reads.round.take_if(|round| members.is_quorum(&round.votes)) else {
            return;
        };
        if let (Some(length), Lease::Until(end)) = (self.config.lease(), &mut reads.lease) {
            *end = round.begun.saturating_add(length);
        }
        self.confirm(round.readers, round.index, effects);
    }

    /// Lets readers continue. They have to apply the entry at `index` first.
    fn confirm(&mut self, readers: Vec<Reader>, index: Index, effects: &mut Effects) {
        for reader in readers {
            match reader {
                Reader::Own(request) => self.confirmed_reads.push_back((index, request)),
                Reader::Follower { id, question } => {
                    self.send(id, Body::ReadIndexReply { question, index }, None, effects);
                }
            }
        }
    }

    /// Asks the followers without an answer in this round. Heartbeats repeat this, because messages can be lost.
    pub(crate) fn ask_for_confirmation(&self, effects: &mut Effects) {
        let State::Leader(leader) = &self.state else {
            return;
        };
        let Some(round) = &leader.reads.round else { return };
        for peer in leader.peers.iter().filter(|peer| !round.votes.contains(&peer.id)) {
            self.send(peer.id, Body::Confirm { round: leader.reads.rounds }, None, effects);
        }
    }

    /// Refuses reads, and names the leader.
    fn refuse_reads(&self, requests: impl IntoIterator<Item = RequestId>, effects: &mut Effects) {
        let outcome = Outcome::NotLeader { leader: self.leader() };
        requests.into_iter().for_each(|request| effects.push(Effect::Reply { request, outcome }));
    }
}
