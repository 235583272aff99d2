//! The keys of a scenario file.

pub(super) mod faults;
pub(super) mod format;
pub(super) mod heavy;
pub(super) mod limits;
pub(super) mod operations;
mod order;
pub(super) mod values;
