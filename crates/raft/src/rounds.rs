//! The reads of a leader, and the rounds of confirmations that they wait for.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::digest::Digest;
use crate::follower_reads::QuestionId;
use crate::id::{Index, NodeId, RequestId};

/// The reads of a leader.
#[derive(Clone, Debug, Default)]
pub(crate) struct LeaderReads {
    /// The readers for the next round.
    pub(crate) waiting: Vec<Reader>,
    pub(crate) round: Option<Round>,
    /// The number of rounds in this leadership.
    pub(crate) rounds: u64,
    pub(crate) lease: Lease,
}

/// Waits for a confirmation of the leadership.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reader {
    /// A read of this node.
    Own(RequestId),
    /// A follower with reads.
    Follower { id: NodeId, question: QuestionId },
}

/// The permission to allow reads without a round.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Lease {
    /// Until this time.
    Until(Duration),
    /// No more in this leadership. The target of a transfer may be elected at any time, although followers hear the
    /// leader.
    Over,
}

impl Default for Lease {
    fn default() -> Self {
        Self::Until(Duration::ZERO)
    }
}

/// A round of confirmations.
#[derive(Clone, Debug)]
pub(crate) struct Round {
    pub(crate) readers: Vec<Reader>,
    /// The start of the round.
    pub(crate) begun: Duration,
    /// The commit index at the start of the round.
    pub(crate) index: Index,
    /// The nodes that confirmed the leader's term during the round.
    pub(crate) votes: BTreeSet<NodeId>,
}

impl LeaderReads {
    /// Returns the reads of this node.
    pub(crate) fn requests(&self) -> Vec<RequestId> {
        let in_round = self.round.iter().flat_map(|round| &round.readers);
        let own = |reader: &Reader| if let Reader::Own(request) = reader { Some(*request) } else { None };
        in_round.chain(&self.waiting).filter_map(own).collect()
    }

    pub(crate) fn digest(&self, now: Duration, digest: &mut Digest) {
        let Self { waiting, round, rounds, lease } = self;
        digest.count(waiting.len());
        waiting.iter().for_each(|reader| reader.digest(digest));
        digest.word(*rounds);
        digest.option(round.as_ref().map(|round| round.index.0));
        if let Some(Round { readers, begun, votes, .. }) = round {
            digest.remaining(*begun, now);
            digest.count(readers.len());
            readers.iter().for_each(|reader| reader.digest(digest));
            digest.count(votes.len());
            votes.iter().for_each(|voter| digest.word(voter.0));
        }
        match lease {
            Lease::Until(end) => digest.remaining(*end, now),
            Lease::Over => digest.word(u64::MAX),
        }
    }
}

impl Reader {
    fn digest(self, digest: &mut Digest) {
        match self {
            Self::Own(request) => digest.option(Some(request.0)),
            Self::Follower { id, question } => {
                digest.option(None);
                [id.0, question.incarnation, question.number].iter().for_each(|word| digest.word(*word));
            }
        }
    }
}
