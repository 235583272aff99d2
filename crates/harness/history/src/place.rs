//! The place of an event in its file.

use std::fmt;

/// The beginning of an event in its file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Place {
    /// The number of the event, from 1 on.
    pub(crate) number: u32,
    pub(crate) line: u32,
    /// It counts bytes, and is 0 for the first event of a line.
    pub(crate) column: u32,
}

impl Place {
    /// A place after all events.
    pub(crate) const END: Place = Place { number: u32::MAX, line: 0, column: 0 };
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}", self.line)?;
        if self.column > 0 { write!(f, ", column {}", self.column) } else { Ok(()) }
    }
}
