//! Measures whether the core reacts to its peers as it must.
//!
//! A core that neglects such a duty stays safe, and later traffic usually gets it going again. So a liveness property notices only
//! the rare run that ends at the wrong moment.

use oracle::consensus::Limit;
use raft::{Body, Effect, Index, Input, Members, Message, NodeId, Raft, Role, Term};

/// What the step of an input must do.
#[derive(Clone, Copy)]
pub(super) enum Duty {
    /// Respond to the leader.
    Respond(NodeId),
    /// Send the follower the entries after those that it has acknowledged.
    Continue(NodeId, Index),
    /// Step down instead of a heartbeat, if no quorum has responded for too long.
    CheckQuorum,
}

/// The contact of a leader with its followers. Time counts in heartbeats, because a paused leader cannot step down.
#[derive(Default)]
pub(super) struct Duties {
    heartbeats: u64,
    /// The heartbeat before the last message of each follower.
    heard: Vec<(NodeId, u64)>,
    /// The present leadership and its members, and the heartbeat from which they count.
    since: Option<(Term, Members, u64)>,
}

impl Duties {
    /// Takes an input before the core gets it.
    pub(super) fn of(&mut self, raft: &Raft, input: &Input) -> Option<Duty> {
        let leads = raft.role() == Role::Leader;
        let (from, Message { term, body }) = match input {
            Input::Deadline => return (leads && raft.config().check_quorum).then_some(Duty::CheckQuorum),
            Input::Message { from, message } if message.term >= raft.term() => (*from, message),
            _ => return None,
        };
        if leads && raft.config().check_quorum {
            match self.heard.iter_mut().find(|(id, _)| *id == from) {
                Some((_, last)) => *last = self.heartbeats,
                None => self.heard.push((from, self.heartbeats)),
            }
        }
        match body {
            Body::Append { .. } | Body::Confirm { .. } => Some(Duty::Respond(from)),
            // A repeated part gets no response, and an offer has no bytes.
            Body::SnapshotPart(part) if part.bytes.is_empty() => Some(Duty::Respond(from)),
            Body::AppendAccepted { matched } if *term == raft.term() && *matched < raft.last_position().index => {
                Some(Duty::Continue(from, *matched))
            }
            _ => None,
        }
    }

    /// Returns the limit of a duty, its use after the step, and its maximum.
    pub(super) fn measure(&mut self, duty: Duty, raft: &Raft, effects: &[Effect]) -> (Limit, u64, u64) {
        let receiver = |effect: &Effect| if let Effect::Send { to, .. } = effect { Some(*to) } else { None };
        let mut receivers = effects.iter().filter_map(receiver);
        match duty {
            Duty::Respond(leader) => (Limit::UnansweredRequests, u64::from(!receivers.any(|to| to == leader)), 0),
            Duty::Continue(id, matched) => {
                let has_next = raft.last_position().index.0 - raft.entries().len() as u64 <= matched.0;
                let progress = raft.followers().find(|follower| follower.id == id).map(|follower| follower.progress);
                let is_idle = progress.is_some_and(|it| it.matched() == matched && it.next().0 == matched.0 + 1);
                (Limit::IdleFollowers, u64::from(has_next && is_idle), 0)
            }
            Duty::CheckQuorum => {
                let is_heartbeat = raft.role() == Role::Leader && receivers.next().is_some();
                let config = raft.config();
                let per_timeout = config.election_timeout_min.as_nanos() / config.heartbeat_interval.as_nanos() + 1;
                // The leader looks back once in each timeout, so the last responses can lie nearly two timeouts ago.
                let max = 2 * per_timeout as u64;
                (Limit::HeartbeatsWithoutQuorum, if is_heartbeat { self.count_heartbeat(raft) } else { 0 }, max)
            }
        }
    }

    /// Returns the number of earlier heartbeats since a quorum has responded.
    fn count_heartbeat(&mut self, raft: &Raft) -> u64 {
        self.heartbeats += 1;
        let (now, members) = (self.heartbeats, raft.members());
        self.since.take_if(|(term, known, _)| *term != raft.term() || known != members);
        let (.., since) = *self.since.get_or_insert_with(|| (raft.term(), members.clone(), now));
        let last_heard = |voter: &NodeId| match self.heard.iter().find(|(id, _)| id == voter) {
            _ if *voter == raft.id() => now,
            heard => heard.map_or(0, |(_, last)| *last),
        };
        let of_majority = |voters: &[NodeId]| {
            let is_majority =
                |time: &u64| 2 * voters.iter().filter(|it| last_heard(it) >= *time).count() > voters.len();
            voters.iter().map(last_heard).filter(is_majority).max().unwrap_or(now)
        };
        let last_quorum = of_majority(members.voters()).min(of_majority(members.outgoing()));
        (now - last_quorum.max(since)).saturating_sub(1)
    }
}
