//! The two columns of a story's line, and their layout.

use std::fmt;

use sim::Wording;

/// The width of the first column, the node, with its space.
const NODE_COLUMNS: usize = 10;

/// The widest first column for the names of hosts. A longer sender and receiver push their text to the right.
const NAME_COLUMNS_MAX: usize = 20;

/// The maximum width of the text beside the node.
const TEXT_COLUMNS_MAX: usize = 96 - NODE_COLUMNS;

/// Stands between the clauses of one line.
pub(super) const SEPARATOR: &str = "; ";

/// Stands in place of a process, for an event of the whole cluster.
pub(super) const CLUSTER: &str = "*";

/// The text of a line of a story. `Display` aligns its columns.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Phrase {
    /// The process, or a sender and a receiver. It is empty if the line continues the one before.
    pub who: String,
    /// What has happened.
    pub what: String,
    /// The same for a reader without the rest of the story, such as `gets 2 for read; calls add 1`. It is empty if only a timer was due.
    pub brief: String,
    /// The id of the plan item behind a disruption.
    pub item: Option<u32>,
    /// The column at which `what` begins.
    start: usize,
}

impl Phrase {
    /// With the names of hosts, the first column has room for a sender and a receiver.
    pub(super) fn new(wording: &Wording, who: &str, what: &str) -> Phrase {
        let mut lengths = Vec::from_iter(wording.hosts().map(|(_, name)| name.len()));
        lengths.sort_unstable();
        let start = lengths.pop().map_or(NODE_COLUMNS, |longest| {
            let pair = longest + " -> ".len() + lengths.pop().unwrap_or("c1".len());
            pair.min(NAME_COLUMNS_MAX).max(longest).max(width(who)) + 2
        });
        let what = in_one_line(what);
        Phrase { who: who.to_owned(), brief: what.clone(), what, item: None, start }
    }

    /// Whether the line is about no process.
    pub fn is_of_cluster(&self) -> bool {
        self.who == CLUSTER
    }

    /// Applies a change, such as the masking of secrets, to each text.
    pub fn edit(&mut self, change: impl Fn(&str) -> String) {
        for text in [&mut self.who, &mut self.what, &mut self.brief] {
            *text = change(text);
        }
    }

    pub(super) fn in_brief(self, brief: &str) -> Phrase {
        Phrase { brief: in_one_line(brief), ..self }
    }

    /// Continues the last clause. An event without words in a short report stays so.
    pub(super) fn and(self, rest: &str) -> Phrase {
        let rest = in_one_line(rest);
        let brief = if self.brief.is_empty() { self.brief } else { self.brief + &rest };
        Phrase { what: self.what + &rest, brief, ..self }
    }

    /// Appends the text of the next line of the same process, if it fits.
    pub(super) fn joined(&self, next: &Phrase) -> Option<Phrase> {
        let what = [&*self.what, &*next.what].join(SEPARATOR);
        let briefs = Vec::from_iter([&*self.brief, &*next.brief].into_iter().filter(|brief| !brief.is_empty()));
        (width(&what) <= TEXT_COLUMNS_MAX).then(|| Phrase { what, brief: briefs.join(SEPARATOR), ..self.clone() })
    }

    /// Breaks the line between words. The further lines begin below its text.
    pub(super) fn wrapped(&self) -> Vec<String> {
        let indent = " ".repeat(self.start + 2);
        let mut lines = vec![String::new()];
        for word in self.to_string().split_inclusive(' ') {
            let last = lines.last_mut().expect("there is a first line");
            if width(last) + width(word.trim_end()) > self.start + TEXT_COLUMNS_MAX && width(last) > indent.len() {
                last.truncate(last.trim_end().len());
                lines.push(format!("{indent}{}", word.trim_start()));
            } else {
                last.push_str(word);
            }
        }
        lines
    }
}

impl fmt::Display for Phrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Phrase { who, what, start, .. } = self;
        if what.is_empty() { f.write_str(who) } else { write!(f, "{who:<width$} {what}", width = start - 1) }
    }
}

fn in_one_line(text: &str) -> String {
    text.trim_end().replace('\n', " ")
}

/// The width of a text in columns.
pub(super) fn width(text: &str) -> usize {
    text.chars().count()
}
