//! Records when an application makes each of its requests, so that a campaign can miss one that has stopped.

use std::sync::Arc;

use campaign::{ErrorLog, RunRequest};
use fault_sweep::{DependencyRequest, RequestTimings};
use sim::{Io, RequestId};

use crate::record::{ProgramFact, Recorded};
use crate::vocabulary::Vocabulary;

/// The label of the fact that the awaited request has come again after the heal.
pub const RESUMED: &str = "sim.periodic_request";

/// The late requests from which a control run knows their pace.
const CONTROL_REQUESTS: u32 = 4;

pub(super) struct RequestRecorder {
    log: Arc<ErrorLog>,
    awaited: Option<RequestId>,
    late_min: u32,
}

impl RequestRecorder {
    pub(super) fn new(is_control: bool, io: &Io<'_, Vocabulary>) -> Option<RequestRecorder> {
        let late_min = if is_control { CONTROL_REQUESTS } else { 0 };
        Some(RequestRecorder {
            log: RunRequest::of(io.shared()).errors.clone()?,
            awaited: io.case().mode.awaited_request,
            late_min,
        })
    }

    pub(super) fn record(&mut self, request: &DependencyRequest<'_>, io: &mut Io<'_, Vocabulary>) {
        let id = RequestId::new(io.id(), request.object);
        let late = RequestTimings::of(&mut self.log.lock()).add(id, request, io.run_time());
        if self.awaited.take_if(|awaited| *awaited == id && io.is_healed() && late >= self.late_min).is_some() {
            io.fact(ProgramFact::new(RESUMED, 0, Recorded::of_text(format!("makes its {} again", request.words))));
        }
    }
}
