//! The numbers of the protocol. Each has its own type, so that they cannot be confused.

use std::fmt;
use std::num::NonZeroU64;

/// The identifier of a server. It never changes, and no other server ever reuses it.
///
/// This is not `squall::NodeId`, which names a process of a simulation. An adapter converts between the two. `ring::NodeId` is a third
/// type, which places a node on a ring.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct NodeId(pub u64);

/// A term, Raft's logical clock (Raft §5.1). Term 0 is the time before the first election. No entry has term 0, and
/// only pre-vote messages can.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Term(pub u64);

impl Term {
    /// The term before the first election.
    pub const ZERO: Self = Self(0);

    /// The highest term accepted from a peer or from disk. The bound keeps arithmetic on terms from overflowing, even
    /// with corrupt input. A cluster with one election per nanosecond would reach it after 292 years.
    pub const HIGHEST: Self = Self(u64::MAX >> 1);

    pub(crate) fn next(self) -> Self {
        Self(self.0.checked_add(1).expect("invariant: terms stay far below u64::MAX"))
    }
}

/// The index of an entry in the log. The first entry has index 1; index 0 is the position before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Index(pub u64);

impl Index {
    /// The index before the first entry.
    pub const ZERO: Self = Self(0);

    pub(crate) fn next(self) -> Self {
        Self(self.0.checked_add(1).expect("invariant: a log index stays below u64::MAX"))
    }

    pub(crate) fn previous(self) -> Self {
        Self(self.0.checked_sub(1).expect("invariant: nothing comes before index 0"))
    }
}

/// The term and the index of an entry, often of the last one in a log.
///
/// The order is Raft's "at least as up-to-date" (Raft §5.4.1): the later term wins, and among equal terms the longer
/// log. Comparing component by component would be wrong. Take logs that end at (term 2, index 1) and (term 1, index 2):
/// neither would be as up-to-date as the other, and neither node could ever be elected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Position {
    /// The entry's term. It is the first field, so it is compared first.
    pub term: Term,
    /// The entry's index.
    pub index: Index,
}

impl Position {
    /// The position before the first entry.
    pub const ZERO: Self = Self { term: Term::ZERO, index: Index::ZERO };

    /// Whether a log can have this position: index 0 has term 0, and no other index does.
    pub(crate) fn is_possible(self) -> bool {
        (self.index == Index::ZERO) == (self.term == Term::ZERO)
    }
}

/// The identifier of one write. Later writes have greater ids, and an instance of [`Raft`](crate::Raft) never reuses
/// one. A new instance starts counting again, so the host must not pass it a completion meant for the previous
/// instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
// Without the id 0, an optional id needs no tag, and each effect is a word shorter.
pub struct WriteId(NonZeroU64);

impl WriteId {
    pub(crate) const FIRST: Self = Self(NonZeroU64::MIN);

    pub(crate) fn next(self) -> Self {
        Self(self.0.checked_add(1).expect("invariant: fewer than 2^64 writes"))
    }

    /// Returns the id as a plain number, for the host's own tables and logs.
    #[must_use]
    pub const fn get(self) -> u64 {
        self.0.get()
    }
}

/// The host's identifier for a proposal or another request. The core only copies it into the reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Display for Index {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Display for WriteId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "w{}", self.0)
    }
}

impl fmt::Display for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "r{}", self.0)
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.term, self.index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn position(term: u64, index: u64) -> Position {
        Position { term: Term(term), index: Index(index) }
    }

    #[test]
    fn a_later_term_is_more_up_to_date_than_a_longer_log() {
        assert!(position(2, 1) > position(1, 2));
        assert!(position(2, 3) > position(2, 2));
        assert!(position(1, 1) > Position::ZERO);
    }

    #[test]
    fn only_index_zero_has_term_zero() {
        let table = [(0, 0, true), (1, 1, true), (0, 1, false), (1, 0, false)];
        for (term, index, possible) in table {
            assert_eq!(position(term, index).is_possible(), possible, "{term}/{index}");
        }
    }
}
