//! The last lines that a process printed before it panicked, stopped or refused to serve.

use std::collections::VecDeque;

use sim::{Event, Finding, ProcessEvent, Record, Remark, SANITIZER, is_of_engine};

/// The number of lines to keep.
const LINES_MAX: usize = 8;
const LINE_BYTES_MAX: usize = 2_000;

/// Collects the notes of the process that has failed, since its last boot.
pub(super) struct LastLines<'a> {
    violation: &'a Finding,
    lines: VecDeque<String>,
    /// Whether the process is printing the error that the explanation already shows.
    is_repeating: bool,
}

impl<'a> LastLines<'a> {
    pub(super) fn before(violation: &'a Finding) -> LastLines<'a> {
        LastLines { violation, lines: VecDeque::new(), is_repeating: false }
    }

    pub(super) fn observe(&mut self, record: &Record) {
        // The node of a checker's violation is only the one whose event revealed it.
        if record.node.is_none() || record.node != self.violation.node || !is_of_engine(&self.violation.signature) {
            return;
        }
        match &record.what {
            Event::Process(ProcessEvent::Booted { .. }) => self.lines.clear(),
            Event::Remark(remark) if remark.is_logged() || matches!(remark, Remark::LastRead { .. }) => {
                self.keep(&remark.line())
            }
            // The last note is the whole report.
            Event::Note { text } if self.violation.signature == SANITIZER => self.lines = [text.clone()].into(),
            Event::Note { text } => self.add(text, record.event == self.violation.event),
            _ => {}
        }
    }

    fn add(&mut self, line: &str, is_last_event: bool) {
        let error = line.strip_prefix("Error: ").filter(|_| is_last_event);
        self.is_repeating |= error.is_some_and(|error| self.violation.message().contains(error.trim()));
        // A backtrace can follow the error, and would push out all other lines.
        if !self.is_repeating {
            self.keep(line);
        }
    }

    fn keep(&mut self, line: &str) {
        if self.lines.len() == LINES_MAX {
            self.lines.pop_front();
        }
        let end = line.floor_char_boundary(LINE_BYTES_MAX);
        let rest = if end < line.len() { format!(" ({} more bytes)", line.len() - end) } else { String::new() };
        self.lines.push_back(format!("{}{rest}", &line[..end]));
    }

    pub(super) fn into_lines(self) -> Vec<String> {
        self.lines.into()
    }
}
