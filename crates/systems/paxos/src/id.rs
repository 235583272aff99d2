//! The numbers of the protocol.

use std::fmt;

/// The identifier of a node.
///
/// This is not `squall::NodeId`, which names a process of a simulation. An adapter converts between the two.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(pub u64);

/// A proposal number (§2.2). Each ballot belongs to one node. Ballot 0 is the time before the first promise.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Ballot(pub u64);

/// An instance of consensus (§3): a place in the log. The first slot is 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Slot(pub u64);

/// The identifier of a write. Each instance of [`Paxos`](crate::Paxos) counts its writes anew.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WriteId(pub(crate) u64);

impl WriteId {
    /// Returns the id as a plain number, for the host's own tables and logs.
    #[must_use]
    pub const fn get(self) -> u64 {
        self.0
    }
}

impl Slot {
    pub(crate) fn next(self) -> Slot {
        self.plus(1)
    }

    pub(crate) fn plus(self, count: usize) -> Slot {
        Slot(self.0.saturating_add(count as u64))
    }

    /// Returns the slots after this one, through `last`.
    pub(crate) fn through(self, last: Slot) -> impl Iterator<Item = Slot> {
        (self.0..last.0).map(|before| Slot(before + 1))
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Display for Slot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
