//! Our diagnosis of a server that has not recovered.

use sim::{NodeId, Time};

/// The node that keeps a system from recovering, and the reason.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Shortfall {
    /// The node. If one keeps exiting and others wait for it, this is the first.
    pub node: NodeId,
    /// What the node lacks.
    pub reason: Lack,
    /// The time at which the node has last exited by itself, unless it has stayed up since.
    pub last_exit: Option<Time>,
}

/// What a server lacks. The numbers enter the keys of failures in reports.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lack {
    /// The server has not shown its sign of readiness.
    Readiness = 1,
    /// The server does not listen on a port on which it has served.
    Port = 2,
    /// The server or its worker ends again and again.
    Uptime = 3,
    /// A thread of the server is in a spin loop.
    Progress = 4,
}
