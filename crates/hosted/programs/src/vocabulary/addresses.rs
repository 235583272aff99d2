//! The addresses of a run's processes.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;

use sim::NodeId;

use super::packet::{address_of, process_at};

/// The processes whose addresses do not follow from their ids.
#[derive(Clone, Default)]
pub struct AddressOverrides(pub Arc<BTreeMap<NodeId, Ipv4Addr>>);

impl AddressOverrides {
    /// Returns the address of a machine.
    pub fn of(&self, id: NodeId) -> Ipv4Addr {
        self.0.get(&id).copied().unwrap_or_else(|| address_of(id))
    }

    /// Returns the process with an address, if there can be one.
    pub(crate) fn owner(&self, address: Ipv4Addr) -> Option<NodeId> {
        let fixed = self.0.iter().find_map(|(id, own)| (*own == address).then_some(*id));
        fixed.or_else(|| process_at(address).filter(|id| !self.0.contains_key(id)))
    }
}
