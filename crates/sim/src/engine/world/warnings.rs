//! The parts of a test that a run has ignored.

use super::State;
use crate::case::parts::{FaultKind, ItemOutcome};
use crate::case::spec::FaultClass;
use crate::engine::context::Explicit;
use crate::judge::caveats::Caveats;
use crate::vocabulary::NodeId;

impl State {
    #[cold]
    pub(super) fn note_unknown_receiver(&mut self, id: NodeId) {
        self.unknown_receiver.get_or_insert(id);
    }

    /// Adds the caveats of the processes, and the warnings of the engine.
    pub(crate) fn add_own_caveats(&self, caveats: &mut Caveats) {
        let context = &self.cluster.context;
        self.hosts.iter().filter_map(|host| host.state.caveats.clone()).for_each(|own| caveats.merge(*own));
        self.warn_of_items(caveats);
        // Any other client that hangs has failed the run.
        if self.finish_by().is_some_and(|time| self.hung_clients(time).next().is_some()) {
            caveats.warn("a client never ended, because a fault had killed its connection silently; give it a timeout");
        }
        let Some(explicit) = context.explicit else { return };
        if let Some(id) = self.unknown_receiver {
            caveats.warn(format!(
                "a message went to {id}, which its seed does not have; take ids from `io.nodes()` or `io.clients()`"
            ));
        }
        for (name, was_read) in context.configs.reads() {
            caveats.warn_if_unused(was_read, format!("`config` has no effect: no process read its `{name}`"));
        }
        for label in &context.shared.counted_labels {
            let has_occurred = self.observer.tally.facts.entries().iter().any(|(seen, _)| seen == label);
            caveats.warn_if_unused(has_occurred, format!("`Steady` counts `{label}`, but no fact had this label"));
        }
        self.warn_of_clients(explicit, caveats);
    }

    fn warn_of_items(&self, caveats: &mut Caveats) {
        for (index, (item, state)) in self.case.plan.items.iter().zip(&self.items).enumerate() {
            let Some(kind) = item.kind() else { continue };
            if self.is_arranged(index) {
                caveats.warn_if_unused(
                    matches!(state.outcome, ItemOutcome::Fired(_)),
                    format!("no `{kind}` of `arrange` was injected: its trigger did not come before the heal, or other faults were in its way"),
                );
            } else if self.is_of_script(index) && matches!(state.outcome, ItemOutcome::Withheld(_)) {
                caveats.warn(format!(
                    "a `{kind}` of the script had no effect: its target was down, or already had such a fault"
                ));
            }
        }
    }

    fn warn_of_clients(&self, explicit: Explicit, caveats: &mut Caveats) {
        let clients = || self.hosts[self.cluster.nodes.len()..].iter().map(|host| &host.state);
        if explicit.operations && !self.cluster.clients.is_empty() {
            let text = "`operations` has no effect: no client began one; an actor needs `add_callers` for that";
            caveats.warn_if_unused(clients().any(|client| client.load.has_begun()), text);
        }
        if explicit.finish_within && !self.cluster.clients.is_empty() {
            let text = "`finish_within` has no effect: the run does not wait for an actor; for a final read, call `io.set_finished(false)`, or use `add_callers` and `final_calls`";
            caveats.warn_if_unused(clients().any(|client| !client.actor.is_never_awaited), text);
        }
        let has_clock_faults = [FaultKind::ClockRate, FaultKind::WallJump].map(|kind| self.faults.class(kind))
            != [FaultClass::Excluded; 2];
        if has_clock_faults && !explicit.client_clocks && clients().any(|client| client.has_read_clock.is_set()) {
            caveats.warn("clients read a clock that no fault strikes; add `.client_clock_faults(true)`, or `false` if their clocks may be trusted");
        }
        let has_waited = self.observer.violation.is_none() && self.finish_by().is_some();
        // Without a script, such a call violates `recovery`. A script may have dropped its messages on purpose.
        if has_waited && self.cluster.is_scripted && clients().any(|client| client.actor.open_call.is_some()) {
            caveats.warn("a call never ended, so its caller made no further ones; let it retransmit or give up, or demand an end with `final_calls`");
        }
    }
}
