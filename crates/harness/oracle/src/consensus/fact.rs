//! The facts of a replicated log.

use std::fmt;

use sim::{Fact, NodeId, Observed, Protocol};

use super::voters::Voters;

/// A protocol with a replicated log.
pub trait Replicated: Protocol {
    /// Returns the fact as a fact of the log, if it is one.
    fn log_fact(fact: &Self::Fact) -> Option<&LogFact>;

    /// Returns the log entry promised by a client's reply, or `None` if the reply promises nothing.
    fn acknowledged(reply: &Self::Reply) -> Option<Acknowledged>;

    /// Returns the section of the log in a client's reply, or `None` if it has none. Protocols without reads need not
    /// implement this.
    fn read(_: &Self::Reply) -> Option<&Read> {
        None
    }
}

/// The promise of a reply: the log contains an entry with this payload for good.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Acknowledged {
    /// The index of the entry, counted from 1.
    pub index: u64,
    /// The [`content_hash`](sim::content_hash) of its payload.
    pub payload: u64,
}

/// The result of a read: a section of the log as applied by one node. It may be out of date.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Read {
    /// The node that answered.
    pub server: NodeId,
    /// The last index of its log, according to the node.
    pub through: u64,
    /// The index of the first payload, counted from 1.
    pub first: u64,
    /// The [`content_hash`](sim::content_hash) of each payload.
    pub payloads: Vec<u64>,
}

/// A log entry.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Entry {
    /// The index, counted from 1.
    pub index: u64,
    /// The term of the leader that created the entry. Always 0 if the protocol's entries have no term.
    pub term: u64,
    /// The [`content_hash`](sim::content_hash) of the payload.
    pub payload: u64,
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Position { index: self.index, term: self.term }.fmt(f)
    }
}

/// The index and term of an entry.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Position {
    pub(crate) index: u64,
    pub(crate) term: u64,
}

/// Writes `entry 5 of term 2`, or `entry 5` without a term. All explanations use this form.
impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.term {
            0 => write!(f, "entry {}", self.index),
            term => write!(f, "entry {} of term {term}", self.index),
        }
    }
}

