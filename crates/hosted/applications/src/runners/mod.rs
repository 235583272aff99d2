//! What differs between test runners, and the reader of their output.
//!
//! Each runner has one `RunnerFormat`. A script may call several runners, so each line is offered to all of them.
//!
//! | module | holds |
//! |---|---|
//! | `reader` | the reader, which suites and flaky tests share |
//! | `selection` | the arguments and variables by which a command runs only some tests |
//! | `excerpt` | the lines that tell of a failure |
//! | `python`, `javascript`, `rust`, `go`, `ruby`, `others` | the formats, and the plugins and variables that a runner gets |
//! | `listener` | the lines and the files of our listeners for JavaScript and Java |
//! | `tap` | the Test Anything Protocol, which our plugin also gives to pytest |
//! | `junit` | JUnit XML, in a file or on a stream |
//! | `format` | the type of a format, and what it finds in a line |
//! | `result` | the result of a test, and what tells one failure from another |

pub(crate) mod arguments;
mod excerpt;
mod format;
pub mod go;
mod javascript;
mod junit;
pub(crate) mod listener;
mod others;
pub(crate) mod python;
mod reader;
pub(crate) mod result;
pub(crate) mod ruby;
pub(crate) mod rust;
pub(crate) mod selection;
mod tap;
#[cfg(test)]
mod tests;

use self::format::RunnerFormat;
pub(crate) use self::format::{RunnerEvent, TestStatus, first_name};
pub use self::junit::JunitError;
pub(crate) use self::junit::failed_in_junit;
pub(crate) use self::others::aborts_group;
pub(crate) use self::reader::{OutputReader, Timing};

/// The first one that knows a line decides. So Vitest's `✓ a 3ms (retry x1)` is a retry and no success of Node.js, and Cargo's
/// `test a ... ok` keeps the name that a line of unittest would lack.
const FORMATS: &[RunnerFormat] = &[
    listener::LISTENER,
    python::PYTEST,
    javascript::JEST,
    javascript::VITEST,
    rust::NEXTEST,
    others::CTEST,
    others::MAVEN,
    others::JUNIT,
    tap::TAP,
    rust::CARGO,
    javascript::MOCHA,
    go::GO,
    javascript::NODE,
    python::UNITTEST,
    ruby::MINITEST,
    ruby::RSPEC,
    others::K6,
];

/// Whether a line begins the summary of a runner.
pub(crate) fn is_summary(line: &str) -> bool {
    begins_with(line, |format| format.summary)
}

/// Whether a line says nothing of a failure.
pub(crate) fn is_noise(text: &str) -> bool {
    begins_with(text, |format| format.noise)
}

fn begins_with(text: &str, starts: fn(&RunnerFormat) -> &'static [&'static str]) -> bool {
    FORMATS.iter().flat_map(starts).any(|start| text.starts_with(start))
}
