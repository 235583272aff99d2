//! A table of graded results, which a search adds to the Markdown and the HTML of a report.

use std::fmt;

/// One row for each thing that a search has tested.
pub struct Table {
    /// What the table shows.
    pub title: &'static str,
    /// One for each name of a row, and then one for each cell.
    pub headings: Vec<String>,
    /// In the order of their names.
    pub rows: Vec<TableRow>,
    /// The lines that sum it up.
    pub totals: Vec<String>,
}

/// One thing that a search has tested.
pub struct TableRow {
    /// They fill the first columns.
    pub names: Vec<String>,
    /// The results.
    pub cells: Vec<Cell>,
}

/// Some results in words, such as `2 lost_write, 5 failed cleanly`.
#[derive(Default)]
pub struct Cell(pub Vec<(Grade, String)>);

/// What a result means for the reader, the most urgent one first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Grade {
    /// It shows a bug.
    Bad,
    /// It proves nothing.
    NotJudged,
    /// It is as it should be.
    Good,
}

impl Table {
    /// Returns the headings, and then each row.
    pub fn texts(&self) -> Vec<Vec<String>> {
        let row = |it: &TableRow| it.names.iter().cloned().chain(it.cells.iter().map(Cell::to_string)).collect();
        [self.headings.clone()].into_iter().chain(self.rows.iter().map(row)).collect()
    }
}

impl TableRow {
    /// Returns the most urgent grade of its results.
    pub fn grade(&self) -> Grade {
        self.cells.iter().flat_map(|cell| &cell.0).map(|(grade, _)| *grade).min().unwrap_or(Grade::NotJudged)
    }
}

impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Vec::from_iter(self.0.iter().map(|(_, text)| text.as_str())).join(", "))
    }
}
