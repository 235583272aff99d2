//! A mistake in a scenario file or a test that only a run can show, such as a program that an image lacks.
//!
//! It ends a campaign as a limit of the harness does, and has another message and exit code. The released [`RunError`](crate::RunError) and
//! the reports of shards hold only text, so the first words of that text tell the kinds apart, and must not change.

use sim::labels::MISTAKE_IN_TEST;
use sim::{NOT_SIMULATED, Violation};

/// Begins the line about a mistake.
const MISTAKE: &str = "a mistake in the scenario file: ";

/// Ends the run. The line names the key.
pub fn refuse_mistake(line: &str) -> ! {
    sim::not_simulated(&format!("{MISTAKE}{}", line.replace(char::is_control, " ")), "")
}

/// Ends the run from within a checker. It panics, because the engine catches only the verdicts of processes.
pub fn refuse_test(line: &str) -> ! {
    panic!("{MISTAKE_IN_TEST}{}", line.replace(char::is_control, " "))
}

/// Returns the line about the mistake that has ended a run.
pub fn mistake_of(violation: &Violation) -> Option<&str> {
    let (_process, line) = violation.explanation.split_once(' ')?;
    (violation.signature == NOT_SIMULATED && is_mistake(line)).then_some(line)
}

/// Whether the message of a [`RunError`](crate::RunError) is such a line.
pub(crate) fn is_mistake(message: &str) -> bool {
    message.starts_with(MISTAKE) || message.starts_with(MISTAKE_IN_TEST)
}
