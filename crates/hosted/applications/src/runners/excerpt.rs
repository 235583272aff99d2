//! Finds the failure in the output of a test runner.

use std::collections::VecDeque;

use super::begins_with;
use super::format::Line;
use super::result::clipped;

/// The lines of each kind in a quote.
const QUOTED_MAX: usize = 2;

/// The end of the output that a mistake shows.
const LINES_MAX: usize = 40;

#[derive(Default)]
pub(super) struct Excerpt {
    tests: Vec<String>,
    reasons: Vec<String>,
    last: VecDeque<String>,
}

impl Excerpt {
    pub(super) fn hear(&mut self, &Line { whole, text, .. }: &Line<'_>) {
        if self.tests.len() < QUOTED_MAX && begins_with(text, |format| format.failed_test) {
            self.tests.push(clipped(text));
        }
        if self.reasons.len() < QUOTED_MAX && begins_with(text, |format| format.reason) {
            self.reasons.push(clipped(text));
        }
        if !text.is_empty() {
            self.last.push_back(whole.to_owned());
            self.last.drain(..self.last.len().saturating_sub(LINES_MAX));
        }
    }

    /// Returns the lines that tell of the failure, or else the last one.
    pub(super) fn failure(&self) -> Vec<String> {
        let known = Vec::from_iter(self.tests.iter().chain(&self.reasons).cloned());
        if known.is_empty() { Vec::from_iter(self.last.back().map(|line| clipped(line))) } else { known }
    }

    /// Returns the line that best tells one failure from another: the first reason, the first failed test, or else the last line.
    pub(super) fn decisive_line(&self) -> Option<String> {
        self.reasons.first().or(self.tests.first()).cloned().or(self.last.back().map(|line| clipped(line)))
    }

    pub(super) fn last_lines(&self) -> Vec<String> {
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
            let mut excerpt = Excerpt::default();
            text.lines().for_each(|line| excerpt.hear(&Line::new(line)));
            assert_eq!(excerpt.failure().join(" | "), lines);
        }
    }
}
