//! The default label of a fact.

use std::fmt::{self, Debug, Write};

use super::interned;

/// Returns the name with which `Debug` begins a value, in snake case: `vote_granted` for `VoteGranted { term: 3 }`.
///
/// A value without a name, such as a tuple or a number, is a `fact`. Each number would otherwise leak a label of its own.
pub(super) fn label_of(fact: &dyn Debug) -> &'static str {
    let mut name = Name::default();
    // The error ends the formatting after the name.
    let _ = write!(name, "{fact:?}");
    if name.text.starts_with(char::is_alphabetic) { interned(&name.text) } else { "fact" }
}

#[derive(Default)]
struct Name {
    text: String,
    follows_lowercase: bool,
}

impl Write for Name {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for character in text.chars() {
            if !character.is_alphanumeric() && character != '_' {
                return Err(fmt::Error);
            }
            if character.is_uppercase() && self.follows_lowercase {
                self.text.push('_');
            }
            self.follows_lowercase = character.is_lowercase() || character.is_numeric();
            self.text.extend(character.to_lowercase());
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn label_is_the_leading_name_in_snake_case() {
        for (printed, label) in [
            ("Elected", "elected"),
            ("VoteGranted { term: 3 }", "vote_granted"),
            ("Phase2Done(7)", "phase2_done"),
            ("ACK", "ack"),
            ("(3, true)", "fact"),
            ("17", "fact"),
        ] {
            assert_eq!(label_of(&format_args!("{printed}")), label);
        }
    }
}
