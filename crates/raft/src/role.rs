//! The roles of a node (Raft §5.1), each with the data that only this role has.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use crate::digest::Digest;
use crate::entry::Entry;
use crate::follower_reads::FollowerReads;
use crate::id::{Index, NodeId, RequestId, WriteId};
use crate::log::Log;
use crate::progress::Progress;
use crate::rounds::LeaderReads;
use crate::snapshot::{Incoming, Outgoing};

/// The role of a node in its current term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// Answers leaders and candidates.
    Follower,
    /// Asks the others for pre-votes, without entering a new term.
    PreCandidate,
    /// Asks the others for votes.
    Candidate,
    /// Won the election of its term, and replicates its log.
    Leader,
}

#[derive(Clone, Debug)]
pub(crate) enum State {
    Follower(Follower),
    PreCandidate(Candidate),
    Candidate(Candidate),
    Leader(Leader),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Follower {
    pub(crate) leader: Option<NodeId>,
    pub(crate) election_deadline: Duration,
    /// A part of this leader's snapshot. Another leader may have other bytes for the same entries.
    pub(crate) incoming: Incoming,
    pub(crate) reads: FollowerReads,
}

/// A node that collects votes or pre-votes.
#[derive(Clone, Debug)]
pub(crate) struct Candidate {
    /// The nodes that granted a vote. In an election, the node's own vote is added only once it is durable.
    pub(crate) votes: BTreeSet<NodeId>,
    pub(crate) election_deadline: Duration,
}

#[derive(Clone, Debug)]
pub(crate) struct Leader {
    /// All other members, in order of id.
    pub(crate) peers: Vec<Peer>,
    pub(crate) heartbeat_deadline: Duration,
    /// When the leader next checks which followers have answered.
    pub(crate) contact_deadline: Duration,
    pub(crate) stall: Option<Stall>,
    pub(crate) batch: Batch,
    pub(crate) transfer: Option<Transfer>,
    pub(crate) reads: LeaderReads,
}

/// A write of the leader that held back committed entries at the last heartbeat.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stall {
    pub(crate) write: WriteId,
    /// When the leader steps down, unless the write is durable.
    pub(crate) deadline: Duration,
}

/// The transfer of a leadership to another node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transfer {
    pub(crate) to: NodeId,
    pub(crate) deadline: Duration,
}

/// The leader's view of a follower.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    pub(crate) id: NodeId,
    pub(crate) progress: Progress,
    pub(crate) contact: Contact,
    pub(crate) snapshot: Option<Outgoing>,
}

/// When a follower last answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Contact {
    /// Since the leader's last check.
    Recent,
    /// Between the last two checks.
    Earlier,
    /// Not since then, or never.
    Lost,
}

/// The entries sent last that are no whole chunk of the log. Followers at the same index share their allocation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Batch(Arc<[Entry]>);

impl State {
    pub(crate) fn role(&self) -> Role {
        match self {
            Self::Follower(_) => Role::Follower,
            Self::PreCandidate(_) => Role::PreCandidate,
            Self::Candidate(_) => Role::Candidate,
            Self::Leader(_) => Role::Leader,
        }
    }

    /// Returns the reads that wait for an answer of others.
    pub(crate) fn reads(&self) -> Vec<RequestId> {
        match self {
            Self::Follower(follower) => follower.reads.requests(),
            Self::PreCandidate(_) | Self::Candidate(_) => Vec::new(),
            Self::Leader(leader) => leader.reads.requests(),
        }
    }

    pub(crate) fn deadline(&self) -> Duration {
        match self {
            Self::Follower(follower) => follower.election_deadline,
            Self::PreCandidate(candidate) | Self::Candidate(candidate) => candidate.election_deadline,
            Self::Leader(leader) => leader.contact_deadline.min(leader.heartbeat_deadline),
        }
    }

    /// `oldest` is the oldest pending write.
    pub(crate) fn digest(&self, now: Duration, oldest: Option<WriteId>, digest: &mut Digest) {
        digest.word(self.role() as u64);
        match self {
            Self::Follower(Follower { leader, election_deadline, incoming, reads }) => {
                digest.option(leader.map(|leader| leader.0));
                digest.remaining(*election_deadline, now);
                incoming.digest(digest);
                reads.digest(digest);
            }
            Self::PreCandidate(Candidate { votes, election_deadline })
            | Self::Candidate(Candidate { votes, election_deadline }) => {
                digest.count(votes.len());
                votes.iter().for_each(|voter| digest.word(voter.0));
                digest.remaining(*election_deadline, now);
            }
            // The batch only decides whether memory is shared.
            Self::Leader(Leader { peers, heartbeat_deadline, contact_deadline, stall, batch: _, transfer, reads }) => {
                for Peer { id, progress, contact, snapshot } in peers {
                    digest.word(id.0);
                    progress.digest(digest);
                    digest.word(*contact as u64);
                    digest.count(usize::from(snapshot.is_some()));
                    snapshot.iter().for_each(|snapshot| snapshot.digest(digest));
                }
                digest.remaining(*heartbeat_deadline, now);
                digest.remaining(*contact_deadline, now);
                stall.iter().filter(|it| Some(it.write) == oldest).for_each(|it| digest.remaining(it.deadline, now));
                digest.option(transfer.map(|transfer| transfer.to.0));
                transfer.iter().for_each(|transfer| digest.remaining(transfer.deadline, now));
                reads.digest(now, digest);
            }
        }
    }
}

