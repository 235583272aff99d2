//! The parts of an explanation that have a shape. A terminal prints their lines, and the page of `view` draws them.

use serde::{Deserialize, Serialize};

/// Two columns fit into a terminal of 120.
pub const COLUMN_WIDTH: usize = 57;

/// The figures of one finding. A file has only their lines: a page repeats the run, and so gets the shapes again.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(from = "Vec<String>", into = "Vec<String>")]
pub struct Figures(pub Vec<Figure>);

/// One part of an explanation.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Figure {
    /// One line.
    Text(String),
    /// Two requests at once, or one request without its fault and with it. Time runs downwards.
    Columns {
        /// What each column shows.
        headings: [String; 2],
        /// The left and the right cell of each row.
        rows: Vec<[Cell; 2]>,
    },
    /// The rows in which the data differ from those of another run.
    Data {
        /// That run, such as `without the fault`.
        reference: String,
        /// A few of the rows.
        rows: Vec<RowPair>,
    },
    /// A thread that was late.
    Delay {
        /// Which thread has waited, where, and for how long.
        sentence: String,
        /// That thread, during its wait.
        thread: ThreadStack,
        /// The threads that have run meanwhile, at the end of the wait.
        others: Vec<ThreadStack>,
    },
}

/// What one side of [two columns](Figure::Columns) does in one row.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Cell {
    /// Nothing.
    #[default]
    Empty,
    /// Nothing, because Squall holds it.
    Held,
    /// A statement or another request to a dependency.
    Call {
        /// It has no secrets, because a part of a clipped one would show.
        text: String,
        /// It is empty if the call has not arrived.
        result: String,
        /// What is wrong with it, such as `stale`.
        mark: Option<&'static str>,
    },
    /// The end of the request, such as `200 OK`.
    Response(String),
    /// A line about the rows around it.
    Note(String),
}

/// One row or key after two runs.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct RowPair {
    /// The difference in one line.
    pub sentence: String,
    /// The names of the columns.
    pub columns: Vec<String>,
    /// Its values after the other run, if that has it.
    pub usual: Option<Vec<String>>,
    /// Its values after the failing run, if that has it.
    pub found: Option<Vec<String>>,
}

/// A thread at one moment.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct ThreadStack {
    /// For example ``thread 3 `worker` ``.
    pub name: String,
    /// The innermost one comes first.
    pub frames: Vec<String>,
}

impl Figures {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the lines for a terminal or a file.
    pub fn lines(&self) -> Vec<String> {
        self.0.iter().flat_map(Figure::lines).collect()
    }
}

impl Figure {
    fn lines(&self) -> Vec<String> {
        match self {
            Figure::Text(line) => vec![line.clone()],
            Figure::Columns { headings, rows } => {
                let headings = headings.each_ref().map(|text| clipped(text, COLUMN_WIDTH));
                let rows = rows.iter().map(|cells| cells.each_ref().map(Cell::line));
                let rows = Vec::from_iter([headings].into_iter().chain(rows));
                let width = rows.iter().map(|[left, _]| left.chars().count()).max().unwrap_or(0);
                rows.iter().map(|[left, right]| format!("{left:width$} | {right}").trim_end().to_owned()).collect()
            }
            Figure::Data { reference, rows } => {
                let rows = rows.iter().map(|row| format!("  {}", clipped(&row.sentence, 2 * COLUMN_WIDTH)));
                [format!("the data, beside those {reference}:")].into_iter().chain(rows).collect()
            }
            Figure::Delay { sentence, thread, others } => {
                let others = others.iter().flat_map(|it| it.below(format!("  meanwhile, {} ran on to:", it.name)));
                thread.below(sentence.clone()).chain(others).collect()
            }
        }
    }
}

impl Cell {
    fn line(&self) -> String {
        match self {
            Cell::Empty | Cell::Held => String::new(),
            Cell::Call { text, result, mark } => {
                let result = mark.map_or_else(|| result.clone(), |mark| format!("{result} [{mark}]"));
                let result = result.trim_start();
                format!("  {} -> {result}", clipped(text, COLUMN_WIDTH - "   -> ".len() - result.len()))
            }
            Cell::Response(text) => format!("-> {text}"),
            Cell::Note(text) => text.clone(),
        }
    }
}

impl ThreadStack {
    /// Returns a heading, and the frames below it.
    pub fn below(&self, heading: String) -> impl Iterator<Item = String> {
        [heading].into_iter().chain(self.frames.iter().map(|frame| format!("    {frame}")))
    }
}

impl From<Vec<String>> for Figures {
    fn from(lines: Vec<String>) -> Figures {
        Figures(lines.into_iter().map(Figure::Text).collect())
    }
}

impl From<Figures> for Vec<String> {
    fn from(figures: Figures) -> Vec<String> {
        figures.lines()
    }
}

/// Returns a text of at most this many bytes. A longer one ends with three dots.
pub fn clipped(text: &str, len_max: usize) -> String {
    if text.len() <= len_max {
        text.to_owned()
    } else {
        format!("{}...", &text[..text.floor_char_boundary(len_max - 3)])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_has_the_lines_of_a_terminal() {
        let call = |text: &str, result: &str, mark| Cell::Call { text: text.into(), result: result.into(), mark };
        let figures = Figures(vec![Figure::Columns {
            headings: ["POST /a".into(), "POST /b".into()],
            rows: vec![
                [call("GET ä", "1", Some("stale")), Cell::Empty],
                [Cell::Held, call(&"SET n ".repeat(20), "", Some("killed"))],
                [Cell::Response("200 OK".into()), Cell::Empty],
            ],
        }]);
        let lines = [
            "POST /a              | POST /b",
            "  GET ä -> 1 [stale] |",
            "                     |   SET n SET n SET n SET n SET n SET n SET ... -> [killed]",
            "-> 200 OK            |",
        ];
        let stored = serde_json::to_string(&figures).unwrap();
        assert_eq!(stored, serde_json::to_string(&lines).unwrap());
        assert_eq!(serde_json::from_str::<Figures>(&stored).unwrap().lines(), lines);
    }
}
