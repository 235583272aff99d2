//! The lines that the processes of a run print.
//!
//! | module | holds |
//! |---|---|
//! | `unusual` | the kinds that a passing run does not print |
//! | `files` | a file with the output of each process |

#[cfg(feature = "cli")]
mod files;
mod unusual;

#[cfg(feature = "cli")]
pub(crate) use self::files::LogFiles;
pub(crate) use self::unusual::{Kind, Kinds};