/// A change of one node's state.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum LogFact {
    /// At a boot: the node read this entry from its disk.
    Recovered(Entry),
    /// At a boot, after all entries: the node continues with this term and vote.
    Restarted {
        /// The term on disk.
        term: u64,
        /// The vote in that term.
        voted_for: Option<NodeId>,
    },
    /// The node entered a term, in memory.
    Entered {
        /// The term.
        term: u64,
    },
    /// The node chose its vote, in memory.
    Cast {
        /// The term.
        term: u64,
        /// The candidate. It may be the voter itself.
        candidate: NodeId,
    },
    /// Others may now rely on the node's term: a message with this term may leave.
    Shown {
        /// The term.
        term: u64,
    },
    /// Others may now rely on the node's vote.
    Voted {
        /// The term.
        term: u64,
        /// The candidate. It may be the voter itself.
        candidate: NodeId,
    },
    /// The node granted a pre-vote.
    PreVoted {
        /// The term for which the candidate may stand.
        term: u64,
        /// The candidate.
        candidate: NodeId,
    },
    /// The leader asked another node to stand for election.
    Nominated {
        /// The term for which the candidate may stand.
        term: u64,
        /// The candidate.
        candidate: NodeId,
    },
    /// The node became leader.
    Elected {
        /// The term.
        term: u64,
    },
    /// The node is no longer leader.
    Deposed {
        /// The term of its leadership.
        term: u64,
    },
    /// The entry with this index and term sets the voters. A leader reports this before it appends the entry. Index 0
    /// stands for the voters at the beginning; without this fact, all nodes are voters.
    Configured {
        /// The index.
        index: u64,
        /// The term.
        term: u64,
        /// The voters.
        voters: Voters,
    },
    /// The node decides by these voters. This is a claim. Report it at a boot, and whenever the voters should change.
    Adopted {
        /// The voters.
        voters: Voters,
        /// The last applied index, if the protocol adopts voters when it applies their entry. `None` if it adopts them
        /// when it appends the entry.
        applied: Option<u64>,
    },
    /// The leader holds a lease at this moment, by its own clock.
    Leased {
        /// The term of its leadership.
        term: u64,
    },
    /// The node added an entry to the end of its log in memory.
    Appended(Entry),
    /// The node removed the last entries from its log in memory.
    Truncated {
        /// The first removed index.
        from: u64,
    },
    /// The log on disk got an entry at its end.
    Durable(Entry),
    /// The log on disk lost its last entries.
    DurablyTruncated {
        /// The first removed index.
        from: u64,
    },
    /// The state machine applied an entry.
    Applied(Entry),
    /// The state machine carried out an operation of a client, or repeated its result.
    Executed {
        /// The [number](sim::OperationId::number) of the operation.
        operation: u64,
    },
    /// The node set its commit index. This is a claim.
    Committed {
        /// The last index considered committed.
        index: u64,
    },
    /// A leader updated its state about a follower. This is a claim: it considers the follower's log durable and equal
    /// to its own, up to the match index.
    Matched {
        /// The leader's term.
        term: u64,
        /// The follower.
        follower: NodeId,
        /// The match index, or 0 if no entry is known to match.
        matched: u64,
        /// The next index: the first one of the next append.
        next: u64,
    },
    /// The node used more of a declared limit than before.
    Used {
        /// The limit.
        limit: Limit,
        /// The use.
        amount: u64,
        /// The declared maximum.
        max: u64,
    },
    /// The node received a client's proposal, to be added to the log once.
    Proposed {
        /// The [`content_hash`](sim::content_hash) of the payload.
        payload: u64,
    },
    /// The node received a read of the state machine, to be answered without a log entry.
    ReadAsked {
        /// The number of the read on this node, since its start.
        read: u64,
    },
    /// The node confirms its leader, so that the leader may allow reads.
    Confirmed {
        /// The node's term.
        term: u64,
        /// The leader.
        leader: NodeId,
    },
    /// The node answers the read from its state machine.
    ReadServed {
        /// The number of the read.
        read: u64,
    },
    /// The log in memory starts with a snapshot, in place of all entries through an index.
    Snapshotted {
        /// The last index covered by the snapshot.
        index: u64,
        /// The [`prefix`](super::prefix) of the applied payloads, according to the snapshot.
        prefix: u64,
    },
    /// The node has a new snapshot, its own or that of a leader. Report it after the commit index.
    Compacted {
        /// The last index covered by the snapshot.
        snapshot: u64,
        /// The last index removed from the front of the log.
        removed: u64,
        /// The last index of the log, according to the node.
        last: u64,
    },
    /// One kind of work that the node has not finished, or `None` if it is at rest.
    Unfinished(Option<Work>),
    /// Paxos: the node has accepted a proposal, on disk. The index is its slot, and the term is its ballot.
    Accepted(Entry),
}

/// Work that ends in a healthy cluster without clients.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Work {
    /// A change of the voters: a joint state, or a learner that waits for its promotion.
    Change,
    /// A transfer of the leadership.
    Transfer,
    /// Reads that are neither allowed nor refused.
    Reads,
    /// Entries that are uncommitted, in flight, or on their way to the disk.
    Entries,
}

impl fmt::Display for Work {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Work::Change => "a change of the voters",
            Work::Transfer => "a transfer of its leadership",
            Work::Reads => "its reads",
            Work::Entries => "the replication of its entries",
        })
    }
}

/// A limit that a system declares in its configuration, or that follows from its protocol.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Limit {
    /// The entries in one message.
    EntriesPerAppend,
    /// The entries that a leader has sent to one follower without an acknowledgement.
    EntriesInFlight,
    /// The bytes of these entries.
    BytesInFlight,
    /// The heartbeats that a leader has sent since a quorum of its voters last responded. CheckQuorum bounds them.
    HeartbeatsWithoutQuorum,
    /// The requests of its leader that a node has handled without a response.
    UnansweredRequests,
    /// The followers that have acknowledged all that their leader has sent, and get nothing although it has their next entry.
    IdleFollowers,
}

