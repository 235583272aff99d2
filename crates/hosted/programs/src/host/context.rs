//! What the scenario and the judges give to the hosted programs of a run.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use campaign::{RunRequest, ServerError};
use sim::{Annex, Checks, NodeId, Shared, Time};

use super::blueprint::ProcessBlueprint;
use super::experiment::Experiment;
use super::listener::OutputListener;
use super::points::Recording;
use super::real_files::RealFileWatch;
use super::transport::SnapshotRequests;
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

/// Empties the errors and the transcript for each attempt at a run. A scenario that runs without a campaign gets a log of errors.
#[derive(Clone, Copy)]
pub(crate) struct LogReset;

impl Checks<Vocabulary> for LogReset {
    fn share_state(&self, shared: &mut Shared) {
        RunRequest::edit(shared).errors.get_or_insert_default().take();
        HostContext::of(shared).recording.transcript.iter().for_each(|transcript| _ = transcript.take());
    }
}
