//! The dense variants that attack the order of messages.
//!
//! In a seed, faults keep most operations from completing, and a late message is rare. Here nothing is lost, and each message is either fast
//! or held back for the time of many operations. So whole operations overtake single messages, as when PCT lowers the priority of one.
//!
//! Random restarts would mostly end the operations that race. So only one node restarts, for an instant, and just after it may have promised
//! something. The messages that were held for that node then reach its next boot.

use std::ops::RangeInclusive;

use super::dense::Cues;
use super::{Draw, MICROSECOND, MILLISECOND, nanos_range};
use crate::case::model::{Case, Cue, Item, Moment, Trigger, When};
use crate::case::parts::{Fault, FaultKind, Network, Point, Target};
use crate::case::spec::Spec;
use crate::case::{ids, knobs};
use crate::vocabulary::{Channel, NodeId, PPM, Time};

/// What a variant looks for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Focus {
    /// Two operations that race. Many messages are held, and a node restarts when it has sent one with unsynced data. So a node that syncs
    /// first never restarts, which some bugs need.
    Races,
    /// State that a recovery does not restore. A node restarts soon after its syncs. Fewer messages are held, but for longer, so that an
    /// operation stays open across the restart.
    Recovery,
}

const RACES_PPM: u32 = PPM / 5 * 3;

/// The longest reordering of a seed. A variant exceeds it only if the scenario also allows delays, which can take seconds.
pub(super) const HOLD_MAX_NS: u64 = 100 * MILLISECOND;

const RESTARTS: RangeInclusive<u64> = 16..=48;
/// Hardly any message finds the node down.
const DOWN_NS: u64 = 10 * MICROSECOND;

/// Returns the shortest third of the scenario's safety phases. Operations without a reply add up in a long run, and excuse more and more.
pub(super) fn safety_ns(spec: &Spec) -> RangeInclusive<u64> {
    lowest_part(nanos_range(&spec.safety), 3)
}

fn lowest_part(range: RangeInclusive<u64>, parts: u64) -> RangeInclusive<u64> {
    *range.start()..=range.start() + (range.end() - range.start()) / parts
}

impl Draw<'_> {
    /// Replaces the random faults of a case by held messages, and keeps its clients busy.
    pub(super) fn hold_messages(&self, case: &mut Case) {
        let allows = |kind| self.spec.allows(kind, self.expansion);
        let mut stream = self.stream("reordering", "holds");
        let (held_ppm, hold_ns) = match self.focus() {
            Focus::Recovery if allows(FaultKind::Delay) => (150_000..=300_000, 3 * HOLD_MAX_NS),
            Focus::Recovery | Focus::Races => (333_000..=500_000, HOLD_MAX_NS),
        };
        let held_ppm = stream.between(&held_ppm) as u32;
        let calm = Network::calm(lowest_part(nanos_range(&self.spec.latency), 2));
        case.network = if allows(FaultKind::Reordering) && self.spec.channels == [Channel::Datagram]
            || !allows(FaultKind::Delay)
        {
            Network { reordering_ppm: held_ppm, reordering_hold_ns: hold_ns, ..calm }
        } else {
            Network { delay_ppm: held_ppm, delay_mean_ns: hold_ns / 2, ..calm }
        };
        case.disks.delay_ppm = 0;
        case.knobs.insert(knobs::SYNC_NS.into(), stream.octaves(&(MICROSECOND..=100 * MICROSECOND)));
        if allows(FaultKind::UnsyncedLoss) {
            case.knobs.insert(knobs::UNSYNCED_KEPT_PPM.into(), 0);
        }
        for client in &mut case.workload.clients {
            client.operations = *self.spec.operations.end();
        }
    }

    fn focus(&self) -> Focus {
        if self.stream("reordering", "focus").chance(RACES_PPM) { Focus::Races } else { Focus::Recovery }
    }

    /// Draws the restarts of one node.
    pub(super) fn aimed_restarts(&self, cues: &Cues, nodes: &[NodeId], safety_ns: u64) -> Vec<Item> {
        let mut stream = self.stream("reordering", "restarts");
        let Some(node) = stream.one_of(nodes) else { return Vec::new() };
        let (moment, count, after_ns) = match self.focus() {
            Focus::Races => (Moment::UnsyncedSend, 2 * stream.between(&RESTARTS), 0..=0),
            Focus::Recovery => (Moment::Sync, stream.between(&RESTARTS), MILLISECOND..=5 * MILLISECOND),
        };
        // An `arrange` that spares a period cannot know when a trigger fires.
        let is_aimed = cues.has_writes && !self.spec.has_own_arrangement();
        if !is_aimed && moment == Moment::UnsyncedSend {
            return Vec::new();
        }
        let restart = |id| {
            let (nth, point) = (stream.between(&(1..=3)) as u32, Point::AfterNs(stream.between(&after_ns)));
            let trigger = is_aimed.then_some(Trigger { cue: Cue::Moment(moment), node: Some(node), nth, point });
            let when = When { time: Time::from_nanos(stream.below(safety_ns)), trigger };
            let fault = self.one_fault(&mut stream, &[(Fault::Crash, 31), (Fault::Stop, 1)])?;
            Some(Item::new(when, fault, Target::Node(node)).lasting_ns(DOWN_NS).with_id(id))
        };
        ids::SINGLE.take(count as usize).filter_map(restart).collect()
    }
}
