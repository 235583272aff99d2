//! The restarts of a service whose policy has a count or a delay.

use std::time::Duration;

use crate::scenario_file::model::nodes::RestartLimits;

/// Docker doubles its wait from this to the next, so ten restarts last well over a minute.
const BACKOFF_MIN: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(60);
/// After a try of this length, Docker's wait is short again.
const STABLE: Duration = Duration::from_secs(10);

/// Those since the last start by a fault, which stands for `docker start`.
#[derive(Clone, Copy, Default)]
pub(crate) struct Restarts {
    count: u32,
    backoff: Duration,
}

impl Restarts {
    /// Adds the restart after a try of this length. Returns none if the limits allow no more.
    pub(super) fn next(self, limits: RestartLimits, uptime: Duration) -> Option<Restarts> {
        let count = if limits.window.is_some_and(|window| uptime >= window) { 0 } else { self.count };
        let backoff = if uptime >= STABLE { BACKOFF_MIN } else { (2 * self.backoff).clamp(BACKOFF_MIN, BACKOFF_MAX) };
        limits.count.is_none_or(|most| count < most).then_some(Restarts { count: count + 1, backoff })
    }

    pub(super) fn delay(self, limits: RestartLimits) -> Duration {
        self.backoff.max(limits.delay)
    }
}
