//! Changes of the members (dissertation §4).
//!
//! 1. The host asks the leader for other members. A new voter must be a learner first, until it has nearly the whole log.
//!    Otherwise one crash could stop all commits until the new voter catches up.
//! 2. The leader appends the new members to its log. They count at once, not only when the entry is committed.
//! 3. A change of several voters passes through a state in which the old and the new voters have to agree. Whichever
//!    leader finds this state committed appends the final members.
//! 4. A leader that is no voter any more steps down when the final members are committed.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use crate::effects::{Effect, Effects, Outcome};
use crate::entry::Payload;
use crate::id::{NodeId, Position, RequestId};
use crate::members::Members;
use crate::progress::Mode;
use crate::raft::Raft;
use crate::role::{Contact, Leader, Peer, State};

impl Raft {
    pub(crate) fn on_change(&mut self, request: RequestId, members: &Members, effects: &mut Effects) {
        let first = self.members().change_to(members);
        if let Some(outcome) = self.reason_to_refuse_change(&first) {
            return effects.push(Effect::Reply { request, outcome });
        }
        let Position { term, index } = self.append_members(first, effects);
        effects.push(Effect::Reply { request, outcome: Outcome::Appended { index, term } });
        self.replicate(effects);
    }

    /// Continues or ends a change whose entry is committed.
    pub(crate) fn advance_change(&mut self, now: Duration, effects: &mut Effects) {
        if !matches!(self.state, State::Leader(_)) || !self.may_append_members() {
            return;
        }
        let members = self.members();
        if !members.is_settled() {
            let settled = members.settled();
            self.append_members(settled, effects);
            self.replicate(effects);
        } else if !members.has_vote(self.config.id) {
            self.follow(now, None, effects);
        }
    }

    /// Whether an entry of this leader's term is committed.
    pub(crate) fn has_committed_in_term(&self) -> bool {
        self.log.term_at(self.commit) == Some(self.term())
    }

    /// Whether the last change is committed, and an entry of this leader's term too. Without the second condition, a
    /// committed entry could be lost:
    ///
    /// 1. n1 leads term 1 with the voters n1 to n4. It appends a change that adds n5, and only n5 gets this entry.
    /// 2. n2, n3 and n4 elect n2 in term 2. It appends a change that removes n1, and commits it with n3.
    /// 3. n1 stands again. By its log, 3 of 5 votes are enough. n1, n4 and n5 elect it, and it overwrites the entry of n2.
    fn may_append_members(&self) -> bool {
        self.configurations.latest().index <= self.commit && self.has_committed_in_term()
    }

    fn reason_to_refuse_change(&self, first: &Members) -> Option<Outcome> {
        if let Some(outcome) = self.reason_to_refuse_proposal() {
            return Some(outcome);
        }
        if !self.may_append_members() {
            return Some(Outcome::Unsettled);
        }
        self.lagging_voter(first).map(|node| Outcome::Lagging { node })
    }

    /// Returns a voter that is not ready, if it is new or if a quorum needs it. A change that cannot be committed could
    /// not be taken back either:
    ///
    /// 1. n1 leads n1, n2 and n3. n3 is dead.
    /// 2. A change removes n2. Now n1 needs n3 for every commit, even for the return of n2.
    fn lagging_voter(&self, first: &Members) -> Option<NodeId> {
        let State::Leader(leader) = &self.state else { return None };
        let ready = leader.peers.iter().filter(|peer| self.is_ready(peer)).map(|peer| peer.id);
        let ready: BTreeSet<NodeId> = ready.chain([self.config.id]).collect();
        let is_enough = first.is_quorum(&ready);
        let mut others = first.voters_except(self.config.id).into_iter();
        let is_spare = |node| is_enough && self.members().has_vote(node);
        others.find(|node| !ready.contains(node) && !is_spare(*node))
    }

    /// Whether a follower has answered lately, and lacks few committed entries: at most those in flight. Uncommitted
    /// ones do not count, because under load a leader always has more of them.
    fn is_ready(&self, peer: &Peer) -> bool {
        let missing = self.commit.0.saturating_sub(peer.progress.matched().0);
        let is_close = peer.progress.mode() == Mode::Replicate && missing <= self.config.max_entries_in_flight as u64;
        is_close && peer.contact != Contact::Lost
    }

    fn append_members(&mut self, members: Members, effects: &mut Effects) -> Position {
        let position = self.append_own([Payload::Members(Arc::new(members))], effects);
        self.track_members();
        position
    }

    /// Adds new followers, and forgets removed ones.
    fn track_members(&mut self) {
        let followers = self.members().all_except(self.config.id);
        // A new follower needs at least the entry that adds it.
        let next = self.log.last().index;
        let State::Leader(Leader { peers, .. }) = &mut self.state else { return };
        peers.retain(|peer| followers.contains(&peer.id));
        for id in followers {
            if let Err(place) = peers.binary_search_by_key(&id, |peer| peer.id) {
                peers.insert(place, Peer::new(id, next));
            }
        }
    }
}
