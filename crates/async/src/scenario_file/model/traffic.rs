//! The requests that a Compose file without clients gets by default.

use sim::NodeId;

pub(crate) struct Traffic {
    /// The poller has the last client's machine. A stored case without that machine has no traffic.
    pub(crate) machine: NodeId,
    /// At least one.
    pub(crate) sites: Vec<Site>,
}

/// A published port of one container.
pub(crate) struct Site {
    pub(crate) node: NodeId,
    pub(crate) port: u16,
    /// Each host and port at which Compose publishes it. At least one.
    pub(crate) addresses: Vec<(String, u16)>,
    /// The first group with the same image and command. Only a case without the recovery rules takes such containers for peers.
    pub(crate) program: usize,
    /// At least one.
    pub(crate) paths: Vec<String>,
    /// The position of `paths`, if the file has that key.
    pub(crate) key: Option<String>,
}
