//! What all messages of one kind have in common.

/// The bytes of a message that count.
const HEAD_MAX: usize = 128;

/// A protocol names its command first, and its data later.
const WORDS_MAX: usize = 6;
const GIST_MAX: usize = 60;

/// Binary data has two letters in a row by chance.
const LETTERS_MIN: usize = 3;

const WORD_MAX: usize = 40;

/// A binary header of this length can precede a text, as in MySQL's queries.
const HEADER_MAX: usize = 8;

/// A shorter text occurs by chance among random bytes, unless it is the whole message after its header.
const TEXT_MIN: usize = 12;
const LAST_TEXT_MIN: usize = 5;

/// Describes a message by the text with which it begins. The letters within a number or a checksum make no name.
pub(super) fn gist_of_text(bytes: &[u8], len: usize) -> String {
    let head = &bytes[..bytes.len().min(HEAD_MAX)];
    let is_control = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    let is_utf8 = str::from_utf8(head).err().is_none_or(|error| error.error_len().is_none());
    let is_of_header = |byte: &u8| is_control(byte) || !(byte.is_ascii() || is_utf8);
    let start = head.iter().take(HEADER_MAX).rposition(is_of_header).map_or(0, |at| at + 1);
    let text = head[start..].split(is_control).next().unwrap_or_default();
    let rest = len - start - text.len();
    // A text can end with a zero.
    let is_whole = rest <= 1 && (start == 0 || text.len() >= start.max(LAST_TEXT_MIN));
    let is_cut = start + text.len() == head.len() && rest > 0;
    match is_whole || text.len() >= TEXT_MIN {
        true if let Some(words) = words_of(text, is_cut) => words,
        _ => size_class(len),
    }
}

/// Describes a message by its first words, such as `"SELECT FROM orders"`. Binary or encrypted data has only its size class.
pub fn gist(bytes: &[u8], len: usize) -> String {
    let head = &bytes[..bytes.len().min(HEAD_MAX)];
    words_of(head, len > head.len()).unwrap_or_else(|| size_class(len))
}

fn words_of(head: &[u8], is_cut: bool) -> Option<String> {
    // Half of all random bytes have the high bit.
    let is_text = head.iter().filter(|byte| !byte.is_ascii()).count() * 8 <= head.len();
    // The last word may be cut off.
    let is_in_word = |byte: &u8| byte.is_ascii_alphanumeric() || b"_.-".contains(byte);
    let end = if is_cut { head.iter().rposition(|byte| !is_in_word(byte)).unwrap_or(0) } else { head.len() };
    let words = head[..end].split(|byte| !is_in_word(byte)).filter(|word| is_text && is_name(word));
    let mut gist = String::new();
    for word in words.take(WORDS_MAX).filter_map(|word| str::from_utf8(word).ok()) {
        if gist.len() < GIST_MAX {
            gist.extend([if gist.is_empty() { "" } else { " " }, clipped(word)]);
        }
    }
    (!gist.is_empty()).then(|| format!("\"{gist}\""))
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

/// Returns the beginning of a word that is too long to read.
pub(super) fn clipped(word: &str) -> &str {
    &word[..word.floor_char_boundary(WORD_MAX)]
}

#[cfg(test)]
mod tests {
    use os::disk::file_template;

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
    fn only_text_makes_a_name() {
        for (message, name) in [
            (&b"one two"[..], "\"one two\""),
            ("GET äpfel from the shelf".as_bytes(), "\"GET pfel from the shelf\""),
            (b"\x07\0\0\0\x03COMMIT", "\"COMMIT\""),
            (b"Q\0\0\0\x0bCOMMIT\0", "\"COMMIT\""),
            (b"PUB orders 9\r\n\0\0\0abcd\0\0\r\n", "\"PUB orders\""),
            (b"\0\0\0\x18\0\0\0\0\0\0\0\0\0\0letter", "of up to 64 bytes"),
            (b"d\0\0\0\x16k\0\0\0\0\x01abc\0\x02word\0\0", "of up to 64 bytes"),
        ] {
            assert_eq!(gist_of_text(message, message.len()), name, "{}", message.escape_ascii());
        }
        let named = (0..100_000).filter(|number| {
            let message = [[0, 0, 0, 24, 0, 0, 0, 0], sim::mix(*number, 0).to_be_bytes(), [0; 8]].concat();
            gist_of_text(&message, message.len()).starts_with('"')
        });
        assert_eq!(named.count(), 0);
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
