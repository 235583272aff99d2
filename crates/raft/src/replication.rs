//! A leader's side of replication (Raft §5.3 and §5.4.2).
//!
//! The leader sends one append per proposal, reply or heartbeat. Each reply of a lagging follower triggers the next
//! append. An unresponsive follower costs one empty append per heartbeat. The commit index travels with the next
//! append; no message is sent for it alone.

use std::sync::Arc;
use std::time::Duration;

use crate::effects::{Effect, Effects};
use crate::entry::Entry;
use crate::id::{Index, NodeId, Position, Term, WriteId};
use crate::ignored::Ignored;
use crate::log::Log;
use crate::message::{Body, Message};
use crate::raft::Raft;
use crate::role::{Batch, Contact, Peer, State};
use crate::snapshot::{Outgoing, Snapshot};

impl Raft {
    /// Sends new entries to every follower that is ready for them. They need not be durable on the leader first, but it
    /// counts itself towards commitment only once they are (dissertation §10.2.1).
    pub(crate) fn replicate(&mut self, effects: &mut Effects) {
        let Some((peers, mut appender)) = self.appender() else {
            return;
        };
        for peer in peers {
            appender.send_entries(peer, effects);
        }
    }

    /// Sends an empty append to every follower, even to a lagging one. If the last append or its reply was lost, the
    /// reply to this one shows where to continue. A follower that is down does not receive the same entries at every
    /// heartbeat. A follower that needs compacted entries gets an offer of the snapshot instead.
    pub(crate) fn send_heartbeats(&mut self, now: Duration, effects: &mut Effects) {
        let deadline = now.saturating_add(self.config.heartbeat_interval);
        if let State::Leader(leader) = &mut self.state {
            leader.heartbeat_deadline = deadline;
        }
        let Some((peers, appender)) = self.appender() else {
            return;
        };
        for peer in peers {
            appender.send_heartbeat(peer, effects);
        }
    }

    pub(crate) fn on_append_accepted(&mut self, from: NodeId, matched: Index, effects: &mut Effects) {
        let last = self.log.last().index;
        let State::Leader(leader) = &mut self.state else {
            return self.ignore(from, Ignored::NotLeader, effects);
        };
        if matched > last {
            return self.ignore(from, Ignored::AckBeyondLog, effects);
        }
        let base = self.log.base().index;
        let Peer { progress, snapshot, .. } = leader.record_reply(from);
        progress.accepted(matched);
        snapshot.take_if(|outgoing| outgoing.snapshot.last.index <= matched || base <= matched);
        if snapshot.is_some() {
            // This answers an earlier append. The follower still needs the snapshot.
            progress.offered_snapshot();
        }
        let has_unsent = progress.next() <= last;
        self.advance_commit();
        if has_unsent {
            self.send_append(from, effects);
        }
        self.offer_leadership(from, effects);
    }

    pub(crate) fn on_append_rejected(&mut self, from: NodeId, previous: Index, hint: Position, effects: &mut Effects) {
        let State::Leader(leader) = &mut self.state else {
            return self.ignore(from, Ignored::NotLeader, effects);
        };
        // Up to `hint`, the follower's log has no term later than the hint's. So the leader skips its own entries of
        // later terms, just as the follower skipped its entries of terms later than the leader's.
        let agreement = self.log.last_at_most(hint.index, hint.term);
        // This leader may have compacted the hint itself.
        let agreement = agreement.index.min(hint.index);
        if leader.record_reply(from).progress.rejected(previous, agreement) {
            self.send_append(from, effects);
        } else {
            self.ignore(from, Ignored::StaleRejection, effects);
        }
    }

    /// Commits by counting replicas, but only an entry of the current term (Raft §5.4.2, figure 8; dissertation
    /// §3.6.2). That also commits all entries before it. Counting replicas of an older entry would lose a committed
    /// entry:
    ///
    /// 1. n1, leader of term 2, replicates entry 2 to n2 and crashes.
    /// 2. n5, elected in term 3 by n3 and n4, writes another entry 2 and crashes.
    /// 3. n1, elected in term 4, replicates its entry 2 to n3. A majority now has it. n1 commits it and crashes.
    /// 4. n5's log ends in term 3, later than term 2. n2, n3 and n4 elect n5, and it overwrites entry 2.
    ///
    /// Terms never decrease along the log. If the highest counted entry is too old, so are all entries before it.
    pub(crate) fn advance_commit(&mut self) {
        let State::Leader(leader) = &self.state else {
            return;
        };
        if self.commit == self.log.last().index {
            return;
        }
        let matched = |voter| match leader.peers.iter().find(|peer| peer.id == voter) {
            Some(peer) => peer.progress.matched(),
            // Like any voter, the leader counts only entries that are durable on its disk.
            None => self.durability.durable_index(),
        };
        let counted = self.configurations.latest().members.committed_index(matched);
        if counted > self.commit && self.log.term_at(counted) == Some(self.hard_state.term) {
            self.commit = counted;
        }
    }

