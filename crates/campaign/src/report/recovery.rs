//! Recovery times: the time from the heal to the demanded progress.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sim::{Recovery, Seed};

use super::histogram::Histogram;

/// The recovery times of one liveness property.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Recoveries {
    /// The number of runs with this progress.
    pub runs: u64,
    /// The run closest to its bound, as a share of the bound. Bounds can differ between cases.
    pub closest: Closest,
    /// The number of runs for each rounded time.
    by_nanos: Histogram,
}

/// The run closest to its bound.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Closest {
    /// Its recovery time.
    pub took: Duration,
    /// Its bound.
    pub bound: Duration,
    /// Its seed, or the first one if several are equally close.
    pub seed: Seed,
    /// The index of this seed in the campaign.
    pub index: u64,
}

impl Recoveries {
    /// Adds the recovery of one run.
    pub(crate) fn take(known: &mut BTreeMap<&'static str, Recoveries>, recovery: &Recovery, seed: Seed, index: u64) {
        let Recovery { property, took, bound } = *recovery;
        let closest = Closest { took, bound, seed, index };
        let none = || Recoveries { runs: 0, closest, by_nanos: Histogram::default() };
        let recoveries = known.entry(property).or_insert_with(none);
        recoveries.runs += 1;
        if closest.is_closer_than(&recoveries.closest) {
            recoveries.closest = closest;
        }
        recoveries.by_nanos.add_rounded(nanos(took));
    }

    /// Adds the recoveries of other seeds.
    pub(super) fn merge(&mut self, Recoveries { runs, closest, by_nanos }: &Recoveries) {
        self.runs += runs;
        if closest.is_closer_than(&self.closest) {
            self.closest = *closest;
        }
        self.by_nanos.merge(by_nanos);
    }

    /// Returns a percentile, such as 50 for the median. The result is rounded down by less than 1/64.
    pub fn percentile(&self, percent: u64) -> Duration {
        let rank = self.runs.saturating_mul(percent).div_ceil(100);
        Duration::from_nanos(self.by_nanos.at_rank(rank).unwrap_or_default())
    }
}

impl Closest {
    fn is_closer_than(&self, other: &Closest) -> bool {
        let product = |one: Duration, other: Duration| u128::from(nanos(one)) * u128::from(nanos(other));
        (product(self.took, other.bound), other.index) > (product(other.took, self.bound), self.index)
    }
}

/// Returns the nanoseconds, limited to 64 bits, because a bound may be "never".
pub(crate) fn nanos(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use sim::Hex;

    use super::*;

    /// Creates recoveries from times and bounds in milliseconds. Seeds start at 1.
    fn of(runs: &[(u64, u64)]) -> Recoveries {
        let mut known = BTreeMap::new();
        for ((took, bound), seed) in runs.iter().zip(1..) {
            let [took, bound] = [*took, *bound].map(Duration::from_millis);
            Recoveries::take(&mut known, &Recovery { property: "progress", took, bound }, Hex(seed), seed);
        }
        known.remove("progress").expect("at least one run")
    }

    #[test]
    fn percentiles_are_at_most_one_64th_too_small() {
        let runs: Vec<(u64, u64)> = (1..=1_000).rev().map(|ms| (ms, 2_000)).collect();
        let recoveries = of(&runs);
        assert_eq!(recoveries.runs, 1_000);
        for (percent, ms) in [(1, 10), (50, 500), (99, 990), (100, 1_000)] {
            let (exact, reported) = (Duration::from_millis(ms), recoveries.percentile(percent));
            assert!(reported <= exact && reported >= exact * 63 / 64, "{percent} %: {reported:?} of {exact:?}");
        }
        assert_eq!(recoveries.percentile(100), Duration::from_nanos(998_244_352), "times are rounded");
        assert_eq!(of(&[(0, 1)]).percentile(50), Duration::ZERO);
        assert_eq!(of(&[(0, 1), (0, 1), (40, 50)]).percentile(50), Duration::ZERO);
    }

    #[test]
    fn closest_run_has_the_largest_share_of_its_bound() {
        let closest = |runs| {
            let Closest { took, bound, seed, .. } = of(runs).closest;
            (took.as_millis(), bound.as_millis(), seed)
        };
        assert_eq!(closest(&[(3, 60), (11, 60), (11, 60), (2, 60)]), (11, 60, Hex(2)));
        assert_eq!(closest(&[(11, 60), (9, 10)]), (9, 10, Hex(2)));
        assert_eq!(closest(&[(0, 60), (0, 60)]), (0, 60, Hex(1)));
        assert_eq!(closest(&[(0, 60), (1, 60)]), (1, 60, Hex(2)));
    }
}
