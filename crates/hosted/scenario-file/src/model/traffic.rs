//! The requests of HTTP that a scenario without clients gets.

use sim::NodeId;

/// The limit for the paths of a group or a service.
pub(crate) const PATHS_MAX: usize = 16;

pub(crate) struct DefaultTraffic {
    /// The poller has the last client's machine. A stored case without that machine has no traffic.
    pub(crate) machine: NodeId,
    /// At least one.
    pub(crate) sites: Vec<PublishedPort>,
}

/// A published port of one container.
pub(crate) struct PublishedPort {
    pub(crate) node: NodeId,
    pub(crate) port: u16,
    /// Each host and port at which Compose publishes it. At least one.
    pub(crate) addresses: Vec<(String, u16)>,
    /// At least one.
    pub(crate) paths: Vec<String>,
    /// The position of `paths`, if the file has that key.
    pub(crate) key: Option<String>,
    /// The path that its health check requests.
    pub(crate) health_path: Option<String>,
}

impl PublishedPort {
    /// Describes the page `/` on a port of a node that Compose has not published.
    pub(crate) fn plain(node: NodeId, port: u16) -> PublishedPort {
        let (addresses, paths) = (vec![("localhost".into(), port)], vec!["/".into()]);
        PublishedPort { node, port, addresses, paths, key: None, health_path: None }
    }
}
