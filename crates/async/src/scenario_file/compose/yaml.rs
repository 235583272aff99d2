//! YAML as a tree in which each value knows its key and its line. Aliases and merge keys are resolved.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::str::FromStr;

use libyaml_safer::{EventData, Parser, ScalarStyle};
use regex_lite::Regex;

/// The limit for a file with all its aliases expanded.
const EXPANDED_BYTES_MAX: usize = 8 << 20;
/// What each value counts, besides its text.
const NODE_BYTES: usize = 64;
const DEPTH_MAX: usize = 32;

#[derive(Clone, Default)]
pub(super) struct Node {
    pub(super) at: Position,
    pub(super) value: Value,
}

#[derive(Clone, Default)]
pub(super) struct Position {
    line: usize,
    /// For example `services.db.image`.
    key: String,
}

#[derive(Clone, Default)]
pub(super) enum Value {
    #[default]
    Null,
    /// A scalar without quotes.
    Plain(String),
    Quoted(String),
    List(Vec<Node>),
    Map(BTreeMap<String, Node>),
}

/// The keys of a mapping that nobody has read yet.
pub(super) struct Keys {
    at: Position,
    left: BTreeMap<String, Node>,
}

struct Reader<'a> {
    parser: Parser<&'a [u8]>,
    /// Each with its expanded size.
    anchors: BTreeMap<String, (Value, usize)>,
    bytes: usize,
}

/// Reads one document. `substitute` replaces the variables of a text.
pub(super) fn parse(text: &str, substitute: &mut impl FnMut(&str) -> Result<String, String>) -> Result<Node, String> {
    // The parser panics at a block scalar without a line break, and at a tag just before a comma. With a space there, we refuse the tag.
    let text = format!("{}\n", text.strip_suffix('\n').unwrap_or(text));
    document(&Regex::new(r"(![^\s,]*),").expect("the pattern is valid").replace_all(&text, "$1 ,"))?;
    let mut root = document(&text)?;
    root.complete(0, substitute).and(Ok(root))
}

fn document(text: &str) -> Result<Node, String> {
    let mut reader = Reader { parser: Parser::new(), anchors: BTreeMap::new(), bytes: 0 };
    reader.parser.set_input(text.trim_start_matches('\u{feff}').as_bytes());
    let root = reader.next(0)?.unwrap_or_default();
    while let Some(next) = reader.next(0)? {
        if !next.is_null() {
            return Err(next.at.refuse("expected one document; `docker compose config` merges several"));
        }
    }
    Ok(root)
}

impl Reader<'_> {
    /// Returns none at the end of a list, a mapping or the file.
    fn next(&mut self, depth: usize) -> Result<Option<Node>, String> {
        let event = self.parser.parse().map_err(|error| {
            let line = error.problem_mark().map_or(String::new(), |mark| format!("line {}: ", mark.line + 1));
            format!("{line}{} {}", error.problem(), error.context().unwrap_or("in YAML"))
        })?;
        let (at, before) = (Position { line: event.start_mark.line as usize + 1, key: String::new() }, self.bytes);
        at.check_depth(depth)?;
        self.bytes += NODE_BYTES;
        let (value, anchor) = match event.data {
            EventData::StreamStart { .. } | EventData::DocumentStart { .. } | EventData::DocumentEnd { .. } => {
                return self.next(depth);
            }
            EventData::StreamEnd | EventData::SequenceEnd | EventData::MappingEnd => return Ok(None),
            EventData::Scalar { tag: Some(tag), .. }
            | EventData::SequenceStart { tag: Some(tag), .. }
            | EventData::MappingStart { tag: Some(tag), .. }
                if !matches!(tag.trim_start_matches("tag:yaml.org,2002:"), "str" | "merge" | "!override") =>
            {
                return Err(at.refuse(format!("the tag `{tag}` is not supported")));
            }
            EventData::Scalar { tag: Some(_), value, style: ScalarStyle::Plain, .. } if value.is_empty() => {
                return Err(at.refuse("expected a value behind the tag"));
            }
            EventData::Alias { anchor } => {
                let (value, bytes) = self
                    .anchors
                    .get(&anchor)
                    .ok_or_else(|| at.refuse(format!("expected a whole anchor `{anchor}` above")))?;
                self.bytes += bytes;
                (value.clone(), None)
            }
            EventData::Scalar { value, style, anchor, tag, .. } => {
                self.bytes += value.len();
                (if style == ScalarStyle::Plain && tag.is_none() { plain(value) } else { Value::Quoted(value) }, anchor)
            }
            EventData::SequenceStart { anchor, .. } => (
                Value::List(std::iter::from_fn(|| self.next(depth + 1).transpose()).collect::<Result<_, _>>()?),
                anchor,
            ),
            EventData::MappingStart { anchor, .. } => (Value::Map(self.mapping(depth + 1)?), anchor),
        };
        if self.bytes > EXPANDED_BYTES_MAX {
            return Err(
                at.refuse(format!("expected at most {} MiB with all aliases expanded", EXPANDED_BYTES_MAX >> 20))
            );
        }
        self.anchors.extend(anchor.map(|anchor| (anchor, (value.clone(), self.bytes - before))));
        Ok(Some(Node { at, value }))
    }

    fn mapping(&mut self, depth: usize) -> Result<BTreeMap<String, Node>, String> {
        let mut entries = BTreeMap::new();
        while let Some(key) = self.next(depth)? {
            let (name, value) = (key.text()?, self.next(depth)?.unwrap_or_default().value);
            if entries.insert(name.clone(), Node { at: key.at.clone(), value }).is_some() {
                return Err(key.at.refuse(format!("the key `{name}` appears twice")));
            }
        }
        for merged in entries.remove("<<").unwrap_or_default().one_or_more() {
            merged.entries()?.into_iter().for_each(|(name, node)| _ = entries.entry(name).or_insert(node));
        }
        Ok(entries)
    }
}

