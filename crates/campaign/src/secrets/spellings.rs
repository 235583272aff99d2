//! The ways in which programs encode a secret, and in which Squall then prints it.

use std::collections::BTreeSet;

use base64::prelude::{BASE64_STANDARD_NO_PAD, Engine};
use percent_encoding::{AsciiSet, CONTROLS, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::shape::is_unusual;
use crate::template;

/// What RFC 3986, JavaScript's `encodeURIComponent`, a browser's form and its address bar encode.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
const OF_SCRIPT: &AsciiSet = &RESERVED.remove(b'!').remove(b'*').remove(b'\'').remove(b'(').remove(b')');
const OF_FORM: &AsciiSet = &RESERVED.remove(b'*').add(b'~');
const OF_QUERY: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'#').add(b'<').add(b'>').add(b'\'');

/// Returns a value as it is, as a URL has or means it, as the key of a log line or a shell has it, and as Rust, JSON and a packet escape it, also twice.
///
/// The keys of findings mask these spellings, so a further one would change the keys that accepted cases hold.
pub(super) fn usual(value: &str) -> Vec<String> {
    let decoded = percent_decode_str(value).decode_utf8_lossy();
    let mut all = vec![value.to_owned(), decoded.to_string()];
    for _ in 0..2 {
        all.extend(Vec::from_iter(all.iter().flat_map(|text| escaped(text))));
    }
    all.push(value.replace('\'', r"'\''"));
    let encoded = utf8_percent_encode(value, RESERVED).to_string();
    all.extend([encoded.clone(), encoded.replace("%2F", "/"), encoded.replace("%20", "+")]);
    all.extend([template::of_plain(value), template::of_plain(&decoded)]);
    all
}

/// Returns the other spellings. A recording or `.env` can hold the value itself in an encoded form.
pub(super) fn further(value: &str) -> BTreeSet<String> {
    let unescaped = serde_json::from_slice::<String>(format!("\"{value}\"").as_bytes()).ok();
    let decoded = percent_decode_str(value).decode_utf8_lossy().into_owned();
    let of_dotenv = Vec::from_iter(value.split(r"\\").map(|it| it.replace(r"\n", "\n").replace(r"\$", "$"))).join("\\");
    let meanings = BTreeSet::from_iter([value.to_owned(), decoded, of_dotenv].into_iter().chain(unescaped));
    let sent = BTreeSet::from_iter(meanings.iter().flat_map(|text| encoded(text)));
    let names = meanings.iter().flat_map(|text| as_names(text)).filter(|name| is_unusual(name));
    sent.iter().flat_map(|text| printed(text)).chain(names).collect()
}

/// Returns a text as a program may send, store or log it.
fn encoded(text: &str) -> Vec<String> {
    let [_, json, _] = escaped(text);
    let unit =
        |unit: u16| char::from_u32(unit.into()).filter(char::is_ascii).map_or(format!("\\u{unit:04x}"), Into::into);
    let in_ascii = String::from_iter(json.encode_utf16().map(unit));
    let mut all = vec![text.to_owned(), json, in_ascii.replace('/', "\\/"), in_ascii];
    all.extend([text.replace('\'', "''"), text.replace('\'', r"'\''")]);
    all.push(html_escape::encode_quoted_attribute(text).into_owned());
    all.push(html_escape::encode_double_quoted_attribute(text).into_owned());
    for set in [RESERVED, OF_SCRIPT, OF_FORM, OF_QUERY] {
        let encoded = utf8_percent_encode(text, set).to_string();
        all.extend([encoded.replace("%20", "+"), encoded]);
    }
    all.push(String::from_iter(text.bytes().map(|byte| format!("{byte:02x}"))));
    // The length of the user in `user:password` decides at which of three bytes the password begins.
    for before in 0..3 {
        let bytes = [&[0; 2][..before], text.as_bytes()].concat();
        let own = BASE64_STANDARD_NO_PAD.encode(&bytes)[(before * 8).div_ceil(6)..bytes.len() * 8 / 6].to_owned();
        all.extend([own.replace('+', "-").replace('/', "_"), own]);
    }
    all
}

/// Returns a text as a report may show it: escaped, as a decoder or a story abridges it, or with visible control characters.
fn printed(text: &str) -> impl Iterator<Item = String> {
    let dotted = |byte: u8| match byte.escape_ascii().to_string() {
        escape if escape.starts_with("\\x") => "·".to_owned(),
        escape => escape,
    };
    let visible = |letter: char| if letter.is_control() { letter.escape_default().to_string() } else { letter.into() };
    let lossy = [text.bytes().map(dotted).collect(), text.chars().map(visible).collect(), as_decoded(text)];
    [text.to_owned()].into_iter().chain(escaped(text)).chain(lossy)
}

/// Returns a text as Rust, JSON and a packet escape it.
fn escaped(text: &str) -> [String; 3] {
    let inner = |quoted: String| quoted[1..quoted.len() - 1].to_owned();
    let json = serde_json::to_string(text).expect("a string is plain data");
    [inner(format!("{text:?}")), inner(json), text.as_bytes().escape_ascii().to_string()]
}

/// The decoders of protocols print one line of ASCII, without backticks.
fn as_decoded(text: &str) -> String {
    let mut line = String::new();
    for letter in text.chars() {
        let stand_in = if letter.is_ascii_whitespace() { ' ' } else { '?' };
        match letter {
            '`' => line.push('\''),
            _ if letter.is_ascii_graphic() => line.push(letter),
            _ => line.extend((!line.ends_with(stand_in)).then_some(stand_in)),
        }
    }
    line
}

/// Returns what is left of a text in the name of a log line, of a failure and of a request, which all lack numbers.
fn as_names(text: &str) -> [String; 3] {
    let before_digit = text.find(|it: char| it.is_ascii_digit()).map_or(text, |at| &text[..at]);
    let before_number = before_digit.trim_end_matches(|it: char| it.is_ascii_alphabetic());
    [template::of_plain(text), template::without_numbers(text), format!("{before_number}#")]
}
