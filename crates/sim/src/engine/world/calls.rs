//! The calls of callers, and their checks.

use super::{Shell, Slot, State};
use crate::engine::observer::Step;
use crate::event::LiveEvent;
use crate::judge::calls::AnyCalls;
use crate::judge::check::Observed;
use crate::judge::property::Checks;

impl dyn Shell {
    /// Emits the invocation of a call, or its reply.
    pub(super) fn emit_call(&mut self, slot: Slot, event: &LiveEvent<'_, AnyCalls>) {
        let state = self.state_mut();
        state.observer.note(&state.hosts[slot].state, event);
        state.judge_calls(slot, event);
        self.look_for_progress();
    }
}

impl State {
    /// Shows an event to the checks of the callers.
    pub(super) fn judge_calls(&mut self, slot: Slot, event: &LiveEvent<'_, AnyCalls>) {
        let (Step { time, number, .. }, host) = (self.observer.step, &self.hosts[slot].state);
        let observed = Observed::new(time, number, host.id, host.incarnation, event);
        self.call_checks.iter_mut().for_each(|checks| checks.observe(&observed, &mut self.observer.findings));
        if !self.observer.findings.is_empty() {
            self.observer.fail_by_findings(host.id);
        }
    }

    /// Tells the callers of the heal. An idle one would otherwise never begin its final calls.
    pub(super) fn wake_callers(&mut self) {
        for slot in self.cluster.nodes.len()..self.hosts.len() {
            if self.hosts[slot].state.actor.is_caller {
                self.wake(slot);
            }
        }
    }
}
