//! The node that a client asks.

use std::fmt::Display;

use ring::Ring;

/// Spreads the keys over the nodes. Each node can serve reads, so they share this load. If one is down, only its keys go
/// elsewhere, and the ring divides them among all others.
#[derive(Debug)]
pub struct Router<A> {
    nodes: Vec<A>,
    ring: Ring,
}

impl<A: Copy + Display> Router<A> {
    /// Places the nodes on a ring.
    ///
    /// # Panics
    /// If there is no node, or one occurs twice.
    pub fn new(nodes: &[A]) -> Self {
        assert!(!nodes.is_empty(), "expected at least one node, received none");
        let ring = Ring::from_names(nodes.iter().map(A::to_string)).expect("the addresses differ");
        Router { nodes: nodes.to_vec(), ring }
    }

    /// Returns the owner of the key at first, and the next node on the ring after each timeout.
    pub fn node(&self, key: &str, timeout_count: usize) -> A {
        let name = self.ring.nodes_of(key).nth(timeout_count % self.nodes.len()).and_then(ring::NodeId::as_str);
        *self.nodes.iter().find(|node| name == Some(&node.to_string())).expect("the ring has only these nodes")
    }
}
