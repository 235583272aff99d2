//! Compacting the log, and sending snapshots to followers (Raft §7).
//!
//! 1. The host passes the state of its state machine. The node writes it as a snapshot, and removes old entries from
//!    its log.
//! 2. A leader cannot send entries that it has removed. It offers its snapshot instead, and the follower asks for one
//!    part after the other. Heartbeats repeat the offer, in case a message is lost.
//! 3. The follower replaces its log by the snapshot, unless the log contains the last entry of the snapshot.

use std::sync::Arc;
use std::time::Duration;

use crate::effects::{Effect, Effects, Outcome};
use crate::id::{Index, NodeId, Position, RequestId};
use crate::ignored::Ignored;
use crate::message::Body;
use crate::raft::Raft;
use crate::role::State;
use crate::snapshot::{Part, Snapshot};

impl Raft {
    /// Replaces old entries by a snapshot of the state machine.
    pub(crate) fn on_compact(&mut self, request: RequestId, index: Index, state: Arc<[u8]>, effects: &mut Effects) {
        let (after, through) = (self.snapshot_index(), self.applied);
        let outcome = if after < index && index <= through {
            let term = self.log.term_at(index).expect("invariant: the log has the entries after the snapshot");
            self.configurations.compact(index);
            let members = Arc::clone(&self.configurations.since(index)[0].members);
            self.write_snapshot(Snapshot { last: Position { term, index }, members, state }, effects);
            let kept = self.config.trailing_entries as u64;
            self.log.compact(Index(index.0.saturating_sub(kept)));
            Outcome::Compacted
        } else {
            Outcome::NotCompacted { after, through }
        };
        effects.push(Effect::Reply { request, outcome });
    }

    /// Returns the last index that the snapshot of this node includes.
    pub(crate) fn snapshot_index(&self) -> Index {
        self.snapshot.as_ref().map_or(Index::ZERO, |snapshot| snapshot.last.index)
    }

    pub(crate) fn on_snapshot_part(&mut self, now: Duration, from: NodeId, part: &Part, effects: &mut Effects) {
        if !self.accept_leader(now, from, effects) {
            return;
        }
        // An offer replaces the heartbeat.
        if part.bytes.is_empty() {
            self.ask_for_index(effects);
        }
        if self.contradicts_commit(part.last) {
            return self.ignore(from, Ignored::ContradictsCommit, effects);
        }
        if !self.log.matches(part.last) {
            let State::Follower(follower) = &mut self.state else {
                unreachable!("invariant: only a follower has another leader");
            };
            let is_next = follower.incoming.add(part);
            let offset = follower.incoming.len();
            if offset < part.total {
                // An answer to a repeated part would double all later parts.
                if is_next || part.bytes.is_empty() {
                    self.send(from, Body::PartWanted { last: part.last, offset }, None, effects);
                }
                return;
            }
            let state = follower.incoming.take();
            self.install(Snapshot { last: part.last, members: Arc::clone(&part.members), state }, effects);
        }
        self.accept_through(from, part.last.index, part.last.index, effects);
    }

    pub(crate) fn on_part_wanted(&mut self, from: NodeId, last: Position, offset: u64, effects: &mut Effects) {
        let State::Leader(leader) = &mut self.state else {
            return self.ignore(from, Ignored::NotLeader, effects);
        };
        let outgoing = leader.record_reply(from).snapshot.as_mut();
        let Some(outgoing) = outgoing.and_then(|outgoing| outgoing.is_due(last, offset).then_some(outgoing)) else {
            return self.ignore(from, Ignored::StaleRequest, effects);
        };
        let part = outgoing.snapshot.part(offset, self.config.max_message_bytes);
        self.send(from, Body::SnapshotPart(part), None, effects);
    }
}
