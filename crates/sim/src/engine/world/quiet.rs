//! Periods without faults. A test asks for one to check a recovery in mid-run, and one precedes a delayed heal.

use std::sync::Arc;

use super::{Due, Phase, Shell, State};
use crate::vocabulary::{Chance, Time};

impl State {
    pub(super) fn is_quiet(&self) -> bool {
        self.cluster.quiet_until.is_some()
    }

    /// Lets the period last until `end`, and returns whether that is later than before.
    pub(super) fn extend_quiet(&mut self, end: Time) -> bool {
        let is_later = Some(end) > self.cluster.quiet_until;
        if is_later {
            Arc::make_mut(&mut self.cluster).quiet_until = Some(end);
            self.schedule(end, Due::QuietEnds);
        }
        is_later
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
        let end = self.now().plus_nanos(u64::from(millis) * 1_000_000);
        if self.phase != Phase::Safety || !self.extend_quiet(end) {
            return;
        }
        for index in 0..self.items.len() {
            if self.is_in_force(index) {
                self.item_ends(index);
            }
        }
        self.restart_parents();
        self.network.calm();
        self.disk_chances.calm();
    }
}
