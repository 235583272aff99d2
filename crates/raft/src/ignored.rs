//! Ignored messages, counted by reason.
//!
//! Some reasons are normal on a network that delays and repeats messages. The others mean that a peer is misconfigured
//! or faulty. An ignored message does no harm, but the host should be able to see it.

use std::fmt;

/// The reason for ignoring a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Ignored {
    /// Normal: the message is of an earlier term. A request is still answered, so that its sender learns the current
    /// term.
    StaleTerm,
    /// Normal: a vote arrived after the election was decided.
    LateVote,
    /// Normal: a rejection of an append that a later one has overtaken.
    StaleRejection,
    /// Normal: a request that is no longer needed: for a part of a snapshot that is on its way, or for a commit index after a later
    /// such request.
    StaleRequest,
    /// Normal: a confirmation arrived after its round ended, or a read index arrived that no read waits for.
    LateConfirmation,
    /// Normal: a request to stand for election, but this node's log no longer equals the leader's.
    LateTransfer,
    /// Normal: a vote request while the leader is known to be alive.
    LeaderAlive,
    /// Normal: a reply to a leader, but this node is not the leader, or no longer. All followers of a deposed leader
    /// reply in the new term. The first reply deposes it, and the others get here. Such replies also arrive after a
    /// restart, or after the leader stepped down for lack of a quorum.
    NotLeader,
    /// The sender is no follower of this leader. It may have been removed.
    Stranger,
    /// The sender uses this node's own id.
    Impostor,
    /// No correct node can have sent the message: it has an impossible term, position or order of entries.
    Malformed,
    /// A request from a second leader of the current term. Either election safety (Raft figure 3) is broken, or a peer
    /// lies.
    SecondLeader,
    /// An acknowledgement of entries missing from the leader's log.
    AckBeyondLog,
    /// Entries or a snapshot that would replace committed entries. Either the cluster has lost data, or a peer lies.
    ContradictsCommit,
}

impl Ignored {
    /// All reasons, in the order of declaration.
    pub const ALL: [Self; 14] = [
        Self::StaleTerm,
        Self::LateVote,
        Self::StaleRejection,
        Self::StaleRequest,
        Self::LateConfirmation,
        Self::LateTransfer,
        Self::LeaderAlive,
        Self::NotLeader,
        Self::Stranger,
        Self::Impostor,
        Self::Malformed,
        Self::SecondLeader,
        Self::AckBeyondLog,
        Self::ContradictsCommit,
    ];
}

impl fmt::Display for Ignored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::StaleTerm => "stale term",
            Self::LateVote => "late vote",
            Self::StaleRejection => "stale rejection",
            Self::StaleRequest => "stale request",
            Self::LateConfirmation => "late confirmation",
            Self::LateTransfer => "late transfer",
            Self::LeaderAlive => "the leader is alive",
            Self::NotLeader => "not the leader",
            Self::Stranger => "sender is not a follower",
            Self::Impostor => "sender uses this node's id",
            Self::Malformed => "malformed",
            Self::SecondLeader => "second leader in one term",
            Self::AckBeyondLog => "acknowledges entries beyond the log",
            Self::ContradictsCommit => "contradicts committed entries",
        })
    }
}

/// The number of ignored messages since construction, by reason.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IgnoredCounts([u64; Ignored::ALL.len()]);

impl IgnoredCounts {
    /// Returns the count for one reason.
    #[must_use]
    pub fn get(&self, reason: Ignored) -> u64 {
        self.0[reason as usize]
    }

    /// Returns every reason with its count.
    pub fn iter(&self) -> impl Iterator<Item = (Ignored, u64)> + '_ {
        Ignored::ALL.iter().map(|reason| (*reason, self.get(*reason)))
    }

    pub(crate) fn add(&mut self, reason: Ignored) {
        let count = &mut self.0[reason as usize];
        *count = count.saturating_add(1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_reason_has_its_own_counter() {
        let mut counts = IgnoredCounts::default();
        for (ordinal, reason) in (1..).zip(Ignored::ALL) {
            (0..ordinal).for_each(|_| counts.add(reason));
        }
        let expected = Ignored::ALL.into_iter().zip(1..);
        assert!(counts.iter().eq(expected));
    }
}
