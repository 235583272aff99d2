//! The line that a campaign prints before the report of a failure.

use std::fmt;

use crate::run::Failure;

/// Returns the line about a failure that has no report yet.
pub(super) fn found_line(failure: &Failure, case: impl fmt::Display) -> String {
    format!("FOUND {}  {}  seed {}  {case}", failure.stored.case.scenario, failure.finding.signature, failure.seed())
}
