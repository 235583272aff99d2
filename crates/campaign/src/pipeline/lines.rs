//! The lines that a campaign adds to the report of a failure, or prints before it.

use std::fmt;

use crate::run::Failure;
use crate::run::needs::Needs;

/// Returns the line about a failure that has no report yet.
pub(super) fn found_line(failure: &Failure, case: impl fmt::Display) -> String {
    format!("FOUND {}  {}  seed {}  {case}", failure.stored.case.scenario, failure.signature, failure.seed())
}

/// Adds the line `needs:` to the block of a failure.
pub(crate) fn add_needs(block: &mut String, needs: Option<&Needs>) {
    needs.into_iter().for_each(|needs| add_line(block, "plan", &format!("needs:  {needs}")));
}

/// Adds a line to a report, above the one with this label.
pub(super) fn add_line(report: &mut String, above: &str, line: &str) {
    let position = report.rfind(&format!("\n  {above}: ")).unwrap_or(report.len());
    report.insert_str(position, &format!("\n  {line}"));
}
