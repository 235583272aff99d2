//! Finds the values in the parts of a request.

use std::ops::Range;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// Each browser draws another boundary for the parts of a form.
pub(super) const BOUNDARY: &str = "squall-boundary";

/// A shorter word is no token, and a longer one is no plain word.
const TOKEN_LEN_MIN: usize = 6;
const WORD_LEN_MAX: usize = 15;

/// A token of this length is recognised by its shape alone. A shorter one must follow its name.
pub(super) const DISTINCT_LEN: usize = 16;

pub(super) struct Field {
    /// For a segment of a path, it is the segment before.
    pub(super) name: String,
    /// Without its percent-encoding.
    pub(super) value: String,
    pub(super) range: Range<usize>,
    pub(super) is_encoded: bool,
}

/// Takes a whole URL, or a path with its query.
pub(super) fn of_url(url: &str) -> Vec<Field> {
    let (path, query) = url.split_once('?').unwrap_or((url, &url[url.len()..]));
    of_path(url, path, true).into_iter().chain(of_form(url, query)).collect()
}

/// Returns the ids within a field, as in `{"author": "http://localhost/users/17"}`.
pub(super) fn within(whole: &str, Field { range, is_encoded, .. }: &Field) -> Vec<Field> {
    of_path(whole, &whole[range.clone()], *is_encoded)
}

/// Only a number or a token is a value. In `/auth/reset`, `auth` is not the name of a secret.
fn of_path(whole: &str, path: &str, is_encoded: bool) -> Vec<Field> {
    let segments = Vec::from_iter(path.split('/').skip(if path.contains("://") { 2 } else { 0 }));
    let all = segments.windows(2).map(|pair| field(whole, pair[0], without_ending(pair[1]), is_encoded));
    all.filter(|it| is_number(&it.value) || is_token(&it.value)).collect()
}

pub(super) fn of_header(name: &str, value: &str) -> Vec<Field> {
    match name {
        "referer" => of_url(value),
        "accept" | "content-type" | "host" | "origin" => Vec::new(),
        // As in `Bearer TOKEN`.
        _ => Vec::from_iter(value.rsplit(' ').next().map(|it| field(value, name, it.trim_matches('"'), false))),
    }
}

/// Takes a body with its `Content-Type`. Some scripts send JSON as plain text.
pub(super) fn of_body(kind: &str, body: &str) -> Vec<Field> {
    match body.trim_start().chars().next() {
        Some('{' | '[') => of_json(body),
        _ if kind.contains(BOUNDARY) => body.split(BOUNDARY).filter_map(|part| of_part(body, part)).collect(),
        _ if kind.contains("urlencoded") => of_form(body, body).collect(),
        _ => Vec::new(),
    }
}

fn of_form<'a>(whole: &'a str, form: &'a str) -> impl Iterator<Item = Field> + 'a {
    form.split('&')
        .filter_map(|pair| pair.split_once('='))
        .map(|(name, value)| Field { value: decoded(&value.replace('+', " ")), ..field(whole, name, value, true) })
}

fn of_part(whole: &str, part: &str) -> Option<Field> {
    let (head, content) = part.split_once("\r\n\r\n")?;
    let name = head.split_once(" name=\"")?.1.split('"').next()?;
    Some(field(whole, name, content.strip_suffix("\r\n--")?, false))
}

/// Returns each string and each whole number, with the last key before it. A parser would lose their places.
fn of_json(text: &str) -> Vec<Field> {
    let (mut all, mut key, mut rest) = (Vec::new(), "", text);
    while let Some(start) = rest.find(|letter: char| letter == '"' || letter.is_ascii_digit()) {
        let value;
        (value, rest) = match rest[start..].strip_prefix('"') {
            Some(inner) => {
                let mut is_escaped = false;
                let end = inner.find(|letter| {
                    !std::mem::replace(&mut is_escaped, false) && {
                        is_escaped = letter == '\\';
                        letter == '"'
                    }
                });
                let Some(end) = end else { break };
                (&inner[..end], &inner[end + 1..])
            }
            None => {
                rest[start..].split_at(rest[start..].find([',', '}', ']', ' ', '\n']).unwrap_or(rest.len() - start))
            }
        };
        if rest.trim_start().starts_with(':') { key = value } else { all.push(field(text, key, value, false)) }
    }
    all
}

/// `value` is a part of `whole`.
fn field(whole: &str, name: &str, value: &str, is_encoded: bool) -> Field {
    let start = value.as_ptr().addr() - whole.as_ptr().addr();
    let plain = if is_encoded { decoded(value) } else { value.to_owned() };
    Field { name: decoded(name), value: plain, range: start..start + value.len(), is_encoded }
}

/// Returns `17` for `17.json`, and for `17-my-title`.
fn without_ending(segment: &str) -> &str {
    if let Some((id, _)) = segment.split_once('-').filter(|(id, title)| is_number(id) && !is_token(title)) {
        return id;
    }
    let is_ending = |text: &str| text.len() <= 4 && text.bytes().all(|byte| byte.is_ascii_lowercase());
    segment.rsplit_once('.').filter(|(_, ending)| is_ending(ending)).map_or(segment, |(stem, _)| stem)
}

/// Returns the path of a target, with `:id` for each number and each token.
pub(super) fn route(target: &str) -> String {
    let segments = target.split('?').next().unwrap_or_default().split('/');
    let is_id = |word: &str| is_number(word) || (is_token(word) && may_be_link(word));
    let varies = |segment: &str| is_id(without_ending(segment));
    Vec::from_iter(segments.map(|segment| if varies(segment) { ":id" } else { segment })).join("/")
}

pub(super) fn is_number(value: &str) -> bool {
    !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether a server may have made up a value, as a token, a UUID or `loXcAkXUgV`.
pub(super) fn is_token(value: &str) -> bool {
    let is_odd = |byte: u8| byte.is_ascii_digit() || byte.is_ascii_uppercase();
    let is_one_word = value.len() >= TOKEN_LEN_MIN && value.bytes().all(|it| it.is_ascii_graphic() && it != b'"');
    let is_plain =
        value.split(['-', '_', '.', '/']).all(|it| it.len() <= WORD_LEN_MAX) && !value.bytes().skip(1).any(is_odd);
    is_one_word && !is_plain
}

/// `addTodo` is a route, and a long number is a time that defeats the cache.
pub(super) fn may_be_link(token: &str) -> bool {
    !is_number(token) && (token.len() >= DISTINCT_LEN || token.contains(|letter: char| letter.is_ascii_digit()))
}

pub(super) fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

pub(super) fn encoded(text: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, RESERVED).collect()
}
