//! Names for the other crates of Squall. Any version may change them.

pub use crate::replicated::checker::without_retries;
