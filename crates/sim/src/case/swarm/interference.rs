//! Faults within a machine that keeps running: the reset of one connection, and the holding of one child process or thread.

use std::ops::RangeInclusive;

use super::{Draw, SECOND};
use crate::case::ids;
use crate::case::model::{Action, Cue, Item, Trigger, When};
use crate::case::parts::{Fault, FaultKind, Point, Target};
use crate::case::point::{ANY_MESSAGE, CHILD_WORK, THREAD_WORK};
use crate::case::stream::Stream;
use crate::vocabulary::{NodeId, PPM, Time};

/// The share of seeds with each of the two faults.
const SEEDS_PPM: u32 = PPM / 4;
const COUNT: RangeInclusive<u64> = 1..=7;
const HOLD_NS: RangeInclusive<u64> = SECOND..=16 * SECOND;

impl Draw<'_> {
    pub(super) fn interference(&self, nodes: &[NodeId], heal: Time) -> Vec<Item> {
        let time = |stream: &mut Stream| Time::from_nanos(stream.below(heal.as_nanos()));
        let resets = self.some_items(FaultKind::SessionReset, ids::RESETS, |stream| {
            let nth = stream.octaves(&(1..=15)) as u32;
            let trigger = Trigger { cue: Cue::Point(ANY_MESSAGE.into()), node: None, nth, point: Point::Effects(0) };
            Some(Item::new(When::on(trigger, time(stream)), Fault::SessionReset, Target::Subject))
        });
        let holds = self.some_items(FaultKind::Pause, ids::HOLDS, |stream| {
            let (node, work) = (stream.one_of(nodes)?, stream.one_of(&[CHILD_WORK, THREAD_WORK]));
            let (when, lasts_ns) = (When::at(time(stream)), Some(stream.octaves(&HOLD_NS)));
            Some(Item::new(when, Action::Hold(work?.to_owned()), node).lasting_ns(lasts_ns))
        });
        [resets, holds].concat()
    }

    pub(super) fn has_faults_within_machines(&self) -> bool {
        self.style.is_some() && (self.plans.is_supervised() || self.plans.sweeps)
    }

    fn some_items(
        &self,
        kind: FaultKind,
        ids: RangeInclusive<u32>,
        draw: impl Fn(&mut Stream) -> Option<Item>,
    ) -> Vec<Item> {
        let mut stream = self.stream("interference", kind.name());
        if !self.has_faults_within_machines() || !stream.chance(SEEDS_PPM) || !self.spec.allows(kind, self.expansion) {
            return Vec::new();
        }
        let count = stream.octaves(&COUNT) as usize;
        ids.take(count).filter_map(|id| Some(Item { id, ..draw(&mut stream)? })).collect()
    }
}
