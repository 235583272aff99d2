//! Guesses from its name what a request does.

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
    /// `name` has the request's first words in quotes, such as `"CREATE users [1a2b]"` or `"createIndexes users"`.
    pub(crate) fn of(name: &str, purpose: Purpose, is_decoded: bool) -> CallKind {
        let words = name.split_once('"').map_or(String::new(), |(_, words)| words.to_ascii_lowercase());
        match purpose {
            _ if words.starts_with("create") || words.starts_with("alter ") => CallKind::Create,
            _ if words.starts_with("drop") => CallKind::Drop,
            _ if words.starts_with("rollback") => CallKind::Routine,
            Purpose::Handshake => CallKind::Routine,
            Purpose::Write => CallKind::Write,
            Purpose::Other if is_decoded || words.split([' ', '"']).next().is_some_and(|it| READS.contains(&it)) => {
                CallKind::Read
            }
            Purpose::Other => CallKind::Unknown,
        }
    }
}
