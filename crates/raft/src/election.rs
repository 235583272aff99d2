//! Elections (Raft §5.2 and §5.4.1).

use std::collections::BTreeSet;
use std::time::Duration;

use crate::effects::Effects;
use crate::entry::Payload;
use crate::id::{NodeId, Position, Term};
use crate::ignored::Ignored;
use crate::message::Body;
use crate::raft::Raft;
use crate::record::HardState;
use crate::role::{Batch, Candidate, Contact, Follower, Leader, Peer, Role, Stall, State};
use crate::rounds::LeaderReads;

impl Raft {
    /// Whether this node may stand for election: it has a vote in the last configuration that it knows to be committed,
    /// or in a later one. A node that is removed only by an uncommitted entry must stand too:
    ///
    /// 1. n1 leads n1 and n2. It appends a change that removes itself, and crashes before n2 gets this entry.
    /// 2. n2 cannot win, because the log of n1 is longer. Only n1 can.
    pub(crate) fn may_stand(&self) -> bool {
        self.configurations.since(self.commit).iter().any(|known| known.members.has_vote(self.config.id))
    }

    /// Starts an election after a timeout without a leader.
    pub(crate) fn start_election(&mut self, now: Duration, effects: &mut Effects) {
        if self.config.pre_vote { self.start_pre_vote(now, effects) } else { self.campaign(now, false, effects) }
    }

    /// Asks the other voters for pre-votes. The node's own term does not change, even if nobody answers for a long
    /// time.
    fn start_pre_vote(&mut self, now: Duration, effects: &mut Effects) {
        let votes = BTreeSet::from([self.config.id]);
        let is_enough = self.members().is_quorum(&votes);
        let candidate = Candidate { votes, election_deadline: self.election_deadline(now) };
        self.become_role(State::PreCandidate(candidate), effects);
        if is_enough {
            return self.campaign(now, false, effects);
        }
        let last = self.log.last();
        for peer in self.members().voters_except(self.config.id) {
            self.send(peer, Body::PreVoteRequest { last }, None, effects);
        }
    }

    /// Starts an election in the next term. Like any vote, the node's own counts only once it is durable.
    pub(crate) fn campaign(&mut self, now: Duration, is_transfer: bool, effects: &mut Effects) {
        let hard_state = HardState { term: self.term().next(), voted_for: Some(self.config.id) };
        self.set_hard_state(hard_state, effects);
        let election_deadline = self.election_deadline(now);
        let candidate = Candidate { votes: BTreeSet::new(), election_deadline };
        self.become_role(State::Candidate(candidate), effects);
        let last = self.log.last();
        for peer in self.members().voters_except(self.config.id) {
            self.send(peer, Body::VoteRequest { last, is_transfer }, None, effects);
        }
    }

    /// Enters a term begun by another node, as a follower.
    ///
    /// The election deadline stays as it is, unless this node was the leader. Only a granted vote or a request of the
    /// leader moves it. Otherwise a candidate whose log is too old to win could, term after term, delay the elections
    /// of the others.
    pub(crate) fn enter_term(&mut self, now: Duration, term: Term, leader: Option<NodeId>, effects: &mut Effects) {
        self.set_hard_state(HardState { term, voted_for: None }, effects);
        self.follow(now, leader, effects);
    }

    /// Becomes a follower, or learns the leader, within the current term.
    pub(crate) fn follow(&mut self, now: Duration, leader: Option<NodeId>, effects: &mut Effects) {
        let election_deadline = match &self.state {
            State::Follower(_) | State::PreCandidate(_) | State::Candidate(_) => self.state.deadline(),
            State::Leader(_) => self.election_deadline(now),
        };
        let follower = Follower { leader, election_deadline, ..Follower::default() };
        self.become_role(State::Follower(follower), effects);
    }

    /// Whether this node refuses votes because a leader is alive. A node that returns from a partition must not depose
    /// that leader (dissertation §4.2.3). A leader always counts itself as alive; without a quorum it steps down.
    pub(crate) fn knows_live_leader(&self, now: Duration) -> bool {
        let is_alive = self.role() == Role::Leader || now < self.leader_alive_until;
        self.config.check_quorum && is_alive
    }

    /// Answers whether this node would vote for the sender in the next term. This changes no state.
    pub(crate) fn on_pre_vote_request(&mut self, from: NodeId, last: Position, effects: &mut Effects) {
        let granted = last >= self.log.last();
        self.send(from, Body::PreVoteReply { granted }, None, effects);
    }

    pub(crate) fn on_pre_vote_reply(&mut self, now: Duration, from: NodeId, granted: bool, effects: &mut Effects) {
        let State::PreCandidate(candidate) = &mut self.state else {
            return self.ignore(from, Ignored::LateVote, effects);
        };
        if !granted {
            return;
        }
        candidate.votes.insert(from);
        if self.configurations.latest().members.is_quorum(&candidate.votes) {
            self.campaign(now, false, effects);
        }
    }

