//! Periods without faults. A test asks for one to check a recovery in mid-run.

use std::sync::Arc;

use super::{Due, Phase, Shell, State};
use crate::vocabulary::{Chance, Time};

impl State {
    pub(super) fn is_quiet(&self) -> bool {
        self.cluster.quiet_until.is_some()
    }

    pub(super) fn end_quiet(&mut self) {
        if self.cluster.quiet_until == Some(self.now()) {
            Arc::make_mut(&mut self.cluster).quiet_until = None;
            self.resume_chances();
        }
    }

    /// Turns on the faults by chance, unless the warm-up, a quiet period or the heal rules them out.
    pub(super) fn resume_chances(&mut self) {
        if self.phase == Phase::Safety && self.cluster.origin.is_some() && !self.is_quiet() {
            self.network.disturb(&self.case.network);
            self.disk_chances.delay = Chance::from_ppm(self.case.disks.delay_ppm);
        }
    }
}

impl dyn Shell {
    /// Ends each fault before its time. Overlapping periods merge.
    pub(super) fn begin_quiet(&mut self, millis: u32) {
        self.quiet_until(self.now().plus_nanos(u64::from(millis) * 1_000_000), |_, _| false);
    }

    /// Ends the faults before a heal that waits for graceful stops. Those that the heal would leave in force stay: a cluster that
    /// cannot recover without its third node would otherwise pass.
    pub(super) fn end_faults(&mut self) {
        let mut healed = self.choose_core();
        healed.extend(&self.cluster.clients);
        self.quiet_until(self.cluster.heal_at.plus_nanos(1), |state, index| {
            state.case.plan.items[index].outlasts_heal
                || state.items[index].struck.iter().all(|(slot, _)| !healed.contains(&state.id(*slot)))
        });
    }

    fn quiet_until(&mut self, end: Time, stays: impl Fn(&State, usize) -> bool) {
        if self.phase != Phase::Safety || Some(end) <= self.cluster.quiet_until {
            return;
        }
        Arc::make_mut(&mut self.cluster).quiet_until = Some(end);
        self.schedule(end, Due::QuietEnds);
        for index in 0..self.items.len() {
            if self.is_in_force(index) && !stays(self, index) {
                self.item_ends(index);
            }
        }
        self.restart_parents();
        self.network.calm();
        self.disk_chances.calm();
    }
}
