//! Finds a token whose page is not in the recording. Chromium saves no page that the user has left.

use html5gum::{Token, Tokenizer};

use super::fields::{DISTINCT_LEN, decoded, may_be_link};

/// Returns the value of an `input` or a `meta` with this name.
///
/// Each tag is read by itself, because the page has lost its escapes, and a script may hold the markup of a form.
pub(super) fn hidden_value(page: &str, name: &str) -> Option<String> {
    let starts = page.match_indices('<').map(|(start, _)| start);
    let mut starts = starts.filter(|start| page[start + 1..].split('<').next().is_some_and(|tag| tag.contains(name)));
    starts.find_map(|start| {
        let token = Tokenizer::new(&page[start..]).flatten().find(|token| !matches!(token, Token::Error(_)));
        let Token::StartTag(tag) = token? else { return None };
        let attribute = |key: &str| tag.attributes.get(key.as_bytes()).map(|value| String::from_utf8_lossy(value));
        attribute("name").filter(|own| own == name)?;
        attribute("value").or_else(|| attribute("content")).map(String::from)
    })
}

/// A token in a URL.
pub(super) struct Link<'a> {
    /// The URL up to the token.
    pub(super) before: &'a str,
    pub(super) name: &'a str,
    pub(super) recorded: &'a str,
}

impl Link<'_> {
    /// Returns the token with the same shape that follows most of the same URL. Of several, it takes the first one in the latest page.
    pub(super) fn token<'p>(&self, pages: &'p [String], is_taken: impl Fn(&str) -> bool) -> Option<&'p str> {
        if pages.iter().any(|page| page.contains(self.recorded)) {
            return None;
        }
        let before = decoded(self.before);
        let common = |text: &str| text.bytes().rev().zip(before.bytes().rev()).take_while(|(a, b)| a == b).count();
        let is_inner = |letter: char| letter.is_ascii_alphanumeric();
        let candidates = pages.iter().rev().flat_map(|page| {
            page.match_indices(move |letter| !is_inner(letter)).filter_map(move |(position, gap)| {
                let (head, rest) = page.split_at(position + gap.len());
                let (token, tail) = rest.split_at_checked(self.recorded.len())?;
                (self.fits(token) && may_be_link(token) && !tail.starts_with(is_inner)).then_some((head, token))
            })
        });
        // One character in common, such as `=`, says nothing.
        let named = |head| Some(common(head)).filter(|len| *len > self.name.len().max(1));
        let ranked = candidates.filter(|(_, token)| !is_taken(token)).map(|(head, token)| (named(head), token));
        let ranked = ranked.filter(|(len, _)| len.is_some() || self.recorded.len() >= DISTINCT_LEN);
        ranked.min_by_key(|(len, _)| std::cmp::Reverse(*len)).map(|(_, token)| token)
    }

    /// Hexadecimal digits stay so, and the dashes of a UUID keep their places.
    fn fits(&self, token: &str) -> bool {
        let is_hex = |text: &str| text.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-');
        let is_alike =
            |(old, new): (u8, u8)| old == new || (old.is_ascii_alphanumeric() && new.is_ascii_alphanumeric());
        self.recorded.bytes().zip(token.bytes()).all(is_alike) && is_hex(token) == is_hex(self.recorded)
    }
}