impl Limit {
    /// Returns a use of it in words, such as `3 entries in one append`.
    pub(crate) fn counted(self, amount: u64) -> String {
        let (one, many, rest) = match self {
            Limit::EntriesPerAppend => ("entry", "entries", "in one append"),
            Limit::EntriesInFlight => ("entry", "entries", "in flight to one follower"),
            Limit::BytesInFlight => ("byte", "bytes", "in flight to one follower"),
            Limit::HeartbeatsWithoutQuorum => {
                ("heartbeat", "heartbeats", "in a row without responses from a quorum of its voters")
            }
            Limit::UnansweredRequests => ("request", "requests", "of its leader left without a response"),
            Limit::IdleFollowers => {
                ("follower", "followers", "left waiting for its next entry, with nothing in flight")
            }
        };
        format!("{amount} {} {rest}", if amount == 1 { one } else { many })
    }
}

/// Marks the subject of a fact as an index, not a term.
const ENTRY: u64 = 1 << 63;

/// Marks the subject of a fact as a proposal.
const PROPOSAL: u64 = 1 << 62;

/// Marks the subject of a fact as a read.
const READ: u64 = 1 << 61;

impl Fact for LogFact {
    #[inline]
    fn label(&self) -> &'static str {
        match self {
            LogFact::Recovered(_) => "recovered",
            LogFact::Restarted { .. } => "restarted",
            LogFact::Entered { .. } => "term_entered",
            LogFact::Cast { .. } => "vote_cast",
            LogFact::Shown { .. } => "term_shown",
            LogFact::Voted { .. } => "voted",
            LogFact::PreVoted { .. } => "pre_voted",
            LogFact::Nominated { .. } => "nominated",
            LogFact::Elected { .. } => "elected",
            LogFact::Deposed { .. } => "deposed",
            LogFact::Configured { .. } => "configured",
            LogFact::Appended(_) => "appended",
            LogFact::Truncated { .. } => "truncated",
            LogFact::Durable(_) => "durable",
            LogFact::DurablyTruncated { .. } => "durably_truncated",
            LogFact::Applied(_) => "applied",
            LogFact::Executed { .. } => "executed",
            LogFact::Committed { .. } => "committed",
            LogFact::Matched { .. } => "matched",
            LogFact::Used { .. } => "limit_used",
            LogFact::Proposed { .. } => "proposed",
            LogFact::ReadAsked { .. } => "read_asked",
            LogFact::Confirmed { .. } => "confirmed",
            LogFact::ReadServed { .. } => "read_served",
            LogFact::Snapshotted { .. } => "snapshotted",
            LogFact::Adopted { .. } => "adopted",
            LogFact::Leased { .. } => "leased",
            LogFact::Compacted { .. } => "compacted",
            LogFact::Unfinished(Some(_)) => "busy",
            LogFact::Unfinished(None) => "at_rest",
            LogFact::Accepted(_) => "accepted",
        }
    }

    /// Returns the term or the index. Marker bits keep terms, indices and proposals apart.
    #[inline]
    fn subject(&self) -> u64 {
        match *self {
            LogFact::Restarted { term, .. }
            | LogFact::Entered { term }
            | LogFact::Cast { term, .. }
            | LogFact::Shown { term }
            | LogFact::Voted { term, .. }
            | LogFact::PreVoted { term, .. }
            | LogFact::Nominated { term, .. }
            | LogFact::Elected { term }
            | LogFact::Leased { term }
            | LogFact::Confirmed { term, .. }
            | LogFact::Deposed { term } => term,
            LogFact::Adopted { .. } | LogFact::Unfinished(_) => 0,
            LogFact::Truncated { from } | LogFact::DurablyTruncated { from } => ENTRY | from,
            LogFact::Committed { index }
            | LogFact::Configured { index, .. }
            | LogFact::Matched { matched: index, .. }
            | LogFact::Compacted { snapshot: index, .. }
            | LogFact::Snapshotted { index, .. } => subject(index),
            LogFact::Used { amount, .. } => amount,
            LogFact::Executed { operation } => operation,
            LogFact::ReadAsked { read } | LogFact::ReadServed { read } => READ | read,
            // A proposal has no index yet.
            LogFact::Proposed { payload } => PROPOSAL | payload >> 2,
            LogFact::Recovered(entry)
            | LogFact::Appended(entry)
            | LogFact::Durable(entry)
            | LogFact::Accepted(entry)
            | LogFact::Applied(entry) => entry.subject(),
        }
    }
}

/// Adds 4 digits of the payload's hash, because two entries may have the same index and term.
impl fmt::Debug for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self} ({:04x})", self.payload >> 48)
    }
}

