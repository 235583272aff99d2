//! The clock of the watchdogs in Squall's own tests. With it, their results do not depend on the speed of their machine.
//!
//! The tests start whole programs, so variables set it. Any version may change them.

use std::env;
use std::str::FromStr;
use std::sync::LazyLock;

/// Returns the event before which a run does not age. So `--seed-time` abandons no shorter run, however long it takes.
pub(super) fn first_event() -> u64 {
    static EVENT: LazyLock<u64> = LazyLock::new(|| variable("SQUALL_TEST_CLOCK_FROM_EVENT").unwrap_or(0));
    *EVENT
}

/// Returns the slowness that replaces the measured one.
pub(super) fn slowness_percent() -> Option<u32> {
    variable("SQUALL_TEST_CLOCK_PERCENT")
}

#[expect(clippy::disallowed_methods, reason = "only tests set these variables")]
fn variable<T: FromStr>(name: &str) -> Option<T> {
    env::var(name).ok()?.parse().ok()
}
