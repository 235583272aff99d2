//! A user's text within a message.

use std::fmt;

/// The most characters of a user's text in a message.
pub(crate) const QUOTED_MAX: usize = 60;

/// Returns the beginning of a user's text, for a message.
pub(crate) fn quoted(text: impl fmt::Display) -> String {
    format!("`{}`", clipped(text.to_string(), QUOTED_MAX))
}

/// Shortens a text to about so many characters.
pub(crate) fn clipped(mut text: String, max: usize) -> String {
    if let Some((end, _)) = text.char_indices().nth(max) {
        text.replace_range(end.., "…");
    }
    text
}
