//! The state that all hosted programs of a run have in common.

use std::any::Any;
use std::sync::Arc;

use sim::{Annex, NodeId};

use super::calls::CallGraph;
use super::containers::ContainerStates;
use super::conversations::ConnectionTable;
use super::errors::FinalIncident;
use super::first_start::NodePhases;
use super::shared::SharedVolumes;
use super::stranded::ClientConnections;
use super::vanished::VanishedClients;
use crate::checks::activity::RunActivity;
use crate::checks::malformed::MalformedRecords;
use crate::run_state::{RunState, StateSlot};

/// What outlives the boots of one run. Clones share it.
#[derive(Clone, Default)]
pub struct HostStates {
    pub(super) connections: StateSlot<ConnectionTable>,
    pub(super) calls: StateSlot<CallGraph>,
    pub(super) containers: StateSlot<ContainerStates>,
    pub(super) first_starts: StateSlot<NodePhases>,
    pub(super) client_connections: StateSlot<ClientConnections>,
    pub vanished_clients: StateSlot<VanishedClients>,

    // A check owns each of the following states.
    pub activity: StateSlot<RunActivity>,
    pub volumes: StateSlot<SharedVolumes>,
    pub(crate) malformed_records: StateSlot<MalformedRecords>,
    pub(crate) final_incident: StateSlot<FinalIncident>,
    /// Matches each line of a process against the known failures.
    pub(crate) on_line: Option<Arc<OnLine>>,
    /// The [progress](Self::progress) of the run, in the terms of the builder of the scenario.
    progress: Annex,
}

type OnLine = dyn Fn(NodeId, &str) + Send + Sync;

impl HostStates {
    pub fn share_progress<T: Any + Send>(&mut self, progress: &RunState<T>) {
        self.progress = Annex::new(progress.share());
    }

    /// Returns what the supervisors and the checks of the scenario know about the progress of the run. A scenario has one type for that.
    pub fn progress<T: Any>(&self) -> Option<&StateSlot<T>> {
        self.progress.get()
    }
}
