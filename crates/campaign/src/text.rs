//! The output of a program as plain text. It must not move the cursor of a terminal, or hide the lines around it.

use crate::inert::without_commands;

/// Removes colours and the `\r` at the end of a line, and spells out other control characters, as in `\u{1b}`. The result has no command for the runner of a CI job.
pub fn plain(mut text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    while let Some((at, control)) = text.char_indices().find(|(_, character)| is_control(*character)) {
        plain += &text[..at];
        text = &text[at + control.len_utf8()..];
        match (control, after_colour(text)) {
            ('\x1b', Some(rest)) => text = rest,
            ('\r', _) if text.is_empty() || text.starts_with('\n') => {}
            _ => plain.extend(control.escape_default()),
        }
    }
    without_commands(&(plain + text))
}

/// Masks numbers, times, addresses and ids: `14 Nov 22:13:35 lost db2 at 10.0.0.2:6379` becomes `# lost # at #`.
///
/// Only words count, because padding and the length of a list vary too.
pub fn template(line: &str) -> String {
    crate::template::of_plain(&plain(line))
}

fn is_control(character: char) -> bool {
    let changes_direction = matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    changes_direction || (character.is_control() && !matches!(character, '\n' | '\t'))
}

/// Returns the text behind a sequence such as `[1;31m`.
fn after_colour(text: &str) -> Option<&str> {
    text.strip_prefix('[')?.trim_start_matches(|it: char| it.is_ascii_digit() || it == ';').strip_prefix('m')
}