impl Peer {
    /// A follower without any answer yet. The first append is sent at `next`.
    pub(crate) fn new(id: NodeId, next: Index) -> Self {
        Self { id, progress: Progress::new(next), contact: Contact::Lost, snapshot: None }
    }
}

impl Leader {
    /// Records an answer from a follower.
    pub(crate) fn record_reply(&mut self, id: NodeId) -> &mut Peer {
        let peer =
            self.peers.iter_mut().find(|peer| peer.id == id).expect("invariant: replies of other nodes are refused");
        peer.contact = Contact::Recent;
        peer
    }
}

impl Batch {
    /// Returns up to `limit` entries of a leader's log from `from`, with up to `bytes` bytes or one longer entry. It skips
    /// compacted entries.
    ///
    /// A leader never changes an entry of its log, and a `Batch` belongs to one leadership. So two slices are equal if
    /// they have the same length and the same first entry.
    pub(crate) fn take(&mut self, log: &Log, from: Index, limit: usize, bytes: usize) -> Arc<[Entry]> {
        let before = from.previous().max(log.base().index);
        let from = before.next();
        let mut count = log.last().index.0.saturating_sub(before.0).min(limit as u64) as usize;
        if log.bytes(before, Index(before.0 + count as u64)) > bytes {
            let mut total = 0_usize;
            let is_beyond = |entry: &Entry| {
                total = total.saturating_add(entry.len());
                total > bytes
            };
            count = log.slice(from, count).position(is_beyond).map_or(count, |end| end.max(1));
        }
        if let Some(chunk) = log.chunk(from).filter(|chunk| chunk.len() == count) {
            return Arc::clone(chunk);
        }
        let is_held = self.0.len() == count && self.0.first().is_some_and(|first| first.index == from);
        if !is_held {
            self.0 = log.slice(from, count).cloned().collect();
        }
        Arc::clone(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::entry::Payload;
    use crate::id::{Position, Term};

    #[test]
    fn only_followers_at_the_same_index_share_a_batch() {
        let entry = |index| Entry { term: Term(1), index: Index(index), payload: Payload::Noop };
        let log = log_of_leader((1..=5).map(entry).collect());
        let mut batch = Batch::default();

        let first = batch.take(&log, Index(2), 3, 9);
        assert_eq!(*first, [entry(2), entry(3), entry(4)]);
        assert!(Arc::ptr_eq(&first, &batch.take(&log, Index(2), 3, 9)));
        assert_eq!(*batch.take(&log, Index(3), 3, 9), [entry(3), entry(4), entry(5)]);
        assert_eq!(*batch.take(&log, Index(3), 2, 9), [entry(3), entry(4)]);
        assert_eq!(*batch.take(&log, Index(6), 3, 9), []);
    }

    #[test]
    fn a_whole_chunk_is_sent_without_a_copy() {
        let entry = |index| Entry { term: Term(1), index: Index(index), payload: Payload::Noop };
        let (mut log, chunk) = (log_of_leader(vec![entry(1)]), Arc::from([entry(2), entry(3)]));
        log.append(Arc::clone(&chunk));
        let take = |from, limit| Batch::default().take(&log, Index(from), limit, 9);
        assert!(Arc::ptr_eq(&take(2, 9), &chunk));
        assert_eq!(*take(2, 1), [entry(2)]);
        assert_eq!(*take(1, 2), [entry(1), entry(2)]);
    }

    #[test]
    fn bytes_limit_a_batch_but_one_entry_always_fits() {
        let entry = |(index, length)| {
            let payload = Payload::Command(vec![0; length].into());
            Entry { term: Term(1), index: Index(index), payload }
        };
        let log = log_of_leader((1..).zip([3, 3, 3, 9]).map(entry).collect());
        let count = |from, bytes| batch_len(&log, from, bytes);
        assert_eq!([count(1, 9), count(1, 8), count(1, 2), count(4, 2), count(1, usize::MAX)], [3, 2, 1, 1, 4]);
    }

    fn log_of_leader(entries: Vec<Entry>) -> Log {
        let mut log = Log::new(Position::ZERO, entries);
        log.count_bytes();
        log
    }

    fn batch_len(log: &Log, from: u64, bytes: usize) -> usize {
        Batch::default().take(log, Index(from), 9, bytes).len()
    }
}
