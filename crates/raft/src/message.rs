//! The messages between nodes.

use std::fmt;
use std::sync::Arc;

use crate::entry::Entry;
use crate::follower_reads::QuestionId;
use crate::id::{Index, Position, Term};
use crate::snapshot::Part;

/// A message between two nodes. It may be lost, repeated, delayed or overtaken, but never altered. Cloning shares the
/// entries.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Message {
    /// The sender's term at the time of sending.
    pub term: Term,
    /// The request or reply.
    pub body: Body,
}

/// The content of a message. It is exhaustive on purpose: a host must encode every kind.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
// With a tag of one byte, the compiler copies messages at odd offsets, which is slow.
#[repr(isize)]
pub enum Body {
    /// Asks for a pre-vote: would the receiver vote for the sender in the next term (dissertation §9.6)? Neither node
    /// enters that term.
    PreVoteRequest {
        /// The last position of the sender's log.
        last: Position,
    },
    /// Answers a pre-vote request. The receiver may still vote differently.
    PreVoteReply {
        /// Whether the sender would grant its vote.
        granted: bool,
    },
    /// Asks for a vote (Raft §5.2).
    VoteRequest {
        /// The last position of the candidate's log. A voter refuses if its own log is more up-to-date (Raft §5.4.1).
        last: Position,
        /// Whether the leader asked for this election. If so, voters grant it although the leader is alive.
        is_transfer: bool,
    },
    /// Answers a vote request.
    VoteReply {
        /// Whether the vote was granted.
        granted: bool,
    },
    /// Replicates entries; without entries, it is a heartbeat (Raft §5.3).
    Append {
        /// The position before the first entry. The follower's log must match here.
        previous: Position,
        /// The entries after `previous`, in order and without gaps.
        entries: Arc<[Entry]>,
        /// The leader's commit index. It may lie beyond the entries of this message.
        commit: Index,
    },
    /// Accepts an append or a snapshot: the follower's log matches the leader's, durably, through `matched`.
    AppendAccepted {
        /// The last index verified by the accepted append.
        matched: Index,
    },
    /// Rejects an append: the follower's log does not match at `previous`, or the append was of an earlier term.
    AppendRejected {
        /// The index of the append's `previous`. It identifies the rejected append, and is 0 for one of an earlier term.
        previous: Index,
        /// The last position of the follower's log at or before `previous` with a term no later than the leader's
        /// there. The logs cannot match anywhere between the two.
        hint: Position,
    },
    /// Offers a snapshot to a follower that needs compacted entries, or sends a part of it.
    SnapshotPart(Part),
    /// Asks for the next part of a snapshot, or answers a part of an earlier term.
    PartWanted {
        /// The position of the last entry that the snapshot includes.
        last: Position,
        /// The number of bytes that have arrived.
        offset: u64,
    },
    /// Asks whether the sender still leads.
    Confirm {
        /// The number of the round. It begins at 1 in each leadership.
        round: u64,
    },
    /// Confirms that the receiver leads the term of this message.
    Confirmed {
        /// The number of the round.
        round: u64,
    },
    /// Asks the leader for the commit index that the reads of a follower need.
    ReadIndexRequest {
        /// The name of this question.
        question: QuestionId,
    },
    /// Answers such a question after a confirmation of the leadership.
    ReadIndexReply {
        /// The name of the question.
        question: QuestionId,
        /// The commit index. The follower has to apply this entry first.
        index: Index,
    },
    /// Asks the receiver to stand for election at once.
    TimeoutNow {
        /// The last position of the leader's log. With another log, the receiver could lose.
        last: Position,
    },
}

impl Body {
    /// Whether only a leader gets such a message, from one of its followers.
    pub(crate) fn is_for_leader(&self) -> bool {
        matches!(
            self,
            Self::AppendAccepted { .. }
                | Self::AppendRejected { .. }
                | Self::PartWanted { .. }
                | Self::Confirmed { .. }
                | Self::ReadIndexRequest { .. }
        )
    }
}

