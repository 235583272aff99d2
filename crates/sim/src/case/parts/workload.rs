//! The operations of the clients.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::vocabulary::{NodeId, Time};

/// The operations of the clients.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Workload {
    /// The clients with their operations.
    pub clients: Vec<ClientLoad>,
}

/// The operations of one client. Their content depends on the seed, the client and the ordinal.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClientLoad {
    /// The client.
    pub id: NodeId,
    /// The end of the ordinals: they start at 0 and stay below this number.
    pub operations: u32,
    /// The removed ordinals.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub omitted: Vec<u32>,
    /// The earliest start of some operations, by ordinal and by the client's clock. The client idles until then.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub starts_ns: BTreeMap<u32, Time>,
}

impl ClientLoad {
    /// Creates the load of a client with this number of operations.
    pub fn new(id: NodeId, operations: u32) -> ClientLoad {
        ClientLoad { id, operations, omitted: Vec::new(), starts_ns: BTreeMap::new() }
    }

    /// Returns the number of operations without the removed ones.
    pub fn count(&self) -> u32 {
        // An edited case can name an ordinal twice.
        let omitted: BTreeSet<u32> =
            self.omitted.iter().copied().filter(|ordinal| *ordinal < self.operations).collect();
        self.operations - omitted.len() as u32
    }
}
