//! Wall time. It limits the number of runs and never changes the result of one.

use std::time::{Duration, Instant, SystemTime};

/// A stopwatch that starts when it is created.
#[derive(Clone, Copy, Debug)]
pub struct Stopwatch(Instant);

impl Stopwatch {
    /// Starts one.
    #[expect(clippy::disallowed_methods, reason = "a campaign has a limit of wall time")]
    pub fn start() -> Stopwatch {
        Stopwatch(Instant::now())
    }

    /// Returns the real time since its start.
    pub fn elapsed(self) -> Duration {
        self.0.elapsed()
    }
}

/// Returns the date, such as `2026-11-24`.
#[expect(clippy::disallowed_methods, reason = "a stored case contains the date of its discovery")]
pub(crate) fn today() -> String {
    humantime::format_rfc3339_seconds(SystemTime::now()).to_string().chars().take(10).collect()
}
