//! The results as a table, as JSON, and as `docs/results/performance.md`.

mod chart;

use std::fmt::Write;
use std::process::Command;
use std::{env, thread};

use crate::row::{Other, Results, Row, Unit};
use crate::shell;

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

    /// Writes the document and its charts. `document.md` has a place for the table of each benchmark, such as `{engine}`.
    pub(crate) fn write_document(&self) -> Result<(), String> {
        let template = shell::read(&shell::root().join("crates/lab/bench/src/report/document.md"))?;
        let template = template.replace("{origin}", &origin());
        let fill = |text: String, (name, results): &(String, Results)| {
            text.replace(&format!("{{{name}}}\n"), &table(&results.rows))
        };
        let docs = shell::root().join("docs");
        shell::write(&docs.join("results/performance.md"), &self.0.iter().fold(template, fill))?;
        let charted = self.0.iter().filter(|(name, _)| ["engine", "raft"].contains(&name.as_str()));
        let rows: Vec<&Row> = charted.flat_map(|(_, results)| &results.rows).collect();
        shell::write(&docs.join("images/performance-costs.svg"), &chart::costs(&rows))?;
        let profiles: Vec<_> = self.0.iter().flat_map(|(_, results)| &results.profiles).collect();
        shell::write(&docs.join("images/performance-event.svg"), &chart::layers(&profiles))
    }
}

/// Returns a sentence with the commit and the machine of this run.
fn origin() -> String {
    let git = Command::new("git").args(["describe", "--always", "--dirty"]).current_dir(shell::root()).output();
    let commit = git.ok().filter(|git| git.status.success()).and_then(|git| String::from_utf8(git.stdout).ok());
    let processors = shell::read("/proc/cpuinfo".as_ref()).unwrap_or_default();
    let model = processors.lines().find_map(|line| line.strip_prefix("model name")?.split_once(':'));
    format!(
        "The figures are from commit {}, on {} with {} cores of {}.",
        commit.as_deref().map_or("unknown", str::trim),
        env::consts::OS,
        thread::available_parallelism().map_or(1, usize::from),
        model.map_or(env::consts::ARCH, |(_, model)| model.trim()),
    )
}

/// Returns the rows in Markdown, with aligned columns for a terminal.
pub(crate) fn table(rows: &[Row]) -> String {
    let heading = ["work", "ours", "beside", "its cost", "ratio"].map(str::to_owned);
    let columns = if rows.iter().all(|row| row.others.is_empty()) { 2 } else { heading.len() };
    let lines: Vec<[String; 5]> = [heading].into_iter().chain(rows.iter().flat_map(cells)).collect();
    let width = |column: usize| lines.iter().map(|line| line[column].chars().count()).max().unwrap_or(0);
    let rule = std::array::from_fn(|column| "-".repeat(width(column)));
    let mut text = String::new();
    for line in [&lines[0], &rule].into_iter().chain(&lines[1..]) {
        for (column, cell) in line[..columns].iter().enumerate() {
            _ = write!(text, "| {cell:<0$} ", width(column));
        }
        text += "|\n";
    }
    text
}

/// Returns one line for each other side, or one line if there is none.
fn cells(row: &Row) -> Vec<[String; 5]> {
    let beside = |Other { name, cost, ratio }: &Other| {
        [String::new(), String::new(), name.clone(), cost.text(row.unit), ratio.text(Unit::Count)]
    };
    let mut lines: Vec<_> = row.others.iter().map(beside).collect();
    lines.resize(lines.len().max(1), Default::default());
    (lines[0][0], lines[0][1]) = (row.name.clone(), row.ours.text(row.unit));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::turns::in_turns;

    #[test]
    fn document_has_a_place_for_each_table() {
        for bench in crate::suite::Bench::usual() {
            assert!(include_str!("document.md").contains(&format!("\n{{{}}}\n", bench.name())), "{bench:?}");
        }
    }

    #[test]
    fn document_has_the_current_text() {
        let document = shell::read(&shell::root().join("docs/results/performance.md")).expect("the document exists");
        let mut lines = document.lines();
        for line in include_str!("document.md").lines().filter(|line| !line.starts_with('{')) {
            assert!(lines.any(|known| known == line), "docs/results/performance.md lacks: {line}");
        }
    }

    #[test]
    fn origin_names_the_commit_and_the_machine() {
        let origin = origin();
        assert!(origin.contains(" commit ") && origin.contains(env::consts::OS), "{origin}");
        assert_eq!(origin.lines().count(), 1, "{origin}");
    }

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
