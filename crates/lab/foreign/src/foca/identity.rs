//! The identity of a member. The crate leaves its type to the user.

use foca::Identity;
use oracle::membership;
use serde::{Deserialize, Serialize};
use sim::NodeId;

/// A node, with a generation. It wins over all earlier generations of the node.
///
/// The upper half of a generation counts starts, and the lower half counts renewals. So each start wins over all
/// renewals before it, and renewals need no write to disk. Generation 0 is only an address: it can receive messages,
/// but is never renewed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
pub struct Name {
    node: u16,
    generation: u64,
}

impl Name {
    /// Returns the name of the node in this start, counted from 1.
    pub fn of_start(node: NodeId, start: u32) -> Name {
        Name::new(node, u64::from(start) << 32)
    }

    /// Returns the name with this generation.
    pub fn new(node: NodeId, generation: u64) -> Name {
        Name { node: node.number(), generation }
    }

    /// Returns the address of the node, regardless of its current name.
    pub fn address(node: NodeId) -> Name {
        Name::new(node, 0)
    }

    /// Returns the node.
    pub fn node(self) -> NodeId {
        NodeId::node(self.node)
    }

    /// Returns the name in the form used by facts.
    pub fn in_facts(self) -> membership::Identity {
        membership::Identity { node: self.node(), generation: self.generation }
    }
}

impl Identity for Name {
    type Addr = u16;

    fn renew(&self) -> Option<Name> {
        (self.generation > 0).then(|| Name { node: self.node, generation: self.generation + 1 })
    }

    fn addr(&self) -> u16 {
        self.node
    }

    fn win_addr_conflict(&self, adversary: &Name) -> bool {
        self.generation > adversary.generation
    }
}
