//! The numbers of the protocol.

use std::fmt;

/// The identifier of a node.
///
/// This is not `squall::NodeId`, which names a process of a simulation. An adapter converts between the two.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(pub u64);

/// The period of at most one leader. Epoch 0 is the time before the first one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Epoch(pub u64);

/// The identifier of a transaction. The default comes before all transactions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Zxid {
    /// The epoch of the leader that proposed it.
    pub epoch: Epoch,
    /// Its number in that epoch, from 1.
    pub counter: u64,
}

/// The end of a node's history. The highest position of a quorum contains all committed transactions (l.1.2).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Position {
    /// The epoch of the last leader that synchronized the node. It is compared first.
    pub current: Epoch,
    /// The last transaction.
    pub last: Zxid,
}

/// The identifier of a write. Each instance of [`Zab`](crate::Zab) counts its writes anew.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WriteId(pub(crate) u64);

impl WriteId {
    /// Returns the id as a plain number, for the host's own tables and logs.
    #[must_use]
    pub const fn get(self) -> u64 {
        self.0
    }
}

impl Zxid {
    /// Returns the identifier of the next transaction, in `epoch`.
    pub(crate) fn next(self, epoch: Epoch) -> Zxid {
        Zxid { epoch, counter: if self.epoch == epoch { self.counter + 1 } else { 1 } }
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

impl fmt::Display for Epoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Writes `epoch.counter`.
impl fmt::Display for Zxid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.epoch, self.counter)
    }
}
