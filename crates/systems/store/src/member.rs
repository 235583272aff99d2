//! The members of a cluster.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::id::DiskId;

/// A node of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Member {
    /// Its zone and addresses.
    pub profile: Profile,
    /// Its journal. That of a founder is unknown until the directory hears from it.
    pub disk: Option<DiskId>,
    /// Its state.
    pub state: MemberState,
}

/// A node's description of itself. The store passes the addresses on without reading them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Profile {
    /// The nodes of one zone can fail together.
    pub zone: String,
    /// The address for other nodes.
    pub peer_address: String,
    /// The address for clients.
    pub client_address: String,
}

/// The state of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MemberState {
    /// It is on the ring, and gets replicas.
    Active,
    /// It is off the ring until the directory hears from it again.
    Silent,
    /// It is off the ring for good.
    Removed,
}

impl Profile {
    /// Returns a profile without addresses.
    #[must_use]
    pub fn in_zone(zone: impl Into<String>) -> Self {
        Self { zone: zone.into(), ..Self::default() }
    }
}

impl fmt::Display for MemberState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Active => "active",
            Self::Silent => "silent",
            Self::Removed => "removed",
        })
    }
}
