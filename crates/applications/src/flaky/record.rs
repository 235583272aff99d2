//! What a run of the command has done.

use std::collections::BTreeSet;
use std::time::Duration;

use campaign::TestId;
use os::delay::{Delayed, ThreadStack};
use sim::Time;

use crate::control::Shared;

/// Of all further lines, only the last one is kept.
const LINES_MAX: usize = 100_000;

/// A constant in the context of a run.
pub(super) type SharedRecord = Shared<TestRecord>;

#[derive(Default)]
pub(super) struct TestRecord {
    /// For each period that has ended, the name of the test that has ended it.
    pub(super) periods: Vec<Option<String>>,
    /// The longest period.
    pub(super) longest: Duration,
    /// The number of tests that have passed.
    pub(super) passed: usize,
    /// Whether the runner has skipped all tests, or has found none.
    pub(super) has_counted_none: bool,
    /// The named tests that have ended.
    pub(super) ended: BTreeSet<TestId>,
    /// Those of them that the runner has skipped.
    pub(super) skipped: BTreeSet<TestId>,
    pub(super) names_passes: bool,
    pub(super) failed: Vec<FailedTest>,
    /// The test that the runner has announced, until it ends.
    pub(super) running: Option<String>,
    /// Each with its period.
    pub(super) delays: Vec<(usize, Delayed)>,
    /// The features of Linux and the hosts that the program has missed, each with its period.
    pub(super) absent: Vec<(usize, String)>,
    pub(super) lines: Vec<String>,
    /// The positions of the lines that begin or end a test.
    pub(super) event_lines: Vec<usize>,
    /// Whether the runner has told of its start.
    pub(super) has_told_start: bool,
    /// Whether the start has ended before the command did.
    pub(super) has_left_start: bool,
    /// Whether it has opened a port, or has started a thread or a process.
    pub(super) is_concurrent: bool,
    /// The threads at a hang, or at the delay that a report has asked for, and the position of the next line.
    pub(super) stacks: Option<(Vec<ThreadStack>, usize)>,
    pub(super) ending: Option<Ending>,
}

#[derive(Clone)]
pub(super) struct FailedTest {
    pub(super) name: String,
    pub(super) time: Time,
    pub(super) period: usize,
    /// The position of the line at which its report begins.
    pub(super) line: usize,
    /// Whether the runner has tried it again.
    pub(super) is_retried: bool,
}

#[derive(Clone, PartialEq, Eq)]
pub(super) enum Ending {
    Succeeded,
    /// With a sentence that lacks its subject.
    Failed(String),
    /// No test has ended within this time.
    Hung(Duration),
    /// The rest could not change the verdict on the test of the case.
    Early,
}

impl TestRecord {
    pub(super) fn print(&mut self, line: String) {
        if self.lines.len() == LINES_MAX {
            self.lines.pop();
        }
        self.lines.push(line);
    }

    /// Notes that a test has had a further try, in case it has failed.
    pub(super) fn note_retry(&mut self, name: &str) {
        self.failed.iter_mut().filter(|test| test.name == name).for_each(|test| test.is_retried = true);
    }

    pub(super) fn has_failed(&self, name: &str) -> bool {
        self.failed.iter().any(|test| test.name == name)
    }

    /// Whether a test has a result other than a skip.
    pub(super) fn has_run(&self, id: TestId) -> bool {
        self.ended.contains(&id) && !self.skipped.contains(&id)
    }

    /// Returns those of its tests that have no result in another run, in the order of their ends.
    pub(super) fn unended_in<'a>(&'a self, other: &'a TestRecord) -> impl Iterator<Item = &'a String> {
        self.periods.iter().flatten().filter(|name| !other.ended.contains(&TestId::of_name(name)))
    }

    /// Returns the lines that follow the one at a position, up to the next test.
    pub(super) fn lines_after(&self, position: usize) -> &[String] {
        let next = self.event_lines.iter().copied().find(|line| *line > position).unwrap_or(self.lines.len());
        &self.lines[(position + 1).min(next)..next]
    }
}
