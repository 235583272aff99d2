//! What a service of a Compose file has beyond the keys of a group.

use os::message::Runtime;

use crate::scenario_file::supervise::volumes::Volume;

pub(crate) struct Service {
    pub(crate) life: Life,
    /// The groups that must have started before it. They need not be ready.
    pub(crate) started: Vec<String>,
    /// Whether its stdin stays open.
    pub(crate) has_input: bool,
    pub(crate) runtime: Runtime,
    pub(crate) volumes: Vec<Volume>,
}

/// What it means if the program exits with 0, without a fault.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Life {
    /// It is a failure, unless the program may restart.
    Server,
    /// It has done its work, and stays down.
    MayComplete,
    /// The same, and the run waits for that.
    MustComplete,
    /// The same, and others wait for that.
    OneShot,
}
