//! Parses YAML into a tree with positions. Aliases and merge keys are resolved, and each value keeps the line on which it is written.

use std::collections::BTreeMap;

use libyaml_safer::{EventData, MappingStyle, Parser, ScalarStyle, SequenceStyle};
use regex_lite::Regex;

use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{KeyPosition, Mistake, Problem};

/// The limit for a file with all its aliases expanded.
const EXPANDED_BYTES_MAX: usize = 8 << 20;
/// What each value counts, besides its text.
const NODE_BYTES: usize = 64;
const DEPTH_MAX: usize = 32;

struct Reader<'a> {
    text: &'a str,
    parser: Parser<&'a [u8]>,
    /// Each with its expanded size.
    anchors: BTreeMap<String, (SyntaxValue, usize)>,
    bytes: usize,
    /// The number of open brackets and braces.
    flow_depth: usize,
}

/// Replaces the variables of a text.
type InterpolateFn<'a> = dyn FnMut(&str) -> Result<String, Problem> + 'a;

/// Reads one document, which begins at `top`.
pub(super) fn parse(text: &str, top: &KeyPosition, substitute: &mut InterpolateFn<'_>) -> Result<SyntaxNode, Mistake> {
    // The parser panics at a block scalar without a line break, and at a tag just before a comma. With a space there, we refuse the tag.
    let text = format!("{}\n", text.strip_suffix('\n').unwrap_or(text));
    document(&Regex::new(r"(![^\s,]*),").expect("the pattern is valid").replace_all(&text, "$1 ,"), top)?;
    let mut root = document(&text, top)?;
    complete(&mut root, 0, substitute).and(Ok(root))
}

fn document(text: &str, top: &KeyPosition) -> Result<SyntaxNode, Mistake> {
    let mut reader = Reader { text, parser: Parser::new(), anchors: BTreeMap::new(), bytes: 0, flow_depth: 0 };
    reader.parser.set_input(text.as_bytes());
    let root = reader.next(top, 0)?.unwrap_or_default();
    while let Some(next) = reader.next(top, 0)? {
        if !next.is_null() {
            return Err(next.at.expected("one document; `docker compose config` merges several"));
        }
    }
    Ok(root)
}

