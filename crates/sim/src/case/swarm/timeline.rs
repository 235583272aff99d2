//! The times of a few long faults.
//!
//! A server notices a fault only if it outlasts a timeout, and it needs about as long again to recover. So all times are multiples of one
//! timeout. If the scenario names none, each seed makes a guess, and a campaign covers servers of all speeds.

use std::ops::{Range, RangeInclusive};

use crate::case::ids;
use crate::case::stream::Stream;
use crate::vocabulary::PPM;

/// The highest guess at the timeout. With it, the longest fault lasts a minute.
const GUESS_MAX_NS: u64 = 20_000_000_000;

/// The number of faults in a run without a fixed duration. Nine of ten failures need at most three events (Yuan et al., OSDI 2014).
const ROUNDS: RangeInclusive<u64> = 4..=6;

/// A run with a fixed duration has at most this many calm periods, however long it is.
const RESTS_MAX: u64 = 16;
const _: () =
    assert!(2 * RESTS_MAX * ids::BLOCK as u64 <= *ids::SINGLE.end() as u64, "each round needs a block of ids");

/// The share of faults that outlast the timeout. The others end while the server still waits.
const NOTICED_PPM: u32 = PPM / 3 * 2;

/// The share of open-ended runs whose heal cuts the last fault short. Only then can a node stay down after the heal.
const CUT_SHORT_PPM: u32 = PPM / 4;

pub(super) struct Timeline {
    /// The period of each fault, in the order of their starts.
    pub(super) rounds_ns: Vec<Range<u64>>,
    pub(super) heal_ns: u64,
}

impl Timeline {
    /// Draws the faults that fit into a duration, or else a few faults and the time that they need.
    pub(super) fn drawn(stream: &mut Stream, timeout_ns: Option<u64>, duration_ns: Option<u64>) -> Timeline {
        let room_ns = duration_ns.unwrap_or(u64::MAX);
        // The upper bound keeps the sums below from overflowing.
        let timeout_ns = timeout_ns.unwrap_or(guess_ns(stream, room_ns)).min(room_ns).clamp(1, u64::MAX / 1_024);
        let rest_ns = timeout_ns.max(duration_ns.unwrap_or(0) / RESTS_MAX);
        let count = if duration_ns.is_some() { 2 * RESTS_MAX } else { stream.between(&ROUNDS) };
        // The clients need some time to write data that the first fault can lose. But a script may be over within a second.
        let lead_ns = rest_ns.min(room_ns / 4);
        let mut at_ns = match stream.chance(PPM / 3) {
            true => stream.octaves(&(lead_ns / 256..=lead_ns / 4)),
            false => stream.between(&(lead_ns / 4..=lead_ns)),
        };
        let (mut rounds_ns, mut calm_from_ns) = (Vec::new(), 0);
        while (rounds_ns.len() as u64) < count && at_ns < room_ns {
            let lasts_ns = match stream.chance(NOTICED_PPM) {
                true => stream.between(&(timeout_ns..=3 * timeout_ns)),
                false => stream.octaves(&(timeout_ns.div_ceil(8)..=timeout_ns)),
            };
            let end_ns = at_ns.saturating_add(lasts_ns);
            rounds_ns.push(at_ns..end_ns);
            calm_from_ns = end_ns.max(calm_from_ns);
            at_ns = match stream.below(6) {
                // The next fault overlaps this one, strikes its recovery, or waits for the recovery.
                0 => stream.between(&(at_ns..=end_ns)),
                1 => end_ns.saturating_add(stream.octaves(&(timeout_ns / 256..=timeout_ns / 2))),
                _ => calm_from_ns.saturating_add(stream.between(&(rest_ns..=rest_ns + rest_ns / 2))),
            };
        }
        let open_end = || if stream.chance(CUT_SHORT_PPM) { calm_from_ns - 1 } else { calm_from_ns + rest_ns };
        Timeline { rounds_ns, heal_ns: duration_ns.unwrap_or_else(open_end) }
    }
}

/// Draws a timeout from the four octaves below the highest one that fits, or from two in a short run.
///
/// The octaves of `Stream::octaves` end at powers of two. In nanoseconds, a sixth of all guesses would lie between 1 s and 1.07 s.
fn guess_ns(stream: &mut Stream, room_ns: u64) -> u64 {
    let highest_ns = GUESS_MAX_NS.min(room_ns / 4);
    let lowest = if highest_ns > GUESS_MAX_NS / 2 { 64 } else { 256 };
    highest_ns * stream.octaves(&(lowest..=1_023)) / 1_024
}
