//! A stop that kills only one child of a process, as the OOM killer does.
//!
//! Few services promise to survive that: a shell does not start its helper again. They promise to keep their data, and to work after a
//! restart. So the process gets time to react, and is then restarted, as an operator would do it.

use super::{Due, Input, Shell, Slot};
use crate::engine::process::Signal;
use crate::event::SignalEvent;
use crate::judge::survival::Service;

/// The least time until the restart. Many items last for milliseconds, and the reaction to the kill is what they test.
const REACTION_NS: u64 = 10_000_000_000;

impl dyn Shell {
    pub(super) fn kill_child(&mut self, slot: Slot, item: usize) {
        if self.hosts[slot].service != Service::Up || !self.hosts[slot].state.has_children {
            return;
        }

        self.hosts[slot].has_lost_child = true;
        let restart = Due::RestartParent(slot as u16, self.hosts[slot].state.incarnation);
        if let Some(lasts_ns) = self.case.plan.items[item].lasts_ns {
            self.schedule_after(lasts_ns.max(REACTION_NS), restart);
        }
        self.emit_signal(slot, SignalEvent::KillChild);
        self.call(slot, Input::Signal(Signal::KillChild));
    }

    /// Restarts a process that has lost a child, unless it has ended since, or is about to.
    pub(super) fn restart_parent(&mut self, slot: Slot, incarnation: u32) {
        let host = &self.hosts[slot];
        if host.has_lost_child && host.state.incarnation == incarnation && host.termination.is_none() {
            self.kill(slot, SignalEvent::KillParent);
            self.restart(slot);
        }
    }

    /// Restarts all such processes now, for a period without faults.
    pub(super) fn restart_parents(&mut self) {
        (0..self.hosts.len()).for_each(|slot| self.restart_parent(slot, self.hosts[slot].state.incarnation));
    }

    /// Kills all such processes before the heal, which restarts those of its core.
    pub(super) fn kill_parents(&mut self) {
        for slot in 0..self.hosts.len() {
            if self.hosts[slot].has_lost_child {
                self.kill(slot, SignalEvent::KillParent);
            }
        }
    }
}
