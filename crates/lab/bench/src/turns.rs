//! Several sides with the same work, measured in turns.

use std::hint::black_box;
use std::time::Instant;

use crate::row::{Other, Row, Sample, Unit};
use crate::shell;

/// The usual number of events in a round.
pub(crate) const EVENTS: u64 = 1_000_000;

/// The effort for each row.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Effort {
    /// The number of events or key look-ups in each round. Other work is scaled to it.
    pub(crate) events: u64,
    pub(crate) rounds: u32,
}

/// Runs the rounds, and returns a row of times. Each round returns our time, and then that of each rival.
pub(crate) fn in_turns<const SIDES: usize>(
    name: String,
    rivals: &[&str],
    rounds: u32,
    mut round: impl FnMut() -> [f64; SIDES],
) -> Row {
    row(name, rivals, &(0..rounds).map(|_| round()).collect::<Vec<_>>())
}

/// Like [`in_turns`], for rounds that can fail.
pub(crate) fn try_in_turns<const SIDES: usize>(
    name: String,
    rivals: &[&str],
    rounds: u32,
    mut round: impl FnMut() -> Result<[f64; SIDES], String>,
) -> Result<Row, String> {
    Ok(row(name, rivals, &(0..rounds).map(|_| round()).collect::<Result<Vec<_>, _>>()?))
}

pub(crate) fn row<const SIDES: usize>(name: String, rivals: &[&str], rounds: &[[f64; SIDES]]) -> Row {
    assert_eq!(rivals.len() + 1, SIDES, "each side has a cost");
    let other = |(side, name): (usize, &&str)| Other {
        name: (*name).to_owned(),
        cost: Sample::of(rounds.iter().map(|round| round[side])),
        ratio: Sample::of(rounds.iter().map(|round| round[0] / round[side])),
    };
    let ours = Sample::of(rounds.iter().map(|round| round[0]));
    Row { name, unit: Unit::Nanoseconds, ours, others: (1..).zip(rivals).map(other).collect(), growth: None }
}

/// Returns the time for one unit of work, in nanoseconds. The product of the work is dropped after the clock has
/// stopped.
pub(crate) fn unit_ns<T>(units: u64, work: impl FnOnce() -> T) -> f64 {
    timed(work).1 / units as f64
}

/// Returns the product of some work, and its time in nanoseconds.
#[expect(clippy::disallowed_methods, reason = "a benchmark measures wall time")]
pub(crate) fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let start = Instant::now();
    let product = black_box(work());
    (product, start.elapsed().as_nanos() as f64)
}

pub(crate) struct Cost {
    pub(crate) wall_ns: f64,
    pub(crate) cpu_ns: f64,
}

/// Returns the wall time of some work, and the CPU time of the processes for which it waits.
pub(crate) fn cost_of_children(work: impl FnOnce() -> Result<(), String>) -> Result<Cost, String> {
    // `cutime` and `cstime` count hundredths of a second.
    let ticks = |line: String| {
        line.rsplit(')')
            .take(1)
            .flat_map(str::split_whitespace)
            .skip(13)
            .take(2)
            .flat_map(str::parse::<f64>)
            .sum::<f64>()
    };
    let cpu_ns = || shell::read("/proc/self/stat".as_ref()).map(|line| 1e7 * ticks(line));
    let (before_ns, (result, wall_ns)) = (cpu_ns()?, timed(work));
    result.and(Ok(Cost { wall_ns, cpu_ns: cpu_ns()? - before_ns }))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// In one round, the machine was slow for both sides.
    #[test]
    fn ratio_is_the_median_of_ratios_and_no_ratio_of_medians() {
        let row = row(String::new(), &["floor"], &[[10.0, 5.0], [90.0, 45.0], [30.0, 40.0]]);
        assert_eq!((row.ours.median, row.others[0].cost.median), (30.0, 40.0));
        assert_eq!(row.others[0].ratio, Sample { median: 2.0, min: 0.75, max: 2.0 });
    }
}
