//! Faults that aim at the dangerous moments of a disk. A crash at a random time seldom finds anything unsynced.
//!
//! The expansion knows neither how many requests a workload makes, nor how long it works. So half of the faults wait for a random
//! time, which suits a long workload. The others wait for a random number of requests, which suits a short one.

use crate::case::model::{Cue, Item, Moment, Trigger, When};
use crate::case::parts::{Fault, Point, Target};
use crate::case::stream::Stream;
use crate::vocabulary::{NodeId, PPM, Time};

const MICROSECOND: u64 = 1_000;
const MILLISECOND: u64 = 1_000_000;

/// The highest guess at the number of syncs in a run.
const SYNCS_MAX: u64 = 8_191;
/// The share of crashes with another one in the recovery.
const AGAIN_PPM: u32 = PPM / 2;
/// The share of rounds that begin with a stop.
const STOP_PPM: u32 = PPM / 4;

/// What the aimed faults of a seed must know about its case.
#[derive(Clone, Copy)]
pub(super) struct Setting<'a> {
    pub(super) nodes: &'a [NodeId],
    pub(super) safety_ns: u64,
    pub(super) sync_ns: u64,
    /// Whether the nodes are [sequential](crate::Process::IS_SEQUENTIAL).
    pub(super) is_sequential: bool,
}

/// The request that sets an item off.
#[derive(Clone, Copy)]
struct Request {
    moment: Moment,
    node: NodeId,
    from_ns: Time,
    nth: u32,
}

/// One series of aimed faults. The ids of its items are not set yet.
pub(super) struct Series<'a> {
    setting: Setting<'a>,
    stream: Stream,
    /// A guess at the number of syncs. With one guess for the whole series, most seeds leave the first start alone.
    syncs: u64,
    items: Vec<Item>,
}

impl<'a> Series<'a> {
    pub(super) fn new(setting: Setting<'a>, mut stream: Stream) -> Series<'a> {
        let syncs = stream.octaves(&(4..=SYNCS_MAX));
        Series { setting, stream, syncs, items: Vec::new() }
    }

    /// Draws crashes and stops, many with a crash in the recovery.
    pub(super) fn restarts(mut self) -> Vec<Item> {
        let rounds = self.stream.octaves(&if self.setting.nodes.len() == 1 { 4..=31 } else { 1..=15 });
        let mut counted: Vec<NodeId> = Vec::new();
        for _ in 0..rounds {
            // A sync has the most unsynced data before it.
            let moment = [Moment::Sync, Moment::Sync, Moment::Write, Moment::Rename][self.stream.below(4) as usize];
            let first = self.request(moment);
            let is_stop = self.stream.chance(STOP_PPM);
            let (point, down_ns) = (self.point(moment), self.down_ns());
            self.push(first, point, if is_stop { Fault::Stop } else { Fault::Crash }, down_ns);
            let is_counted = first.from_ns == Time::ZERO;
            counted.extend(is_counted.then_some(first.node));
            let again_ns = self.down_ns();
            // The next process may rely on data that a stop has left in the page cache. Only a crash shows that.
            if is_stop && self.stream.chance(PPM / 2) {
                // It waits for no request of that process, which may only read.
                let stopped_ns = if let Point::AfterNs(nanos) = point { nanos } else { 0 };
                let up_ns = self.stream.octaves(&(10 * MICROSECOND..=200 * MILLISECOND));
                self.push(first, Point::AfterNs(stopped_ns + down_ns + up_ns), Fault::Crash, again_ns);
            } else if is_stop || self.stream.chance(AGAIN_PPM) {
                // Items that count from the start must not all strike the first recovery.
                let nth = if is_counted { counted.iter().filter(|node| **node == first.node).count() } else { 1 };
                let point = self.point(Moment::Recovery);
                self.push(
                    Request { moment: Moment::Recovery, nth: nth as u32, ..first },
                    point,
                    Fault::Crash,
                    again_ns,
                );
            }
        }
        self.items
    }

    /// Draws faults that let requests fail. They begin at a write, and some are so short that only one request fails.
    pub(super) fn failures(mut self, fault: Fault) -> Vec<Item> {
        for _ in 0..self.stream.octaves(&(1..=7)) {
            let request = self.request(Moment::Write);
            let lasts_ns = self.stream.octaves(&(self.setting.sync_ns..=200 * MILLISECOND));
            // A program has finished the writes of this step already. It meets the fault in their sync, or else in the next write.
            let awaits_sync = self.setting.is_sequential && self.stream.chance(PPM / 2);
            let point = if awaits_sync { Point::AfterNs(self.setting.sync_ns * 2) } else { Point::Effects(0) };
            self.push(request, point, fault, lasts_ns);
        }
        self.items
    }

    /// Draws a moment in the first commit of a node from this time on.
    pub(super) fn next_commit(mut self, node: NodeId, from: Time) -> When {
        let moment = [Moment::Sync, Moment::Sync, Moment::Write][self.stream.below(3) as usize];
        When::on(Trigger { cue: Cue::Moment(moment), node: Some(node), nth: 1, point: self.point(moment) }, from)
    }

    fn request(&mut self, moment: Moment) -> Request {
        let node = self.setting.nodes[self.stream.below(self.setting.nodes.len() as u64) as usize];
        // A commit has several writes, and few commits have a rename.
        let (in_run, in_commit) = match moment {
            Moment::Write => (self.syncs * 4, 7),
            Moment::Sync | Moment::Answer | Moment::SyncedAnswer | Moment::UnsyncedSend => (self.syncs, 3),
            Moment::Resize | Moment::Rename | Moment::Recovery => (self.syncs.isqrt(), 2),
        };
        let (from_ns, moments) = if self.stream.chance(PPM / 2) {
            (0, in_run)
        } else {
            (self.stream.below(self.setting.safety_ns), in_commit)
        };
        Request { moment, node, from_ns: Time::from_nanos(from_ns), nth: 1 + self.stream.below(moments) as u32 }
    }

    fn point(&mut self, moment: Moment) -> Point {
        let (requests, syncs) = match moment {
            Moment::Sync | Moment::Answer | Moment::SyncedAnswer | Moment::UnsyncedSend => (1..=1, 0),
            Moment::Write | Moment::Resize => (1..=3, 1),
            Moment::Rename => (0..=3, 3),
            Moment::Recovery => (1..=31, 8),
        };
        // A state machine may name the durable facts of a write later in its step. A cut would keep the write and drop them.
        if self.setting.is_sequential && self.stream.chance(PPM / 4 * 3) {
            Point::Effects(self.stream.octaves(&requests) as u32)
        } else if self.stream.chance(PPM / 2) {
            Point::AfterNs(0)
        } else {
            Point::AfterNs(self.stream.below(syncs * self.setting.sync_ns))
        }
    }

    /// A short time, so that the workload goes on.
    fn down_ns(&mut self) -> u64 {
        self.stream.octaves(&(100 * MICROSECOND..=20 * MILLISECOND))
    }

    fn push(&mut self, request: Request, point: Point, fault: Fault, lasts_ns: u64) {
        let Request { moment, node, from_ns, nth } = request;
        let when = When::on(Trigger { cue: Cue::Moment(moment), node: Some(node), nth, point }, from_ns);
        self.items.push(Item::new(when, fault, Target::Subject).lasting_ns(lasts_ns));
    }
}
