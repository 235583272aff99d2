//! What a dependency, a proxy in front of it, or a client can do to one request.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The usual servers wait at most this long for the request of a client.
pub const READ_TIMEOUT_MAX: Duration = Duration::from_secs(60);

/// A fault of one request between an application and what it calls. Each one counts as a `session_reset`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum DependencyFault {
    /// HTTP's 503. The server never sees the request.
    #[serde(rename = "http_503_response")]
    Unavailable,
    /// HTTP's 429. The server never sees the request.
    #[serde(rename = "http_429_response")]
    TooManyRequests,
    /// HTTP's 504, in place of the response. The server has carried out the request.
    #[serde(rename = "http_504_response")]
    GatewayTimeout,
    /// PostgreSQL ends the session, as in a fast shutdown.
    #[serde(rename = "postgres_shutdown_error")]
    Shutdown,
    /// PostgreSQL aborts the statement and its transaction.
    #[serde(rename = "postgres_deadlock_error")]
    Deadlock,
    /// Redis refuses the commands, because it loads its data.
    #[serde(rename = "redis_loading_error")]
    Loading,
    /// The connection ends within the body of a response of HTTP.
    #[serde(rename = "truncated_response")]
    Truncation,
    /// A NAT forgets the connection, and drops its segments.
    #[serde(rename = "silent_connection")]
    Silence,
    /// The sender gives up its connection, and the server hears nothing more, as when a phone changes its network.
    #[serde(rename = "vanishing_client")]
    Vanishing,
    /// The same, but the server gets the first segment of the request without its last byte.
    #[serde(rename = "vanishing_client_within_request")]
    LateVanishing,
    /// MySQL or MariaDB aborts the statement, and rolls its transaction back.
    #[serde(rename = "mysql_deadlock_error")]
    MysqlDeadlock,
    /// Redis refuses writes, because a failover has made it a replica.
    #[serde(rename = "redis_readonly_error")]
    ReadOnly,
    /// Redis refuses the commands that need memory, because it has reached its limit.
    #[serde(rename = "redis_oom_error")]
    OutOfMemory,
    /// PostgreSQL cancels the statement, and aborts its transaction.
    #[serde(rename = "postgres_cancellation_error")]
    Cancellation,
    /// MySQL or MariaDB interrupts the statement. Its transaction stays open.
    #[serde(rename = "mysql_cancellation_error")]
    MysqlCancellation,
}

/// A set of them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct DependencyFaults(u16);

impl DependencyFault {
    /// All faults.
    pub(crate) const ALL: [DependencyFault; 15] = [
        DependencyFault::Unavailable,
        DependencyFault::TooManyRequests,
        DependencyFault::GatewayTimeout,
        DependencyFault::Shutdown,
        DependencyFault::Deadlock,
        DependencyFault::Loading,
        DependencyFault::Truncation,
        DependencyFault::Silence,
        DependencyFault::Vanishing,
        DependencyFault::LateVanishing,
        DependencyFault::MysqlDeadlock,
        DependencyFault::ReadOnly,
        DependencyFault::OutOfMemory,
        DependencyFault::Cancellation,
        DependencyFault::MysqlCancellation,
    ];

    /// Whether the caller gets a whole response with an error.
    pub fn is_error_response(self) -> bool {
        !matches!(self, DependencyFault::Truncation | DependencyFault::Silence) && !self.is_vanishing()
    }

    /// Whether the sender of the request gets a reset, while the server goes on waiting.
    pub fn is_vanishing(self) -> bool {
        matches!(self, DependencyFault::Vanishing | DependencyFault::LateVanishing)
    }

    /// Its words in a printed plan, which follow the point of a request or a response.
    pub(crate) const fn phrase(self) -> &'static str {
        match self {
            DependencyFault::Unavailable => "respond with 503",
            DependencyFault::TooManyRequests => "respond with 429",
            DependencyFault::GatewayTimeout => "replace it with 504",
            DependencyFault::Shutdown => "respond with a shutdown",
            DependencyFault::Deadlock => "respond with a deadlock",
            DependencyFault::Loading => "respond with LOADING",
            DependencyFault::Truncation => "truncate its body",
            DependencyFault::Silence => "drop its connection silently",
            DependencyFault::Vanishing => "let the sender vanish",
            DependencyFault::LateVanishing => "let the sender vanish within it",
            DependencyFault::MysqlDeadlock => "respond with MySQL's deadlock",
            DependencyFault::ReadOnly => "respond with READONLY",
            DependencyFault::OutOfMemory => "respond with OOM",
            DependencyFault::Cancellation => "cancel its statement",
            DependencyFault::MysqlCancellation => "interrupt its statement",
        }
    }
}

impl DependencyFaults {
    /// The empty set.
    pub const NONE: DependencyFaults = DependencyFaults(0);

    /// Returns those that any message over TCP allows, whatever its protocol is.
    pub fn of_any_message(is_request: bool) -> DependencyFaults {
        DependencyFaults::NONE
            .with_if(DependencyFault::Silence, true)
            .with_if(DependencyFault::Vanishing, is_request)
            .with_if(DependencyFault::LateVanishing, is_request)
    }

    /// Returns the faults of both sets.
    #[must_use]
    pub fn union(self, other: DependencyFaults) -> DependencyFaults {
        DependencyFaults(self.0 | other.0)
    }

    /// Adds a fault if the condition holds.
    #[must_use]
    pub fn with_if(self, fault: DependencyFault, is_added: bool) -> DependencyFaults {
        DependencyFaults(self.0 | u16::from(is_added) << fault as u8)
    }

    /// Returns its faults.
    pub fn iter(self) -> impl Iterator<Item = DependencyFault> {
        DependencyFault::ALL.into_iter().filter(move |fault| self.contains(*fault))
    }

    /// Whether it has a fault.
    pub fn contains(self, fault: DependencyFault) -> bool {
        self.0 >> fault as u8 & 1 == 1
    }
}
