//! Notes of hosted code without an [`Io`](crate::Io), such as those of a logger.

use std::cell::RefCell;
use std::fmt;

use crate::event::{Caption, Remark};

/// What a process adds to the trace, beside its actions.
#[derive(Clone)]
pub(crate) enum Note {
    Line(String),
    Remark(Remark),
    Caption(Caption),
}

thread_local! {
    /// The notes of the current call; none outside of calls, and in runs without a trace.
    static NOTES: RefCell<Option<Vec<Note>>> = const { RefCell::new(None) };
}

/// Writes a line into the trace, like [`Io::note`](crate::Io::note). It is for loggers: hosted code often logs where it has no
/// [`Io`](crate::Io). The line comes before all actions of the current call.
///
/// Without a [trace](takes_notes) the line is not even formatted.
pub fn note(line: impl fmt::Display) {
    if takes_notes() {
        // Formatting can log too.
        add(Note::Line(line.to_string()));
    }
}

/// The same for [`Io::remark`](crate::Io::remark).
pub fn remark(remark: Remark) {
    add(Note::Remark(remark));
}

fn add(note: Note) {
    NOTES.with_borrow_mut(|notes| notes.as_mut().map(|notes| notes.push(note)));
}

/// Whether [`note`] has an effect now: this thread is in a call to hosted code, and the run has a trace.
#[inline]
pub fn takes_notes() -> bool {
    NOTES.with_borrow(Option::is_some)
}

/// Starts to take notes, for one call.
pub(crate) fn start() {
    NOTES.set(Some(Vec::new()));
}

/// Ends the notes of the call, and returns them.
pub(crate) fn finish() -> Vec<Note> {
    NOTES.take().unwrap_or_default()
}
