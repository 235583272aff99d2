//! The numbers of some results in words, each with its meaning for the reader.

use std::fmt;

/// For example `2 lost_write, 5 failed cleanly`.
#[derive(Default)]
pub(crate) struct Counts(pub(crate) Vec<(Grade, String)>);

/// What a result means for the reader, the most urgent one first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Grade {
    Bad,
    NotJudged,
    Good,
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Vec::from_iter(self.0.iter().map(|(_, text)| text.as_str())).join(", "))
    }
}
