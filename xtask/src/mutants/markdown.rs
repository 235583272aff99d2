//! The document `docs/results/mutants.md`. It contains no wall time and no machine. The same sources give the same text, except for
//! the sizes of shrunk cases: a slow machine ends the search earlier.

use super::control::Control;
use super::measure::{Row, Verdict, median_and_worst};
use super::score::{Score, slowest};
use super::table::shrinkage;

/// The path of the document, relative to the root of the workspace.
pub(super) const PATH: &str = "docs/results/mutants.md";

const HEADING: &str = "\
# Known bugs, and the time to find them

`cargo xtask mutants` writes this file after it has run all mutants and the control. Do not edit it.

Each row is a bug. The last column names its origin, or a similar bug. The command plants it in a copy of the sources and
runs five campaigns with fresh seeds, for the bases 1 to 5. A bug is *found* if each campaign violates one of its expected
properties within its number of events, by default 20 million.

A third of the bugs is *held out*, chosen by a hash of the id. Changes to workloads and checkers must ignore these bugs, so
their score shows whether campaigns became better, or only fit the known bugs.

| column | content |
|---|---|
| needs | the fault kinds required for a failure |
| found by | the violated properties |
| seeds, worst | the number of seeds until the failure: median and maximum |
| events | the number of events in these seeds: median |
| shrunk | the failing case before and after shrinking, its virtual time, and the number of runs for it: medians |
| source | the implementation or paper |
";

/// Returns the text of the document.
pub(super) fn render(rows: &[Row<'_>], control: Option<&Control>) -> String {
    let [held_out, others] = Score::held_out_and_others(rows);
    let left_out = match rows.iter().filter(|row| row.measured.is_none()).count() {
        0 => String::new(),
        1 => " Not run: 1. Its row gives the reason.".to_owned(),
        count => format!(" Not run: {count}. Each row gives the reason."),
    };
    let slowest: Vec<String> = slowest(rows, 5).iter().map(|(id, events)| format!("{id} ({events})")).collect();
    let mut text = format!("{HEADING}\nHeld out: {held_out} are found. Others: {others} are found.{left_out}\n");
    text += &format!("\nThe slowest, with the median number of events: {}.\n", slowest.join(", "));
    let suites: Vec<&str> = rows.iter().map(|row| row.mutant.suite.as_str()).collect();
    for suite in unique(&suites) {
        text +=
            &format!("\n## {suite}\n\n| id | bug | needs | found by | seeds | worst | events | shrunk | source |\n");
        text += "|---|---|---|---|--:|--:|--:|---|---|\n";
        rows.iter().filter(|row| row.mutant.suite == suite).for_each(|row| text += &line(row));
    }
    if let Some(control) = control {
        text += "\n## Control\n\nThese campaigns run the sources without a bug. ";
        text += "Each scenario runs ten times the median number of seeds of its slowest bug.\n\n";
        text += "| scenario | seeds | events | violation |\n|---|--:|--:|---|\n";
        for run in &control.scenarios {
            let violation = run.signature.as_ref().map_or("none".into(), |signature| format!("`{signature}`"));
            text += &format!("| `{}` | {} | {} | {violation} |\n", run.name, run.seeds, run.events);
        }
    }
    text
}

/// Removes duplicates and keeps the order.
fn unique<'a>(names: &[&'a str]) -> Vec<&'a str> {
    let mut unique: Vec<&str> = Vec::new();
    names.iter().for_each(|name| unique.extend(Some(*name).filter(|name| !unique.contains(name))));
    unique
}

fn line(row: &Row<'_>) -> String {
    let Row { mutant, measured } = row;
    let needs = if mutant.faults.is_empty() { "-".into() } else { mutant.faults.join(", ") };
    let [by, seeds, worst, events, shrunk] = match measured {
        None => {
            let why = mutant.impossible.as_deref().unwrap_or_default();
            [format!("impossible: {why}"), "-".into(), "-".into(), "-".into(), "-".into()]
        }
        Some(measured) => {
            let by = measured.violations().into_iter().map(|(signature, scenario)| match scenario == mutant.suite {
                true => format!("`{signature}`"),
                false => format!("`{signature}` in `{scenario}`"),
            });
            let missed = Some(measured.verdict(mutant)).filter(|verdict| *verdict != Verdict::Found);
            let missed = missed.map(|verdict| format!("**{verdict}**"));
            let by: Vec<String> = missed.into_iter().chain(by).collect();
            let by = by.join(", ");
            let [seeds, worst] = median_and_worst(&measured.seeds(mutant));
            let [events, _] = median_and_worst(&measured.events(mutant));
            let shrunk = measured.shrunk().map_or("-".into(), |shrunk| shrinkage(&shrunk, "→"));
            [by, seeds, worst, events, shrunk]
        }
    };
    let id = if mutant.is_held_out() { format!("{} *held out*", mutant.id) } else { mutant.id.clone() };
    let cells = [&id, &mutant.breaks, &needs, &by, &seeds, &worst, &events, &shrunk, &mutant.source];
    format!("| {} |\n", cells.map(|cell| cell.trim().replace('|', "\\|")).join(" | "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutants::control::ControlRun;
    use crate::mutants::measure::tests::measured;
    use crate::mutants::mutant::tests::mutant;

    #[test]
    fn each_suite_lists_its_mutants() {
        let mutant = mutant();
        let other = super::super::Mutant { suite: "ring".into(), breaks: "a | b".into(), ..mutant.clone() };
        let rows = [
            Row { mutant: &mutant, measured: Some(measured([Some("raft::log_matching"); 5])) },
            Row { mutant: &other, measured: Some(measured([None; 5])) },
        ];
        let run = ControlRun { name: "raft".into(), seeds: 30, events: 9, signature: None };
        let text = render(&rows, Some(&Control { scenarios: vec![run] }));
        for expected in [
            "\nHeld out: 0 of 0 are found. Others: 1 of 2 are found.\n\nThe slowest, with the median number of events: P99 (30).\n\n## raft\n",
            "\n| P99 | the letter | - | `raft::log_matching` | 3 | 5 | 30 | - | a primer |\n\n## ring\n",
            "\n| P99 | a \\| b | - | **missed: 5 silent** | - | - | - | - | a primer |\n\n## Control\n",
            "\n| `raft` | 30 | 9 | none |\n",
        ] {
            assert!(text.contains(expected), "{text}");
        }
    }
}
