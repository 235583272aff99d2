//! A file as a tree in which each value knows its key and its line. The parsers of both formats produce it.

use std::collections::BTreeMap;
use std::fmt::Display;

use crate::mistake::{KeyPosition, Mistake};

#[derive(Clone, Default)]
pub(crate) struct SyntaxNode {
    pub(crate) at: KeyPosition,
    pub(crate) value: SyntaxValue,
}

#[derive(Clone, Default)]
pub(crate) enum SyntaxValue {
    #[default]
    Null,
    /// A scalar without quotes: an integer, a boolean, or in YAML any other text.
    Plain(String),
    Quoted(String),
    /// In YAML it is a plain text, because Compose has no such type.
    Float(f64),
    /// A date or a time of TOML. In YAML it is a plain text.
    Date(String),
    List(Vec<SyntaxNode>),
    Map(BTreeMap<String, SyntaxNode>),
    /// The tags `!reset` and `!override` of Compose. Its reader removes them when it merges the files.
    Reset,
    Override(Box<SyntaxNode>),
}

impl SyntaxNode {
    pub(crate) fn integer(&self) -> Option<i64> {
        let SyntaxValue::Plain(text) = &self.value else { return None };
        text.parse().ok().filter(|integer: &i64| integer.to_string() == *text)
    }

    pub(crate) fn boolean(&self) -> Option<bool> {
        if let SyntaxValue::Plain(text) = &self.value { text.parse().ok() } else { None }
    }

    /// A text that is neither an integer nor a boolean.
    pub(crate) fn string(&self) -> Option<&str> {
        self.scalar().filter(|_| self.integer().is_none() && self.boolean().is_none())
    }

    pub(crate) fn scalar(&self) -> Option<&str> {
        if let SyntaxValue::Plain(text) | SyntaxValue::Quoted(text) = &self.value { Some(text) } else { None }
    }

    /// Refuses this value.
    pub(crate) fn instead_of(&self, expected: impl Display) -> Mistake {
        let received = match &self.value {
            SyntaxValue::Null => "no value".into(),
            SyntaxValue::Plain(text) | SyntaxValue::Date(text) => text.clone(),
            SyntaxValue::Quoted(text) => format!("{text:?}"),
            SyntaxValue::Float(number) => format!("{number:?}"),
            SyntaxValue::List(_) => "a list".into(),
            SyntaxValue::Map(_) => "a table".into(),
            SyntaxValue::Reset | SyntaxValue::Override(_) => "a tag".into(),
        };
        self.at.unexpected(format_args!("{received}"), expected)
    }
}

// The default of a key is one of these literals.

impl From<&str> for SyntaxValue {
    fn from(text: &str) -> SyntaxValue {
        SyntaxValue::Quoted(text.to_owned())
    }
}

impl From<i64> for SyntaxValue {
    fn from(integer: i64) -> SyntaxValue {
        SyntaxValue::Plain(integer.to_string())
    }
}

impl From<bool> for SyntaxValue {
    fn from(boolean: bool) -> SyntaxValue {
        SyntaxValue::Plain(boolean.to_string())
    }
}

impl<T: Into<SyntaxValue>> From<[T; 2]> for SyntaxValue {
    fn from(ends: [T; 2]) -> SyntaxValue {
        SyntaxValue::List(ends.map(|end| SyntaxNode { value: end.into(), ..SyntaxNode::default() }).into())
    }
}
