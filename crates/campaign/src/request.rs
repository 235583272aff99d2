//! What a campaign asks of the judges and the hosted programs of a run.

use std::sync::{Arc, LazyLock};

use sim::{Annex, Shared};

use crate::errors::{ErrorLog, IncidentRules};
use crate::last_lines::LastLines;
use crate::memo::Memo;
use crate::real_inputs::ReadFiles;
use crate::visit::Visit;

/// A campaign's part of the [context](sim::RunContext) of a run.
#[derive(Clone, Default)]
pub struct RunRequest {
    /// The incidents that fail the scenario, and those that it knows.
    pub incident_rules: Option<Arc<IncidentRules>>,
    /// Receives the errors of the servers, and the verdicts of the judges.
    pub errors: Option<Arc<ErrorLog>>,
    /// Receives the real files that the run reads.
    pub read_files: Option<Arc<ReadFiles>>,
    /// Receives the end of the output of a first run.
    pub last_lines: Option<Arc<LastLines>>,
    /// The earlier runs from which this one may resume.
    pub memo: Option<Memo>,
    /// The command for the node that a halt visits.
    pub visit: Option<Arc<Visit>>,
    /// Whether the trace has decoded messages. Other traces keep the bytes, because users have snapshots of them.
    pub is_for_report: bool,
    /// Whether the run ends at the result of its case's [part](crate::parts), even if that has failed.
    pub ends_at_result: bool,
    /// The part of the crate that runs the processes.
    pub annex: Annex,
}

impl RunRequest {
    /// Returns the request of a run.
    pub fn of(shared: &Shared) -> &RunRequest {
        static EMPTY: LazyLock<RunRequest> = LazyLock::new(RunRequest::default);
        shared.annex.get().unwrap_or(&EMPTY)
    }

    /// Returns the request of a run for a change.
    pub fn edit(shared: &mut Shared) -> &mut RunRequest {
        shared.annex.edit()
    }
}
