//! What a request has done to the data of its server.

/// A change that a server has committed. A command that has changed nothing, such as a `DEL` of a missing key, is none.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Write {
    /// Such as `INSERT`, `RPUSH` or `POST`.
    pub verb: String,
    /// A table, or a key or a path without its ids. It is empty if the write may have touched any.
    pub object: String,
    /// One line for a reader.
    pub text: String,
    /// The hash of the command with its values.
    pub content: u64,
    pub effect: Effect,
    /// The rows of a statement, and 1 for any other write.
    pub rows: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Effect {
    /// It adds an element or counts, so a repetition does that again.
    Adds,
    /// It removes the next element, so a repetition removes another one.
    Takes,
    /// It deletes or replaces what earlier writes have added.
    Clears,
    /// Any other write whose repetition changes nothing.
    Sets,
    /// It gives a key an expiry.
    Expires,
    /// A script or a `POST` can do anything, and may only read.
    Unknown,
}

impl Effect {
    /// Whether a repetition changes the data again.
    pub fn is_cumulative(self) -> bool {
        matches!(self, Effect::Adds | Effect::Takes)
    }
}
