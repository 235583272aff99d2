//! The document: a text with places for figures and tables, and the claims that this text makes.
//!
//! | module | holds |
//! |---|---|
//! | here | the draft, and the finished files |
//! | `rows` | a result for each contender, and the rule for differences |
//! | `figure` | numbers with one decimal |
//! | `chart` | a chart of dots, as SVG |

mod chart;
mod figure;
mod rows;

use campaign::Base;

pub(crate) use self::chart::{Line, Panel};
pub(crate) use self::figure::{Figure, percentile};
pub(crate) use self::rows::{Rows, table};

/// The path of the document in this package.
pub(crate) const DOCUMENT: &str = "RESULTS.md";

/// The results of all experiments.
pub struct Report {
    /// The document and its charts, each with its path in this package.
    pub files: Vec<(String, String)>,
    /// The claims of the text that the figures contradict. The document lists them too.
    pub doubts: Vec<&'static str>,
}

impl Report {
    /// Names the document `comparison.md`, for a directory outside of this package.
    #[must_use]
    pub fn standalone(mut self) -> Report {
        for (path, _) in self.files.iter_mut().filter(|(path, _)| path == DOCUMENT) {
            *path = "comparison.md".into();
        }
        self
    }
}

/// A report with open places. `{{name}}` marks a place in the text.
pub(crate) struct Draft {
    text: String,
    report: Report,
}

impl Draft {
    pub(crate) fn new(base: Base) -> Draft {
        let report = Report { files: Vec::new(), doubts: Vec::new() };
        let mut draft = Draft { text: include_str!("../document.md").into(), report };
        draft.fill("base", base);
        draft
    }

    pub(crate) fn fill(&mut self, name: &str, value: impl ToString) {
        let place = format!("{{{{{name}}}}}");
        assert!(self.text.contains(&place), "expected {place} in the text");
        self.text = self.text.replace(&place, value.to_string().trim_end());
    }

    /// Fills the place `name_chart` with a chart.
    pub(crate) fn draw(&mut self, name: &str, title: &str, panels: &[Panel]) {
        let path = format!("images/comparison-{name}.svg");
        self.fill(&format!("{name}_chart"), format!("![{title}]({path})"));
        self.report.files.push((path, chart::render(title, panels)));
    }

    /// Checks a statement of the text against the figures.
    pub(crate) fn claim(&mut self, statement: &'static str, holds: bool) {
        if !holds && !self.report.doubts.contains(&statement) {
            self.report.doubts.push(statement);
        }
    }

    /// Returns the lines without an open place.
    #[cfg(test)]
    pub(crate) fn finished_lines(&self) -> impl Iterator<Item = &str> {
        self.text.lines().filter(|line| !line.contains("{{"))
    }

    pub(crate) fn finish(mut self) -> Report {
        let doubts: String = self.report.doubts.iter().map(|claim| format!("\n- {claim}")).collect();
        match doubts.is_empty() {
            true => self.fill("doubts", "The command checks the main statements of the text against the figures."),
            false => self.fill(
                "doubts",
                format!("**The figures of this base contradict these statements of the text:**\n{doubts}"),
            ),
        }
        assert_eq!(self.text.lines().find(|line| line.contains("{{")), None, "expected a value for each place");
        self.report.files.push((DOCUMENT.into(), self.text));
        self.report
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contradicted_claim_appears_in_the_document() {
        let mut draft = Draft { text: "{{doubts}}".into(), report: Report { files: Vec::new(), doubts: Vec::new() } };
        draft.claim("Raft wins.", false);
        draft.claim("Zab wins.", true);
        let Report { files, doubts } = draft.finish();
        assert_eq!(doubts, ["Raft wins."]);
        assert!(files[0].1.ends_with("of the text:**\n\n- Raft wins."), "{files:?}");
    }

    #[test]
    fn document_links_to_its_chart_in_this_package_and_in_another_folder() {
        let report = Report { files: Vec::new(), doubts: Vec::new() };
        let mut draft = Draft { text: "{{cost_chart}}{{doubts}}".into(), report };
        draft.draw("cost", "Cost", &[]);
        let report = draft.finish();
        let places = |Report { files, .. }: &Report| {
            [files[0].0.as_str(), &files[1].0, files[1].1.split(['(', ')']).nth(1).expect("a link")].map(str::to_owned)
        };
        let chart = "images/comparison-cost.svg";
        assert_eq!(places(&report), [chart, "RESULTS.md", chart]);
        assert_eq!(places(&report.standalone()), [chart, "comparison.md", chart]);
    }
}
