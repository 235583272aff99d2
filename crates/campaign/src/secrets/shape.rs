//! Tells the private values that may be secrets from settings such as `en_US.UTF-8`, whatever their names are.
//!
//! A setting consists of words and numbers, which a program can also print without reading the variable. A mask for those would garble
//! reports. An *unusual* text does not occur by chance, so a program that prints it has read it.

use std::path::Path;

/// A shorter text occurs by chance.
pub(super) const LEN_MIN: usize = 6;

/// The limits for the length of an unusual word, and of an ordinary one.
const UNUSUAL_WORD_LEN_MIN: usize = 8;
const WORD_LEN_MAX: usize = 15;

/// An irregularity weighs as much as this many characters. So `256color` is ordinary, and `Password123` is not.
const IRREGULARITY_WEIGHT: usize = 5;

/// A text of short words needs this many irregularities, at this mean distance. `s3-v2` has two.
const IRREGULARITIES_MIN: usize = 3;
const IRREGULARITY_DISTANCE_MAX: usize = 7;

/// These join the words of a setting.
const JOINERS: &str = " -_./:,=@;";

/// These enclose the fields of a URL, a connection string, a list or JSON.
const DELIMITERS: &str = ":,=@+;/?&\"'()[]{}";

/// Whether a text has an unusual word, or is irregular throughout.
pub(super) fn is_unusual(text: &str) -> bool {
    let (len, count) = (text.chars().count(), irregularities(text));
    (len >= LEN_MIN && count >= IRREGULARITIES_MIN && (count - 1) * IRREGULARITY_DISTANCE_MAX >= len)
        || text.split(ends_word).any(is_unusual_word)
}

/// The same for a text in which names such as `createOrder` are to be expected.
pub(super) fn is_random(text: &str) -> bool {
    let plain = |part: &str| match part.trim_end_matches(ends_word) {
        word if is_camel_case(word) => part.replace(word, &"a".repeat(word.len().min(WORD_LEN_MAX))),
        _ => part.to_owned(),
    };
    is_unusual(&String::from_iter(text.split_inclusive(ends_word).map(plain)))
}

/// Returns the random [parts] of a value that the user has typed into a command. A list of options, such as `-Xmx512m -XX:+UseG1GC`, is a setting.
pub(super) fn typed_parts(value: &str) -> Vec<&str> {
    if value.starts_with('-') { Vec::new() } else { parts(value, is_random) }
}

/// Returns a value and each part that a program may print alone, such as the user of a DSN, as far as they pass a test.
pub(super) fn parts(value: &str, is_secret: fn(&str) -> bool) -> Vec<&str> {
    let paths = paths(value);
    let whole = is_secret(&paths.iter().fold(value.to_owned(), |rest, path| rest.replace(path, " ")));
    let ends: [fn(char) -> bool; 4] =
        [char::is_whitespace, |it| ";&=\n".contains(it), |it| it.is_whitespace() || DELIMITERS.contains(it), ends_word];
    let parts = ends.into_iter().flat_map(|end| value.split(end));
    let parts =
        parts.filter(|part| is_secret(part) && !paths.iter().any(|path| path.contains(part) || part.contains(path)));
    whole.then_some(value).into_iter().chain(parts).collect()
}

/// Returns the paths in a value such as that of `PATH` or `CFLAGS`. Reports and cases must be able to name files.
pub(super) fn paths(value: &str) -> Vec<&str> {
    let exists = |text: &&str| text.len() > 1 && text.contains('/') && Path::new(text).exists();
    // A token in Base64 can begin with a slash too.
    let begins_at_root = |text: &&str| {
        let top = Path::new(text).ancestors().filter(|it| it.parent().is_some()).last();
        text.starts_with('/') && top.is_some_and(|top| top.file_name().is_some() && top.exists())
    };
    let fields = value.split(|it: char| it.is_whitespace() || ":=;,".contains(it));
    value.split(':').filter(exists).chain(fields.filter(|it| exists(it) || begins_at_root(it))).collect()
}

fn is_unusual_word(word: &str) -> bool {
    let len = word.chars().count();
    len >= UNUSUAL_WORD_LEN_MIN && len + irregularities(word) * IRREGULARITY_WEIGHT > WORD_LEN_MAX && !is_seed(word)
}

/// Commands and the names of cases repeat a seed.
fn is_seed(word: &str) -> bool {
    word.strip_prefix("0x").is_some_and(|digits| u64::from_str_radix(digits, 16).is_ok())
}

/// Counts the symbols, the changes between letters and digits, and the changes of case other than that after an initial.
fn irregularities(text: &str) -> usize {
    let (mut count, mut earlier, mut before) = (0, ' ', ' ');
    for letter in text.chars() {
        let changes = before.is_numeric() != letter.is_numeric()
            || (before.is_lowercase() && letter.is_uppercase())
            || (earlier.is_uppercase() && before.is_uppercase() && letter.is_lowercase());
        let is_symbol = !letter.is_alphanumeric() && !JOINERS.contains(letter) && !letter.is_whitespace();
        count += usize::from(is_symbol || (changes && before.is_alphanumeric() && letter.is_alphanumeric()));
        (earlier, before) = (before, letter);
    }
    if is_seed(text) { 0 } else { count }
}

/// A script without capitals may also have no spaces, so each of its letters is a word.
fn ends_word(letter: char) -> bool {
    let is_caseless = letter.is_alphabetic() && !letter.is_lowercase() && !letter.is_uppercase();
    letter.is_whitespace() || JOINERS.contains(letter) || DELIMITERS.contains(letter) || is_caseless
}

/// Random letters hardly ever have a vowel and a small letter after each capital.
fn is_camel_case(word: &str) -> bool {
    let starts = word.match_indices(|it: char| it.is_ascii_uppercase()).map(|(at, _)| at).filter(|at| *at > 0);
    let mut syllables = [0].into_iter().chain(starts.clone()).zip(starts.chain([word.len()])).map(|(a, b)| &word[a..b]);
    word.bytes().all(|byte| byte.is_ascii_alphabetic())
        && syllables.all(|it| (2..=WORD_LEN_MAX).contains(&it.len()) && it.contains(|it| "aeiouyAEIOU".contains(it)))
}