    /// Checks which followers have answered since the last time. With CheckQuorum, the leader steps down unless they
    /// are a quorum. They may have another leader by now, and clients should learn that instead of waiting.
    pub(crate) fn check_contact(&mut self, now: Duration, effects: &mut Effects) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        let answered = leader.peers.iter().filter(|peer| peer.contact == Contact::Recent).map(|peer| peer.id);
        let answered: BTreeSet<NodeId> = answered.chain([self.config.id]).collect();
        if self.config.check_quorum && !self.configurations.latest().members.is_quorum(&answered) {
            return self.follow(now, None, effects);
        }
        for peer in &mut leader.peers {
            peer.contact = if peer.contact == Contact::Recent { Contact::Earlier } else { Contact::Lost };
        }
        leader.contact_deadline = now.saturating_add(self.config.election_timeout_min);
    }

    /// Steps down if the leader's disk holds back committed entries, and has completed no write for the shortest election timeout.
    /// Its heartbeats would prevent an election, and it can answer no client.
    ///
    /// The followers alone have committed these entries, so they can elect one of them. Otherwise the leader stays: the
    /// others may be no quorum, or have equally slow disks.
    pub(crate) fn check_disk(&mut self, now: Duration, effects: &mut Effects) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        let awaited = self.durability.oldest().filter(|_| self.commit > self.durability.durable_index());
        match leader.stall {
            Some(Stall { write, deadline }) if awaited == Some(write) => {
                if now >= deadline {
                    self.follow(now, None, effects);
                }
            }
            // The wait may have only just begun.
            _ => {
                let deadline = now.saturating_add(self.config.election_timeout_min);
                leader.stall = awaited.map(|write| Stall { write, deadline });
            }
        }
    }

    /// Grants at most one vote per term. A candidate or leader of the term has already voted for itself.
    ///
    /// A repeated request of the same candidate gets the same answer, because the first one may be lost.
    pub(crate) fn on_vote_request(&mut self, now: Duration, from: NodeId, last: Position, effects: &mut Effects) {
        let granted = match self.voted_for() {
            None => last >= self.log.last(),
            Some(voted_for) => voted_for == from,
        };
        if granted && self.voted_for().is_none() {
            let hard_state = HardState { term: self.term(), voted_for: Some(from) };
            self.set_hard_state(hard_state, effects);
            if self.role() == Role::PreCandidate {
                // A node that voted for another candidate must not compete with it.
                self.follow(now, None, effects);
            }
            self.restart_election_timeout(now);
        }
        self.send(from, Body::VoteReply { granted }, None, effects);
    }

    pub(crate) fn on_vote_reply(&mut self, now: Duration, from: NodeId, granted: bool, effects: &mut Effects) {
        match self.state {
            State::Candidate(_) if granted => self.count_vote(now, from, effects),
            State::Candidate(_) => {}
            State::Follower(_) | State::PreCandidate(_) | State::Leader(_) => {
                self.ignore(from, Ignored::LateVote, effects);
            }
        }
    }

    /// Counts this node's own vote if it is now durable. Called after every completed write.
    pub(crate) fn count_own_vote(&mut self, now: Duration, effects: &mut Effects) {
        if self.durability.hard_state_wait().is_none() {
            self.count_vote(now, self.config.id, effects);
        }
    }

    /// Records contact with the leader.
    pub(crate) fn record_leader_contact(&mut self, now: Duration) {
        if self.config.check_quorum {
            self.leader_alive_until = now.saturating_add(self.config.election_timeout_min);
        }
        self.restart_election_timeout(now);
    }

    /// Restarts the election timeout, after contact with the leader or a granted vote.
    pub(crate) fn restart_election_timeout(&mut self, now: Duration) {
        let deadline = self.election_deadline(now);
        if let State::Follower(follower) = &mut self.state {
            follower.election_deadline = deadline;
        }
    }

    fn count_vote(&mut self, now: Duration, voter: NodeId, effects: &mut Effects) {
        let State::Candidate(candidate) = &mut self.state else {
            unreachable!("invariant: only candidates count votes");
        };
        candidate.votes.insert(voter);
        if self.configurations.latest().members.is_quorum(&candidate.votes) {
            self.lead(now, effects);
        }
    }

    /// Becomes the leader and appends an entry of its own term. Entries of earlier terms cannot be committed before
    /// that one (see `advance_commit`).
    fn lead(&mut self, now: Duration, effects: &mut Effects) {
        let next = self.log.last().index.next();
        let followers = self.members().all_except(self.config.id);
        let leader = Leader {
            peers: followers.into_iter().map(|id| Peer::new(id, next)).collect(),
            heartbeat_deadline: now.saturating_add(self.config.heartbeat_interval),
            contact_deadline: now.saturating_add(self.config.election_timeout_min),
            stall: None,
            batch: Batch::default(),
            transfer: None,
            reads: LeaderReads::default(),
        };
        self.become_role(State::Leader(leader), effects);
        self.append_own([Payload::Noop], effects);
        self.replicate(effects);
    }
}
