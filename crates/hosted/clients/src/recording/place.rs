//! The place of a value in a response, by the words before it. That works alike for HTML, JSON and headers.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::fields::{decoded, is_number};

/// The headers that can bring a value, besides those that begin with `x-`.
const HEADERS: [&str; 4] = ["authorization", "etag", "location", "set-cookie"];

/// How HTML and JSON write the characters of base64 and of URLs.
const ESCAPES: [(&str, &str); 9] = [
    ("\\/", "/"),
    ("\\u003d", "="),
    ("&#43;", "+"),
    ("&#x2B;", "+"),
    ("&#x2F;", "/"),
    ("&#x3D;", "="),
    ("&quot;", "\""),
    ("&#038;", "&"),
    ("&amp;", "&"),
];

/// The words before a value among which its name must be.
const WORDS_MAX: usize = 4;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Place {
    /// The text from its name to the value, cut at each word with a digit. The name is the last word that is the same in each session.
    before: Vec<String>,
    /// The character after it, unless it is a number.
    after: Option<char>,
    /// Its position among the values with the same surroundings, and their number.
    nth: usize,
    count: usize,
    /// Whether it is the largest of these numbers, as the id of a new row is.
    is_largest: bool,
}

/// Returns a response as one text, without escapes.
pub(super) fn searchable<'a>(headers: impl Iterator<Item = (&'a str, &'a str)>, body: &str) -> String {
    let headers = headers.map(|(name, value)| (name.to_ascii_lowercase(), value));
    let mut headers = Vec::from_iter(headers.filter(|(name, _)| HEADERS.contains(&&**name) || name.starts_with("x-")));
    headers.sort_by(|one, other| one.0.cmp(&other.0));
    // Firefox joins the values of one header.
    let lines = headers.iter().flat_map(|(name, values)| values.lines().map(move |value| format!("{name}: {value}\n")));
    let text = String::from_iter(lines) + body + "\n";
    decoded(&ESCAPES.iter().fold(text, |text, (escape, plain)| text.replace(escape, plain)))
}

impl Place {
    /// Returns each place of a value in a text, with the name before it.
    pub(super) fn all<'a>(
        text: &'a str,
        value: &'a str,
    ) -> impl Iterator<Item = (&'a str, impl Fn() -> Option<Place>)> {
        let is_whole =
            |start: &usize| !text[..*start].ends_with(is_inner) && !text[start + value.len()..].starts_with(is_inner);
        text.match_indices(value).map(|(start, _)| start).filter(move |it| is_whole(it)).filter_map(move |start| {
            let is_name = |word: &Range<usize>| {
                !varies(&text[word.clone()]) && !["value", "content"].contains(&&text[word.clone()])
            };
            let name = words_before(text, start).take(WORDS_MAX).find(is_name)?;
            Some((&text[name.clone()], move || Place::new(text, name.start, start..start + value.len())))
        })
    }

    fn new(text: &str, name: usize, value: Range<usize>) -> Option<Place> {
        let (mut before, mut end) = (Vec::new(), value.start);
        for word in words_before(text, value.start).take_while(|word| word.start > name) {
            if varies(&text[word.clone()]) {
                before.insert(0, text[word.end..end].to_owned());
                end = word.start;
            }
        }
        before.insert(0, text[name..end].to_owned());
        let after = text[value.end..].chars().next().filter(|_| !is_number(&text[value.clone()]));
        let place = Place { before, after, nth: 0, count: 0, is_largest: false };
        let (all, value) = (place.values(text), &text[value]);
        let is_largest = after.is_none() && largest(&all) == Some(value);
        Some(Place { nth: all.iter().position(|it| *it == value)?, count: all.len(), is_largest, ..place })
    }

    /// Returns the value that another response has in place of the recorded one.
    pub(super) fn find<'a>(&self, text: &'a str, recorded: &'a str) -> Option<&'a str> {
        let all = self.values(text);
        match self.after {
            // It is a constant that only looks like a token.
            Some(_) if text.contains(recorded) => Some(recorded),
            None if all.len() != self.count && self.is_largest => largest(&all),
            None if all.len() != self.count && all.contains(&recorded) => Some(recorded),
            _ => all.get(self.nth).or(all.last()).copied(),
        }
    }

    fn values<'a>(&self, text: &'a str) -> Vec<&'a str> {
        let value_at = |(start, name): (usize, &str)| {
            let mut rest = Some(&text[start + name.len()..]).filter(|_| !text[..start].ends_with(is_in_word))?;
            for piece in &self.before[1..] {
                rest = rest.trim_start_matches(is_in_word).strip_prefix(piece)?;
            }
            let value = rest.split(|letter: char| self.after.map_or(!is_inner(letter), |it| it == letter)).next()?;
            let fits = if self.after.is_some() { !value.contains(char::is_whitespace) } else { is_number(value) };
            (fits && !value.is_empty()).then_some(value)
        };
        text.match_indices(&self.before[0]).filter_map(value_at).collect()
    }
}

fn largest<'a>(numbers: &[&'a str]) -> Option<&'a str> {
    numbers.iter().copied().max_by_key(|number| (number.len(), *number))
}

/// Returns the words before a position, the nearest one first.
fn words_before(text: &str, mut position: usize) -> impl Iterator<Item = Range<usize>> {
    std::iter::from_fn(move || {
        let end = text[..position].rfind(is_in_word)? + 1;
        position = text[..end].trim_end_matches(is_in_word).len();
        Some(position..end)
    })
}

fn varies(word: &str) -> bool {
    word.bytes().any(|byte| byte.is_ascii_digit())
}

fn is_inner(letter: char) -> bool {
    letter.is_ascii_alphanumeric()
}

fn is_in_word(letter: char) -> bool {
    is_inner(letter) || letter == '_' || letter == '-'
}
