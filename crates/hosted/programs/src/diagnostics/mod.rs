//! The text that explains a run.
//!
//! | module | holds |
//! |---|---|
//! | `output` | the text that a program prints |
//! | `sanitizer` | the reports of sanitizers in this text |
//! | `errors` | the error lines and tracebacks in this text |
//! | `streams` | splits stdout and stderr into lines |
//! | `ending` | the reason of its end, and its backtrace |
//! | `lines` | the lines of source at its addresses |

pub mod ending;
pub(crate) mod errors;
pub(crate) mod lines;
pub(crate) mod output;
pub(crate) mod sanitizer;
pub mod streams;
