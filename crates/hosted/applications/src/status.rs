//! What the status of an HTTP response says.

/// Whether it tells a client of an outage: a timeout, an overload, or an error of the server.
pub(crate) fn reports_outage(status: u16) -> bool {
    matches!(status, 408 | 429 | 500..)
}
