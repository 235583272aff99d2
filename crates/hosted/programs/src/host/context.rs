//! What the scenario and the judges give to the hosted programs of a run.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use campaign::{RunRequest, ServerError};
use sim::sharing::SharedFile;
use sim::{Annex, Caveats, Checks, NodeId, Shared, Time};

use super::blueprint::ProcessBlueprint;
use super::experiment::Experiment;
use super::listener::OutputListener;
use super::points::Recording;
use super::real_files::RealFileWatch;
use super::states::HostStates;
use super::transport::SnapshotRequests;
use crate::checks::malformed::MalformedRecords;
use crate::run_state::{RunState, StateSlot};
use crate::vocabulary::Vocabulary;

/// This crate's part of the [context](sim::RunContext) of a run. Each boot hands the fields to the modules that need them.
#[derive(Clone, Default)]
pub struct HostContext {
    pub(crate) blueprint: Option<Arc<ProcessBlueprint>>,
    /// Each scenario with executables has one.
    pub(crate) real_files: Option<Arc<RealFileWatch>>,
    pub listener: Option<Arc<OutputListener>>,
    pub snapshot_requests: Option<Arc<SnapshotRequests>>,
    pub recording: Recording,
    pub experiment: Option<Arc<Experiment>>,
    /// The programs of these nodes restart, each at a time of the run, and keep their disks. A plan has no faults after the heal, so
    /// this is how a control run tells whether a server is stuck.
    pub restarts: BTreeMap<NodeId, Time>,
    /// The run ends at this incident, which further runs have proved.
    pub incident: Option<Arc<ServerError>>,
    pub states: HostStates,
    /// The part of the judge whose supervisor runs a project's tests.
    pub annex: Annex,
}

impl HostContext {
    pub fn of(shared: &Shared) -> &HostContext {
        static EMPTY: LazyLock<HostContext> = LazyLock::new(HostContext::default);
        RunRequest::of(shared).annex.get().unwrap_or(&EMPTY)
    }

    pub fn edit(shared: &mut Shared) -> &mut HostContext {
        RunRequest::edit(shared).annex.edit()
    }
}

/// Gives each attempt at a run its own state, and empties the errors and the transcript. A scenario that runs without a campaign gets a
/// log of errors.
#[derive(Clone)]
pub(crate) struct FreshContext {
    pub(crate) can_have_init: bool,
    pub(crate) has_linked_clients: bool,
    pub(crate) malformed_records: RunState<MalformedRecords>,
}

impl Checks<Vocabulary> for FreshContext {
    fn share_state(&self, shared: &mut Shared) {
        RunRequest::edit(shared).errors.get_or_insert_default().take();
        let HostContext { recording, states, .. } = HostContext::edit(shared);
        recording.transcript.iter().for_each(|transcript| _ = transcript.take());
        states.connections = StateSlot::fresh(true);
        states.calls = StateSlot::fresh(true);
        states.containers = StateSlot::fresh(true);
        states.vanished_clients = StateSlot::fresh(true);
        states.first_starts = StateSlot::fresh(self.can_have_init);
        states.client_connections = StateSlot::fresh(self.has_linked_clients);
        states.malformed_records = self.malformed_records.share();
    }

    fn add_caveats(&self, caveats: &mut Caveats) {
        caveats.malformed_record = self.malformed_records.lock().first_refusal();
    }
}

/// Whether a client waits on a connection that a fault has killed silently.
pub(crate) fn is_stranded(client: NodeId, shared: &Shared) -> bool {
    HostContext::of(shared).states.client_connections.is_stranded(client)
}

/// Returns the changed files of the volumes that a node mounts.
pub(crate) fn exported_files(shared: &Shared, id: NodeId, at_boot: bool) -> Vec<SharedFile> {
    HostContext::of(shared).states.volumes.lock().map(|volumes| volumes.exported_files(id, at_boot)).unwrap_or_default()
}
