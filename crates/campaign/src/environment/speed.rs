//! The speed of this machine. Each limit in real time that can fail a run grows with its slowness, so an emulator changes no verdict.

use std::fs;
use std::hint::black_box;
use std::sync::LazyLock;
use std::time::Duration;

use super::test_clock;
use super::wall::Stopwatch;

/// A machine is slow if it needs more than these times. They are 1.5 and 2 times those of a Xeon with 2 GHz.
const COMPUTATION_USUAL: Duration = Duration::from_micros(750);
const SYSTEM_CALLS_USUAL: Duration = Duration::from_micros(400);

/// The fastest round counts, because other processes interrupt some.
const ROUNDS: usize = 8;

/// An endless loop must fail on each machine.
const SLOWNESS_MAX_PERCENT: u32 = 10_000;

/// Returns the time on this machine for work that an ordinary one does within `limit`. The first call measures for some milliseconds.
pub fn on_this_machine(limit: Duration) -> Duration {
    static PERCENT: LazyLock<u32> = LazyLock::new(|| test_clock::slowness_percent().unwrap_or_else(measure));
    limit.saturating_mul(*PERCENT) / 100
}

fn measure() -> u32 {
    // The standard library does all the work, so the profile of the build does not matter.
    let text = "Ἐν ἀρχῇ ἦν ὁ Λόγος. ".repeat(200);
    let computation = fastest(|| drop(black_box(format!("{text:?}"))));
    let system_calls = fastest(|| (0..100).for_each(|_| drop(black_box(fs::metadata("/")))));
    slowness_percent(computation, system_calls)
}

fn fastest(work: impl Fn()) -> Duration {
    let round = |_| {
        let started = Stopwatch::start();
        work();
        started.elapsed()
    };
    (0..ROUNDS).map(round).min().unwrap_or_default()
}

fn slowness_percent(computation: Duration, system_calls: Duration) -> u32 {
    let percent = |took: Duration, usual: Duration| took.as_nanos() * 100 / usual.as_nanos();
    // An emulator slows a small hot loop far less than a large program with traps and page faults, so this ratio counts twice.
    let slowest = (percent(computation, COMPUTATION_USUAL).pow(2) / 100).max(percent(system_calls, SYSTEM_CALLS_USUAL));
    u32::try_from(slowest).unwrap_or(u32::MAX).clamp(100, SLOWNESS_MAX_PERCENT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_never_shrink_and_grow_with_the_slower_kind_of_work() {
        let percent = |computation_us, system_calls_us| {
            slowness_percent(Duration::from_micros(computation_us), Duration::from_micros(system_calls_us))
        };
        assert_eq!([percent(100, 50), percent(3_000, 200), percent(500, 8_000)], [100, 1_600, 2_000]);
        assert_eq!(percent(1_000_000, 200), SLOWNESS_MAX_PERCENT);
    }
}
