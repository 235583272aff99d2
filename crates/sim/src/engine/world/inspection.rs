//! Shows the states of the nodes to the closures of a scenario.

use std::any::Any;
use std::time::Duration;

use super::{Phase, Shell, Slot};
use crate::engine::closures::Running;
use crate::judge::check::Witness;
use crate::judge::property::BrokenProperty;
use crate::vocabulary::Time;

impl dyn Shell {
    /// Judges the states after a call to this process.
    #[cold]
    pub(super) fn inspect(&mut self, slot: Slot) {
        let (id, now) = (self.id(slot), self.now());
        if id.is_client() {
            return;
        }
        self.hosts[slot].called_at = now;
        // The nodes boot one after the other, and a sum over the first ones means nothing.
        if now == Time::ZERO && !self.have_booted() {
            return;
        }
        let (mut inspection, mut found) = (self.inspection.take(), Vec::new());
        inspection.iter_mut().for_each(|inspection| inspection.check(&self.running(), &mut found));
        self.inspection = inspection;
        self.observer.broken.append(&mut found);
        self.observer.fail_by_properties(id);
        self.inspect_progress();
    }

    /// Judges the states of the healed nodes, and ends the run if they have made all progress.
    pub(super) fn inspect_progress(&mut self) {
        let healed_at = match self.phase {
            Phase::Liveness(healed_at) => healed_at,
            // Clients or a script can keep the run going.
            Phase::Over if self.inspection.as_ref().is_some_and(|it| it.demands_stability()) => self.cluster.heal_at,
            Phase::Safety | Phase::Healing | Phase::Over => return,
        };
        if let Some(mut inspection) = self.inspection.take() {
            let since_heal = self.now() - healed_at;
            let has_ceased = inspection.follow(self.healed().as_deref(), since_heal);
            self.inspection = Some(inspection);
            if has_ceased {
                let mut found = Vec::new();
                self.find_overdue_closures(since_heal, &mut found);
                found.retain(|finding| !self.observer.ignores(finding.property));
                found.pop().into_iter().for_each(|finding| self.fail_by_progress(finding));
            }
        }
        self.look_for_progress();
    }

    /// Whether a closure holds, and must still show that it stays so.
    pub(super) fn is_watching(&self) -> bool {
        self.inspection.as_ref().is_some_and(|inspection| inspection.is_watching())
    }

    /// Adds the closures whose bound has passed.
    pub(super) fn find_overdue_closures(&self, since_heal: Duration, found: &mut Vec<BrokenProperty>) {
        self.inspection.iter().for_each(|inspection| inspection.overdue(self.healed().as_deref(), since_heal, found));
    }

    pub(crate) fn running(&self) -> Vec<Running<'_>> {
        let running = |slot: Slot| -> Option<Running<'_>> {
            let host = &self.hosts[slot];
            let state: &dyn Any = self.node(slot).filter(|_| !host.state.is_machine)?;
            let last_step =
                Witness { node: host.state.id, event: host.state.last_step, time: host.called_at, subject: 0 };
            Some(Running { last_step, state })
        };
        (0..self.cluster.nodes.len()).filter_map(running).collect()
    }

    /// Returns the nodes that the heal has repaired, if all of them run.
    fn healed(&self) -> Option<Vec<Running<'_>>> {
        let (core, mut nodes) = (self.core()?, self.running());
        nodes.retain(|node| core.contains(&node.last_step.node));
        (nodes.len() == core.len()).then_some(nodes)
    }
}
