//! What a line must contain.

/// A test in Rust gives plain texts, so its project needs no crate for regular expressions.
#[derive(Clone, Debug)]
pub enum LinePattern {
    AnyOf(Vec<String>),
    #[cfg(feature = "scenario-file")]
    Regex(regex_lite::Regex),
}

impl LinePattern {
    pub(crate) fn is_match(&self, line: &str) -> bool {
        match self {
            LinePattern::AnyOf(texts) => texts.iter().any(|text| line.contains(text)),
            #[cfg(feature = "scenario-file")]
            LinePattern::Regex(regex) => regex.is_match(line),
        }
    }
}
