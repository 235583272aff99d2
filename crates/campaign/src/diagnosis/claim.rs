//! What the harness itself says of a failure, as values.

use std::time::Duration;

use sim::{EngineClaim, NodeId, Time};

/// The statement of a failure that no checker has worded.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Claim {
    OfEngine(EngineClaim),
    /// A server has not recovered within this time of the heal.
    NotRecovered(Shortfall, Duration),
}

/// The server that keeps a system from recovering, and the reason.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Shortfall {
    /// The server to blame. If one server keeps exiting and others wait for it, this is the one that exits.
    pub failed: UnrecoveredNode,
    /// One of the servers that wait for the failed one.
    pub waiting: Option<UnrecoveredNode>,
    /// What the failed server lacks.
    pub gap: RecoveryGap,
    /// The time at which the failed server last exited by itself, unless it has stayed up since.
    pub last_exit: Option<Time>,
}

/// A server that has not recovered.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UnrecoveredNode {
    /// The server.
    pub node: NodeId,
    /// Its state at the deadline.
    pub condition: NodeCondition,
}

/// The state of a server that has not recovered. Each text is a verb phrase or a name from its supervisor.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the variants explain their fields")]
pub enum NodeCondition {
    /// The server has never started.
    NotBooted,
    /// The server is not ready, for this reason.
    NotReady(String),
    /// The server has served on these `ports`, and does not now. It may have opened a wrong port.
    ClosedPorts { ports: String, wrong_port: Option<String> },
    /// The server ends again and again, most recently with this `ending`.
    CrashLoop { ending: String, wrong_port: Option<String> },
    /// A thread of the server is in a spin loop at this place of the code.
    SpinLoop(String),
}

/// What a server lacks to count as recovered. Unlike its [`NodeCondition`], this is the same at each moment of a crash loop.
///
/// The numbers enter the keys of failures in reports.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RecoveryGap {
    /// The server has not shown its sign of readiness.
    Readiness = 1,
    /// The server does not listen on a port on which it has served.
    Port = 2,
    /// The server or its worker ends again and again.
    Uptime = 3,
    /// A thread of the server is in a spin loop.
    Progress = 4,
}
