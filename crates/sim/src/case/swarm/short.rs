//! Plans with many short faults. They suit systems with timeouts of milliseconds, and the recovery from a crash.

use std::ops::RangeInclusive;

use super::aimed::Series;
use super::bursts::Bursts;
use super::targets::{between, link, rack, side};
use super::{Draw, MICROSECOND, MILLISECOND, SECOND};
use crate::case::ids;
use crate::case::model::{Cue, Item, Trigger, When};
use crate::case::parts::{Fault, FaultKind, Harm, Point, Target, TargetShape};
use crate::case::stream::Stream;
use crate::vocabulary::{NodeId, PPM, Time};

/// The highest number of timed faults of one kind.
const ITEMS_MAX: u64 = 64;
/// The same limit for disk damage. If half of the nodes are damaged, the survival budget withholds most
/// other faults.
const DAMAGING_ITEMS_MAX: u64 = 3;
/// The share of timed faults with a trigger, if the scenario names any trigger facts.
const TRIGGERED_PPM: u32 = 500_000;

/// The highest number of crashes in a crash loop.
const CRASH_LOOP_MAX: u64 = 16;

/// The share of seeds with a series of faults, among those with its fault kind. There are series of session resets, of
/// clogs, of crashes and of blackouts.
const SERIES_PPM: u32 = 250_000;
/// The highest number of blackouts in a series.
const BLACKOUTS_MAX: u64 = 3;

/// A single node without faults of links and clocks gets this many times the crashes and stops.
const LONE_NODE_RESTARTS: u64 = 4;

/// The share of seeds with aimed faults, among those with their kind. In a cluster, other nodes hide most of what a crash does.
const AIMED_AT_LONE_NODE_PPM: u32 = 900_000;
const AIMED_AT_CLUSTER_PPM: u32 = 400_000;

