//! The manual lists each knob of the harness.

use sim::CHOICE_PREFIX;
use sim::knobs::{Row, Scope, TABLE};

fn heading(row: &Row) -> &'static str {
    if row.name.starts_with(CHOICE_PREFIX) { "Choices of Linux" } else { "Settings" }
}

fn line(Row { name, meaning, scope, off, .. }: &Row) -> String {
    match scope {
        Scope::Every => format!("| `{name}` |{meaning} | {off} | all |\n"),
        Scope::Free => format!("| `{name}` |{meaning} | {off} | any |\n"),
        Scope::Declared => format!("| `{name}` |{meaning} | {off} | declared |\n"),
    }
}

#[test]
fn manual_lists_each_knob() {
    let section = |rows: &[Row]| {
        let lines: String = rows.iter().map(line).collect();
        format!("\n## {}\n\n| knob | meaning | off | cases |\n|---|---|--:|---|\n{lines}", heading(&rows[0]))
    };
    let tables: String = TABLE.chunk_by(|one, next| heading(one) == heading(next)).map(section).collect();
    let page = include_str!("../../../../docs/reference/knobs.md");
    assert!(page.ends_with(&tables), "docs/reference/knobs.md should end with these tables:\n{tables}");
}
