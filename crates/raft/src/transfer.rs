//! Leadership transfer (dissertation §3.10).
//!
//! 1. The host asks the leader to hand over to another voter. From then on, the leader accepts no proposals.
//! 2. Once that voter has the whole log, the leader sends it [`Body::TimeoutNow`], and repeats this after each heartbeat.
//! 3. The voter stands for election at once, without a pre-vote. The others vote although the leader is alive.
//!
//! If nobody has won after an election timeout, the leader continues.

use std::time::Duration;

use crate::effects::{Effect, Effects, Outcome};
use crate::id::{NodeId, Position, RequestId};
use crate::ignored::Ignored;
use crate::message::Body;
use crate::raft::Raft;
use crate::role::{Leader, Peer, State, Transfer};
use crate::rounds::Lease;

impl Raft {
    pub(crate) fn on_transfer(&mut self, now: Duration, request: RequestId, to: NodeId, effects: &mut Effects) {
        let (leader, is_voter) = (self.leader(), self.members().voters().contains(&to));
        let deadline = now.saturating_add(self.config.election_timeout_min);
        let outcome = match &mut self.state {
            State::Leader(leader) if is_voter && to != self.config.id => {
                // An unfinished transfer keeps its deadline. Otherwise a host that repeats its request could block all
                // proposals.
                let transfer = leader.transfer.get_or_insert(Transfer { to, deadline });
                leader.reads.lease = Lease::Over;
                Outcome::Transferring { to: transfer.to }
            }
            State::Leader(_) => Outcome::InvalidTarget,
            State::Follower(_) | State::PreCandidate(_) | State::Candidate(_) => Outcome::NotLeader { leader },
        };
        effects.push(Effect::Reply { request, outcome });
        self.offer_leadership(to, effects);
    }

    /// Tells a node to stand for election, if it is the target of the transfer and has the whole log.
    pub(crate) fn offer_leadership(&self, node: NodeId, effects: &mut Effects) {
        let State::Leader(Leader { transfer: Some(transfer), peers, .. }) = &self.state else {
            return;
        };
        let last = self.log.last();
        let has_log = |peer: &Peer| peer.id == node && peer.progress.matched() == last.index;
        if transfer.to == node && peers.iter().any(has_log) {
            self.send(node, Body::TimeoutNow { last }, None, effects);
        }
    }

    /// Ends a transfer after its deadline.
    pub(crate) fn expire_transfer(&mut self, now: Duration) {
        if let State::Leader(leader) = &mut self.state {
            leader.transfer.take_if(|transfer| now >= transfer.deadline);
        }
    }

    /// Stands for election at the leader's request.
    pub(crate) fn on_timeout_now(&mut self, now: Duration, from: NodeId, last: Position, effects: &mut Effects) {
        match self.leader() {
            Some(leader) if leader != from => self.ignore(from, Ignored::SecondLeader, effects),
            _ if self.log.last() != last => self.ignore(from, Ignored::LateTransfer, effects),
            _ => self.campaign(now, true, effects),
        }
    }
}