/// Compose parses a number, and prints it again: a program gets `1.1` for `1.10`, and `493` for `0755`.
fn plain(text: String) -> Value {
    match &*text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "True" | "TRUE" | "False" | "FALSE" => Value::Plain(text.to_lowercase()),
        _ if text.starts_with('_') => Value::Plain(text),
        _ => Value::Plain(number(&text.replace('_', "").to_lowercase()).unwrap_or(text)),
    }
}

fn number(text: &str) -> Option<String> {
    let (sign, unsigned) =
        text.strip_prefix('-').map_or((1, text.strip_prefix('+').unwrap_or(text)), |rest| (-1, rest));
    let in_radix = |(prefix, radix)| {
        let digits = unsigned.strip_prefix(prefix).filter(|digits| !digits.starts_with('+'))?;
        Some(sign * i128::from(u64::from_str_radix(digits, radix).ok()?))
    };
    if let Some(integer) = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8), ("", 10)].into_iter().find_map(in_radix) {
        return Some(integer.to_string());
    }
    let float: f64 = text.parse().ok()?;
    let scientific = format!("{float:e}");
    let (digits, exponent) = scientific.split_once('e')?;
    let exponent: i32 = exponent.parse().ok()?;
    Some(if (-4..6).contains(&exponent) { float.to_string() } else { format!("{digits}e{exponent:+03}") })
}

impl Position {
    /// Returns the line for a mistake here.
    pub(super) fn refuse(&self, mistake: impl Display) -> String {
        format!("line {}: {}{}{mistake}", self.line.max(1), self.key, if self.key.is_empty() { "" } else { ": " })
    }

    fn below(&self, name: &str) -> String {
        format!("{}{}{name:.64}", self.key, if self.key.is_empty() { "" } else { "." })
    }

    fn check_depth(&self, depth: usize) -> Result<(), String> {
        if depth > DEPTH_MAX { Err(self.refuse(format!("expected at most {DEPTH_MAX} levels"))) } else { Ok(()) }
    }
}

impl Node {
    /// Gives each value its key, and replaces its variables.
    fn complete(
        &mut self,
        depth: usize,
        substitute: &mut impl FnMut(&str) -> Result<String, String>,
    ) -> Result<(), String> {
        self.at.check_depth(depth)?;
        let children: Vec<(String, &mut Node)> = match &mut self.value {
            Value::Null => Vec::new(),
            Value::Plain(text) | Value::Quoted(text) => {
                *text = substitute(text).map_err(|mistake| self.at.refuse(mistake))?;
                Vec::new()
            }
            Value::List(nodes) => nodes.iter_mut().map(|node| (self.at.key.clone(), node)).collect(),
            Value::Map(entries) => entries.iter_mut().map(|(name, node)| (self.at.below(name), node)).collect(),
        };
        children.into_iter().try_for_each(|(key, child)| {
            child.at.key = key;
            child.complete(depth + 1, substitute)
        })
    }

    pub(super) fn is_null(&self) -> bool {
        matches!(self.value, Value::Null)
    }

