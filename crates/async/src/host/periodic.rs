//! Records when an application makes each of its requests, so that a campaign can miss one that has stopped.

use std::sync::Arc;

use campaign::internal::{ErrorLog, Request, RequestId};
use sim::Io;
use sim::internal::knobs::PERIODIC_REQUEST;

use super::transport::is_healed;
use crate::record::{ProgramFact, Recorded};
use crate::vocabulary::Vocabulary;

/// The label of the fact that the awaited request has come again after the heal.
pub(crate) const RESUMED: &str = "sim.periodic_request";

/// A constant that lets a run wait for its whole time, because it counts the requests.
pub(crate) struct WholeWait;

pub(super) struct Recorder {
    log: Arc<ErrorLog>,
    awaited: Option<RequestId>,
}

impl Recorder {
    pub(super) fn new(io: &Io<'_, Vocabulary>) -> Option<Recorder> {
        let awaited = io.find_knob(PERIODIC_REQUEST).filter(|_| io.context().get::<WholeWait>().is_none());
        Some(Recorder { log: io.context().get()?, awaited: awaited.map(RequestId) })
    }

    pub(super) fn record(&mut self, request: &Request<'_>, io: &mut Io<'_, Vocabulary>) {
        let id = RequestId::new(io.id(), request.object);
        self.log.lock().rhythms.add(id, request, io.run_time());
        if self.awaited.take_if(|awaited| *awaited == id && is_healed(io)).is_some() {
            io.fact(ProgramFact::new(RESUMED, 0, Recorded::of_text(format!("makes its {} again", request.words))));
        }
    }
}
