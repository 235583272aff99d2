//! Texts with placeholders, such as `http://{address}:2379`.
//!
//! Only a brace before a small letter begins a placeholder, so JSON and most configuration files need no escapes.

use std::fmt::Write;

use programs::context::{Host, ProgramContext, group_of};

use crate::mistake::Problem;

/// The knob with the time between two requests of a script. No knob of a user has a dot.
pub(crate) const SCRIPT_INTERVAL_MS: &str = "script.interval_ms";

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Template(Vec<TemplatePart>);

#[derive(Clone, PartialEq, Eq, Debug)]
enum TemplatePart {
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

impl Template {
    pub(crate) fn new(mut text: &str) -> Result<Template, Problem> {
        if text.contains('\0') {
            return Err(Problem::expected("a text without NUL"));
        }
        Template::parse(&mut text, false)
    }

    /// Parses all of `rest`, or if it `is_inner`, as far as the closing brace. The braces of an inner text must come in pairs.
    fn parse(rest: &mut &str, is_inner: bool) -> Result<Template, Problem> {
        let (mut parts, mut open_braces) = (Vec::new(), 0_usize);
        let begins_word = |text: &str| text.starts_with(|first: char| first.is_ascii_lowercase());
        while let Some(letter) = rest.chars().next() {
            *rest = &rest[letter.len_utf8()..];
            let escaped = rest.strip_prefix('{').filter(|inner| begins_word(inner));
            let text = match (letter, escaped) {
                ('}', _) if is_inner && open_braces == 0 => return Ok(Template(parts)),
                ('{', _) if begins_word(rest) => {
                    parts.push(TemplatePart::parse(rest, is_inner)?);
                    continue;
                }
                ('{', Some(escaped)) => {
                    let (inner, behind) =
                        escaped.split_once("}}").ok_or_else(|| Problem::expected("`}}` behind `{{`"))?;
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
            open_braces = (open_braces + text.matches('{').count()).saturating_sub(text.matches('}').count());
            match parts.last_mut() {
                Some(TemplatePart::Text(before)) => before.push_str(&text),
                _ => parts.push(TemplatePart::Text(text)),
            }
        }
        if is_inner {
            Err(Problem::expected("a `}` at the end of {GROUP: TEXT}, and one for each `{` within it"))
        } else {
            Ok(Template(parts))
        }
    }

    /// Returns the template for a word of a command line. It keeps the placeholders that need only this group and these knobs, and escapes other braces.
    pub(crate) fn escape(word: &str, group: &str, knobs: &[&str]) -> String {
        let is_valid = Template::new(word).is_ok_and(|template| template.check(&[group], knobs).is_ok());
        if is_valid { word.to_owned() } else { Template::escape_all(word) }
    }

    /// Returns the template for a text whose braces mean nothing.
    pub(crate) fn escape_all(word: &str) -> String {
        let braces = regex_lite::Regex::new(r"\$?\{[a-z][^}]*\}").expect("the pattern is valid");
        braces
            .replace_all(word, |found: &regex_lite::Captures<'_>| {
                if found[0].starts_with('$') { found[0].to_owned() } else { format!("{{{}}}", &found[0]) }
            })
            .into()
    }

    /// A text whose braces mean nothing.
    pub(crate) fn literal(text: &str) -> Template {
        Template(Vec::from_iter((!text.is_empty()).then(|| TemplatePart::Text(text.to_owned()))))
    }

    /// Returns the text if it has no placeholder.
    pub(crate) fn plain(&self) -> Option<&str> {
        if let [TemplatePart::Text(text)] = &self.0[..] { Some(text) } else { None }
    }

    pub(crate) fn has_interval(&self) -> bool {
        self.0.contains(&TemplatePart::Interval)
    }

    /// Refuses a group or a knob that does not exist.
    pub(crate) fn check(&self, groups: &[&str], knobs: &[&str]) -> Result<(), Problem> {
        let owned = |names: &[&str]| names.iter().map(ToString::to_string).collect();
        self.0.iter().try_for_each(|part| match part {
            TemplatePart::Knob(name) if !knobs.contains(&name.as_str()) => {
                Err(Problem::UnknownKnob { name: name.clone(), known: owned(knobs) })
            }
            TemplatePart::Interval if !knobs.contains(&SCRIPT_INTERVAL_MS) => {
                Err(Problem::expected("a `clients.script` with an `interval`, for {interval_ms}"))
            }
            TemplatePart::Each(name, ..) if !groups.contains(&name.as_str()) => {
                Err(Problem::UnknownGroup { name: name.clone(), known: owned(groups) })
            }
            TemplatePart::Each(_, inner, _) => inner.check(groups, knobs),
            _ => Ok(()),
        })
    }

    pub(crate) fn fill(&self, place: &ProgramContext) -> String {
        let mut text = String::new();
        self.write(place, place.host(), &mut text);
        text
    }

    fn write(&self, place: &ProgramContext, host: &Host, out: &mut String) {
        for part in &self.0 {
            match part {
                TemplatePart::Text(text) => out.push_str(text),
                TemplatePart::Name => out.push_str(&host.name),
                TemplatePart::Address => _ = write!(out, "{}", host.address),
                TemplatePart::Number => {
                    let group = group_of(place, host);
                    out.push_str(&host.name[group.map_or("c".len(), str::len)..]);
                }
                TemplatePart::Knob(name) => _ = write!(out, "{}", place.knob(name)),
                TemplatePart::Interval => _ = write!(out, "{}", place.knob(SCRIPT_INTERVAL_MS)),
                TemplatePart::ValueSize => _ = write!(out, "{}", place.knob(sim::VALUE_BYTES)),
                TemplatePart::Each(group, inner, separator) => {
                    for (position, member) in place.members(group).iter().enumerate() {
                        out.push_str(if position == 0 { "" } else { separator });
                        inner.write(place, member, out);
                    }
                }
            }
        }
    }
}

impl TemplatePart {
    /// Parses a placeholder from behind its opening brace.
    fn parse(rest: &mut &str, is_inner: bool) -> Result<TemplatePart, Problem> {
        let end = rest.find(|letter: char| !letter.is_alphanumeric() && !"._-".contains(letter)).unwrap_or(rest.len());
        let (word, behind) = rest.split_at(end);
        let unknown = || Problem::UnknownPlaceholder(word.to_owned());
        let (separator, behind) = split_separator(behind)?;
        let each =
            |group: &str, inner| TemplatePart::Each(group.to_owned(), inner, separator.unwrap_or(",").to_owned());
        if let Some(inner) = behind.strip_prefix(':').filter(|_| !is_inner) {
            *rest = inner.trim_start();
            return Ok(each(word, Template::parse(rest, true)?));
        }
        *rest = behind.strip_prefix('}').ok_or_else(unknown)?;
        Ok(match (word, word.split_once('.')) {
            (_, Some((group, "names"))) if group != "knob" => each(group, Template(vec![TemplatePart::Name])),
            (_, Some((group, "addresses"))) if group != "knob" => each(group, Template(vec![TemplatePart::Address])),
            _ if separator.is_some() => {
                return Err(Problem::expected(format!("no `sep`, because {{{word}}} is no list")));
            }
            ("name", _) => TemplatePart::Name,
            ("address", _) => TemplatePart::Address,
            ("number", _) => TemplatePart::Number,
            ("interval_ms", _) => TemplatePart::Interval,
            ("value_size", _) => TemplatePart::ValueSize,
            (_, Some(("knob", name))) => TemplatePart::Knob(name.to_owned()),
            _ => return Err(unknown()),
        })
    }
}

/// Takes ` sep=';'` from the start of a text.
fn split_separator(text: &str) -> Result<(Option<&str>, &str), Problem> {
    let Some(quoted) = text.trim_start().strip_prefix("sep=") else { return Ok((None, text)) };
    let parts = ['\'', '"'].into_iter().find_map(|quote| quoted.strip_prefix(quote)?.split_once(quote));
    parts
        .map(|(separator, rest)| (Some(separator), rest))
        .ok_or_else(|| Problem::expected("a separator in quotes, as in {db.names sep=' '}"))
}
