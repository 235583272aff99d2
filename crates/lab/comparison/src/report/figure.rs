//! Numbers with one decimal. They are integers, so that all machines round alike.

use std::fmt;
use std::time::Duration;

/// A number of tenths.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Figure(pub(crate) u64);

impl Figure {
    pub(crate) const fn whole(count: u64) -> Figure {
        Figure(10 * count)
    }

    pub(crate) fn ratio(dividend: u64, divisor: u64) -> Figure {
        Figure((20 * dividend + divisor) / (2 * divisor))
    }

    /// Returns a time in multiples of `unit`.
    pub(crate) fn time(time: Duration, unit: Duration) -> Figure {
        Figure::ratio(time.as_nanos() as u64, unit.as_nanos() as u64)
    }

    pub(crate) fn millis(time: Duration) -> Figure {
        Figure::time(time, Duration::from_millis(1))
    }
}

/// Omits the decimal if it is 0, or if the number has three digits without it.
impl fmt::Display for Figure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            tenths if tenths >= 1_000 || tenths % 10 == 0 => write!(f, "{}", (tenths + 5) / 10),
            tenths => write!(f, "{}.{}", tenths / 10, tenths % 10),
        }
    }
}

/// Returns the lowest value that this share of all values does not exceed.
pub(crate) fn percentile<T: Ord>(values: impl IntoIterator<Item = T>, percent: usize) -> T {
    let mut values: Vec<T> = values.into_iter().collect();
    values.sort_unstable();
    values.swap_remove((values.len() * percent).div_ceil(100).saturating_sub(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_round_to_the_nearest_digit() {
        let texts = [(1, 3), (2, 3), (8, 2), (999, 10), (2_011, 20)].map(|(a, b)| Figure::ratio(a, b).to_string());
        assert_eq!(texts, ["0.3", "0.7", "4", "99.9", "101"]);
    }

    #[test]
    fn percentiles_are_values_of_the_sample() {
        assert_eq!([0, 50, 90, 100].map(|percent| percentile((1..=21).rev(), percent)), [1, 11, 19, 21]);
    }
}
