//! What a run finds out about its case, and what later runs need from their start.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::is_default;

/// What a run has found out about its case. With it, the next run reaches the same end at the first attempt.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Learned {
    /// The loops of executables that must give way to other threads.
    #[serde(skip_serializing_if = "is_default")]
    pub spin_loops: BTreeSet<SpinLoop>,
    /// The hash of the part of its run that the case is about. No other part decides its verdict.
    #[serde(rename = "test_hash", skip_serializing_if = "is_default")]
    pub part: Option<u64>,
    /// Whether a run names that part only if it fails. Its absence then shows a fix.
    #[serde(rename = "unlisted_test", skip_serializing_if = "is_default")]
    pub is_part_unlisted: bool,
    /// The key of the incident at which the run ends.
    #[serde(rename = "incident_key", skip_serializing_if = "is_default")]
    pub incident: Option<u64>,
}

/// A loop without system calls.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SpinLoop {
    /// The identity of its file. Two versions of a server have one name.
    pub file_hash: u64,
    /// Its place for a reader, such as `redis-server+0x4f20`.
    pub address: String,
    /// Its offset in the file.
    pub offset: u32,
}

impl Learned {
    /// Adds what a later run has found out.
    pub fn extend(&mut self, later: &Learned) {
        self.spin_loops.extend(later.spin_loops.iter().cloned());
        self.part = later.part.or(self.part);
        self.incident = later.incident.or(self.incident);
    }

    /// Whether nothing has been found out.
    pub fn is_empty(&self) -> bool {
        is_default(self)
    }
}
