//! The requests of a client to a script.
//!
//! A request takes two events, and no time. The first one takes the step, because a boot or a death must not begin between two effects.
//! The second one delivers the answer, and so follows all that the step has scheduled for the same moment, such as a reset.

use super::{Due, Input, Shell, Slot, State};
use crate::engine::process::Signal;
use crate::engine::process::script::ScriptRequest;
use crate::judge::survival::Service;

impl State {
    pub(super) fn accept_request(&mut self, slot: Slot, request: ScriptRequest) {
        let earlier = self.hosts[slot].script_request.replace(request);
        assert!(earlier.is_none(), "a request waits for the answer to the last one");
        self.schedule_after(0, Due::Request(slot as u16));
    }
}

impl dyn Shell {
    pub(super) fn serve_request(&mut self, slot: Slot) {
        // The request ends with its process.
        let Some(request) = self.hosts[slot].script_request.take() else { return };
        let incarnation = self.hosts[slot].state.incarnation;
        let answer = match request {
            ScriptRequest::HasReached(label) => self.poll_label(slot, label),
            ScriptRequest::Take { step, place } => match self.take_script_step(&step) {
                Ok(()) => true,
                Err(reason) => return self.fail_by_mistake(&place, &reason),
            },
        };
        if self.hosts[slot].state.incarnation == incarnation {
            self.hosts[slot].state.script_answer = Some(answer);
            self.schedule_after(0, Due::Answer(slot as u16));
        }
    }

    /// A paused client gets its answer when it resumes.
    pub(super) fn deliver_answer(&mut self, slot: Slot) {
        let host = &self.hosts[slot];
        if host.service == Service::Up && host.state.script_answer.is_some() {
            self.call(slot, Input::Signal(Signal::Task));
        }
    }
}
