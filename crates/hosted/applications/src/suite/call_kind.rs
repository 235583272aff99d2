//! Guesses from its name what a request does.

use programs::host::transcript::{Call, Protocol};
use sim::sweep::Purpose;

/// The commands that read in MongoDB, MySQL and memcached. A wrong guess costs a finding, and never causes one.
const READS: [&str; 6] = ["find", "select", "get", "count", "aggregate", "distinct"];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CallKind {
    Write,
    Read,
    /// No decoder or first word tells which of these it is.
    Unknown,
    /// A handshake or a rollback. Both precede each retry, so they do not tell what a program is doing.
    Routine,
    /// It creates or alters a table or an index, or drops one.
    Create,
    Drop,
}

impl CallKind {
    pub(crate) fn of(call: &Call) -> CallKind {
        CallKind::of_name(call.point(), call.purpose, call.protocol != Protocol::Undecoded)
    }

    /// `name` has the request's first words in quotes, such as `"CREATE users [1a2b]"` or `"createIndexes users"`.
    pub(crate) fn of_name(name: &str, purpose: Purpose, is_decoded: bool) -> CallKind {
        let words = name.split_once('"').map_or("", |(_, words)| words);
        let begins = |start: &str| words.get(..start.len()).is_some_and(|it| it.eq_ignore_ascii_case(start));
        let is_read = |first: &str| READS.iter().any(|it| it.eq_ignore_ascii_case(first));
        match purpose {
            _ if begins("create") || begins("alter ") => CallKind::Create,
            _ if begins("drop") => CallKind::Drop,
            _ if begins("rollback") => CallKind::Routine,
            Purpose::Handshake => CallKind::Routine,
            Purpose::Write => CallKind::Write,
            Purpose::Other if is_decoded || words.split([' ', '"']).next().is_some_and(is_read) => CallKind::Read,
            Purpose::Other => CallKind::Unknown,
        }
    }
}
