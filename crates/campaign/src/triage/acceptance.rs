//! The reason why a failure does not count.

use std::fmt;

/// The pattern or the stored case by which a scenario accepts a failure.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Acceptance {
    /// The name of the pattern, or of the file.
    pub(crate) name: String,
    reason: String,
}

impl Acceptance {
    /// Creates it, with the reason in one line.
    pub fn new(name: &str, reason: &str) -> Acceptance {
        let words = reason.split(|it: char| it.is_whitespace() || it.is_control()).filter(|word| !word.is_empty());
        Acceptance { name: name.to_owned(), reason: Vec::from_iter(words).join(" ") }
    }
}

impl fmt::Display for Acceptance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.name, self.reason)
    }
}
