//! Entity tags, and the headers `If-Match` and `If-None-Match` (RFC 9110 §8.8.3 and §13).

use axum::http::header::{IF_MATCH, IF_NONE_MATCH};
use axum::http::{HeaderMap, HeaderName};
use sha1::{Digest, Sha1};

/// Returns the strong entity tag of a value, with its quotes.
pub(crate) fn tag(value: &str) -> String {
    let digits: String = Sha1::digest(value).iter().map(|byte| format!("{byte:02x}")).collect();
    format!("\"{digits}\"")
}

/// The conditions of one request.
pub(crate) struct Preconditions {
    if_match: Option<Tags>,
    if_none_match: Option<Tags>,
}

/// The header whose condition is false.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Unmet {
    IfMatch,
    IfNoneMatch,
}

/// The state of a resource.
#[derive(Clone, Copy)]
pub(crate) enum Current<'a> {
    Missing,
    Untagged,
    Tagged(&'a str),
}

enum Tags {
    /// `*`
    Any,
    /// Each has its quotes, and a weak one its `W/`.
    Listed(Vec<Vec<u8>>),
}

impl Preconditions {
    /// Returns one line for a malformed header. Ignoring it would turn a conditional write into a plain one.
    pub(crate) fn of_write(headers: &HeaderMap) -> Result<Self, String> {
        Ok(Self { if_match: Tags::read(headers, &IF_MATCH)?, if_none_match: Tags::read(headers, &IF_NONE_MATCH)? })
    }

    /// A malformed header matches nothing.
    pub(crate) fn of_read(headers: &HeaderMap) -> Self {
        let tags = |name| Tags::read(headers, &name).unwrap_or(Some(Tags::Listed(Vec::new())));
        Self { if_match: tags(IF_MATCH), if_none_match: tags(IF_NONE_MATCH) }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.if_match.is_none() && self.if_none_match.is_none()
    }

    /// `If-Match` compares strongly and comes first. `If-None-Match` compares weakly.
    pub(crate) fn check(&self, current: Current<'_>) -> Result<(), Unmet> {
        let has = |tags: &Tags, comparable: fn(&[u8]) -> &[u8]| match (tags, current) {
            (_, Current::Missing) | (Tags::Listed(_), Current::Untagged) => false,
            (Tags::Any, _) => true,
            (Tags::Listed(tags), Current::Tagged(own)) => tags.iter().any(|tag| comparable(tag) == own.as_bytes()),
        };
        if self.if_match.as_ref().is_some_and(|tags| !has(tags, |tag| tag)) {
            Err(Unmet::IfMatch)
        } else if self.if_none_match.as_ref().is_some_and(|tags| has(tags, without_weakness)) {
            Err(Unmet::IfNoneMatch)
        } else {
            Ok(())
        }
    }
}

impl Tags {
    fn read(headers: &HeaderMap, name: &HeaderName) -> Result<Option<Tags>, String> {
        if !headers.contains_key(name) {
            return Ok(None);
        }
        let text = headers.get_all(name).iter().map(|line| line.as_bytes()).collect::<Vec<_>>().join(&b',');
        let tags = if text == b"*" { Some(Tags::Any) } else { list(&text).map(Tags::Listed) };
        let received = || String::from_utf8_lossy(&text);
        tags.map(Some).ok_or_else(|| format!("{name}: expected * or entity tags in quotes, received `{}`", received()))
    }
}

/// Splits a list. A tag can contain commas, and the list can have empty elements.
fn list(mut text: &[u8]) -> Option<Vec<Vec<u8>>> {
    let mut tags = Vec::new();
    loop {
        text = text.trim_ascii_start();
        if !text.is_empty() && !text.starts_with(b",") {
            let opaque = without_weakness(text).strip_prefix(b"\"")?;
            let rest = &opaque[opaque.iter().position(|byte| *byte == b'"')? + 1..];
            tags.push(text[..text.len() - rest.len()].to_vec());
            text = rest.trim_ascii_start();
        }
        if text.is_empty() {
            return Some(tags);
        }
        text = text.strip_prefix(b",")?;
    }
}

fn without_weakness(tag: &[u8]) -> &[u8] {
    tag.strip_prefix(b"W/").unwrap_or(tag)
}
