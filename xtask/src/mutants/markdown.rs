//! The document with a row for each mutant. Each row names its commit, so a run of some mutants keeps the results of the others.

use std::collections::BTreeSet;

use super::control::{Control, ControlRun};
use super::measure::{Row, Verdict, median_and_worst};
use super::mutant::Mutant;
use super::table::shrinkage;

/// The path of the document, relative to the root of the workspace.
pub(super) const PATH: &str = "tests/mutants/RESULTS.md";

const HEADING: &str = "\
# Results for each mutant

`cargo xtask mutants` writes this file. Do not edit it. [The manual](../../docs/results/mutants.md) has the method and the totals.
Each section is a suite, and each row is a model-chosen bug from the suite's folder.

| column | content |
|---|---|
| needs | the fault kinds required for a failure |
| found by | the violated properties; for a missed bug, how many campaigns were *silent* or violated an *unlisted* property |
| seeds, worst | the number of seeds until the failure: median and maximum |
| events | the number of events in these seeds: median |
| shrunk | the failing case before and after shrinking, its virtual time, and the number of runs for it: medians |
| source | the implementation or paper that has this bug, or a similar one |
| commit | the measured commit |
";

/// The start of a section, before the name of its suite.
const SECTION: &str = "\n## ";

const HELD_OUT: &str = " *held out*";
const IMPOSSIBLE: &str = "impossible: ";

/// The row of a mutant in the document.
pub(super) struct Recorded<'a> {
    line: &'a str,
    pub(super) id: &'a str,
    pub(super) is_held_out: bool,
    pub(super) by: &'a str,
    pub(super) seeds: &'a str,
    pub(super) events: &'a str,
}

impl Recorded<'_> {
    /// Whether every campaign has found the mutant, or `None` if the mutant is impossible.
    pub(super) fn is_found(&self) -> Option<bool> {
        (!self.by.starts_with(IMPOSSIBLE)).then(|| !self.by.starts_with("**"))
    }
}

/// Returns the document with these results in place of the earlier ones.
///
/// `all` are the mutants of the repository, sorted by suite. `earlier` is the present text of the document.
pub(super) fn update(earlier: &str, all: &[Mutant], measured: &[Row<'_>], control: &Control, commit: &str) -> String {
    let mut text = HEADING.to_owned();
    for mutants in all.chunk_by(|one, other| one.suite == other.suite) {
        let suite = &mutants[0].suite;
        let earlier = suites(earlier).find(|(name, _)| name == suite).map_or("", |(_, section)| section);
        text += &format!("{SECTION}{suite}\n\n");
        text += "| id | bug | needs | found by | seeds | worst | events | shrunk | source | commit |\n";
        text += "|---|---|---|---|--:|--:|--:|---|---|---|\n";
        for mutant in mutants {
            let new = measured.iter().find(|row| row.mutant.id == mutant.id).map(|row| line(row, commit));
            text.extend(new.or_else(|| Some(rows(earlier).find(|row| row.id == mutant.id)?.line.to_owned())));
        }
        text += "\n| control | seeds | events | violation | commit |\n|---|--:|--:|---|---|\n";
        for scenario in mutants.iter().flat_map(|mutant| &mutant.scenarios).collect::<BTreeSet<_>>() {
            let new = control.scenarios.iter().find(|run| run.name == *scenario).map(|run| control_line(run, commit));
            let is_kept = |line: &&str| line.starts_with(&format!("| `{scenario}` |"));
            text.extend(new.or_else(|| earlier.split_inclusive('\n').find(is_kept).map(str::to_owned)));
        }
    }
    text
}

/// Returns each suite of the document, with its section.
pub(super) fn suites(document: &str) -> impl Iterator<Item = (&str, &str)> {
    document.split(SECTION).skip(1).filter_map(|section| section.split_once('\n'))
}

/// Reads the rows that [`line`] has written, in a section or in the whole document.
pub(super) fn rows(text: &str) -> impl Iterator<Item = Recorded<'_>> {
    text.split_inclusive('\n').filter_map(|line| {
        let cells: Vec<&str> = line.strip_prefix("| ")?.split(" | ").collect();
        let [name, _, _, by, seeds, _, events, _, _, _] = cells[..] else { return None };
        let id = name.trim_end_matches(HELD_OUT);
        (id != "id").then_some(Recorded { line, id, is_held_out: id != name, by, seeds, events })
    })
}

