//! A file as a tree in which each value knows its key and its line. The parsers of both formats produce it.

use std::collections::BTreeMap;
use std::fmt::Display;

use crate::mistake::{Mistake, Position};

#[derive(Clone, Default)]
pub(crate) struct Node {
    pub(crate) at: Position,
    pub(crate) value: Value,
}

#[derive(Clone, Default)]
pub(crate) enum Value {
    #[default]
    Null,
    /// A scalar without quotes: an integer, a boolean, or in YAML any other text.
    Plain(String),
    Quoted(String),
    /// In YAML it is a plain text, because Compose has no such type.
    Float(f64),
    /// A date or a time of TOML. In YAML it is a plain text.
    Date(String),
    List(Vec<Node>),
    Map(BTreeMap<String, Node>),
    /// The tags `!reset` and `!override` of Compose. Its reader removes them when it merges the files.
    Reset,
    Override(Box<Node>),
}

impl Node {
    pub(crate) fn integer(&self) -> Option<i64> {
        let Value::Plain(text) = &self.value else { return None };
        text.parse().ok().filter(|integer: &i64| integer.to_string() == *text)
    }

    pub(crate) fn boolean(&self) -> Option<bool> {
        if let Value::Plain(text) = &self.value { text.parse().ok() } else { None }
    }

    /// A text that is neither an integer nor a boolean.
    pub(crate) fn string(&self) -> Option<&str> {
        self.scalar().filter(|_| self.integer().is_none() && self.boolean().is_none())
    }

    pub(crate) fn scalar(&self) -> Option<&str> {
        if let Value::Plain(text) | Value::Quoted(text) = &self.value { Some(text) } else { None }
    }

    /// Refuses this value.
    pub(crate) fn instead_of(&self, expected: impl Display) -> Mistake {
        let received = match &self.value {
            Value::Null => "no value".into(),
            Value::Plain(text) | Value::Date(text) => text.clone(),
            Value::Quoted(text) => format!("{text:?}"),
            Value::Float(number) => format!("{number:?}"),
            Value::List(_) => "a list".into(),
            Value::Map(_) => "a table".into(),
            Value::Reset | Value::Override(_) => "a tag".into(),
        };
        self.at.unexpected(format_args!("{received}"), expected)
    }
}

// The default of a key is one of these literals.

impl From<&str> for Value {
    fn from(text: &str) -> Value {
        Value::Quoted(text.to_owned())
    }
}

impl From<i64> for Value {
    fn from(integer: i64) -> Value {
        Value::Plain(integer.to_string())
    }
}

impl From<bool> for Value {
    fn from(boolean: bool) -> Value {
        Value::Plain(boolean.to_string())
    }
}

impl<T: Into<Value>> From<[T; 2]> for Value {
    fn from(ends: [T; 2]) -> Value {
        Value::List(ends.map(|end| Node { value: end.into(), ..Node::default() }).into())
    }
}
