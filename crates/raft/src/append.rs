//! A follower's side of replication (Raft §5.3).

use std::sync::Arc;
use std::time::Duration;

use crate::effects::Effects;
use crate::entry::Entry;
use crate::id::{Index, NodeId, Position};
use crate::ignored::Ignored;
use crate::message::Body;
use crate::raft::Raft;

impl Raft {
    /// Handles an append of the current term. Its sender won the election of this term.
    pub(crate) fn on_append(
        &mut self,
        now: Duration,
        from: NodeId,
        previous: Position,
        entries: Arc<[Entry]>,
        commit: Index,
        effects: &mut Effects,
    ) {
        if !self.accept_leader(now, from, effects) {
            return;
        }
        // Only a heartbeat has no entries. It repeats a lost question.
        if entries.is_empty() {
            self.ask_for_index(effects);
        }
        if !self.log.matches(previous) {
            return self.reject_append(from, previous, effects);
        }
        if previous.index < self.commit && entries.iter().any(|entry| self.contradicts_commit(entry.position())) {
            return self.ignore(from, Ignored::ContradictsCommit, effects);
        }
        let matched = entries.last().map_or(previous.index, |entry| entry.index);
        self.merge(entries, effects);
        self.accept_through(from, matched, commit, effects);
    }

    /// Acknowledges the log through `matched`, which equals the leader's.
    pub(crate) fn accept_through(&mut self, from: NodeId, matched: Index, commit: Index, effects: &mut Effects) {
        self.learn_commit(commit, matched);
        // Wait for the write even if nothing was new. A retransmission or a heartbeat can arrive before the first
        // append is durable, and must not acknowledge it early.
        let after = self.durability.log_wait(matched);
        self.send_with(from, move || Body::AppendAccepted { matched }, after, effects);
    }

    /// Accepts the sender as the leader of the current term. Returns false if there is another one.
    pub(crate) fn accept_leader(&mut self, now: Duration, from: NodeId, effects: &mut Effects) -> bool {
        match self.leader() {
            Some(leader) if leader != from => {
                self.ignore(from, Ignored::SecondLeader, effects);
                return false;
            }
            Some(_) => {}
            None => self.follow(now, Some(from), effects),
        }
        self.record_leader_contact(now);
        true
    }

    /// Whether no log can have both this position and the committed entries of this node.
    pub(crate) fn contradicts_commit(&self, position: Position) -> bool {
        let follows = position.index > self.commit && Some(position.term) >= self.log.term_at(self.commit);
        !follows && !self.log.matches(position)
    }

    /// Rejects an append, with a hint where the logs might match.
    fn reject_append(&self, from: NodeId, previous: Position, effects: &mut Effects) {
        let hint = self.log.last_at_most(previous.index, previous.term);
        let body = Body::AppendRejected { previous: previous.index, hint };
        self.send(from, body, None, effects);
    }

    /// Adds the new entries, and truncates the log only at a real conflict, because an append may be old. Always
    /// replacing everything after `previous` would lose committed entries:
    ///
    /// 1. n2 receives entries 1 to 5 and acknowledges them. The leader commits 5.
    /// 2. A delayed append with entries 1 to 3 arrives and removes 4 and 5.
    /// 3. The leader crashes. Too few copies of a committed entry remain.
    fn merge(&mut self, entries: Arc<[Entry]>, effects: &mut Effects) {
        let Some(first_new) = entries.iter().position(|entry| !self.log.matches(entry.position())) else { return };
        let new = if first_new == 0 { entries } else { entries[first_new..].into() };
        if self.log.get(new[0].index).is_some() {
            self.truncate(new[0].index, effects);
        }
        self.append(new, effects);
    }

    /// Advances the commit index, but no further than this message verified. Later entries in our log may come from a
    /// deposed leader and not be overwritten yet. The index never decreases, because the message may be old.
    fn learn_commit(&mut self, leader_commit: Index, matched: Index) {
        self.commit = self.commit.max(leader_commit.min(matched));
    }
}
