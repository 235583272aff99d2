//! The lines that a campaign adds to the report of a failure.

use crate::run::needs::Needs;

/// Adds the line `needs:` to the block of a failure.
pub(crate) fn add_needs(block: &mut String, needs: Option<&Needs>) {
    needs.into_iter().for_each(|needs| add_line(block, "plan", &format!("needs:  {needs}")));
}

/// Adds a line to a report, above the one with this label.
pub(super) fn add_line(report: &mut String, above: &str, line: &str) {
    let position = report.rfind(&format!("\n  {above}: ")).unwrap_or(report.len());
    report.insert_str(position, &format!("\n  {line}"));
}
