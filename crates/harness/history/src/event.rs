//! One event of a client, whatever the format of its file.

use std::fmt;

use serde_json::Value;

use crate::error::Cause;
use crate::place::Place;
use crate::quote::{QUOTED_MAX, clipped};

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Event {
    pub(crate) place: Place,
    pub(crate) dialect: Dialect,
    pub(crate) client: Client,
    pub(crate) kind: Kind,
    /// The name of the operation in lower case, or empty. An answer need not repeat it.
    pub(crate) operation: String,
    pub(crate) key: Option<String>,
    /// The argument of the operation, or its result. `null` is a value too.
    pub(crate) value: Option<Value>,
    /// Whether it names the reason for a failure.
    pub(crate) has_error: bool,
}

/// The rules of the tool that wrote an event.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Dialect {
    /// A failure without a reason says that the condition of the operation did not hold.
    Ours,
    /// A failure says nothing about the object, and a value can have the form `[KEY VALUE]`.
    Jepsen,
}

/// A client has at most one open operation.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Client {
    Number(u64),
    Name(Box<str>),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    /// An operation begins.
    Invoke,
    /// It took effect.
    Ok,
    /// It had no effect.
    Fail,
    /// It may have taken effect, or may do so later.
    Info,
}

impl Event {
    /// A missing value is `null`.
    pub(crate) fn value(&self) -> &Value {
        self.value.as_ref().unwrap_or(&Value::Null)
    }

    /// Returns the result of a read. A missing one is more likely a mistake of the recorder than an empty object.
    pub(crate) fn result(&self) -> Result<&Value, Cause> {
        self.value.as_ref().ok_or(Cause::Missing("the result as a field `value`; it is `null` if there was nothing"))
    }

    pub(crate) fn unknown_operation<T>(&self, known: &str) -> Result<T, Cause> {
        Err(Cause::unexpected(format!("one of the operations {known}"), &self.operation))
    }
}

impl Client {
    /// Returns `None` for the nemesis, which injects the faults.
    pub(crate) fn named(name: &str) -> Option<Client> {
        let name = name.strip_prefix(':').unwrap_or(name);
        let client = name.parse().map_or_else(|_| Client::Name(name.into()), Client::Number);
        (!name.eq_ignore_ascii_case("nemesis")).then_some(client)
    }
}

impl Kind {
    pub(crate) fn named(name: &str) -> Result<Kind, Cause> {
        let kinds = [("invoke", Kind::Invoke), ("ok", Kind::Ok), ("fail", Kind::Fail), ("info", Kind::Info)];
        let kind = kinds.into_iter().find(|(known, _)| is_word(name, known)).map(|(_, kind)| kind);
        kind.ok_or_else(|| Cause::unexpected("the type invoke, ok, fail or info", name))
    }
}

/// Whether a name is this word, in any letter case, and with or without the colon of a keyword.
pub(crate) fn is_word(name: &str, word: &str) -> bool {
    name.strip_prefix(':').unwrap_or(name).eq_ignore_ascii_case(word)
}

/// Returns a value as the name of a key or an account. The number 1 and the text "1" are the same name, as in a JSON object.
pub(crate) fn name(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

impl fmt::Display for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Client::Number(number) => number.fmt(f),
            Client::Name(name) => f.write_str(&clipped(name.to_string(), QUOTED_MAX)),
        }
    }
}
