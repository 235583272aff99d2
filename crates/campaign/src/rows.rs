//! Text for a terminal, as values. Only the printer of the commands turns a tone into a colour, so no file or pattern has one.

#![cfg_attr(not(feature = "cli"), expect(dead_code, reason = "only the commands print colours"))]

use std::fmt;

use crate::text::plain;

/// What the first words of a row mean to the reader.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Tone {
    Good,
    Bad,
    /// It fails nothing, and deserves a look.
    Doubt,
    Fault,
    /// A label that the reader looks for.
    Label,
}

/// A line of [plain] text. A line break within it stays, because a command can have one within quotes.
#[derive(Clone, Default, Debug)]
pub(crate) struct Row {
    text: String,
    /// The tone of its first words, and their length.
    lead: Option<(Tone, usize)>,
}

/// The rows of a report. The last one has no line end.
#[derive(Clone, Default, Debug)]
pub struct Rows(pub(crate) Vec<Row>);

impl Row {
    /// `lead` are words of Squall, and `rest` may quote a program.
    pub(crate) fn new(tone: Tone, lead: &str, rest: impl fmt::Display) -> Row {
        Row { text: plain(&format!("{lead}{rest}")), lead: Some((tone, lead.len())) }
    }

    /// Creates an indented row whose label fills a column of this width.
    pub(crate) fn labelled(tone: Option<Tone>, label: &str, width: usize, text: impl fmt::Display) -> Row {
        Row { text: plain(&format!("  {label:width$} {text}")), lead: tone.map(|tone| (tone, 2 + label.len())) }
    }

    /// Returns its first words with their tone, and the rest.
    #[cfg(feature = "cli")]
    pub(crate) fn parts(&self) -> (Option<(Tone, &str)>, &str) {
        let (lead, rest) = self.text.split_at(self.lead.map_or(0, |(_, len)| len));
        (self.lead.map(|(tone, _)| (tone, lead)), rest)
    }
}

impl From<String> for Row {
    fn from(text: String) -> Row {
        Row { text: plain(&text), lead: None }
    }
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl Rows {
    /// Returns them below an empty row.
    #[must_use]
    pub fn after_gap(self) -> Rows {
        Rows(vec![Row::default()]).followed_by(self)
    }

    /// Adds a paragraph, and an empty row behind it.
    pub(crate) fn add_paragraph(&mut self, rows: impl IntoIterator<Item = Row>) {
        self.0.extend(rows.into_iter().chain([Row::default()]));
    }

    pub(crate) fn followed_by(mut self, rows: Rows) -> Rows {
        self.0.extend(rows.0);
        self
    }
}

impl fmt::Display for Rows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Vec::from_iter(self.0.iter().map(|row| row.text.as_str())).join("\n"))
    }
}
