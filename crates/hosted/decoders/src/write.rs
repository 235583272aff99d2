//! The name of a write. Only the data tell what it has done.

/// A command or a statement that may have changed data, and that its server has committed.
///
/// Accepted findings hash the verb and the object, so their spelling must stay.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Write {
    /// Such as `INSERT` or `RPUSH`.
    pub verb: String,
    /// A table, or a key without its ids. It is empty if the write may have touched any.
    pub object: String,
    /// One line for a reader.
    pub text: String,
}
