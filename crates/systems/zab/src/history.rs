//! The transactions of a node, and the difference to another history.

use std::sync::Arc;

use crate::id::Zxid;

/// A command with its place in the order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Transaction {
    /// The identifier.
    pub zxid: Zxid,
    /// The command, opaque to this crate.
    pub command: Arc<[u8]>,
}

/// The state machine after some delivered transactions.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Snapshot {
    /// The last included transaction.
    pub last: Zxid,
    /// The state, opaque to this crate.
    pub state: Arc<[u8]>,
}

/// The accepted transactions of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct History {
    /// The latest snapshot.
    pub snapshot: Option<Snapshot>,
    /// All later transactions, in order.
    pub transactions: Vec<Transaction>,
}

/// The part of a history that another node lacks.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Diff {
    /// The state before the transactions.
    pub start: Start,
    /// The rest of the history.
    pub transactions: Arc<[Transaction]>,
}

/// The beginning of a [`Diff`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Start {
    /// Both histories have this transaction. The receiver removes its later ones. This is ZooKeeper's DIFF or TRUNC.
    After(Zxid),
    /// The receiver's history ends before this snapshot. This is ZooKeeper's SNAP.
    Snapshot(Snapshot),
}

impl History {
    /// Returns the last transaction of the snapshot.
    pub(crate) fn compacted(&self) -> Zxid {
        self.snapshot.as_ref().map_or(Zxid::default(), |snapshot| snapshot.last)
    }

    pub(crate) fn last(&self) -> Zxid {
        self.transactions.last().map_or(self.compacted(), |transaction| transaction.zxid)
    }

    pub(crate) fn after(&self, zxid: Zxid) -> &[Transaction] {
        &self.transactions[self.count_through(zxid)..]
    }

    pub(crate) fn truncate(&mut self, after: Zxid) {
        self.transactions.truncate(self.count_through(after));
    }

    /// Returns the difference to an older history that ends with `theirs`.
    ///
    /// The other node has all our transactions up to `theirs`. It got `theirs` in an established epoch, and every later leader starts
    /// from the initial history of that epoch.
    pub(crate) fn diff(&self, theirs: Zxid) -> Diff {
        let (common, rest) = self.transactions.split_at(self.count_through(theirs));
        let start = match &self.snapshot {
            Some(snapshot) if snapshot.last > theirs => Start::Snapshot(snapshot.clone()),
            _ => Start::After(common.last().map_or(self.compacted(), |transaction| transaction.zxid)),
        };
        Diff { start, transactions: rest.into() }
    }

    fn count_through(&self, zxid: Zxid) -> usize {
        self.transactions.partition_point(|transaction| transaction.zxid <= zxid)
    }
}
