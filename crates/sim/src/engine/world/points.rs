//! Plan items that wait for a [point](crate::case::point), and the record of all points.

use std::sync::Arc;

use super::{Shell, Slot};
use crate::case::model::{Cue, DependencyFaults, Trigger};
use crate::case::parts::{FaultKind, FaultKinds};
use crate::case::point::{FaultPlace, Occurrence, Passage};
use crate::judge::survival::Permission;
use crate::vocabulary::Time;

/// The faults that a variant can have.
const KINDS: [FaultKind; 10] = [
    FaultKind::Crash,
    FaultKind::Stop,
    FaultKind::Pause,
    FaultKind::Partition,
    FaultKind::SessionReset,
    FaultKind::Clog,
    FaultKind::DiskStall,
    FaultKind::IoError,
    FaultKind::NoSpace,
    FaultKind::WallJump,
];

/// An item that waits for its point.
#[derive(Clone)]
pub(super) struct Awaiting {
    pub(super) item: usize,
    pub(super) from: Time,
    /// The number of passages until it is set off.
    pub(super) left: u32,
}

/// The message on a connection at which an item has been set off.
#[derive(Clone, Copy)]
pub(super) struct Message {
    pub(super) receiver: Slot,
    pub(super) connection: u64,
    pub(super) faults: DependencyFaults,
    pub(super) place: FaultPlace,
}

impl dyn Shell {
    /// Counts the passage of a process. Adds the items that strike before its next action to `due`.
    #[cold]
    pub(super) fn pass_point(&mut self, slot: Slot, passage: &Passage, due: &mut Vec<usize>) {
        if !passage.is_generic() {
            self.record_point(slot, passage);
        }
        if self.awaiting.is_empty() {
            return;
        }
        let (case, now, id) = (Arc::clone(&self.case), self.now(), self.id(slot));
        let mut all = std::mem::take(&mut self.awaiting);
        all.retain_mut(|awaiting| {
            let Some(Trigger { cue: Cue::Point(key), node, point, .. }) = &case.plan.items[awaiting.item].when.trigger
            else {
                unreachable!("the item waits for a point")
            };
            let is_its_key = passage.is_named(key);
            awaiting.left -= u32::from(is_its_key && awaiting.from <= now && node.is_none_or(|node| node == id));
            if awaiting.left == 0 {
                let Passage { peer, connection, faults, place, .. } = *passage;
                let ends = peer.and_then(|peer| self.slot(peer)).zip(connection);
                self.items[awaiting.item].message =
                    ends.map(|(receiver, connection)| Message { receiver, connection, faults, place });
                let incarnation = self.hosts[slot].state.incarnation;
                self.set_off_at(*point, awaiting.item, (slot, incarnation), due);
            }
            awaiting.left > 0
        });
        self.awaiting = all;
    }

    fn record_point(&self, slot: Slot, passage: &Passage) {
        let (Some(log), Some(origin)) = (&self.cluster.context.point_log, self.cluster.origin) else { return };
        let time = Time::from_duration(self.now() - origin);
        log.add(passage, time, |from, nth| {
            let peer = passage.peer.and_then(|peer| self.slot(peer));
            let allowed =
                [Some(slot), peer].map(|slot| slot.map_or(FaultKinds::NONE, |slot| self.allowed_faults(slot)));
            let (work, live_work) = (log.work(), self.hosts.iter().map(|host| host.state.work.1).sum());
            let grace_ns = [slot, peer.unwrap_or(slot)].map(|slot| self.grace_ns(slot));
            let (passage, subject) = (passage.clone(), self.id(slot));
            Occurrence { passage, subject, time, from, nth, allowed, grace_ns, work, live_work }
        });
    }

    /// Returns the faults that a fresh seed could aim at a process now, and that would strike it.
    fn allowed_faults(&self, slot: Slot) -> FaultKinds {
        let id = self.id(slot);
        let is_target = |kind: FaultKind| match kind {
            _ if self.is_quiet() => false,
            FaultKind::SessionReset => true,
            FaultKind::Clog | FaultKind::WallJump => !id.is_client(),
            FaultKind::Pause if id.is_client() => self.faults.plans.is_some_and(|plans| plans.pauses_clients),
            _ => !id.is_client() && !self.faults.spared.contains(&id),
        };
        // A step of all clocks includes those of spared machines.
        let is_possible = |kind| kind == FaultKind::WallJump || self.can_strike(kind, slot);
        let strikes = |kind| is_possible(kind) && matches!(self.permission(kind, &[slot]), Permission::Fire);
        KINDS.into_iter().filter(|kind| is_target(*kind) && strikes(*kind)).fold(FaultKinds::NONE, FaultKinds::with)
    }
}