impl Reader<'_> {
    /// Returns a value for this key, or none at the end of a list, a mapping or the file.
    fn next(&mut self, key: &KeyPosition, depth: usize) -> Result<Option<SyntaxNode>, Mistake> {
        let event = self.parser.parse().map_err(|error| {
            // Only a forbidden character has no mark.
            let is_forbidden = |letter: char| letter.is_control() && !letter.is_whitespace();
            let forbidden = || self.text.lines().position(|line| line.contains(is_forbidden)).unwrap_or(0);
            let line = error.problem_mark().map_or_else(forbidden, |mark| mark.line as usize) + 1;
            let message = format!("{} {}", error.problem(), error.context().unwrap_or("in YAML"));
            // These look like a space.
            let text = self.text.lines().nth(line - 1).unwrap_or_default();
            let hint = match text.trim_start_matches(' ').starts_with('\t') {
                true => "; indent with spaces, not with tabs",
                false if self.text.contains(":\u{a0}") => "; the file has a no-break space behind a colon",
                false => "",
            };
            key.top().on_line(line).refuse(Problem::Syntax(message + hint))
        })?;
        let (at, before) = (key.on_line(event.start_mark.line as usize + 1), self.bytes);
        check_depth(&at, depth)?;
        self.bytes += NODE_BYTES;
        let (tag, is_flow) = match &event.data {
            EventData::Scalar { tag, .. } => (tag.clone(), false),
            EventData::SequenceStart { tag, style, .. } => (tag.clone(), *style == SequenceStyle::Flow),
            EventData::MappingStart { tag, style, .. } => (tag.clone(), *style == MappingStyle::Flow),
            _ => (None, false),
        };
        let tag = tag.as_deref().map(|tag| tag.trim_start_matches("tag:yaml.org,2002:"));
        if let Some(tag) = tag.filter(|tag| !matches!(*tag, "str" | "merge" | "!override" | "!reset")) {
            return Err(at.refuse(Problem::UnsupportedTag(tag.to_owned())));
        }
        let needs_value = tag.is_some_and(|tag| tag != "!reset" || self.flow_depth > 0);
        self.flow_depth += usize::from(is_flow);
        let (value, anchor) = match event.data {
            EventData::StreamStart { .. } | EventData::DocumentStart { .. } | EventData::DocumentEnd { .. } => {
                return self.next(key, depth);
            }
            EventData::StreamEnd | EventData::SequenceEnd | EventData::MappingEnd => return Ok(None),
            EventData::Scalar { value, style: ScalarStyle::Plain, .. } if value.is_empty() && needs_value => {
                return Err(at.expected("a value behind the tag"));
            }
            EventData::Alias { anchor } => {
                let (value, bytes) =
                    self.anchors.get(&anchor).ok_or_else(|| at.expected(format!("a whole anchor `{anchor}` above")))?;
                self.bytes += bytes;
                (value.clone(), None)
            }
            EventData::Scalar { value, style, anchor, .. } => {
                self.bytes += value.len();
                (
                    if style == ScalarStyle::Plain && tag.is_none() {
                        plain(value)
                    } else {
                        SyntaxValue::Quoted(value)
                    },
                    anchor,
                )
            }
            EventData::SequenceStart { anchor, .. } => (
                SyntaxValue::List(
                    std::iter::from_fn(|| self.next(key, depth + 1).transpose()).collect::<Result<_, _>>()?,
                ),
                anchor,
            ),
            EventData::MappingStart { anchor, .. } => (SyntaxValue::Map(self.mapping(key, depth + 1)?), anchor),
        };
        self.flow_depth -= usize::from(is_flow);
        let value = match tag {
            Some("!reset") => SyntaxValue::Reset,
            Some("!override") => SyntaxValue::Override(SyntaxNode { at: at.clone(), value }.into()),
            _ => value,
        };
        if self.bytes > EXPANDED_BYTES_MAX {
            return Err(at.expected(format!("at most {} MiB with all aliases expanded", EXPANDED_BYTES_MAX >> 20)));
        }
        self.anchors.extend(anchor.map(|anchor| (anchor, (value.clone(), self.bytes - before))));
        Ok(Some(SyntaxNode { at, value }))
    }

    fn mapping(&mut self, outer: &KeyPosition, depth: usize) -> Result<BTreeMap<String, SyntaxNode>, Mistake> {
        let mut entries = BTreeMap::new();
        while let Some(key) = self.next(outer, depth)? {
            let name = key.text()?;
            key.at.require(!name.starts_with('\u{a0}'), "spaces before this key, not no-break spaces")?;
            let at = key.at.below(&name);
            let value = self.next(&at, depth)?.unwrap_or_default().value;
            if let Some(first) = entries.insert(name, SyntaxNode { at, value }) {
                return Err(first.at.on_line(key.at.line).refuse(Problem::RepeatedKey));
            }
        }
        for merged in entries.remove("<<").unwrap_or_default().one_or_more() {
            merged.entries()?.into_iter().for_each(|(name, node)| _ = entries.entry(name).or_insert(node));
        }
        Ok(entries)
    }
}

/// Compose parses a number, and prints it again: a program gets `1.1` for `1.10`, and `493` for `0755`.
fn plain(text: String) -> SyntaxValue {
    match &*text {
        "" | "~" | "null" | "Null" | "NULL" => SyntaxValue::Null,
        "True" | "TRUE" | "False" | "FALSE" => SyntaxValue::Plain(text.to_lowercase()),
        _ if text.starts_with('_') => SyntaxValue::Plain(text),
        _ => SyntaxValue::Plain(number(&text.replace('_', "").to_lowercase()).unwrap_or(text)),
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

/// Gives each value the key under which it takes effect, and replaces its variables.
fn complete(node: &mut SyntaxNode, depth: usize, substitute: &mut InterpolateFn<'_>) -> Result<(), Mistake> {
    let SyntaxNode { at, value } = node;
    check_depth(at, depth)?;
    let children: Vec<(KeyPosition, &mut SyntaxNode)> = match value {
        SyntaxValue::Null | SyntaxValue::Float(_) | SyntaxValue::Date(_) | SyntaxValue::Reset => Vec::new(),
        SyntaxValue::Override(node) => vec![(at.clone(), node)],
        SyntaxValue::Plain(text) | SyntaxValue::Quoted(text) => {
            *text = substitute(text).map_err(|problem| at.refuse(problem))?;
            Vec::new()
        }
        SyntaxValue::List(nodes) => nodes.iter_mut().map(|node| (at.clone(), node)).collect(),
        SyntaxValue::Map(entries) => entries.iter_mut().map(|(name, node)| (at.below(name), node)).collect(),
    };
    children.into_iter().try_for_each(|(key, child)| {
        child.at = key.on_line(child.at.line);
        complete(child, depth + 1, substitute)
    })
}

fn check_depth(at: &KeyPosition, depth: usize) -> Result<(), Mistake> {
    at.require(depth <= DEPTH_MAX, format_args!("at most {DEPTH_MAX} levels"))
}
