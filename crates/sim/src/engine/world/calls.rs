//! The calls of callers, and their checks.

use std::any::TypeId;
use std::sync::Arc;

use super::{Shell, Slot, State};
use crate::engine::observer::Step;
use crate::engine::process::ChosenCall;
use crate::event::LiveEvent;
use crate::judge::calls::AnyCalls;
use crate::judge::check::Observed;
use crate::judge::property::Checks;
use crate::vocabulary::NodeId;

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
        self.call_checks.iter_mut().for_each(|checks| checks.observe(&observed, &mut self.observer.broken));
        if !self.observer.broken.is_empty() {
            self.observer.fail_by_properties(host.id);
        }
    }

    /// Makes a script's call the next one of a caller of this type.
    pub(crate) fn choose_call(&mut self, id: NodeId, caller: TypeId, call: Arc<ChosenCall>) -> Result<(), String> {
        self.refuse_unknown([id])?;
        let slot = self.slot(id).expect("the caller is known");
        let host = &mut self.hosts[slot];
        if host.is_gone() || host.state.actor.caller != Some(caller) {
            return Err("expected a running client that `add_callers` has added with this type".into());
        }
        host.state.actor.chosen_calls.push_back(call);
        self.wake(slot);
        Ok(())
    }

    /// Whether a script's call waits for nothing but the next step of its caller.
    pub(crate) fn is_about_to_call(&self, id: NodeId) -> bool {
        let slot = self.slot(id).expect("the caller is known");
        let actor = &self.hosts[slot].state.actor;
        self.is_working(slot) && actor.open_call.is_none() && !actor.chosen_calls.is_empty()
    }

    /// Tells the callers of the heal. An idle one would otherwise never begin its final calls.
    pub(super) fn wake_callers(&mut self) {
        for slot in self.cluster.nodes.len()..self.hosts.len() {
            if self.hosts[slot].state.actor.caller.is_some() {
                self.wake(slot);
            }
        }
    }
}
