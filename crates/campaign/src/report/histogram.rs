//! The distribution of one figure over runs.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The number of runs for each value. The order of runs and of merges does not matter.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Histogram(BTreeMap<u64, u64>);

impl Histogram {
    pub(super) fn add(&mut self, value: u64) {
        *self.0.entry(value).or_default() += 1;
    }

    /// Keeps the seven leading bits of a time. This gives at most a few thousand different values, even in a campaign of a week.
    pub(super) fn add_rounded(&mut self, nanos: u64) {
        let shift = (u64::BITS - nanos.leading_zeros()).saturating_sub(7);
        self.add(nanos >> shift << shift);
    }

    pub(super) fn merge(&mut self, other: &Histogram) {
        other.0.iter().for_each(|(value, runs)| *self.0.entry(*value).or_default() += runs);
    }

    /// Returns the value of a run in sorted order. The lowest one has the rank 1.
    pub(super) fn at_rank(&self, rank: u64) -> Option<u64> {
        let mut below = 0;
        self.0.iter().find_map(|(value, runs)| {
            below += runs;
            (below >= rank).then_some(*value)
        })
    }

    /// Returns the lower median, or `None` without a run.
    pub(super) fn median(&self) -> Option<u64> {
        self.at_rank(self.0.values().sum::<u64>().div_ceil(2))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_times_are_exact_and_long_ones_rounded_down() {
        for (nanos, kept) in
            [(0, 0), (127, 127), (128, 128), (129, 128), (1_000_000_007, 998_244_352), (u64::MAX, 0x7f << 57)]
        {
            let mut times = Histogram::default();
            times.add_rounded(nanos);
            assert_eq!(times.median(), Some(kept));
        }
    }
}
