//! The time and the phase in which a server's event occurs.

use std::time::Duration;

use sim::Time;

/// A service without a health check is ready after this time. One in a crash loop never is.
pub(super) const UPTIME: Duration = Duration::from_secs(1);

/// The circumstances of an event.
#[derive(Clone, Copy)]
pub(super) struct EventContext {
    /// The clock of the server, which starts at its boot.
    pub(super) now: Time,
    pub(super) run_time: Time,
    pub(super) is_warming_up: bool,
    pub(super) is_healed: bool,
    /// Whether a command of the operator runs beside the server.
    pub(super) has_command: bool,
}
