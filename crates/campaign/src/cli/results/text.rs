//! A program's text in a report. It can have any character and any size, and must stay text.

/// The limit for a name, and for a message in one line.
pub(super) const LINE_MAX: usize = 2_000;

/// Returns the text with visible escapes for the characters that XML 1.0 forbids, and for other controls. Line feeds and tabs stay.
///
/// The result has about `size_max` bytes at most. It lacks the middle, because the last line often has the cause.
pub(in crate::cli) fn printable(text: &str, size_max: usize) -> String {
    let width =
        |character: char| if is_hidden(character) { character.escape_default().len() } else { character.len_utf8() };
    let fitting = |characters: &mut dyn Iterator<Item = char>, room: usize| {
        let mut used = 0;
        let fits = |character: &char| {
            used += width(*character);
            used <= room
        };
        characters.take_while(fits).map(char::len_utf8).sum::<usize>()
    };
    if fitting(&mut text.chars(), size_max) == text.len() {
        return visible(text);
    }
    let head = fitting(&mut text.chars(), size_max / 2);
    let tail = text.len() - fitting(&mut text.chars().rev(), size_max / 2);
    format!("{} [… {} bytes left out …] {}", visible(&text[..head]), tail - head, visible(&text[tail..]))
}

/// Returns the text as one short line.
pub(super) fn line(text: &str) -> String {
    printable(text, LINE_MAX).replace('\n', "\\n").replace('\t', "\\t")
}

/// Escapes [printable] text for HTML and XML.
pub(in crate::cli) fn escaped(text: &str) -> String {
    html_escape::encode_double_quoted_attribute(&visible(text)).into_owned()
}

fn visible(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for character in text.chars() {
        match is_hidden(character) {
            true => shown.extend(character.escape_default()),
            false => shown.push(character),
        }
    }
    shown
}

fn is_hidden(character: char) -> bool {
    character.is_control() && !matches!(character, '\n' | '\t') || matches!(character, '\u{fffe}' | '\u{ffff}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_loses_its_middle_between_two_characters() {
        assert_eq!(printable("äöü\0", 11), "äöü\\u{0}");
        assert_eq!(printable("äöü\0", 10), "äö [… 2 bytes left out …] \\u{0}");
    }
}
