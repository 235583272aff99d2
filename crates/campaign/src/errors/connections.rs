//! The connections that are open at the end of a run.

use sim::{NodeId, Time};

/// A TCP connection, as the program that has opened it sees it.
#[derive(Clone, Debug)]
pub struct OpenConnection {
    /// The other end.
    pub peer: NodeId,
    /// The port of that end.
    pub port: u16,
    /// The time of the last segment from there.
    pub heard: Time,
    /// The beginning of what the program has sent since it last got data.
    pub request: Option<String>,
}
