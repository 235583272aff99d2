//! The results as a table, as JSON, and as `docs/results/performance.md`.

mod chart;

use std::fmt::Write;

use crate::row::{Other, Results, Row, Unit};
use crate::shell;

/// The version of the JSON.
const FORMAT: u32 = 3;

/// The results of benchmarks with their names, in the order of measurement.
#[derive(Default)]
pub(crate) struct Report(Vec<(String, Results)>);

impl Report {
    pub(crate) fn add(&mut self, name: String, results: Results) {
        self.0.push((name, results));
    }

    pub(crate) fn json(&self) -> String {
        let benchmarks = self.0.iter().map(|(name, results)| (name.clone(), serde_json::json!(results)));
        format!("{:#}\n", serde_json::json!({ "format": FORMAT, "benchmarks": serde_json::Map::from_iter(benchmarks) }))
    }

    /// Writes the document and its charts. `document.md` has a place for the table of each benchmark, such as `{engine}`.
    pub(crate) fn write_document(&self) -> Result<(), String> {
        let template = shell::read(&shell::root().join("crates/lab/bench/src/report/document.md"))?;
        let fill = |text: String, (name, results): &(String, Results)| {
            text.replace(&format!("{{{name}}}\n"), &table(&results.rows))
        };
        let docs = shell::root().join("docs");
        shell::write(&docs.join("performance.md"), &self.0.iter().fold(template, fill))?;
        let charted = self.0.iter().filter(|(name, _)| ["campaigns", "engine", "raft"].contains(&name.as_str()));
        let rows: Vec<&Row> = charted.flat_map(|(_, results)| &results.rows).collect();
        shell::write(&docs.join("images/performance-costs.svg"), &chart::costs(&rows))?;
        let profiles: Vec<_> = self.0.iter().flat_map(|(_, results)| &results.profiles).collect();
        shell::write(&docs.join("images/performance-event.svg"), &chart::layers(&profiles))
    }
}

/// Returns the rows in Markdown, with aligned columns for a terminal.
pub(crate) fn table(rows: &[Row]) -> String {
    let heading = ["work", "ours", "beside", "its cost", "ratio", "goal"].map(str::to_owned);
    let lines: Vec<[String; 6]> = [heading].into_iter().chain(rows.iter().flat_map(cells)).collect();
    let width = |column: usize| lines.iter().map(|line| line[column].chars().count()).max().unwrap_or(0);
    let rule = std::array::from_fn(|column| "-".repeat(width(column)));
    let mut text = String::new();
    for line in [&lines[0], &rule].into_iter().chain(&lines[1..]) {
        line.iter().enumerate().for_each(|(column, cell)| _ = write!(text, "| {cell:<0$} ", width(column)));
        text += "|\n";
    }
    text
}

/// Returns one line for each other side, or one line if there is none.
fn cells(row: &Row) -> Vec<[String; 6]> {
    let beside = |Other { name, cost, ratio, goal }: &Other| {
        let goal = goal.map(|goal| verdict(ratio.median, goal, Unit::Count)).unwrap_or_default();
        [String::new(), String::new(), (*name).to_owned(), cost.text(row.unit), ratio.text(Unit::Count), goal]
    };
    let mut lines: Vec<_> = row.others.iter().map(beside).collect();
    lines.resize(lines.len().max(1), Default::default());
    (lines[0][0], lines[0][1]) = (row.name.clone(), row.ours.text(row.unit));
    if let Some(limit) = row.limit {
        lines[0][5] = verdict(row.ours.median, limit, row.unit);
    }
    lines
}

fn verdict(value: f64, highest: f64, unit: Unit) -> String {
    format!("{}: {}", unit.text(highest), if value <= highest { "met" } else { "**missed**" })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::turns::in_turns;

    #[test]
    fn document_has_a_place_for_each_table() {
        for bench in <crate::suite::Bench as clap::ValueEnum>::value_variants() {
            assert!(include_str!("document.md").contains(&format!("\n{{{}}}\n", bench.name())), "{bench:?}");
        }
    }

    fn rows() -> Vec<Row> {
        let mut rounds = [[10.0, 8.0, 20.0], [30.0, 20.0, 60.0], [20.0, 16.0, 40.0]].into_iter();
        let rivals = [("heap", Some(1.25)), ("peer", Some(0.49))];
        let timed = in_turns("a step".into(), &rivals, 3, || rounds.next().expect("three rounds"));
        vec![timed, Row::exact("blocks".into(), Unit::Count, 2.0, Some(1.0))]
    }

    #[test]
    fn table_shows_ranges_and_missed_goals() {
        let expected = "\
| work   | ours                | beside | its cost            | ratio            | goal             |
| ------ | ------------------- | ------ | ------------------- | ---------------- | ---------------- |
| a step | 20.0 ns (10.0–30.0) | heap   | 16.0 ns (8.00–20.0) | 1.25 (1.25–1.50) | 1.25: met        |
|        |                     | peer   | 40.0 ns (20.0–60.0) | 0.50             | 0.49: **missed** |
| blocks | 2.00                |        |                     |                  | 1.00: **missed** |
";
        assert_eq!(table(&rows()), expected);
    }

    #[test]
    fn json_has_the_rows_of_each_benchmark() {
        let mut report = Report::default();
        report.add("engine".into(), rows().into_iter().collect());
        let json: serde_json::Value = serde_json::from_str(&report.json()).expect("JSON");
        assert_eq!(json["benchmarks"]["engine"]["rows"][0]["others"][1]["ratio"]["median"], 0.5);
    }
}
