//! Texts with placeholders, such as `http://{address}:2379`.
//!
//! Only a brace before a small letter begins a placeholder, so JSON and most configuration files need no escapes.

use std::fmt::Write;

use serde::Deserialize;

use crate::place::{Host, Place};

const EXPECTED: &str = "{name}, {address}, {number}, {GROUP.names}, {GROUP.addresses}, {GROUP: TEXT} or {knob.NAME}";

#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Template(Vec<Part>);

#[derive(Clone, PartialEq, Eq, Debug)]
enum Part {
    Text(String),
    Name,
    Address,
    Number,
    Knob(String),
    /// A text for each member of a group, with commas in between.
    Each(String, Template),
}

impl TryFrom<String> for Template {
    type Error = String;

    fn try_from(text: String) -> Result<Template, String> {
        if text.contains('\0') {
            return Err("expected a text without NUL".into());
        }
        Template::parse(&mut text.as_str(), false)
    }
}

impl Template {
    /// Parses all of `rest`, or if it `is_inner`, as far as the closing brace.
    fn parse(rest: &mut &str, is_inner: bool) -> Result<Template, String> {
        let mut parts = Vec::new();
        let begins_word = |text: &str| text.starts_with(|first: char| first.is_ascii_lowercase());
        while let Some(letter) = rest.chars().next() {
            *rest = &rest[letter.len_utf8()..];
            let escaped = rest.strip_prefix('{').filter(|inner| begins_word(inner));
            let text = match (letter, escaped) {
                ('}', _) if is_inner => return Ok(Template(parts)),
                ('{', _) if begins_word(rest) => {
                    parts.push(Part::parse(rest, is_inner)?);
                    continue;
                }
                ('{', Some(escaped)) => {
                    let (inner, behind) = escaped.split_once("}}").ok_or("expected `}}` behind `{{`")?;
                    *rest = behind;
                    format!("{{{inner}}}")
                }
                // A variable of a shell.
                ('$', Some(variable)) => {
                    *rest = variable;
                    "${".into()
                }
                _ => letter.into(),
            };
            match parts.last_mut() {
                Some(Part::Text(before)) => before.push_str(&text),
                _ => parts.push(Part::Text(text)),
            }
        }
        if is_inner { Err("expected a `}` at the end of {GROUP: TEXT}".into()) } else { Ok(Template(parts)) }
    }

    /// Returns the text if it has no placeholder.
    pub(super) fn plain(&self) -> Option<&str> {
        if let [Part::Text(text)] = &self.0[..] { Some(text) } else { None }
    }

    /// Returns the first group or knob that does not exist, in one line.
    pub(super) fn refusal(&self, groups: &[&str], knobs: &[&str]) -> Option<String> {
        self.0.iter().find_map(|part| match part {
            Part::Knob(name) if !knobs.contains(&name.as_str()) => {
                Some(format!("{{knob.{name}}}: expected one of the knobs {knobs:?}"))
            }
            Part::Each(name, _) if !groups.contains(&name.as_str()) => Some(format!(
                "a placeholder names the group `{name}`: expected one of {groups:?}, or double braces for a text"
            )),
            Part::Each(_, inner) => inner.refusal(groups, knobs),
            _ => None,
        })
    }

    pub(super) fn fill(&self, place: &Place) -> String {
        let mut text = String::new();
        self.write(place, place.host(), &mut text);
        text
    }

    fn write(&self, place: &Place, host: &Host, out: &mut String) {
        for part in &self.0 {
            match part {
                Part::Text(text) => out.push_str(text),
                Part::Name => out.push_str(&host.name),
                Part::Address => _ = write!(out, "{}", host.address),
                Part::Number => {
                    let group = place.groups.iter().find(|(_, members)| members.contains(host));
                    out.push_str(&host.name[group.map_or("c".len(), |(name, _)| name.len())..]);
                }
                Part::Knob(name) => _ = write!(out, "{}", place.knob(name)),
                Part::Each(group, inner) => {
                    for (position, member) in place.members(group).iter().enumerate() {
                        out.push_str(if position == 0 { "" } else { "," });
                        inner.write(place, member, out);
                    }
                }
            }
        }
    }
}

impl Part {
    /// Parses a placeholder from behind its opening brace.
    fn parse(rest: &mut &str, is_inner: bool) -> Result<Part, String> {
        let end = rest.find(|letter: char| !letter.is_alphanumeric() && !"._-".contains(letter)).unwrap_or(rest.len());
        let (word, behind) = rest.split_at(end);
        let unknown = || format!("unknown placeholder {{{word}}}: expected {EXPECTED}, or double braces for a text");
        if let Some(inner) = behind.strip_prefix(':').filter(|_| !is_inner) {
            *rest = inner.trim_start();
            return Ok(Part::Each(word.to_owned(), Template::parse(rest, true)?));
        }
        *rest = behind.strip_prefix('}').ok_or_else(unknown)?;
        Ok(match (word, word.split_once('.')) {
            ("name", _) => Part::Name,
            ("address", _) => Part::Address,
            ("number", _) => Part::Number,
            (_, Some(("knob", name))) => Part::Knob(name.to_owned()),
            (_, Some((group, "names"))) => Part::Each(group.to_owned(), Template(vec![Part::Name])),
            (_, Some((group, "addresses"))) => Part::Each(group.to_owned(), Template(vec![Part::Address])),
            _ => return Err(unknown()),
        })
    }
}
