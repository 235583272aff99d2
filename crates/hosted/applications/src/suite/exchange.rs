//! A request of the suite, with its result as the suite gets it.
//!
//! The transcript has what each side has sent, and only in a run that watches its points. But a test knows only what has reached it, and
//! each seed must judge its tests.

use std::time::Duration;

use sim::sweep::Purpose;

use super::call_kind::CallKind;

/// The name for what happens to a connection without a request.
pub(crate) const CONNECTION: &str = "a connection";

/// The name of each request on a connection that Squall cannot decode.
pub(crate) const UNDECODED: &str = "a request";

/// A request of the suite, with its result.
#[derive(Clone, Debug)]
pub(crate) struct Exchange {
    /// Such as `POST /accounts/#`.
    pub(crate) name: String,
    /// Such as `POST /accounts/17`. An undecoded request has its first words or its size.
    pub(crate) text: String,
    /// The hash of the beginning of its body.
    pub(crate) body: u64,
    pub(crate) is_write: bool,
    pub(crate) is_handshake: bool,
    pub(crate) status: Status,
    /// Whether the response reports an outage in its content, as GraphQL's `errors` and Redis's `LOADING` do.
    pub(crate) reports_outage: bool,
    /// The bytes of the response up to `</html>`, or 0 without that.
    pub(crate) page_bytes: usize,
    pub(crate) port: u16,
    pub(crate) turn: Turn,
    /// The time of the result since the start of the pass, and the wait for it.
    pub(crate) ended: Duration,
    pub(crate) took: Duration,
}

/// The place of a request in its pass. It stays the same if an earlier test sends fewer requests.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub(crate) struct Turn {
    /// The number of tests that had ended.
    pub(crate) tests: usize,
    /// The number of times since then that the suite had begun to send on a connection.
    pub(crate) earlier: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Status {
    Http(u16),
    /// The response of a database, or any bytes after an undecoded request.
    Done,
    Error,
    /// The connection has failed, or has stayed silent.
    Missing,
    /// The suite has closed its connection before the response, or a server has ended an idle one.
    Closed,
}

impl Exchange {
    /// Describes a request that has no result yet.
    pub(crate) fn new(name: &str, text: &str) -> Exchange {
        Exchange {
            name: name.to_owned(),
            text: text.to_owned(),
            body: 0,
            is_write: false,
            is_handshake: false,
            status: Status::Missing,
            reports_outage: false,
            page_bytes: 0,
            port: 0,
            turn: Turn::default(),
            ended: Duration::ZERO,
            took: Duration::ZERO,
        }
    }

    pub(super) fn is_success(&self) -> bool {
        matches!(self.status, Status::Http(..400) | Status::Done)
    }

    /// Whether a later request with a response is the same one. Each request of GraphQL is `POST /graphql`, so the body counts.
    pub(crate) fn is_repeated_by(&self, later: &Exchange) -> bool {
        let is_same = self.name == CONNECTION || (&later.text, later.body) == (&self.text, self.body);
        later.port == self.port && is_same && later.has_response()
    }

    pub(super) fn may_write(&self) -> bool {
        self.is_write
            || (self.name == UNDECODED && CallKind::of_name(&self.text, Purpose::Other, false) != CallKind::Read)
    }

    /// A form shows its error with 200, with a redirect or with 400. A 404 or a 409 says something about the data.
    pub(super) fn may_be_failed_form(&self) -> bool {
        self.is_write && matches!(self.status, Status::Http(200 | 300..=400))
    }

    fn is_read(&self) -> bool {
        matches!(self.status, Status::Http(_))
            && ["GET ", "HEAD ", "OPTIONS "].iter().any(|it| self.name.starts_with(it))
    }

    /// Whether no data can be the reason for the status. A 500 for a write does not count, because a duplicate can cause that.
    pub(crate) fn is_unavailable(&self) -> bool {
        matches!(self.status, Status::Missing | Status::Http(502..=504))
            || (matches!(self.status, Status::Http(500..)) && self.is_read())
    }
}

/// Describes a result, as the beginning of a sentence.
pub(super) fn describe(Exchange { text, status, .. }: &Exchange) -> String {
    match status {
        Status::Http(code) => format!("`{text}` got {code}, and "),
        Status::Done | Status::Error => format!("`{text}` got an unusual response, and "),
        Status::Missing | Status::Closed => format!("`{text}` got no response, and "),
    }
}
