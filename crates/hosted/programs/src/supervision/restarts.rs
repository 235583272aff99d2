//! The restarts of a service whose policy has a count or a delay.

use std::time::Duration;

use super::moment::EventContext;

/// Docker doubles its wait from this to the next, so ten restarts last well over a minute.
const BACKOFF_MIN: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(60);
/// After a try of this length, Docker's wait is short again.
const STABLE: Duration = Duration::from_secs(10);

/// How often and how soon a service restarts after exits of its own.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct RestartLimits {
    pub count: Option<u32>,
    pub delay: Duration,
    /// The count begins anew after a try of this length.
    pub window: Option<Duration>,
}

/// Those since the heal or the last start by a fault, which both stand for `docker start`.
#[derive(Clone, Copy, Default)]
pub(super) struct RestartCount {
    count: u32,
    backoff: Duration,
    is_healed: bool,
}

impl RestartCount {
    /// Adds the restart after an exit with this code. Returns none if the limits allow no more.
    pub(super) fn next(self, limits: RestartLimits, code: u8, at: EventContext) -> Option<RestartCount> {
        let (uptime, is_healed) = (at.now.as_duration(), at.is_healed);
        // A wait that has grown during the faults could outlast `recover_within`.
        let last = if self.is_healed == is_healed { self } else { RestartCount::default() };
        let count = if limits.window.is_some_and(|window| uptime >= window) { 0 } else { last.count };
        let count = count + u32::from(code != 0);
        let backoff = if uptime >= STABLE { BACKOFF_MIN } else { (2 * last.backoff).clamp(BACKOFF_MIN, BACKOFF_MAX) };
        limits.count.is_none_or(|most| count <= most).then_some(RestartCount { count, backoff, is_healed })
    }

    pub(super) fn delay(self, limits: RestartLimits) -> Duration {
        self.backoff.max(limits.delay)
    }
}
