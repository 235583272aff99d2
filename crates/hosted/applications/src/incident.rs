//! What the incidents of all judges have in common.

use campaign::{IncidentKind, ServerError};
use sim::{NodeId, Time};

use crate::Application;

const HASH_BITS: u32 = 24;

/// The highest 8 of the 32 bits of a key. So a judge can tell from a case whether that waits for one of its own incidents.
#[derive(Clone, Copy)]
pub(crate) enum KeyMark {
    Suite = 0x5e,
    Operation = 0x5f,
    Race = 0x60,
    /// An error of overlapping requests with intact data. It must not keep the case of a fixed race alive.
    Conflict = 0x61,
}

impl KeyMark {
    pub(crate) fn key(self, hash: u64) -> u64 {
        (self as u64) << HASH_BITS | hash >> (u64::BITS - HASH_BITS)
    }

    pub(crate) fn is_in(self, key: u64) -> bool {
        key >> HASH_BITS == self as u64
    }
}

impl Application {
    /// Returns an incident that quotes no line. `sentence` lacks its subject, and users' patterns match it.
    pub(crate) fn incident(
        &self,
        kind: IncidentKind,
        key: u64,
        node: NodeId,
        time: Time,
        sentence: String,
    ) -> ServerError {
        ServerError { incident: Some(kind), ..ServerError::new(key, node, self.layout.host_name(node), time, sentence) }
    }
}
