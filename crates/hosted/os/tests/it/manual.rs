//! The manual lists what is simulated, and what is not.

use std::collections::BTreeSet;
use std::fs;

/// The rows of the table below a heading of the limitations, each as its cells.
fn table(heading: &str) -> Vec<Vec<String>> {
    let text =
        fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../../docs/reference/limitations.md")).unwrap();
    let section = text.lines().skip_while(|line| !line.starts_with('#') || !line.ends_with(heading));
    let rows = section.skip_while(|line| !line.starts_with('|')).take_while(|line| line.starts_with('|')).skip(2);
    rows.map(|row| row.trim_matches('|').split('|').map(|cell| cell.trim().to_owned()).collect()).collect()
}

#[track_caller]
fn assert_lists(listed: impl IntoIterator<Item = String>, actual: Vec<String>) {
    let (listed, actual) = (BTreeSet::from_iter(listed), BTreeSet::from_iter(actual));
    let (missing, outdated): (Vec<_>, Vec<_>) =
        (actual.difference(&listed).collect(), listed.difference(&actual).collect());
    assert!(missing.is_empty() && outdated.is_empty(), "missing: {missing:?}\noutdated: {outdated:?}");
}

/// The names in backticks in the second column.
fn names(heading: &str) -> Vec<String> {
    table(heading).iter().flat_map(|row| row[1].split('`').skip(1).step_by(2).map(str::to_owned)).collect()
}

#[test]
fn manual_lists_the_support_of_each_call() {
    let (page, rows) = (include_str!("../../../../../docs/reference/system-calls.md"), os::manual().calls);
    assert!(
        page.ends_with(&format!("|---|\n{rows}")),
        "the table of docs/reference/system-calls.md should have these rows:\n{rows}"
    );
}

#[test]
fn manual_lists_each_refused_use_of_a_call() {
    assert_lists(table("Refused uses").into_iter().map(|row| row[0].clone()), os::manual().refused_uses);
}

#[test]
fn manual_lists_each_absent_feature() {
    assert_lists(names("Absent features"), os::manual().absent_options);
}
