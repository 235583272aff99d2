//! Texts with placeholders, such as `/kv/{key}`.
//!
//! Only one lowercase word in braces is a placeholder. So JSON needs no escapes, and neither does `metric{label="{key}"}`.

use base64::prelude::{BASE64_STANDARD, Engine};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};

/// All but the unreserved characters of RFC 3986.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The text for each placeholder.
pub(super) type Values<'a> = [(&'static str, &'a str)];

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Template(Vec<Part>);

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Part {
    Text(String),
    Placeholder { name: String, is_base64: bool },
}

/// How a value stays data at its place.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Escape {
    None,
    Percent,
    Json,
}

impl Template {
    /// The error says what was expected.
    pub(super) fn parse(mut rest: &str, known: &[&str]) -> Result<Template, String> {
        let begins_word = |text: &str| text.starts_with(|first: char| first.is_ascii_lowercase());
        let is_word =
            |text: &str| begins_word(text) && text.chars().all(|it| it.is_alphanumeric() || "._-".contains(it));
        // `{key/` lacks its closing brace, but `{key="x"}` and `{keys(first: 1)…}` are text.
        let is_unclosed = |behind: &str| !behind.starts_with(|it: char| it.is_alphanumeric() || "=_-".contains(it));
        let (mut parts, mut text) = (Vec::new(), String::new());
        while let Some((before, behind)) = rest.split_once('{') {
            text.push_str(before);
            if let Some(escaped) = behind.strip_prefix('{').filter(|inner| begins_word(inner)) {
                let (inner, behind) = escaped.split_once("}}").ok_or("`}}` behind `{{`")?;
                text.extend(["{", inner, "}"]);
                rest = behind;
            } else if let Some((word, behind)) = behind.split_once('}').filter(|(word, _)| is_word(word)) {
                let name = word.strip_suffix(".base64").unwrap_or(word);
                if !known.contains(&name) {
                    let known = String::from_iter(known.iter().map(|name| format!("{{{name}}}, ")));
                    let or = if known.is_empty() { "" } else { "or " };
                    return Err(format!("{known}{or}double braces for a text; received {{{word:.40}}}"));
                }
                parts.push(Part::Text(std::mem::take(&mut text)));
                parts.push(Part::Placeholder { name: name.to_owned(), is_base64: name != word });
                rest = behind;
            } else if known.iter().any(|name| behind.strip_prefix(name).is_some_and(is_unclosed)) {
                return Err("a `}` at the end of each placeholder".into());
            } else {
                text.push('{');
                rest = behind;
            }
        }
        parts.push(Part::Text(text + rest));
        Ok(Template(parts))
    }

    pub(super) fn has(&self, wanted: &str) -> bool {
        self.0.iter().any(|part| matches!(part, Part::Placeholder { name, .. } if name == wanted))
    }

    pub(super) fn fill(&self, values: &Values<'_>, escape: Escape) -> String {
        let fill = |part: &Part| match part {
            Part::Text(text) => text.clone(),
            Part::Placeholder { name, is_base64 } => {
                let (_, value) = values.iter().find(|(other, _)| other == name).expect("the verb has this value");
                if *is_base64 { escape.apply(&BASE64_STANDARD.encode(value)) } else { escape.apply(value) }
            }
        };
        self.0.iter().map(fill).collect()
    }
}

impl Escape {
    pub(super) fn apply(self, text: &str) -> String {
        match self {
            Escape::None => text.to_owned(),
            Escape::Percent => utf8_percent_encode(text, RESERVED).collect(),
            Escape::Json => {
                let quoted = serde_json::Value::from(text).to_string();
                quoted[1..quoted.len() - 1].to_owned()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholder_may_stand_within_other_braces() {
        for (template, text) in [
            (r#"up{job="{key}"} 1"#, r#"up{job="x"} 1"#),
            (r#"{item(id: "{key}") {{value}}}"#, r#"{item(id: "x") {value}}"#),
            (r#"{{key}} up{key="{key}"}"#, r#"{key} up{key="x"}"#),
        ] {
            assert_eq!(Template::parse(template, &["key"]).unwrap().fill(&[("key", "x")], Escape::None), text);
        }
    }

    #[test]
    fn placeholder_without_its_closing_brace_is_refused() {
        for template in ["/{key", "/{key/a}", "{key }", "{key:x}", "{key.base64"] {
            assert!(Template::parse(template, &["key"]).unwrap_err().starts_with("a `}`"), "{template}");
        }
    }
}
