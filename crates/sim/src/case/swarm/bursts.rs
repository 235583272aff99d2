//! Gathers the planned faults of a seed in bursts, so that clients get answers in between.

use crate::case::model::{Item, When};
use crate::case::stream::Stream;
use crate::vocabulary::Time;

const PERIOD_MIN_NS: u64 = 100_000_000;

/// The share of seeds without bursts. Some bugs need an outage of seconds, or a node that never comes to rest.
const UNBROKEN_PPM: u32 = 200_000;

/// The rhythm of a seed. Each period has one burst, and is calm for the rest of its time.
pub(super) struct Bursts {
    period_ns: u64,
    burst_ns: u64,
    /// The part of the first period that lies before the run. Without it, each run would begin with a burst.
    phase_ns: u64,
}

impl Bursts {
    /// Draws bursts that take a tenth to a third of the time, if this seed has any.
    pub(super) fn drawn(stream: &mut Stream, safety_ns: u64) -> Option<Bursts> {
        if stream.chance(UNBROKEN_PPM) {
            return None;
        }
        // With two periods, one burst lies wholly before the heal.
        let period_ns = stream.octaves(&(PERIOD_MIN_NS.min(safety_ns / 2).max(10)..=(safety_ns / 2).max(10)));
        let burst_ns = stream.between(&(period_ns / 10..=period_ns / 3));
        Some(Bursts { period_ns, burst_ns, phase_ns: stream.below(period_ns) })
    }

    /// Compresses each period into its burst. So all faults stay, and each ends with its burst at the latest.
    ///
    /// Nobody knows when a trigger will come. Such an item only gets as short as the others.
    pub(super) fn gather(&self, item: &mut Item) {
        let mut room_ns = self.burst_ns;
        if let When { time, trigger: None } = &mut item.when {
            let shifted_ns = time.as_nanos() + self.phase_ns;
            let (start_ns, into_ns) = (shifted_ns - shifted_ns % self.period_ns, shifted_ns % self.period_ns);
            let into_ns = self.compressed(into_ns);
            // What is left of the first period may have no burst, so its faults join the next one.
            let moved_ns = (start_ns + into_ns).checked_sub(self.phase_ns);
            *time = Time::from_nanos(moved_ns.unwrap_or(self.period_ns + into_ns - self.phase_ns));
            room_ns -= into_ns;
        }
        item.lasts_ns = item.lasts_ns.map(|lasts_ns| self.compressed(lasts_ns).clamp(1, room_ns));
    }

    fn compressed(&self, nanos: u64) -> u64 {
        (u128::from(nanos) * u128::from(self.burst_ns) / u128::from(self.period_ns)) as u64
    }
}
