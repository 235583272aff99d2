//! What each kind of operation needs from its request, and what a status means for it.

use serde::{Deserialize, Serialize};

use crate::Model;

/// With these, a server says that it has not applied a request (RFC 9110, section 15.5).
///
/// Other client errors prove less. The gateway of etcd answers 408 for a cancelled proposal and 429 for a full database, and both may be
/// applied. A cluster of CouchDB can store a write that gets 409. Many applications answer 400 for any exception.
const NOT_APPLIED: [u16; 10] = [401, 403, 404, 405, 410, 412, 413, 414, 415, 421];

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Verb {
    Get,
    Put,
    Append,
    Delete,
    Swap,
    Count,
    Increase,
    IncreaseAndCount,
    Elements,
    Has,
    Add,
    Remove,
}

/// What a status says about an operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Meaning {
    Ok,
    /// The key or the element is missing, or the condition is false.
    No,
    Rejected,
    Unknown,
}

impl Verb {
    pub(super) fn named(model: Model, name: &str) -> Option<Verb> {
        Some(match (model, name) {
            (Model::Register, "read") | (Model::Map, "get") => Verb::Get,
            (Model::Register, "write") | (Model::Map, "put") => Verb::Put,
            (Model::Register | Model::Map, "swap") => Verb::Swap,
            (Model::Map, "append") => Verb::Append,
            (Model::Map, "delete") => Verb::Delete,
            (Model::Counter, "read") => Verb::Count,
            (Model::Counter, "add") => Verb::Increase,
            (Model::Counter, "add-and-read") => Verb::IncreaseAndCount,
            (Model::Set | Model::Replicated, "read") => Verb::Elements,
            (Model::Set | Model::Replicated, "add") => Verb::Add,
            (Model::Set, "has") => Verb::Has,
            (Model::Set, "remove") => Verb::Remove,
            _ => return None,
        })
    }

    pub(super) fn placeholders(self) -> &'static [&'static str] {
        match self {
            Verb::Get => &["key"],
            Verb::Put | Verb::Append => &["key", "value", "version"],
            Verb::Delete => &["key", "version"],
            Verb::Swap => &["key", "from", "to", "version"],
            Verb::Count | Verb::Elements => &[],
            Verb::Increase | Verb::IncreaseAndCount => &["amount"],
            Verb::Has | Verb::Add | Verb::Remove => &["element"],
        }
    }

    pub(super) fn method(self) -> &'static str {
        match self {
            Verb::Get | Verb::Count | Verb::Elements | Verb::Has => "GET",
            Verb::Put | Verb::Swap => "PUT",
            Verb::Append | Verb::Increase | Verb::IncreaseAndCount | Verb::Add => "POST",
            Verb::Delete | Verb::Remove => "DELETE",
        }
    }

    pub(super) fn is_read(self) -> bool {
        matches!(self, Verb::Get | Verb::Count | Verb::Elements | Verb::Has)
    }

    /// Whether its result is data, and not only a yes or a no.
    pub(super) fn returns_data(self) -> bool {
        matches!(self, Verb::Get | Verb::Count | Verb::IncreaseAndCount | Verb::Elements)
    }

    /// Whether [`Meaning::No`] is a result of it.
    pub(super) fn takes_no(self) -> bool {
        self.is_read() || matches!(self, Verb::Swap | Verb::Delete | Verb::Remove)
    }

    /// `is_tried` says whether a trial shows that the path is right. Only then is 404 about the data.
    pub(super) fn meaning(self, status: u16, is_tried: bool) -> Meaning {
        match status {
            // The server has only queued the request.
            202 => Meaning::Unknown,
            204 if matches!(self, Verb::Get | Verb::Elements) => Meaning::No,
            200..300 => Meaning::Ok,
            404 | 410 if is_tried && self.takes_no() => Meaning::No,
            412 if self == Verb::Swap => Meaning::No,
            _ if NOT_APPLIED.contains(&status) => Meaning::Rejected,
            _ => Meaning::Unknown,
        }
    }
}
