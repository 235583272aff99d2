//! The learner (§2.3), and the snapshots of its state machine.

use crate::effects::{Effect, Effects};
use crate::id::Slot;
use crate::paxos::Paxos;
use crate::record::{Record, Recovered};
use crate::value::Snapshot;
use crate::writes::Mark;

impl Paxos {
    /// Learns from the leader that the slots through `chosen` are chosen. This confirms only values of that leader:
    ///
    /// 1. n3 accepts `a` for slot 5 in ballot 1, and misses all messages about ballot 2, which chooses `b`.
    /// 2. A heartbeat of ballot 2 says that slot 5 is chosen. n3 must not apply `a`.
    pub(crate) fn learn(&mut self, chosen: Slot) {
        self.chosen = self.chosen.max(chosen.min(self.complete));
    }

    /// Emits the chosen values that are durable on this node. So the state machine is never ahead of the disk.
    pub(crate) fn apply_chosen(&mut self, effects: &mut Effects) {
        let Mark { promised, complete } = self.writes.durable;
        let through = self.chosen.min(complete);
        if promised != self.promised || through < self.compacted() {
            return;
        }
        if let Some(snapshot) = self.snapshot.as_ref().filter(|snapshot| snapshot.last > self.applied) {
            self.applied = snapshot.last;
            effects.push(Effect::Restore(snapshot.clone()));
        }
        for slot in self.applied.through(through) {
            effects.push(Effect::Apply { slot, value: self.accepted[&slot].value.clone() });
            self.applied = slot;
        }
    }

    pub(crate) fn on_compact(&mut self, snapshot: Snapshot, effects: &mut Effects) {
        let (last, applied) = (snapshot.last, self.applied);
        assert!(last <= applied, "expected a snapshot through slot {applied} at most, received slot {last}");
        if last > self.compacted() {
            self.store(snapshot, effects);
        }
    }

    /// Takes the snapshot of another node, if it has more chosen slots.
    pub(crate) fn install(&mut self, snapshot: Snapshot, effects: &mut Effects) {
        if snapshot.last > self.chosen {
            self.chosen = snapshot.last;
            self.complete = self.complete.max(snapshot.last);
            self.store(snapshot, effects);
            self.extend_complete();
        }
    }

    /// Proposals of later slots must stay, because they may be part of a majority.
    fn store(&mut self, snapshot: Snapshot, effects: &mut Effects) {
        self.accepted = self.accepted.split_off(&snapshot.last.next());
        self.snapshot = Some(snapshot);
        let (snapshot, accepted) = (self.snapshot.clone(), self.accepted.clone());
        effects.records.push(Record::Snapshot(Recovered {
            promised: self.promised,
            snapshot,
            accepted,
            chosen: self.chosen,
        }));
    }
}
