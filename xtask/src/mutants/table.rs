//! The table on stdout.

use std::io::{self, Write};
use std::time::Duration;

use campaign::Span;

use super::control::Control;
use super::fuzzer::Shrunk;
use super::measure::{Row, median_and_worst};
use super::score::Score;

/// Prints a line for each mutant, and then the control.
pub(super) fn print(out: &mut dyn Write, rows: &[Row<'_>], control: Option<&Control>) -> io::Result<()> {
    let lines: Vec<[String; 8]> = rows.iter().map(line).collect();
    let heading = ["id", "", "seeds", "worst", "events", "shrunk", "found by", "bug"].map(str::to_owned);
    let mut widths = [0; 8];
    for line in lines.iter().chain([&heading]).filter(|_| !lines.is_empty()) {
        for (width, cell) in widths.iter_mut().zip(line) {
            *width = (*width).max(cell.chars().count());
        }
    }
    for line in [&heading].into_iter().chain(&lines).filter(|_| !lines.is_empty()) {
        let [id, verdict, seeds, worst, events, shrunk, by, breaks] = line;
        let [w_id, w_verdict, w_seeds, w_worst, w_events, w_shrunk, w_by, _] = widths;
        write!(out, "{id:<w_id$}  {verdict:<w_verdict$}  {seeds:>w_seeds$}  {worst:>w_worst$}  {events:>w_events$}")?;
        writeln!(out, "  {shrunk:<w_shrunk$}  {by:<w_by$}  {breaks}")?;
    }
    if !lines.is_empty() {
        let [held_out, others] = Score::held_out_and_others(rows);
        writeln!(out, "\nheld out: {held_out} found; others: {others} found")?;
    }
    match control {
        Some(control) => writeln!(out, "control: {}", control.summary()),
        None => Ok(()),
    }
}

fn line(row: &Row<'_>) -> [String; 8] {
    let Row { mutant, measured } = row;
    let (id, breaks) = (mutant.id.clone(), mutant.breaks.clone());
    let Some(measured) = measured else {
        let none = || "-".to_owned();
        let why = format!("{breaks} Not run: {}.", mutant.impossible.as_deref().unwrap_or_default());
        return [id, "impossible".into(), none(), none(), none(), none(), none(), why];
    };
    let verdict = measured.verdict(mutant).to_string().replace("missed", "MISSED");
    let [seeds, worst] = median_and_worst(&measured.seeds(mutant));
    let [events, _] = median_and_worst(&measured.events(mutant));
    let time = |shrunk: &Shrunk| Span(Duration::from_nanos(shrunk.wall_ns));
    let shrunk = |shrunk: Shrunk| format!("{} in {}", shrinkage(&shrunk, "->"), time(&shrunk));
    let shrunk = measured.shrunk().map_or("-".into(), shrunk);
    // Mark unexpected violations. Each is a real bug, or an expected signature that the mutant does not list yet.
    let by = measured.violations().into_iter().map(|(signature, scenario)| {
        let is_expected = mutant.properties.iter().any(|property| property == signature);
        format!("{}{signature} in {scenario}", if is_expected { "" } else { "OTHER " })
    });
    let by = by.collect::<Vec<String>>().join(", ");
    [id, verdict, seeds, worst, events, shrunk, if by.is_empty() { "-".into() } else { by }, breaks]
}

/// Formats the sizes like `faults 40 -> 2, nodes 5 -> 3, operations 40 -> 1, 31.2 s -> 0.8 s, 412 runs`.
pub(super) fn shrinkage(shrunk: &Shrunk, arrow: &str) -> String {
    let Shrunk { from, to, runs, .. } = shrunk;
    let sizes = [
        ("faults", from.faults, to.faults),
        ("nodes", from.nodes, to.nodes),
        ("operations", from.operations, to.operations),
    ];
    let sizes = sizes.map(|(name, from, to)| format!("{name} {from} {arrow} {to}")).join(", ");
    let [from, to] = [from, to].map(|size| Span(Duration::from_nanos(size.virtual_ns)));
    format!("{sizes}, {from} {arrow} {to}, {runs} runs")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutants::control::ControlRun;
    use crate::mutants::measure::tests::measured;
    use crate::mutants::mutant::tests::mutant;
    use shrink::Size;

    fn printed(rows: &[Row<'_>], control: Option<&Control>) -> String {
        let mut out = Vec::new();
        print(&mut out, rows, control).expect("writing to memory succeeds");
        String::from_utf8(out).expect("the table is text")
    }

    #[test]
    fn table_has_a_line_for_each_mutant_and_the_control() {
        let (mut found, impossible) = (measured([Some("raft::log_matching"); 5]), mutant());
        let size = |faults| Size { faults, nodes: 3, operations: 40, virtual_ns: 1_200_000_000 };
        found.campaigns[0].shrunk = Some(Shrunk { from: size(40), to: size(2), runs: 7, wall_ns: 900_000_000 });
        let missed = measured([Some("raft::liveness"), None, None, None, None]);
        let impossible = super::super::Mutant { impossible: Some("no scenario reaches it".into()), ..impossible };
        let mutant = mutant();
        let rows = [
            Row { mutant: &mutant, measured: Some(found) },
            Row { mutant: &mutant, measured: Some(missed) },
            Row { mutant: &impossible, measured: None },
        ];
        let control =
            Control { scenarios: vec![ControlRun { name: "raft".into(), seeds: 30, events: 9, signature: None }] };
        let expected = "\
id                                 seeds  worst  events  shrunk                                                                              found by                      bug
P99  found                             3      5      30  faults 40 -> 2, nodes 3 -> 3, operations 40 -> 40, 1.2 s -> 1.2 s, 7 runs in 0.9 s  raft::log_matching in raft    the letter
P99  MISSED: 4 silent, 1 unlisted      -      -       -  -                                                                                   OTHER raft::liveness in raft  the letter
P99  impossible                        -      -       -  -                                                                                   -                             the letter Not run: no scenario reaches it.

held out: 0 of 0 found; others: 1 of 2 found
control: raft: silent in 30 seeds
";
        assert_eq!(printed(&rows, Some(&control)), expected);
        assert_eq!(printed(&[], Some(&control)), "control: raft: silent in 30 seeds\n");
    }
}
