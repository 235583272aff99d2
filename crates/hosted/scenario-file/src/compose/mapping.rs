//! Reads the values of a tree as Compose does. It takes a number for a text, `yes` for true, and a single value for a list.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::time::Duration;

use crate::keys::table::Located;
use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{KeyPosition, Mistake, Problem};

/// The keys of a mapping that nobody has read yet.
pub(super) struct UnreadKeys {
    at: KeyPosition,
    left: BTreeMap<String, SyntaxNode>,
}

impl SyntaxNode {
    pub(super) fn is_null(&self) -> bool {
        matches!(self.value, SyntaxValue::Null)
    }

    pub(super) fn text(&self) -> Result<String, Mistake> {
        self.scalar().map(String::from).ok_or_else(|| self.instead_of("a text"))
    }

    pub(super) fn optional_text(&self) -> Result<Option<String>, Mistake> {
        (!self.is_null()).then(|| self.text()).transpose()
    }

    /// Reads a scalar, unless it is missing.
    pub(super) fn read<T>(&self, expected: &str, read: impl FnOnce(&str) -> Option<T>) -> Result<Option<T>, Mistake> {
        let refuse = |text: &str| self.at.unexpected(text, expected);
        self.optional_text()?.map(|text| read(&text).ok_or_else(|| refuse(&text))).transpose()
    }

    /// Refuses the values of a key that Squall does not simulate.
    pub(super) fn support(&self, expected: &'static str, works: impl FnOnce(&str) -> bool) -> Result<(), Mistake> {
        let refuse = |received| Err(self.at.refuse(Problem::UnsupportedValue { expected, received }));
        self.optional_text()?.filter(|text| !works(text)).map_or(Ok(()), refuse)
    }

    /// Reads a value that can still prove wrong beside an image or another service.
    pub(super) fn located<T>(self, read: impl FnOnce(SyntaxNode) -> Result<T, Mistake>) -> Result<Located<T>, Mistake> {
        Ok(Located { at: self.at.clone(), is_given: !self.is_null(), value: read(self)? })
    }

    /// Takes an empty text, as from a variable that is not set, for a missing value.
    pub(super) fn unless_empty(self) -> SyntaxNode {
        if self.text().is_ok_and(|text| text.is_empty()) {
            SyntaxNode { value: SyntaxValue::Null, ..self }
        } else {
            self
        }
    }

    /// Whether a key with this value asks for nothing.
    pub(super) fn is_off(&self) -> bool {
        match &self.value {
            SyntaxValue::List(nodes) => nodes.is_empty(),
            SyntaxValue::Map(entries) => entries.is_empty(),
            _ => self.text().is_ok_and(|text| text.is_empty() || text == "false"),
        }
    }

    pub(super) fn number<T: FromStr>(&self) -> Result<Option<T>, Mistake> {
        self.read("a number", |text| text.parse().ok())
    }

    /// Go counts a time in nanoseconds, with 63 bits.
    pub(super) fn duration(&self) -> Result<Option<Duration>, Mistake> {
        let fits = |time: &Duration| i64::try_from(time.as_nanos()).is_ok();
        self.read("a time such as 1m30s", |text| humantime::parse_duration(text).ok().filter(fits))
    }

    pub(super) fn flag(&self) -> Result<Option<bool>, Mistake> {
        self.read("true or false", |text| match &*text.to_lowercase() {
            "true" | "y" | "yes" | "on" => Some(true),
            "false" | "n" | "no" | "off" => Some(false),
            _ => None,
        })
    }

    pub(super) fn is_on(&self) -> Result<bool, Mistake> {
        Ok(self.flag()? == Some(true))
    }

    pub(super) fn one_or_more(self) -> Vec<SyntaxNode> {
        match self.value {
            SyntaxValue::Null => Vec::new(),
            SyntaxValue::List(nodes) => nodes,
            _ => vec![self],
        }
    }

    pub(super) fn texts(self) -> Result<Vec<String>, Mistake> {
        self.one_or_more().iter().map(SyntaxNode::text).collect()
    }

    pub(super) fn entries(self) -> Result<BTreeMap<String, SyntaxNode>, Mistake> {
        match self.value {
            SyntaxValue::Null => Ok(BTreeMap::new()),
            SyntaxValue::Map(entries) => Ok(entries),
            _ => Err(self.instead_of("a mapping")),
        }
    }

    /// Reads a mapping, or a list of `NAME` and `NAME=VALUE`.
    pub(super) fn pairs(self, separators: &[char]) -> Result<Vec<(String, SyntaxNode)>, Mistake> {
        let SyntaxValue::List(nodes) = self.value else { return Ok(Vec::from_iter(self.entries()?)) };
        let split = |node: SyntaxNode| {
            let text = node.text()?;
            let (name, value) = text
                .split_once(separators)
                .map_or((&*text, SyntaxValue::Null), |(name, value)| (name, SyntaxValue::Quoted(value.into())));
            Ok((name.to_owned(), SyntaxNode { value, ..node }))
        };
        nodes.into_iter().map(split).collect()
    }

    pub(super) fn keys(self) -> Result<UnreadKeys, Mistake> {
        Ok(UnreadKeys { at: self.at.clone(), left: self.entries()? })
    }

    /// Reads a mapping, or a scalar that is short for one of its keys.
    pub(super) fn keys_or(self, key: &str) -> Result<UnreadKeys, Mistake> {
        if self.text().is_ok() {
            Ok(UnreadKeys { at: self.at.clone(), left: [(key.to_owned(), self)].into() })
        } else {
            self.keys()
        }
    }
}

impl UnreadKeys {
    /// A missing key has the value null.
    pub(super) fn take(&mut self, name: &str) -> SyntaxNode {
        self.left.remove(name).unwrap_or_else(|| SyntaxNode { at: self.at.below(name), value: SyntaxValue::Null })
    }

    /// Takes a key only if it has this value.
    pub(super) fn skip_if(&mut self, name: &str, value: &str) {
        if self.left.get(name).and_then(SyntaxNode::scalar) == Some(value) {
            self.left.remove(name);
        }
    }

    pub(super) fn rest(self) -> SyntaxNode {
        SyntaxNode { at: self.at, value: SyntaxValue::Map(self.left) }
    }

    /// Refuses the keys that are left, apart from extensions and the words of `meaningless`.
    pub(super) fn finish(self, meaningless: &str) -> Result<(), Mistake> {
        let matters = |name: &str| !name.starts_with("x-") && meaningless.split_whitespace().all(|word| word != name);
        let Some((_, node)) = self.left.iter().find(|(name, node)| matters(name) && !node.is_off()) else {
            return Ok(());
        };
        Err(node.at.refuse(Problem::UnsupportedKey))
    }
}