fn control_line(ControlRun { name, seeds, events, signature }: &ControlRun, commit: &str) -> String {
    let violation = signature.as_ref().map_or("none".into(), |signature| format!("`{signature}`"));
    format!("| `{name}` | {seeds} | {events} | {violation} | {commit:.7} |\n")
}

fn line(row: &Row<'_>, commit: &str) -> String {
    let Row { mutant, measured } = row;
    let needs = if mutant.faults.is_empty() { "-".into() } else { mutant.faults.join(", ") };
    let [by, seeds, worst, events, shrunk] = match measured {
        None => {
            let why = mutant.impossible.as_deref().unwrap_or_default();
            [format!("{IMPOSSIBLE}{why}"), "-".into(), "-".into(), "-".into(), "-".into()]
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
    let id = if mutant.is_held_out() { format!("{}{HELD_OUT}", mutant.id) } else { mutant.id.clone() };
    let cells = [&id, &mutant.breaks, &needs, &by, &seeds, &worst, &events, &shrunk, &mutant.source];
    format!("| {} | {commit:.7} |\n", cells.map(|cell| cell.trim().replace('|', "\\|")).join(" | "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutants::measure::tests::measured;
    use crate::mutants::mutant::tests::mutant;

    fn of_suite(suite: &str, id: &str) -> Mutant {
        Mutant { suite: suite.into(), id: id.into(), scenarios: vec![suite.into()], ..mutant() }
    }

    fn found(mutant: &Mutant) -> Row<'_> {
        Row { mutant, measured: Some(measured([Some("raft::log_matching"); 5])) }
    }

    fn control(scenario: &str) -> Control {
        Control { scenarios: vec![ControlRun { name: scenario.into(), seeds: 30, events: 9, signature: None }] }
    }

    #[test]
    fn each_suite_lists_its_mutants_and_its_control() {
        let all = [of_suite("raft", "P99"), Mutant { breaks: "a | b".into(), ..of_suite("ring", "K15") }];
        let measured = [found(&all[0]), Row { mutant: &all[1], measured: Some(measured([None; 5])) }];
        let text = update("", &all, &measured, &control("raft"), "c0ffee123");
        for expected in [
            "\n| P99 | the letter | - | `raft::log_matching` | 3 | 5 | 30 | - | a primer | c0ffee1 |\n",
            "\n| `raft` | 30 | 9 | none | c0ffee1 |\n\n## ring\n",
            "\n| K15 *held out* | a \\| b | - | **missed: 5 silent** | - | - | - | - | a primer | c0ffee1 |\n",
            "| `raft` |",
        ] {
            assert_eq!(text.matches(expected).count(), 1, "{expected} in {text}");
        }
        let read: Vec<_> = rows(&text).map(|row| (row.id, row.is_held_out, row.is_found(), row.events)).collect();
        assert_eq!(read, [("P99", false, Some(true), "30"), ("K15", true, Some(false), "-")]);
    }

    #[test]
    fn only_measured_rows_are_replaced_and_those_of_removed_mutants_go() {
        let all = [of_suite("raft", "P1"), of_suite("raft", "P2"), of_suite("raft", "P3"), of_suite("ring", "M1")];
        let first = update("", &all, &all.each_ref().map(found)[..3], &control("raft"), "first");
        assert_eq!(rows(&first).count(), 3, "{first}");
        let second = update(&first, &all[1..], &all.each_ref().map(found)[2..], &control("ring"), "second");
        let commits = second.lines().filter_map(|line| Some((line.split(' ').nth(1)?, line.rsplit(' ').nth(1)?)));
        let commits: Vec<_> = commits.filter(|(_, commit)| ["first", "second"].contains(commit)).collect();
        assert_eq!(
            commits,
            [("P2", "first"), ("P3", "second"), ("`raft`", "first"), ("M1", "second"), ("`ring`", "second")]
        );
    }
}
