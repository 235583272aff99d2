//! Texts with placeholders, such as `http://{address}:2379`.
//!
//! Only a brace before a small letter begins a placeholder, so JSON and most configuration files need no escapes.

use std::fmt::Write;

use serde::Deserialize;

use crate::place::{Host, Place};

const EXPECTED: &str = "{name}, {address}, {number}, {GROUP.names}, {GROUP.addresses}, {GROUP: TEXT}, {interval_ms}, {value_size} or {knob.NAME}";

/// The knob with the time between two requests of a script. No knob of a user has a dot.
pub(crate) const SCRIPT_INTERVAL_MS: &str = "script.interval_ms";

#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[serde(try_from = "toml::Value")]
pub(crate) struct Template(Vec<Part>);

#[derive(Clone, PartialEq, Eq, Debug)]
enum Part {
    Text(String),
    Name,
    Address,
    Number,
    Knob(String),
    Interval,
    ValueSize,
    /// A text for each member of a group, and the separator.
    Each(String, Template, String),
}

impl TryFrom<toml::Value> for Template {
    type Error = String;

    fn try_from(value: toml::Value) -> Result<Template, String> {
        Template::try_from(match value {
            toml::Value::String(text) => text,
            toml::Value::Integer(number) => number.to_string(),
            toml::Value::Float(number) => format!("{number:?}"),
            toml::Value::Boolean(truth) => truth.to_string(),
            other => {
                return Err(format!("expected a text or a number; received a value of the type {}", other.type_str()));
            }
        })
    }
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

    /// Returns the template for a word of a command line. It keeps the placeholders that need no other table, and escapes other braces.
    #[cfg(feature = "cli")]
    pub(crate) fn escape(word: &str) -> String {
        if Template::try_from(word.to_owned()).is_ok_and(|template| template.refusal(&[], &[]).is_none()) {
            return word.to_owned();
        }
        let braces = regex_lite::Regex::new(r"\$?\{[a-z][^}]*\}").expect("the pattern is valid");
        braces
            .replace_all(word, |found: &regex_lite::Captures<'_>| {
                if found[0].starts_with('$') { found[0].to_owned() } else { format!("{{{}}}", &found[0]) }
            })
            .into()
    }

    /// A text whose braces mean nothing.
    pub(crate) fn literal(text: &str) -> Template {
        Template(Vec::from_iter((!text.is_empty()).then(|| Part::Text(text.to_owned()))))
    }

    /// Returns the text if it has no placeholder.
    pub(crate) fn plain(&self) -> Option<&str> {
        if let [Part::Text(text)] = &self.0[..] { Some(text) } else { None }
    }

    pub(crate) fn has_interval(&self) -> bool {
        self.0.contains(&Part::Interval)
    }

    /// Returns the first group or knob that does not exist, in one line.
    pub(crate) fn refusal(&self, groups: &[&str], knobs: &[&str]) -> Option<String> {
        self.0.iter().find_map(|part| match part {
            Part::Knob(name) if !knobs.contains(&name.as_str()) => {
                Some(format!("{{knob.{name}}}: expected one of the knobs {knobs:?}"))
            }
            Part::Interval if !knobs.contains(&SCRIPT_INTERVAL_MS) => {
                Some("{interval_ms}: expected a `clients.script` with an `interval`".into())
            }
            Part::Each(name, ..) if !groups.contains(&name.as_str()) => Some(format!(
                "a placeholder names the group `{name}`: expected one of {groups:?}, or double braces for a text"
            )),
            Part::Each(_, inner, _) => inner.refusal(groups, knobs),
            _ => None,
        })
    }

    pub(crate) fn fill(&self, place: &Place) -> String {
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
                Part::Interval => _ = write!(out, "{}", place.knob(SCRIPT_INTERVAL_MS)),
                Part::ValueSize => _ = write!(out, "{}", place.knob(sim::VALUE_BYTES)),
                Part::Each(group, inner, separator) => {
                    for (position, member) in place.members(group).iter().enumerate() {
                        out.push_str(if position == 0 { "" } else { separator });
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
        let (separator, behind) = split_separator(behind)?;
        let each = |group: &str, inner| Part::Each(group.to_owned(), inner, separator.unwrap_or(",").to_owned());
        if let Some(inner) = behind.strip_prefix(':').filter(|_| !is_inner) {
            *rest = inner.trim_start();
            return Ok(each(word, Template::parse(rest, true)?));
        }
        *rest = behind.strip_prefix('}').ok_or_else(unknown)?;
        Ok(match (word, word.split_once('.')) {
            (_, Some((group, "names"))) if group != "knob" => each(group, Template(vec![Part::Name])),
            (_, Some((group, "addresses"))) if group != "knob" => each(group, Template(vec![Part::Address])),
            _ if separator.is_some() => return Err(format!("{{{word}}} is no list: expected no `sep`")),
            ("name", _) => Part::Name,
            ("address", _) => Part::Address,
            ("number", _) => Part::Number,
            ("interval_ms", _) => Part::Interval,
            ("value_size", _) => Part::ValueSize,
            (_, Some(("knob", name))) => Part::Knob(name.to_owned()),
            _ => return Err(unknown()),
        })
    }
}

/// Takes ` sep=';'` from the start of a text.
fn split_separator(text: &str) -> Result<(Option<&str>, &str), &'static str> {
    let Some(quoted) = text.trim_start().strip_prefix("sep=") else { return Ok((None, text)) };
    let parts = ['\'', '"'].into_iter().find_map(|quote| quoted.strip_prefix(quote)?.split_once(quote));
    parts
        .map(|(separator, rest)| (Some(separator), rest))
        .ok_or("expected a separator in quotes, as in {db.names sep=' '}")
}