impl Message {
    /// Whether a correct node can have sent this, judged by the message alone. This is checked first, because a
    /// malformed message must not even raise our term.
    pub(crate) fn is_well_formed(&self) -> bool {
        let term_possible = self.term > Term::ZERO || self.is_before_any_term();
        term_possible
            && self.term <= Term::HIGHEST
            && match &self.body {
                Body::PreVoteRequest { last } => last.is_possible() && last.term <= self.term,
                // A candidate has just entered a term above all terms it had seen.
                Body::VoteRequest { last, .. } => last.is_possible() && last.term < self.term,
                Body::Append { previous, entries, .. } => {
                    previous.is_possible() && are_consecutive(*previous, entries, self.term)
                }
                Body::AppendRejected { hint, .. } => hint.is_possible(),
                Body::SnapshotPart(part) => part.is_well_formed() && part.last.term <= self.term,
                Body::PartWanted { last, .. } => last.is_possible(),
                Body::PreVoteReply { .. }
                | Body::VoteReply { .. }
                | Body::AppendAccepted { .. }
                | Body::Confirm { .. }
                | Body::Confirmed { .. }
                | Body::ReadIndexRequest { .. }
                | Body::ReadIndexReply { .. } => true,
                // A leader's log ends with an entry of its own term.
                Body::TimeoutNow { last } => last.is_possible() && last.term == self.term,
            }
    }

    /// Whether this message can be of term 0: new nodes exchange pre-votes before the first election.
    fn is_before_any_term(&self) -> bool {
        matches!(self.body, Body::PreVoteRequest { .. } | Body::PreVoteReply { .. })
    }
}

/// Writes a line for a log, such as `term 7: vote granted`.
impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "term {}: {}", self.term, self.body)
    }
}

impl fmt::Display for Body {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let entry = |at: Position| fmt::from_fn(move |f| write!(f, "entry {} of term {}", at.index, at.term));
        let verdict = |granted: bool| if granted { "granted" } else { "denied" };
        match self {
            Body::PreVoteRequest { last } => write!(f, "asks for a pre-vote, its log ends with {}", entry(*last)),
            Body::PreVoteReply { granted } => write!(f, "pre-vote {}", verdict(*granted)),
            Body::VoteRequest { last, is_transfer: false } => {
                write!(f, "asks for a vote, its log ends with {}", entry(*last))
            }
            Body::VoteRequest { last, is_transfer: true } => {
                write!(f, "asks for a vote at the leader's request, its log ends with {}", entry(*last))
            }
            Body::VoteReply { granted } => write!(f, "vote {}", verdict(*granted)),
            Body::Append { previous, entries, commit } => {
                match (&entries[..], entries.last()) {
                    ([], _) | (_, None) => write!(f, "heartbeat")?,
                    ([only], _) => write!(f, "appends {}", entry(only.position()))?,
                    ([first, ..], Some(last)) => {
                        write!(f, "appends {} to {}", entry(first.position()), entry(last.position()))?
                    }
                }
                write!(f, " after {}, commit index {commit}", entry(*previous))
            }
            Body::AppendAccepted { matched } => write!(f, "accepted through entry {matched}"),
            Body::AppendRejected { previous, hint } => {
                write!(f, "rejected the append after entry {previous}, the logs may match at {}", entry(*hint))
            }
            Body::SnapshotPart(part) if part.bytes.is_empty() => {
                write!(f, "offers a snapshot through {}", entry(part.last))
            }
            Body::SnapshotPart(Part { last, offset, bytes, total, .. }) => {
                write!(
                    f,
                    "sends {} of the {total} bytes of a snapshot through {}, from byte {offset}",
                    bytes.len(),
                    entry(*last)
                )
            }
            Body::PartWanted { last, offset } => {
                write!(f, "wants a snapshot through {} from byte {offset}", entry(*last))
            }
            Body::Confirm { round } => write!(f, "asks to confirm its leadership (round {round})"),
            Body::Confirmed { round } => write!(f, "confirms the leadership (round {round})"),
            Body::ReadIndexRequest { question } => write!(f, "asks for a commit index (question {})", question.number),
            Body::ReadIndexReply { question, index } => {
                write!(f, "allows reads after entry {index} (question {})", question.number)
            }
            Body::TimeoutNow { .. } => write!(f, "stand for election now"),
        }
    }
}

