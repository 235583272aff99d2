//! The lines that the processes of a run print.
//!
//! | module | holds |
//! |---|---|
//! | `text` | a line as plain text |
//! | `unusual` | the kinds that a passing run does not print |
//! | `files` | a file with the output of each process |

#[cfg(feature = "cli")]
mod files;
mod text;
mod unusual;

#[cfg(feature = "cli")]
pub(crate) use self::files::LogFiles;
pub use self::text::plain;
pub use self::text::template;
pub(crate) use self::unusual::{Kind, Kinds};
