//! The numbers at which the terms and indices of a run begin.

/// The term and the index before the first ones of a run.
///
/// A core counts from here, so that large numbers test it. Facts, notes and the texts of messages count from 0.
#[derive(Clone, Copy, Default, Debug)]
pub struct Origin {
    /// The term of a node with an empty disk.
    pub term: u64,
    /// The index before the first entry.
    pub index: u64,
}
