//! Faults that the kernel of a hosted program carries out: the faults of TCP connections, of SQLite and of new files, and the holding of background work.

use super::points::Message;
use super::{Due, Input, Shell, Slot, State};
use crate::case::model::{Action, Aim};
use crate::case::parts::Fault;
use crate::engine::process::{Interference, Signal};
use crate::judge::survival::Service;

impl State {
    /// Whether the processes are hosted programs, which have TCP connections in place of sessions.
    pub(super) fn has_connections(&self) -> bool {
        self.faults.plans.is_some()
    }

    /// Whether an item is such a fault.
    pub(super) fn is_interference(&self, action: &Action) -> bool {
        matches!(action, Action::Hold(_) | Action::FailTransaction(_) | Action::FailCreation(_))
            || (action.fault() == Some(Fault::SessionReset) && self.has_connections())
    }

    /// Lets an item reach these processes. That takes an event of its own, because the item may strike between two effects. A reset
    /// reaches both ends before the next message does.
    pub(super) fn begin_interference(&mut self, item: usize, slots: &[Slot]) {
        self.items[item].spares_process = true;
        slots.iter().for_each(|slot| self.schedule_after(0, Due::Interfere(*slot as u16, item as u32)));
    }
}

impl dyn Shell {
    pub(super) fn interfere(&mut self, slot: Slot, index: usize) {
        let (item, state) = (&self.case.plan.items[index], &self.items[index]);
        let lasts_ns = self.clamp_hold(item.lasts_ns.unwrap_or(u64::MAX));
        let interference = match item.action {
            Action::Hold(ref work) => Interference::Hold { work: work.clone(), lasts_ns },
            Action::FailTransaction(fault) => Interference::FailTransaction { fault, lasts_ns },
            Action::FailCreation(ref name) => Interference::FailCreation { name: name.clone(), lasts_ns },
            // A sender that vanishes gets the reset below.
            Action::FailDependency(fault)
                if let Message { receiver, connection, place, .. } =
                    state.message.expect("it has struck a message")
                    && (slot == receiver || !fault.is_vanishing()) =>
            {
                Interference::FailDependency { fault, connection, place: (slot == receiver).then_some(place) }
            }
            _ => {
                let peer = self.targets(index, state.subject).into_iter().find(|end| *end != slot);
                let connection = state.message.filter(|_| item.aim() == Aim::Subject).map(|it| it.connection);
                Interference::Reset { peer: self.id(peer.expect("a reset has two ends")), connection }
            }
        };
        if self.hosts[slot].service == Service::Up {
            self.hosts[slot].state.interference = Some(interference);
            self.call(slot, Input::Signal(Signal::Task));
        }
    }
}
