//! Prints the states of the nodes for a report or a page.

use super::{Shell, Slot};

impl dyn Shell {
    /// Logs the state of a node after a call, unless it has told its status.
    #[cold]
    pub(super) fn describe(&self, slot: Slot) {
        let (host, context) = (&self.hosts[slot], &self.cluster.context);
        if let Some(log) = &context.state_log
            && let Some(describer) = context.describer
            && let Some(state) = self.node(slot).filter(|_| host.status.is_none() && !host.state.is_machine)
        {
            log.add(host.state.id, self.observer.step.number, state, describer);
        }
    }
}