/// Whether the entries follow `previous` without gaps, in terms that neither decrease nor exceed `highest`.
fn are_consecutive(previous: Position, entries: &[Entry], highest: Term) -> bool {
    let mut last = previous;
    for entry in entries {
        let next_in_order = last.index.0.checked_add(1) == Some(entry.index.0);
        if !next_in_order || entry.term < last.term || entry.term == Term::ZERO {
            return false;
        }
        last = entry.position();
    }
    last.term <= highest
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::entry::Payload;
    use crate::id::NodeId;
    use crate::members::Members;

    fn position(term: u64, index: u64) -> Position {
        Position { term: Term(term), index: Index(index) }
    }

    fn append(previous: Position, entries: &[(u64, u64)]) -> Body {
        let entry = |(term, index)| Entry { term: Term(term), index: Index(index), payload: Payload::Noop };
        let entries = entries.iter().copied().map(entry).collect();
        Body::Append { previous, entries, commit: Index::ZERO }
    }

    fn part(last: Position, total: u64, offset: u64, bytes: &[u8]) -> Body {
        let members = Members::new(vec![NodeId(1)], Vec::new()).expect("one voter").into();
        Body::SnapshotPart(Part { last, members, total, offset, bytes: bytes.into() })
    }

    #[test]
    fn only_messages_of_a_correct_node_are_well_formed() {
        let table = [
            ("heartbeat", 3, append(position(2, 5), &[]), true),
            ("entries in order", 3, append(position(2, 5), &[(2, 6), (3, 7)]), true),
            ("first entry", 3, append(Position::ZERO, &[(1, 1)]), true),
            ("gap after previous", 3, append(position(2, 5), &[(3, 7)]), false),
            ("gap between entries", 3, append(position(2, 5), &[(3, 6), (3, 8)]), false),
            ("term decreases", 3, append(position(2, 5), &[(3, 6), (2, 7)]), false),
            ("term below previous", 3, append(position(2, 5), &[(1, 6)]), false),
            ("entry of term 0", 3, append(Position::ZERO, &[(0, 1)]), false),
            ("entry above the term", 3, append(position(2, 5), &[(4, 6)]), false),
            ("previous above the term", 3, append(position(4, 5), &[]), false),
            ("impossible previous", 3, append(position(1, 0), &[]), false),
            ("index overflow", 3, append(position(1, u64::MAX), &[(1, 0)]), false),
            ("vote request", 3, Body::VoteRequest { last: position(2, 5), is_transfer: false }, true),
            (
                "candidate's log of its own term",
                3,
                Body::VoteRequest { last: position(3, 5), is_transfer: false },
                false,
            ),
            (
                "pre-vote of a candidate with entries of its term",
                3,
                Body::PreVoteRequest { last: position(3, 5) },
                true,
            ),
            ("pre-vote with a log above the term", 3, Body::PreVoteRequest { last: position(4, 5) }, false),
            ("offer of a snapshot", 3, part(position(2, 5), 9, 0, &[]), true),
            ("last part", 3, part(position(2, 5), 9, 7, &[1, 2]), true),
            ("part beyond the end", 3, part(position(2, 5), 9, 8, &[1, 2]), false),
            ("snapshot above the term", 3, part(position(4, 5), 9, 0, &[]), false),
            ("snapshot without entries", 3, part(Position::ZERO, 9, 0, &[]), false),
            ("snapshot without a next index", 3, part(position(2, u64::MAX), 9, 0, &[]), false),
            ("request for an election", 3, Body::TimeoutNow { last: position(3, 5) }, true),
            ("leader's log of an earlier term", 3, Body::TimeoutNow { last: position(2, 5) }, false),
            ("pre-vote before the first term", 0, Body::PreVoteRequest { last: Position::ZERO }, true),
            ("term 0", 0, Body::VoteReply { granted: true }, false),
            ("term out of range", u64::MAX, Body::VoteReply { granted: false }, false),
        ];
        for (situation, term, body, expected) in table {
            let message = Message { term: Term(term), body };
            assert_eq!(message.is_well_formed(), expected, "{situation}");
        }
    }
}