    pub(super) fn text(&self) -> Result<String, String> {
        match &self.value {
            Value::Plain(text) | Value::Quoted(text) => Ok(text.clone()),
            _ => Err(self.at.refuse("expected a text")),
        }
    }

    pub(super) fn optional_text(&self) -> Result<Option<String>, String> {
        (!self.is_null()).then(|| self.text()).transpose()
    }

    /// Reads a scalar, unless it is missing.
    pub(super) fn read<T>(&self, expected: &str, read: impl FnOnce(&str) -> Option<T>) -> Result<Option<T>, String> {
        let refuse = |text: &str| self.at.refuse(format!("expected {expected}; received {text:?}"));
        self.optional_text()?.map(|text| read(&text).ok_or_else(|| refuse(&text))).transpose()
    }

    /// Takes an empty text, as from a variable that is not set, for a missing value.
    pub(super) fn unless_empty(self) -> Node {
        if self.text().is_ok_and(|text| text.is_empty()) { Node { value: Value::Null, ..self } } else { self }
    }

    /// Whether a key with this value asks for nothing.
    fn is_off(&self) -> bool {
        match &self.value {
            Value::List(nodes) => nodes.is_empty(),
            _ => self.text().is_ok_and(|text| text.is_empty() || text == "false"),
        }
    }

    pub(super) fn number<T: FromStr>(&self) -> Result<Option<T>, String> {
        self.read("a number", |text| text.parse().ok())
    }

    pub(super) fn flag(&self) -> Result<Option<bool>, String> {
        self.read("true or false", |text| match &*text.to_lowercase() {
            "true" | "y" | "yes" | "on" => Some(true),
            "false" | "n" | "no" | "off" => Some(false),
            _ => None,
        })
    }

    pub(super) fn is_on(&self) -> Result<bool, String> {
        Ok(self.flag()? == Some(true))
    }

    pub(super) fn one_or_more(self) -> Vec<Node> {
        match self.value {
            Value::Null => Vec::new(),
            Value::List(nodes) => nodes,
            _ => vec![self],
        }
    }

    pub(super) fn texts(self) -> Result<Vec<String>, String> {
        self.one_or_more().iter().map(Node::text).collect()
    }

    pub(super) fn entries(self) -> Result<BTreeMap<String, Node>, String> {
        match self.value {
            Value::Null => Ok(BTreeMap::new()),
            Value::Map(entries) => Ok(entries),
            _ => Err(self.at.refuse("expected a mapping")),
        }
    }

    /// Reads a mapping, or a list of `NAME` and `NAME=VALUE`.
    pub(super) fn pairs(self, separators: &[char]) -> Result<Vec<(String, Node)>, String> {
        let Value::List(nodes) = self.value else { return Ok(Vec::from_iter(self.entries()?)) };
        let split = |node: Node| {
            let text = node.text()?;
            let (name, value) = text
                .split_once(separators)
                .map_or((&*text, Value::Null), |(name, value)| (name, Value::Quoted(value.into())));
            Ok((name.to_owned(), Node { value, ..node }))
        };
        nodes.into_iter().map(split).collect()
    }

    pub(super) fn keys(self) -> Result<Keys, String> {
        Ok(Keys { at: self.at.clone(), left: self.entries()? })
    }

    /// Reads a mapping, or a scalar that is short for one of its keys.
    pub(super) fn keys_or(self, key: &str) -> Result<Keys, String> {
        if self.text().is_ok() {
            Ok(Keys { at: self.at.clone(), left: [(key.to_owned(), self)].into() })
        } else {
            self.keys()
        }
    }
}

impl Keys {
    /// A missing key has the value null.
    pub(super) fn take(&mut self, name: &str) -> Node {
        self.left
            .remove(name)
            .unwrap_or_else(|| Node { at: Position { key: self.at.below(name), ..self.at }, value: Value::Null })
    }

    pub(super) fn rest(self) -> Node {
        Node { at: self.at, value: Value::Map(self.left) }
    }

    /// Refuses the keys that are left, apart from extensions and the words of `meaningless`.
    pub(super) fn finish(self, meaningless: &str) -> Result<(), String> {
        let matters = |name: &str| !name.starts_with("x-") && meaningless.split_whitespace().all(|word| word != name);
        let Some((_, node)) = self.left.iter().find(|(name, node)| matters(name) && !node.is_off()) else {
            return Ok(());
        };
        Err(node.at.refuse("this key is unknown or not supported"))
    }
}