impl Draw<'_> {
    pub(super) fn short_faults(&self, nodes: &[NodeId], clients: &[NodeId], safety_ns: u64) -> Vec<Item> {
        let mut items = Vec::new();
        for (first_id, kind) in ids::blocks(ids::SINGLE).zip(FaultKind::PLANNED) {
            let timed = self.timed(kind, nodes, clients, safety_ns);
            items.extend((first_id..).zip(timed).map(|(id, item)| Item { id, ..item }));
        }
        let all_series = [
            self.crash_loop(nodes, safety_ns),
            self.reset_series(nodes, clients, safety_ns),
            self.swizzle(nodes, safety_ns),
            self.blackouts(nodes, safety_ns),
        ];
        for (first_id, series) in ids::blocks(ids::SERIES).zip(all_series) {
            items.extend((first_id..).zip(series).map(|(id, item)| Item { id, ..item }));
        }
        if self.spec.faults.has_bursts
            && !clients.is_empty()
            && let Some(bursts) = Bursts::drawn(&mut self.stream("phase", "bursts"), safety_ns)
        {
            items.iter_mut().for_each(|item| bursts.gather(item));
        }
        // These are short already, so they need no bursts.
        items.extend(self.aimed(nodes, safety_ns));
        items
    }

    /// Draws the faults that wait for disk requests. They never strike a system without a disk.
    fn aimed(&self, nodes: &[NodeId], safety_ns: u64) -> Vec<Item> {
        let setting = self.setting(nodes, safety_ns);
        let share_ppm = if nodes.len() == 1 { AIMED_AT_LONE_NODE_PPM } else { AIMED_AT_CLUSTER_PPM };
        let is_on = |kind: &FaultKind| self.stream_if_on(*kind).is_some();
        let kinds = [FaultKind::Crash, FaultKind::Stop, FaultKind::IoError, FaultKind::NoSpace];
        let kinds: Vec<FaultKind> = kinds.into_iter().filter(is_on).collect();
        let series = |kind: FaultKind| {
            let mut stream = self.stream("aimed", kind.name());
            stream.chance(share_ppm).then(|| Series::new(setting, stream))
        };
        let all_series = [
            series(FaultKind::Crash).map(Series::restarts),
            series(FaultKind::IoError).map(|series| series.failures(Fault::IoError)),
            series(FaultKind::NoSpace).map(|series| series.failures(Fault::NoSpace)),
        ];
        let mut items = Vec::new();
        for (first_id, series) in ids::blocks(ids::AIMED).zip(all_series) {
            items.extend((first_id..).zip(series.unwrap_or_default()).map(|(id, item)| Item { id, ..item }));
        }
        // A kind that is off leaves the items of the others as they are.
        items.retain(|item| item.kind().is_some_and(|kind| kinds.contains(&kind)));
        items
    }

    /// Draws the timed faults of one kind, if this seed has it.
    pub(super) fn timed(&self, kind: FaultKind, nodes: &[NodeId], clients: &[NodeId], safety_ns: u64) -> Vec<Item> {
        let stream = self.stream_if_on(kind).filter(|_| self.spec.can_strike(kind, nodes.len(), self.expansion));
        let Some(mut family) = stream else { return Vec::new() };
        let gap_ns = family.octaves(&(200 * MILLISECOND..=safety_ns.max(200 * MILLISECOND)));
        let most = if kind.harm() == Harm::Damage { DAMAGING_ITEMS_MAX } else { ITEMS_MAX };
        let ends_process = matches!(kind.harm(), Harm::Reboot | Harm::Restart);
        let factor = if self.is_local && ends_process { LONE_NODE_RESTARTS } else { 1 };
        let count = (safety_ns / gap_ns * factor).clamp(1, most);
        let longest_ns = family.octaves(&(100 * MILLISECOND..=5 * SECOND));
        let strike = |index: u64| {
            let mut stream = self.stream(kind.name(), &index.to_string());
            let lasts_ns = stream.octaves(&(10 * MILLISECOND..=longest_ns));
            let when = self.when(&mut stream, safety_ns);
            let target = match (kind.target_shape(), &when.trigger) {
                (Some(TargetShape::Rack), _) => rack(&mut stream, nodes),
                (Some(TargetShape::Groups), _) => between(&mut stream, nodes),
                (Some(TargetShape::Session), _) => link(&mut stream, nodes, clients),
                (Some(TargetShape::Links), None) if nodes.len() > 1 && stream.chance(PPM / 2) => {
                    link(&mut stream, nodes, clients)
                }
                (_, Some(_)) => Target::Subject,
                (Some(TargetShape::Side), None) => side(&mut stream, nodes, clients),
                (_, None) => Target::Node(nodes[stream.below(nodes.len() as u64) as usize]),
            };
            let fault = Fault::drawn(kind, &mut stream).expect("`FaultKind::PLANNED` has only planned kinds");
            Item::new(when, fault, target).lasting_ns(Some(lasts_ns).filter(|_| fault.lasts()))
        };
        (0..count).map(strike).collect()
    }

    /// Returns the stream for a series of faults, if this seed has one of this kind.
    fn series(&self, kind: FaultKind) -> Option<Stream> {
        self.stream_if_on(kind)?;
        let mut stream = self.stream("row", kind.name());
        stream.chance(SERIES_PPM).then_some(stream)
    }

    /// Draws session resets within milliseconds of each other, for one session or several. They interrupt a process
    /// that resends its lost messages.
    fn reset_series(&self, nodes: &[NodeId], clients: &[NodeId], safety_ns: u64) -> Vec<Item> {
        if !self.spec.has_streams() || nodes.len() < 2 {
            return Vec::new();
        }
        let Some(mut stream) = self.series(FaultKind::SessionReset) else { return Vec::new() };
        let gap_ns = stream.octaves(&(2 * MILLISECOND..=50 * MILLISECOND));
        let count = stream.octaves(&(2..=ITEMS_MAX));
        let fixed_link = stream.chance(PPM / 2).then(|| link(&mut stream, nodes, clients));
        let mut at_ns = stream.below(safety_ns);
        let mut resets = Vec::new();
        for _ in 0..count {
            let target = fixed_link.clone().unwrap_or_else(|| link(&mut stream, nodes, clients));
            resets.push(at(at_ns, target, Fault::SessionReset, None));
            at_ns += stream.between(&(gap_ns / 2..=gap_ns * 3 / 2));
        }
        resets
    }

    /// Clogs some nodes one by one, and releases them in another order. So each node sees the cluster return in its own
    /// way. FoundationDB calls this swizzle-clogging.
    fn swizzle(&self, nodes: &[NodeId], safety_ns: u64) -> Vec<Item> {
        if nodes.len() < 2 {
            return Vec::new();
        }
        let Some(mut stream) = self.series(FaultKind::Clog) else { return Vec::new() };
        let mut chosen = nodes.to_vec();
        let count = 2 + stream.below(nodes.len() as u64 - 1) as usize;
        stream.choose(&mut chosen, count);
        chosen.truncate(count);
        let mut order: Vec<usize> = (0..count).collect();
        stream.choose(&mut order, count);
        let gap = MILLISECOND..=500 * MILLISECOND;
        let starts: Vec<u64> = increasing_times(&mut stream, safety_ns, &gap, count);
        let all_clogged_ns = starts.last().map_or(0, |last| last + stream.octaves(&gap));
        let mut ends: Vec<u64> = increasing_times(&mut stream, 1, &gap, count);
        ends.iter_mut().for_each(|end| *end += all_clogged_ns);
        let clog = |((id, at_ns), position): ((NodeId, u64), usize)| {
            at(at_ns, Target::Node(id), Fault::Clog, Some(ends[position] - at_ns))
        };
        chosen.into_iter().zip(starts).zip(order).map(clog).collect()
    }

    /// Crashes one node repeatedly, soon after each restart. The crash can hit the recovery, or come before other nodes
    /// notice the restart.
    fn crash_loop(&self, nodes: &[NodeId], safety_ns: u64) -> Vec<Item> {
        let Some(mut stream) = self.series(FaultKind::Crash) else { return Vec::new() };
        let target = Target::Node(nodes[stream.below(nodes.len() as u64) as usize]);
        let count = 2 + stream.below(CRASH_LOOP_MAX - 1);
        let (longest_down_ns, longest_up_ns) = (
            stream.octaves(&(MILLISECOND..=500 * MILLISECOND)),
            stream.octaves(&(10 * MICROSECOND..=500 * MILLISECOND)),
        );
        let mut at_ns = stream.below(safety_ns);
        let mut crashes = Vec::new();
        for _ in 0..count {
            let down_ns = stream.octaves(&(100 * MICROSECOND..=longest_down_ns));
            crashes.push(at(at_ns, target.clone(), Fault::Crash, Some(down_ns)));
            at_ns += down_ns + stream.octaves(&(MICROSECOND..=longest_up_ns));
        }
        crashes
    }

    /// Crashes all nodes at the same moment. While one replica survives each crash, it hides a missing sync of the others.
    ///
    /// The kind is `crash`. As `power_loss` it would be a new coverage goal for three nodes, which most budgets never allow.
    fn blackouts(&self, nodes: &[NodeId], safety_ns: u64) -> Vec<Item> {
        let is_on =
            self.stream_if_on(FaultKind::Crash).is_some() && self.spec.allows(FaultKind::PowerLoss, self.expansion);
        let mut stream = self.stream("row", "blackout");
        if nodes.len() < 2 || !is_on || !stream.chance(SERIES_PPM) {
            return Vec::new();
        }
        let count = 1 + stream.below(BLACKOUTS_MAX);
        let blackout = |_| {
            let (when, down_ns) = (self.when(&mut stream, safety_ns), stream.octaves(&(MILLISECOND..=SECOND)));
            Item::new(when, Fault::Crash, Target::Nodes(nodes.to_vec())).lasting_ns(down_ns)
        };
        (0..count).map(blackout).collect()
    }

    fn when(&self, stream: &mut Stream, safety_ns: u64) -> When {
        let triggers = &self.spec.triggers;
        let time = Time::from_nanos(stream.below(safety_ns));
        if triggers.is_empty() || !stream.chance(TRIGGERED_PPM) {
            return When::at(time);
        }
        let cue = Cue::labelled(triggers[stream.below(triggers.len() as u64) as usize]);
        // Most runs have few elections and hardly a log truncation, so an item for the fortieth one would never strike.
        // Half of the items start to count at a random time, so late facts are struck as well.
        let from = if stream.chance(PPM / 2) { time } else { Time::ZERO };
        let nth = if stream.chance(PPM / 2) { 1 } else { stream.octaves(&(1..=64)) as u32 };
        let point = if stream.chance(PPM / 2) {
            Point::Effects(stream.below(4) as u32)
        } else {
            Point::AfterNs(stream.octaves(&(MICROSECOND..=50 * MILLISECOND)))
        };
        When::on(Trigger { cue, node: None, nth, point }, from)
    }
}

fn at(at_ns: u64, target: Target, fault: Fault, lasts_ns: Option<u64>) -> Item {
    Item::at(Time::from_nanos(at_ns), fault, target).lasting_ns(lasts_ns)
}

/// Draws `count` increasing times with random gaps. The first one is below `bound_ns`.
fn increasing_times(stream: &mut Stream, bound_ns: u64, gap_ns: &RangeInclusive<u64>, count: usize) -> Vec<u64> {
    let mut at_ns = stream.below(bound_ns);
    let mut times = vec![at_ns];
    for _ in 1..count {
        at_ns += stream.octaves(gap_ns);
        times.push(at_ns);
    }
    times
}
