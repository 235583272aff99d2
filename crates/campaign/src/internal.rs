//! Names for the other crates of Squall. Any version may change them.

pub use crate::scenario::builder::{BoxedBuilder, boxed, default_seeds};