    fn send_append(&mut self, to: NodeId, effects: &mut Effects) {
        let Some((peers, mut appender)) = self.appender() else {
            return;
        };
        if let Some(peer) = peers.iter_mut().find(|peer| peer.id == to) {
            appender.send_entries(peer, effects);
        }
    }

    /// Returns the followers and the data needed to send to them, or `None` if this node does not lead.
    fn appender(&mut self) -> Option<(&mut [Peer], Appender<'_>)> {
        let State::Leader(leader) = &mut self.state else {
            return None;
        };
        let appender = Appender {
            log: &self.log,
            snapshot: self.snapshot.as_ref(),
            batch: &mut leader.batch,
            term: self.hard_state.term,
            commit: self.commit,
            entries_max: self.config.max_entries_per_append,
            bytes_max: self.config.max_message_bytes,
            window: self.config.max_entries_in_flight,
            bytes_window: self.config.max_bytes_in_flight,
            after: self.durability.hard_state_wait(),
        };
        Some((&mut leader.peers, appender))
    }
}

/// The data shared by all appends of one step.
struct Appender<'a> {
    log: &'a Log,
    snapshot: Option<&'a Snapshot>,
    batch: &'a mut Batch,
    term: Term,
    commit: Index,
    entries_max: usize,
    bytes_max: usize,
    window: usize,
    bytes_window: usize,
    after: Option<WriteId>,
}

impl Appender<'_> {
    /// Sends the next entries, if there are any and the window has room for them.
    fn send_entries(&mut self, peer: &mut Peer, effects: &mut Effects) {
        let progress = &peer.progress;
        let next = progress.next();
        if next > self.log.last().index || !progress.may_send(self.window) {
            return;
        }
        let entries_left = progress.room(self.window);
        let in_flight = progress.bytes_in_flight(self.log);
        let with_next = || in_flight.saturating_add(self.log.bytes(next.previous(), next));
        // An entry of any length may be sent alone.
        let is_idle = entries_left == self.window;
        // The lengths of compacted entries are unknown, so the leader waits for their acknowledgement.
        let is_unknown = progress.matched() < self.log.base().index;
        if !is_idle && (is_unknown || with_next() > self.bytes_window) {
            return;
        }
        let bytes_left = self.bytes_window.saturating_sub(in_flight);
        let count = entries_left.min(self.entries_max);
        let entries = self.batch.take(self.log, next, count, self.bytes_max.min(bytes_left));
        self.send(peer, entries, effects);
    }

    fn send_heartbeat(&self, peer: &mut Peer, effects: &mut Effects) {
        self.send(peer, Arc::default(), effects);
    }

    fn send(&self, peer: &mut Peer, entries: Arc<[Entry]>, effects: &mut Effects) {
        let next = peer.progress.next();
        let index = next.previous();
        match self.log.term_at(index) {
            Some(term) => {
                let end = entries.last().map_or(next, |entry| entry.index.next());
                peer.progress.sent(end);
                let body = || Body::Append { previous: Position { term, index }, entries, commit: self.commit };
                self.emit(peer.id, body, effects);
            }
            // The entry is compacted.
            None => {
                let own = || self.snapshot.expect("invariant: only a snapshot replaces entries").clone();
                peer.progress.offered_snapshot();
                // A follower that was down for long would otherwise fetch the snapshot from the time of its crash.
                peer.snapshot.take_if(|outgoing| peer.contact == Contact::Lost && !outgoing.has_begun());
                let outgoing = peer.snapshot.get_or_insert_with(|| Outgoing::new(own()));
                self.emit(peer.id, || Body::SnapshotPart(outgoing.snapshot.part(0, 0)), effects);
            }
        }
    }

    fn emit(&self, to: NodeId, body: impl FnOnce() -> Body, effects: &mut Effects) {
        effects.push_with(|| Effect::Send {
            to,
            message: Message { term: self.term, body: body() },
            after: self.after,
        });
    }
}
