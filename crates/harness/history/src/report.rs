//! The result for one history.

use crate::calls::Counts;

/// The most characters of an operation or an output in an explanation.
pub(crate) const SHOWN_MAX: usize = 300;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Report {
    /// What the history should be, such as `linearizable`.
    pub(crate) promise: &'static str,
    pub(crate) counts: Counts,
    /// The number of keys that were taken from values. The user must see that guess.
    pub(crate) keys: usize,
    /// Whether an answer tells anything about the state. Without one, each history is valid.
    pub(crate) has_read: bool,
    pub(crate) conclusion: Conclusion,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Conclusion {
    /// The text says what the judge cannot see, or is empty.
    Holds(&'static str),
    /// The text is the reason.
    Unjudged(&'static str),
    Violated {
        explanation: Vec<String>,
        /// The body of the page, with `--view`.
        html: Option<String>,
    },
}

impl Report {
    /// For example `linearizable (85 operations, 16 without a response)`. The details begin with `first`.
    pub(crate) fn verdict(&self, first: &str) -> String {
        let Report { promise, counts: Counts { operations, unanswered, skipped_lines, .. }, conclusion, .. } = self;
        let verdict = match conclusion {
            Conclusion::Holds(limit) => format!("{promise}{limit}"),
            Conclusion::Unjudged(reason) => format!("unknown, because {reason}"),
            Conclusion::Violated { .. } => format!("not {promise}"),
        };
        let skipped = match skipped_lines {
            0 => String::new(),
            1 => ", 1 line skipped".to_owned(),
            _ => format!(", {skipped_lines} lines skipped"),
        };
        let keys = if self.keys > 1 { format!("{} keys, ", self.keys) } else { String::new() };
        format!("{verdict} ({first}{keys}{operations} operations, {unanswered} without a response{skipped})")
    }
}
