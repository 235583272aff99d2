//! What all messages of one kind, or all files of one kind, have in common.

/// The bytes of a message that count.
const HEAD_MAX: usize = 128;

/// A protocol names its command first, and its data later.
const WORDS_MAX: usize = 6;
const GIST_MAX: usize = 60;

/// Binary data has two letters in a row by chance.
const LETTERS_MIN: usize = 3;

const WORD_MAX: usize = 40;

/// Describes a message by its first words, such as `"SELECT FROM orders"`. Binary or encrypted data has only its size class.
pub fn gist(bytes: &[u8], len: usize) -> String {
    let head = &bytes[..bytes.len().min(HEAD_MAX)];
    // Half of all random bytes have the high bit.
    let is_text = head.iter().filter(|byte| !byte.is_ascii()).count() * 8 <= head.len();
    // The last word may be cut off.
    let is_in_word = |byte: &u8| byte.is_ascii_alphanumeric() || b"_.-".contains(byte);
    let end = if len > head.len() { head.iter().rposition(|byte| !is_in_word(byte)).unwrap_or(0) } else { head.len() };
    let words = head[..end].split(|byte| !is_in_word(byte)).filter(|word| is_text && is_name(word));
    let mut gist = String::new();
    for word in words.take(WORDS_MAX).filter_map(|word| str::from_utf8(word).ok()) {
        if gist.len() < GIST_MAX {
            gist.extend([if gist.is_empty() { "" } else { " " }, clipped(word)]);
        }
    }
    if gist.is_empty() { size_class(len) } else { format!("\"{gist}\"") }
}

pub(super) fn size_class(len: usize) -> String {
    format!("of up to {} bytes", 16u64 << (len.max(16).next_power_of_two().ilog2() - 4).next_multiple_of(2))
}

pub(super) fn is_binary(head: &[u8]) -> bool {
    !head.iter().all(|byte| byte.is_ascii_graphic() || byte.is_ascii_whitespace())
}

/// A word with a digit is a number or an id.
fn is_name(word: &[u8]) -> bool {
    word.iter().filter(|byte| byte.is_ascii_alphabetic()).count() >= LETTERS_MIN && !word.iter().any(u8::is_ascii_digit)
}

/// Masks the numbers in the name of a file: `00000002-0000001f.snap` becomes `#-#.snap`.
pub(super) fn file_template(name: &str) -> String {
    let mut template = String::new();
    for part in clipped(name).split_inclusive(|it: char| !it.is_alphanumeric()) {
        let word = part.trim_end_matches(|it: char| !it.is_alphanumeric());
        let stem = word.trim_end_matches(|it: char| it.is_ascii_digit());
        let is_hex = word.bytes().all(|byte| byte.is_ascii_hexdigit());
        match stem.contains(|it: char| it.is_ascii_digit()) || (is_hex && (stem != word || word.len() >= 8)) {
            true => template.push('#'),
            false => template.extend([stem, if stem == word { "" } else { "#" }]),
        }
        template.extend(part[word.len()..].chars().map(|it| if "._-".contains(it) { it } else { '?' }));
    }
    template
}

/// Returns the beginning of a word that is too long to read.
pub(super) fn clipped(word: &str) -> &str {
    &word[..word.floor_char_boundary(WORD_MAX)]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gist_of(bytes: &[u8]) -> String {
        gist(bytes, bytes.len())
    }

    #[test]
    fn a_message_is_known_by_its_first_words() {
        assert_eq!(gist_of(b"*3\r\n$4\r\nSADD\r\n$4\r\njobs\r\n$6\r\njob-17\r\n"), "\"SADD jobs\"");
        assert_eq!(gist_of(b"POST /v3/kv/put HTTP/1.1\r\n"), "\"POST put HTTP\"");
        assert_eq!(gist_of(b"one two three four five six seven"), "\"one two three four five six\"");
        assert_eq!(gist(b"SELECT * FROM ord", 500), "\"SELECT FROM\"");
    }

    #[test]
    fn other_data_is_known_by_its_size() {
        let encrypted = |len: usize| gist_of(&b"\x17\x03\xf1abc\x9a\xe0".repeat(len / 8));
        assert_eq!(
            [encrypted(8), encrypted(24), encrypted(64)],
            ["16", "64", "64"].map(|it| format!("of up to {it} bytes"))
        );
        assert_eq!([encrypted(72), gist_of(b"17 4711\n")], ["of up to 256 bytes", "of up to 16 bytes"]);
    }

    #[test]
    fn a_file_is_known_without_its_numbers() {
        for (name, template) in [
            ("0000000000000002-000000000000001f.snap", "#-#.snap"),
            ("appendonly.aof.12.incr.aof", "appendonly.aof.#.incr.aof"),
            ("ib_logfile0", "ib_logfile#"),
            ("db", "db"),
            ("tmp4xk9z", "#"),
            ("two `words`\n", "two??words??"),
        ] {
            assert_eq!(file_template(name), template);
        }
    }
}
