//! The rules by which a crash keeps or loses what was not synced.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The states that a crash can leave on a disk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CrashModel {
    /// The states that ext4 can leave with its default options.
    Ext4,
    /// The states that POSIX allows. They include those of ext4.
    Posix,
}

impl CrashModel {
    /// Returns the model for a value of [`CRASH_MODEL`](crate::CRASH_MODEL). There is none for 0, and for an unknown value.
    pub const fn from_knob(value: u64) -> Option<CrashModel> {
        match value {
            1 => Some(CrashModel::Ext4),
            2 => Some(CrashModel::Posix),
            _ => None,
        }
    }

    /// Returns the value of [`CRASH_MODEL`](crate::CRASH_MODEL) that selects this model.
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
