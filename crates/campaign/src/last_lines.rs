//! The end of the output of a first run.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::text::plain;

/// The end of the output that a user sees.
const LINES_MAX: usize = 15;

/// Receives the end of the output of a command.
#[derive(Default)]
pub struct LastLines(Mutex<VecDeque<String>>);

impl LastLines {
    /// Takes a line of the command, unless it is empty.
    pub fn push(&self, line: &str) {
        if line.is_empty() {
            return;
        }
        let mut lines = self.lines();
        if lines.len() == LINES_MAX {
            lines.pop_front();
        }
        lines.push_back(line.to_owned());
    }

    pub(crate) fn print(&self, scenario: &str, reason: &str) {
        eprintln!("sim: UNDECIDED {scenario}: the first run, without faults or delays, was {reason}");
        let lines = self.lines();
        match lines.is_empty() {
            true => eprintln!("  the tests have printed no line"),
            false => eprintln!("  the output of the tests ends with:"),
        }
        lines.iter().for_each(|line| eprintln!("  | {}", plain(line)));
        eprintln!("  if the run is only slow, give it more time with --seed-time");
    }

    fn lines(&self) -> MutexGuard<'_, VecDeque<String>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
