//! The size of a case.

use serde::{Deserialize, Serialize};

use sim::{Case, ClientLoad, Time};

/// A reader can follow this many faults.
pub(super) const READABLE_FAULTS: u32 = 3;

/// The size of a failing case.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Size {
    /// The number of plan items, plus the number of fault kinds of the network.
    pub faults: u32,
    /// The number of nodes.
    pub nodes: u32,
    /// The number of operations of all clients.
    pub operations: u32,
    /// The virtual time of the failure.
    pub virtual_ns: u64,
}

impl Size {
    /// Returns the size of a case that failed at `time`.
    pub fn of(case: &Case, time: Time) -> Size {
        let network_kinds = case.network.kinds().count();
        Size {
            faults: (case.plan.items.len() + network_kinds) as u32,
            nodes: case.nodes.len() as u32,
            operations: case.workload.clients.iter().map(ClientLoad::count).sum(),
            virtual_ns: time.as_nanos(),
        }
    }

    /// Whether it has fewer faults or nodes, a quarter fewer operations, or half the time.
    pub(super) fn is_far_below(&self, other: &Size) -> bool {
        self.faults < other.faults
            || self.nodes < other.nodes
            || u64::from(self.operations) * 4 < u64::from(other.operations) * 3
            || self.virtual_ns < other.virtual_ns / 2
    }
}