/// Writes the text for a trace, with 4 digits of each payload's hash.
impl fmt::Debug for Read {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Read { server, through, first, payloads } = self;
        write!(f, "{server}, with a log through entry {through}, returned")?;
        if payloads.is_empty() {
            return write!(f, " nothing");
        }
        write!(f, " from entry {first} on")?;
        payloads.iter().try_for_each(|payload| write!(f, " ({:04x})", payload >> 48))
    }
}

/// Writes the text for a trace, such as `voted for n2 in term 7`.
impl fmt::Debug for LogFact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LogFact::Recovered(entry) => write!(f, "recovered {entry:?}"),
            LogFact::Restarted { term, voted_for: None } => write!(f, "starts in term {term} without a vote"),
            LogFact::Restarted { term, voted_for: Some(vote) } => {
                write!(f, "starts in term {term} with a vote for {vote}")
            }
            LogFact::Entered { term } => write!(f, "entered term {term}"),
            LogFact::Cast { term, candidate } => write!(f, "cast its vote for {candidate} in term {term}"),
            LogFact::Shown { term } => write!(f, "may announce term {term}"),
            LogFact::Voted { term, candidate } => write!(f, "voted for {candidate} in term {term}"),
            LogFact::PreVoted { term, candidate } => write!(f, "granted {candidate} a pre-vote for term {term}"),
            LogFact::Nominated { term, candidate } => write!(f, "asked {candidate} to stand for term {term}"),
            LogFact::Elected { term } => write!(f, "elected in term {term}"),
            LogFact::Deposed { term } => write!(f, "deposed in term {term}"),
            LogFact::Configured { index: 0, voters, .. } => write!(f, "begins with the voters {voters:?}"),
            LogFact::Configured { index, voters, .. } => write!(f, "sets the voters to {voters:?} in entry {index}"),
            LogFact::Appended(entry) => write!(f, "appended {entry:?}"),
            LogFact::Truncated { from } => write!(f, "truncated its log before entry {from}"),
            LogFact::Durable(entry) => write!(f, "has {entry:?} on disk"),
            LogFact::DurablyTruncated { from } => write!(f, "truncated its log on disk before entry {from}"),
            LogFact::Accepted(entry) => write!(f, "accepted {entry:?} on disk"),
            LogFact::Applied(entry) => write!(f, "applied {entry:?}"),
            LogFact::Executed { .. } => write!(f, "carried out an operation"),
            LogFact::Committed { index } => write!(f, "set its commit index to {index}"),
            LogFact::Matched { term, follower, matched, next } => {
                write!(f, "set match index {matched} and next index {next} for {follower} in term {term}")
            }
            LogFact::Used { limit, amount, max } => write!(f, "has {}, at most {max} allowed", limit.counted(*amount)),
            LogFact::Proposed { payload } => write!(f, "received proposal ({:04x})", payload >> 48),
            LogFact::ReadAsked { read } => write!(f, "received read {read}"),
            LogFact::Confirmed { term, leader } => write!(f, "confirms {leader} as the leader of term {term}"),
            LogFact::ReadServed { read } => write!(f, "answers read {read} from its state machine"),
            LogFact::Adopted { voters, .. } => write!(f, "decides by the voters {voters:?}"),
            LogFact::Leased { term } => write!(f, "holds a lease of term {term}"),
            LogFact::Compacted { snapshot, removed, last } => {
                write!(f, "keeps a snapshot through entry {snapshot}, and the entries after {removed} through {last}")
            }
            LogFact::Unfinished(Some(work)) => write!(f, "has not finished {work}"),
            LogFact::Unfinished(None) => write!(f, "is at rest"),
            LogFact::Snapshotted { index, prefix } => {
                write!(f, "has a snapshot ({:04x}) through entry {index}", prefix >> 48)
            }
        }
    }
}

impl Entry {
    /// The subject of facts about this entry's index.
    pub(crate) fn subject(&self) -> u64 {
        subject(self.index)
    }
}

/// The subject of facts about an index.
pub(crate) fn subject(index: u64) -> u64 {
    ENTRY | index
}

/// The log fact in an observation, if it contains one.
#[inline(always)]
pub(crate) fn log_fact<'a, P: Replicated>(observed: &Observed<'a, P>) -> Option<&'a LogFact> {
    observed.fact().and_then(P::log_fact)
}
