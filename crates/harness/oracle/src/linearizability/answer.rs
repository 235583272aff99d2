//! The end of an operation.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The end of an operation.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Answer<O> {
    /// The operation took effect and returned this output.
    Returned(O),
    /// The client gave up. The operation may take effect at any later time, or never.
    Unknown,
    /// The operation had no effect, and never will.
    Rejected,
}

/// The time between the invocation of an operation and its answer.
#[derive(Clone, Debug)]
pub(super) struct Interval<T> {
    pub(super) id: u64,
    pub(super) began: T,
    pub(super) ended: Option<T>,
}

impl<O: fmt::Debug> fmt::Debug for Answer<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Answer::Returned(output) => output.fmt(f),
            Answer::Unknown => f.write_str("no answer"),
            Answer::Rejected => f.write_str("rejected"),
        }
    }
}
