//! Finds the failure in the output of a test runner.

use std::collections::VecDeque;

use super::result::clipped;

/// The beginnings of the lines that name a failed test: those of pytest, TAP, Node.js, k6, Go, Jest, unittest, Cargo, Maven and RSpec.
const OF_TEST: [&str; 10] =
    ["FAILED ", "not ok ", "✖ ", "✗ ", "--- FAIL", "● ", "FAIL: ", "---- ", "[ERROR] ", "rspec "];

/// Those of the lines that give a reason.
const OF_REASON: [&str; 8] =
    ["E  ", "AssertionError", "Error:", "expected:", "actual:", "Expected:", "Received:", "assertion "];

/// The lines of each kind in a quote.
const QUOTED_MAX: usize = 2;

/// The end of the output that a mistake shows.
const LINES_MAX: usize = 40;

#[derive(Default)]
pub(crate) struct Output {
    tests: Vec<String>,
    reasons: Vec<String>,
    last: VecDeque<String>,
}

impl Output {
    pub(crate) fn hear(&mut self, line: &str) {
        let line = campaign::plain(line);
        let text = line.trim();
        for (starts, lines) in [(&OF_TEST[..], &mut self.tests), (&OF_REASON, &mut self.reasons)] {
            if lines.len() < QUOTED_MAX && starts.iter().any(|start| text.starts_with(start)) {
                lines.push(clipped(text));
            }
        }
        if !text.is_empty() {
            self.last.push_back(line);
            self.last.drain(..self.last.len().saturating_sub(LINES_MAX));
        }
    }

    /// Returns the lines that tell of the failure, or else the last one.
    pub(crate) fn failure(&self) -> Vec<String> {
        let known = Vec::from_iter(self.tests.iter().chain(&self.reasons).cloned());
        if known.is_empty() { Vec::from_iter(self.last.back().map(|line| clipped(line))) } else { known }
    }

    /// Returns the line that best tells one failure from another: the first reason, the first failed test, or else the last line.
    pub(super) fn decisive_line(&self) -> Option<String> {
        self.reasons.first().or(self.tests.first()).cloned().or(self.last.back().map(|line| clipped(line)))
    }

    pub(crate) fn last_lines(&self) -> Vec<String> {
        self.last.iter().cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_failed_test_comes_before_its_reason() {
        for (text, lines) in [
            (
                ".F\nE       assert 70 == 60\nFAILED t.py::test_sum\n1 failed",
                "FAILED t.py::test_sum | E assert 70 == 60",
            ),
            ("ok 1 - a\nnot ok 2 - b\n  expected: 6\n# fail 1", "not ok 2 - b | expected: 6"),
            ("one\nthe sum is wrong\n\n", "the sum is wrong"),
            ("", ""),
        ] {
            let mut output = Output::default();
            text.lines().for_each(|line| output.hear(line));
            assert_eq!(output.failure().join(" | "), lines);
        }
    }
}
