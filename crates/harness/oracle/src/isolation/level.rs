//! The levels of isolation.

use std::fmt;

/// A promise about concurrent transactions.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Level {
    /// A read sees only committed transactions and its own, and the writes of two transactions do not interleave.
    ReadCommitted,
    /// All reads of a transaction see one snapshot, and of two concurrent writers of a key at most one commits.
    SnapshotIsolation,
    /// The transactions seem to run one after another, in any order. So a read may be arbitrarily old.
    Serializable,
    /// This order also respects real time: a transaction comes after all that ended before it began.
    StrictSerializable,
}

impl Level {
    /// All levels. None comes before a weaker one.
    pub const ALL: &[Level] =
        &[Level::ReadCommitted, Level::SnapshotIsolation, Level::Serializable, Level::StrictSerializable];

    /// The name, such as `read committed`.
    pub fn name(self) -> &'static str {
        match self {
            Level::ReadCommitted => "read committed",
            Level::SnapshotIsolation => "snapshot isolation",
            Level::Serializable => "serializable",
            Level::StrictSerializable => "strict serializable",
        }
    }

    /// Whether all reads of a transaction see the same state.
    pub(super) fn has_snapshots(self) -> bool {
        self != Level::ReadCommitted
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
