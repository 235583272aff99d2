//! What differs between test runners, and the readers of their output.

pub(crate) mod count;
pub(crate) mod events;
mod excerpt;
pub mod go;
mod junit;
pub(crate) mod reader;
pub(crate) mod result;
mod tap;
