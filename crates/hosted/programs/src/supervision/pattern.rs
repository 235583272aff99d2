//! What a line or a message must contain.

/// A test in Rust gives plain texts, so its project needs no crate for regular expressions.
#[derive(Clone, Debug)]
pub enum TextPattern {
    AnyOf(Vec<String>),
    #[cfg(feature = "scenario-file")]
    Regex(regex_lite::Regex),
}

impl TextPattern {
    pub(crate) fn is_match(&self, line: &str) -> bool {
        match self {
            TextPattern::AnyOf(texts) => texts.iter().any(|text| line.contains(text)),
            #[cfg(feature = "scenario-file")]
            TextPattern::Regex(regex) => regex.is_match(line),
        }
    }
}
