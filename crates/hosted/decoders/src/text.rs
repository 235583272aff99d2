//! Bytes for a reader, and names without their data.

/// The most that a reader sees of one message, and of one value in it.
pub(super) const TEXT_MAX: usize = 100;
pub(super) const VALUE_MAX: usize = 40;

const NAME_MAX: usize = 60;
const CODE_DIGITS_MAX: usize = 3;

/// A shorter word of the letters `a` to `f` may be English.
const HASH_DIGITS_MIN: usize = 8;

/// Returns the beginning of some bytes as one line of ASCII, without backticks.
pub(super) fn shown(bytes: &[u8], len_max: usize) -> String {
    let mut text = String::new();
    for byte in bytes.trim_ascii() {
        let letter = match byte {
            b'`' => '\'',
            _ if byte.is_ascii_whitespace() && text.ends_with(' ') => continue,
            _ if byte.is_ascii_whitespace() => ' ',
            _ if byte.is_ascii_graphic() => char::from(*byte),
            _ if text.ends_with('?') => continue,
            _ => '?',
        };
        if text.len() == len_max {
            return text + "...";
        }
        text.push(letter);
    }
    text
}

/// Masks the numbers and ids in a path or a key: `/jobs/job-17/log` becomes `/jobs/job-#/log`.
pub fn masked(bytes: &[u8]) -> String {
    let is_plain = |byte: &u8| byte.is_ascii_graphic() && !b"\"`\\".contains(byte);
    if !bytes.iter().all(is_plain) {
        return "#".to_owned();
    }
    let mut name = String::new();
    for segment in String::from_utf8_lossy(bytes).split_inclusive(['/', ':']) {
        let stem = segment.trim_end_matches(['/', ':']);
        // Some parts of a UUID have no digit, so the mask covers the rest of the segment.
        let mut words = stem.split_inclusive(|it: char| !it.is_ascii_alphanumeric()).peekable();
        name.extend(std::iter::from_fn(|| words.next_if(|word| !varies(word))));
        name.extend([if words.peek().is_some() { "#" } else { "" }, &segment[stem.len()..]]);
    }
    name.truncate(NAME_MAX);
    name
}

/// Whether a word is a number or an id. The version in `/v1/jobs` is none.
pub(super) fn varies(word: &str) -> bool {
    let word = word.trim_end_matches(|it: char| !it.is_ascii_alphanumeric());
    let is_version = matches!(word.as_bytes(), [b'v', b'0'..=b'9']);
    (word.contains(|it: char| it.is_ascii_digit()) && !is_version)
        || (word.len() >= HASH_DIGITS_MIN && word.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

/// Returns the words of a body, without its ids and times. A small number stays, because it can be a code or a count of errors.
pub fn wording(body: &[u8]) -> impl Iterator<Item = String> {
    let is_in_word = |byte: &u8| byte.is_ascii_alphanumeric() || !byte.is_ascii() || b"-_.".contains(byte);
    let mut last = String::new();
    body.split(move |byte| !is_in_word(byte)).filter_map(move |word| {
        let word = String::from_utf8_lossy(word).into_owned();
        // The minutes of `2024-01-02T10:30` follow a word with digits.
        let is_code = word.len() <= CODE_DIGITS_MAX && !varies(&last);
        last.clone_from(&word);
        (!word.is_empty() && (is_code || !varies(&word))).then_some(word)
    })
}

/// Returns four digits that tell two long texts apart.
pub(super) fn tag(text: &(impl std::hash::Hash + ?Sized)) -> String {
    format!("[{:04x}]", sim::content_hash(text) >> 48)
}
