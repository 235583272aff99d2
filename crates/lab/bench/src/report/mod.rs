//! The results as a table, as JSON, and in `docs/results/performance.md`.

mod chart;
mod page;

use std::fmt::Write;

use crate::row::{Growth, Other, Results, Row, Unit};
use crate::shell;
use crate::turns::Effort;

const PAGE: &str = "docs/results/performance.md";

/// The version of the JSON.
const FORMAT: u32 = 4;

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
}

/// Replaces the table of a benchmark in the page, and its chart if it has one.
pub(crate) fn write_to_page(name: &str, Results { rows, profiles }: &Results, effort: Effort) -> Result<(), String> {
    let (path, text) = (shell::root().join(PAGE), format!("{}\n{}", table(rows), page::origin(effort)));
    shell::write(&path, &page::with_table(&shell::read(&path)?, name, &text)?)?;
    if profiles.is_empty() {
        return Ok(());
    }
    shell::write(&shell::root().join("docs/images/performance-event.svg"), &chart::layers(profiles))
}

/// Returns the rows in Markdown, with aligned columns for a terminal. It leaves out empty columns.
pub(crate) fn table(rows: &[Row]) -> String {
    let ours = if rows.iter().any(|row| row.growth.is_some()) { "CPU time" } else { "ours" };
    let heading =
        ["work", ours, "time growth", "memory", "memory growth", "beside", "its cost", "ratio"].map(str::to_owned);
    let lines: Vec<Line> = [heading].into_iter().chain(rows.iter().flat_map(cells)).collect();
    let is_used = |column: &usize| lines[1..].iter().any(|line| !line[*column].is_empty());
    let width = |column: usize| lines.iter().map(|line| line[column].chars().count()).max().unwrap_or(0);
    let rule = std::array::from_fn(|column| "-".repeat(width(column)));
    let mut text = String::new();
    for line in [&lines[0], &rule].into_iter().chain(&lines[1..]) {
        for column in (0..line.len()).filter(is_used) {
            _ = write!(text, "| {:<1$} ", line[column], width(column));
        }
        text += "|\n";
    }
    text
}

type Line = [String; 8];

/// Returns one line for each other side, or one line if there is none.
fn cells(row: &Row) -> Vec<Line> {
    let mut lines = vec![Line::default(); row.others.len().max(1)];
    lines[0][..2].clone_from_slice(&[row.name.clone(), row.ours.text(row.unit)]);
    if let Some(Growth { time, memory, peak_bytes }) = row.growth {
        let growth = [time.text(Unit::Count), peak_bytes.text(Unit::Bytes), memory.text(Unit::Count)];
        lines[0][2..5].clone_from_slice(&growth);
    }
    for (line, Other { name, cost, ratio }) in lines.iter_mut().zip(&row.others) {
        line[5..].clone_from_slice(&[name.clone(), cost.text(row.unit), ratio.text(Unit::Count)]);
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::turns::in_turns;

    fn rows() -> Vec<Row> {
        let mut rounds = [[10.0, 8.0, 20.0], [30.0, 20.0, 60.0], [20.0, 16.0, 40.0]].into_iter();
        let rivals = ["heap", "peer"];
        let timed = in_turns("a step".into(), &rivals, 3, || rounds.next().expect("three rounds"));
        vec![timed, Row::exact("blocks".into(), Unit::Count, 2.0)]
    }

    #[test]
    fn table_shows_ranges_and_has_no_empty_columns() {
        let expected = "\
| work   | ours                | beside | its cost            | ratio            |
| ------ | ------------------- | ------ | ------------------- | ---------------- |
| a step | 20.0 ns (10.0–30.0) | heap   | 16.0 ns (8.00–20.0) | 1.25 (1.25–1.50) |
|        |                     | peer   | 40.0 ns (20.0–60.0) | 0.50             |
| blocks | 2.00                |        |                     |                  |
";
        assert_eq!(table(&rows()), expected);
        assert_eq!(table(&rows()[1..]), "| work   | ours |\n| ------ | ---- |\n| blocks | 2.00 |\n");
    }

    #[test]
    fn json_has_the_rows_of_each_benchmark() {
        let mut report = Report::default();
        report.add("engine".into(), rows().into_iter().collect());
        let json: serde_json::Value = serde_json::from_str(&report.json()).expect("JSON");
        assert_eq!(json["benchmarks"]["engine"]["rows"][0]["others"][1]["ratio"]["median"], 0.5);
    }
}
