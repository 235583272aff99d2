//! Durable state: the records on disk, and the state rebuilt from them.

use crate::history::{History, Transaction};
use crate::id::{Epoch, Zxid};

/// The two epochs of a node. One is not enough, because a node promises before it gets the new history (ZOOKEEPER-335).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Epochs {
    /// The node refuses all earlier epochs.
    pub accepted: Epoch,
    /// The epoch of the last leader whose history the node has adopted.
    pub current: Epoch,
}

/// A change to durable state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Record {
    /// Replaces the epochs.
    Epochs(Epochs),
    /// Removes all transactions after this one.
    Truncate(Zxid),
    /// Appends a transaction.
    Append(Transaction),
    /// Replaces the whole state, after a new snapshot. Once this record is durable, the host may remove all earlier ones.
    Snapshot(Recovered),
}

/// The durable state of a node. A new node has the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Recovered {
    /// The epochs.
    pub epochs: Epochs,
    /// The history. The state machine continues from its snapshot.
    pub history: History,
}

impl Recovered {
    /// Applies the next record of a journal. If the host has removed old records, it begins with a [`Record::Snapshot`].
    pub fn replay(&mut self, record: Record) {
        match record {
            Record::Epochs(epochs) => self.epochs = epochs,
            Record::Truncate(after) => self.history.truncate(after),
            Record::Append(transaction) => self.history.transactions.push(transaction),
            Record::Snapshot(state) => *self = state,
        }
    }
}
