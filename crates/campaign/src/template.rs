//! The template of a line: what all lines of one print statement have in common.

const MASK: char = '#';

/// A shorter word of the letters `a` to `f` may be English.
const HASH_DIGITS_MIN: usize = 8;

const DATE_WORDS: &str = "Mon Tue Wed Thu Fri Sat Sun Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec";

/// Returns the template of a line without colours and control characters.
pub(crate) fn of_plain(line: &str) -> String {
    // A UUID or a host name is one word, although some of its parts have no digit.
    let words = line.split(|it: char| !it.is_alphanumeric() && !matches!(it, '-' | '_' | '.'));
    let mut template = String::new();
    for word in words.filter(|word| word.contains(char::is_alphanumeric)) {
        if !varies(word) {
            template.extend([" ", word]);
        } else if !template.ends_with(MASK) {
            template.extend([' ', MASK]);
        }
    }
    template.trim_start().to_owned()
}

/// Keeps the letters before the first digit of each word: `n5 voted at 5.184s` becomes `n# voted at #`.
pub(crate) fn without_numbers(text: &str) -> String {
    let mut sentence = String::new();
    let mut word = String::new();
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        // `5.241s` is one word. A point without a following digit ends a sentence.
        let point = character == '.' && !word.is_empty() && characters.peek().is_some_and(char::is_ascii_digit);
        if character.is_alphanumeric() || character == '_' || point {
            word.push(character);
        } else {
            sentence.push_str(&placeholder(&word));
            word.clear();
            sentence.push(character);
        }
    }
    sentence.push_str(&placeholder(&word));
    sentence
}

fn placeholder(word: &str) -> String {
    let hash = word.len() >= 8 && word.chars().all(|character| character.is_ascii_hexdigit());
    match word.find(|character: char| character.is_ascii_digit()) {
        Some(_) if hash => "#".to_owned(),
        Some(first) => format!("{}#", &word[..first]),
        None => word.to_owned(),
    }
}

fn varies(word: &str) -> bool {
    word.bytes().any(|byte| byte.is_ascii_digit())
        || (word.len() >= HASH_DIGITS_MIN && word.bytes().all(|byte| byte.is_ascii_hexdigit()))
        || (word.len() == 3 && DATE_WORDS.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_times_and_ids_are_masked() {
        for (line, expected) in [
            ("Tue Nov 14 22:13:35.313 lost db2 at 10.0.0.2:6379", "# lost # at #"),
            (r#"{"ts":"2023-11-14T22:13:28Z","msg":"slow","took":"1.5ms"}"#, "ts # msg slow took #"),
            ("session 123e4567-abcd-12d3-face-426614174000 of deadbeef added", "session # of # added"),
            ("voters   [1, 2, 3]", "voters #"),
            ("-----", ""),
        ] {
            assert_eq!(of_plain(line), expected);
        }
    }
}
