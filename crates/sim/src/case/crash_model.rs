//! The rules by which a crash keeps or loses what was not synced.

use std::fmt;

/// The knob that selects the [`CrashModel`]. A case of any scenario may have it.
///
/// Without it, or at 0, changes of names survive in order, a sync of any folder syncs all names, and a sync of a file does not
/// sync its name.
pub const CRASH_MODEL: &str = "sim.crash_model";

/// The knob that turns the writeback clock on, if it is 1: names are durable after 5 s without a sync, and data after 35 s. Any case
/// may have it. [`CrashModel::Posix`] ignores it.
pub const WRITEBACK: &str = "sim.writeback";

/// The states that a crash can leave on a disk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum CrashModel {
    /// The states that ext4 can leave with its default options.
    Ext4,
    /// The states that POSIX allows. They include those of ext4.
    Posix,
}

impl CrashModel {
    /// Returns the model for a value of [`CRASH_MODEL`]. There is none for 0, and for an unknown value.
    pub const fn from_knob(value: u64) -> Option<CrashModel> {
        match value {
            1 => Some(CrashModel::Ext4),
            2 => Some(CrashModel::Posix),
            _ => None,
        }
    }

    /// Returns the value of [`CRASH_MODEL`] that selects this model.
    pub const fn to_knob(self) -> u64 {
        match self {
            CrashModel::Ext4 => 1,
            CrashModel::Posix => 2,
        }
    }
}

impl fmt::Display for CrashModel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            CrashModel::Ext4 => "ext4",
            CrashModel::Posix => "POSIX",
        })
    }
}
