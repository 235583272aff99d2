//! The state of a node for operators.

use std::fmt;

use crate::counters::Counters;
use crate::id::{Index, NodeId, Position, Term};
use crate::members::Members;
use crate::progress::Progress;
use crate::raft::Raft;
use crate::role::{Contact, Leader, Peer, Role, State};

/// A copy of a node's state for operators, dashboards and tests.
///
/// In a healthy cluster without clients, `uncommitted_bytes`, `pending_writes`, `pending_reads`, and the `bytes_in_flight` of all
/// followers are 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The node.
    pub id: NodeId,
    /// Its role.
    pub role: Role,
    /// Its term.
    pub term: Term,
    /// The leader of that term, if known.
    pub leader: Option<NodeId>,
    /// The members in force, according to its log.
    pub members: Members,
    /// The last entry of its log.
    pub last: Position,
    /// The last index through which its log is durable.
    pub durable: Index,
    /// The highest index known to be committed.
    pub committed: Index,
    /// The last applied index.
    pub applied: Index,
    /// The last index of its snapshot, or 0.
    pub snapshot: Index,
    /// The bytes of uncommitted commands that count towards `max_uncommitted_bytes`. 0 unless this node leads.
    pub uncommitted_bytes: usize,
    /// The writes that are not durable yet.
    pub pending_writes: usize,
    /// The reads that are neither allowed nor refused yet.
    pub pending_reads: usize,
    /// The target of a transfer of the leadership.
    pub transfer: Option<NodeId>,
    /// The followers in order of id. Empty unless this node leads.
    pub followers: Vec<FollowerStatus>,
    /// The events since the start of this node.
    pub counters: Counters,
}

/// The leader's view of a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FollowerStatus {
    /// The follower.
    pub id: NodeId,
    /// Its progress.
    pub progress: Progress,
    /// The bytes of the commands sent without an acknowledgement. Compacted ones do not count.
    pub bytes_in_flight: usize,
    /// Whether it has answered since the leader's last check but one. The leader checks once in each `election_timeout_min`.
    pub is_responsive: bool,
}

impl Raft {
    /// Returns a copy of the state for operators.
    #[must_use]
    pub fn status(&self) -> Status {
        let leader = if let State::Leader(leader) = &self.state { Some(leader) } else { None };
        Status {
            id: self.id(),
            role: self.role(),
            term: self.term(),
            leader: self.leader(),
            members: self.members().clone(),
            last: self.last_position(),
            durable: self.durable_index(),
            committed: self.commit,
            applied: self.applied,
            snapshot: self.snapshot_index(),
            uncommitted_bytes: leader.map_or(0, |_| self.uncommitted_bytes()),
            pending_writes: self.durability.pending(),
            pending_reads: self.confirmed_reads.len() + self.state.reads().len(),
            transfer: leader.and_then(|Leader { transfer, .. }| transfer.map(|transfer| transfer.to)),
            followers: self.followers().collect(),
            counters: self.counters,
        }
    }

    /// Returns this leader's view of each follower, in order of id. It is empty unless this node leads.
    pub fn followers(&self) -> impl Iterator<Item = FollowerStatus> + '_ {
        let peers = if let State::Leader(leader) = &self.state { leader.peers.as_slice() } else { &[] };
        peers.iter().map(|Peer { id, progress, contact, .. }| FollowerStatus {
            id: *id,
            progress: *progress,
            bytes_in_flight: progress.bytes_in_flight(&self.log),
            is_responsive: *contact != Contact::Lost,
        })
    }
}

/// Writes one line for a log, such as `n1 leads term 3: 57 entries, 57 durable, 56 committed, 56 applied`.
impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, term, last, durable, committed, applied, .. } = self;
        match (self.role, self.leader) {
            (Role::Leader, _) => write!(f, "{id} leads term {term}")?,
            (_, Some(leader)) => write!(f, "{id} follows {leader} in term {term}")?,
            (Role::Follower, None) => write!(f, "{id} knows no leader in term {term}")?,
            (Role::PreCandidate | Role::Candidate, None) => write!(f, "{id} stands for election in term {term}")?,
        }
        let entries = last.index;
        write!(f, ": {entries} entries, {durable} durable, {committed} committed, {applied} applied")
    }
}
