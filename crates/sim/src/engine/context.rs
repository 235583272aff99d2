//! What a run gets beside its case. None of it is a part of the digest.

use std::any::TypeId;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use super::closures::NodeProperty;
use super::configs::Configs;
use super::disk::Kind;
use super::halt::Halt;
use super::learning::LoopRequest;
use super::point_log::PointLog;
use super::probe::Probe;
use super::state_log::{Describer, StateLog};
use crate::case::model::Wording;
use crate::judge::calls::CallChecks;
use crate::judge::shared::Shared;
use crate::vocabulary::NodeId;

/// The inputs of a run that no case can store. The scenario sets the first fields, and the caller of one run the fields from `probe` on.
#[derive(Clone, Default)]
pub struct RunContext {
    /// The values behind [`Io::config`](crate::Io::config).
    pub configs: Configs,
    /// For each type of [`Either`](crate::protocol::Either), the lowest number of a client of its added kind.
    pub first_clients: Vec<(TypeId, u16)>,
    /// The number of answers that each caller seeks after the heal.
    pub final_calls: u32,
    /// The properties of the callers. Each world works on a copy.
    pub call_checks: Arc<CallChecks>,
    /// The closures over the running nodes.
    pub node_properties: Arc<AssertUnwindSafe<Vec<NodeProperty>>>,
    /// With this, each client must end or keep getting responses, unless the function excuses it.
    pub awaited_clients: Option<fn(NodeId, &Shared) -> bool>,
    /// Only a run with this warns of settings without effect.
    pub explicit: Option<Explicit>,
    /// Prints the state of a node.
    pub describer: Option<Describer>,
    /// The names of the hosts.
    pub wording: Arc<Wording>,
    /// Adds the shared files of a process to the export of its disk.
    pub shared_files: Option<SharedFiles>,

    /// Lets another thread sample and abandon the run.
    pub probe: Option<Arc<Probe>>,
    /// Receives the points of the run.
    pub point_log: Option<Arc<PointLog>>,
    /// Receives the states of the nodes.
    pub state_log: Option<Arc<StateLog>>,
    /// Ends the run at a moment.
    pub halt: Option<Halt>,
    /// Whether the trace gets each record at once, and not after the [last attempt](crate::repeat_with_loop).
    ///
    /// An attempt usually repeats the records of the one before, and then the trace is the same. Otherwise it begins again with the first event.
    pub is_live: bool,
    /// What checks and processes share.
    pub shared: Shared,
    /// Receives the loop with which the run [starts again](crate::repeat_with_loop). The engine sets it for each run.
    pub loop_request: LoopRequest,
}

/// The settings that a test has made explicitly.
#[derive(Clone, Copy, Default)]
pub struct Explicit {
    /// The number of operations.
    pub operations: bool,
    /// The time for clients after the heal.
    pub finish_within: bool,
    /// Whether the clocks of clients can be wrong.
    pub client_clocks: bool,
}

/// The flag asks for the files that the last boot has found.
type SharedFiles = fn(&Shared, NodeId, bool) -> Vec<SharedFile>;

/// A file, a folder or a link.
pub struct SharedFile {
    /// Its absolute path.
    pub path: String,
    /// Its kind.
    pub kind: Kind,
    /// The content of a regular file.
    pub bytes: Vec<u8>,
}
