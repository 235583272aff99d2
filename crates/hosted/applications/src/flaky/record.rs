//! What a run of the command has done.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use campaign::parts::PartId;
use os::delay::{Delayed, ThreadStack};
use sim::Time;

use crate::control::Record;
use crate::runners::go;
use crate::runners::selection::Obedience;

/// Of a long output between two results, this many of the first lines are kept, and at least as many of the last ones.
const LINES_KEPT: usize = 500;

/// It stands for the others.
const GAP: &str = "[Squall has left lines out here]";

pub(super) type SharedRecord = Record<TestRecord>;

#[derive(Default)]
pub(super) struct TestRecord {
    /// For each period that has ended, the name of the test that has ended it.
    pub(super) periods: Vec<Option<String>>,
    /// The system calls of each period.
    pub(super) calls: Vec<u64>,
    /// The periods in which a thread has waited, or has woken or started another one.
    pub(super) active: BTreeSet<usize>,
    pub(super) obedience: Obedience,
    /// Whether the command has had a list of tests.
    pub(super) is_partial: bool,
    /// The longest period.
    pub(super) longest: Duration,
    /// The number of tests that have passed.
    pub(super) passed: usize,
    /// Whether the runner has skipped all tests, or has found none.
    pub(super) has_counted_none: bool,
    /// See [`OutputReader::counted`](crate::runners::OutputReader::counted).
    pub(super) counted: u32,
    /// The lines in which the runner has added up its tests.
    pub(super) summaries: usize,
    /// The tests that the runner has announced.
    pub(super) started: Vec<String>,
    /// The named tests that have ended.
    pub(super) ended: BTreeSet<PartId>,
    /// Those of them that the runner has skipped.
    pub(super) skipped: BTreeSet<PartId>,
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
    /// Whether it has changed a file.
    pub(super) has_written: bool,
    /// The threads at a hang, or at the delay that a report has asked for, and the position of the next line.
    pub(super) stacks: Option<(Vec<ThreadStack>, usize)>,
    pub(super) ending: Option<Ending>,
    /// Whether a signal has ended the command, or a child whose status it passes on.
    pub(super) is_killed: bool,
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
        let gap = self.event_lines.last().map_or(0, |line| line + 1) + LINES_KEPT;
        if self.lines.len() == gap + 2 * LINES_KEPT && self.stacks.is_none() {
            self.lines.splice(gap..gap + LINES_KEPT, [GAP.to_owned()]);
        }
        self.lines.push(line);
    }

    /// Returns the name by which the runner selects a test.
    pub(super) fn unit_of<'a>(&self, name: &'a str) -> &'a str {
        if self.obedience == Obedience::Go { go::parent_of(name) } else { name }
    }

    /// Returns those names for some periods, in their order and each once.
    pub(super) fn units(&self, is_meant: impl Fn(usize) -> bool) -> Vec<String> {
        let (periods, mut seen) = (self.periods.iter().enumerate(), BTreeSet::new());
        let units = periods.filter_map(|(at, name)| Some(self.unit_of(name.as_ref().filter(|_| is_meant(at))?)));
        units.filter(|unit| seen.insert(*unit)).map(str::to_owned).collect()
    }

    /// Returns what a run of only these tests would have done, as far as a verdict needs it.
    pub(super) fn only(&self, tests: &[String]) -> TestRecord {
        let mut by_unit = BTreeMap::<&str, Vec<_>>::new();
        for name in self.periods.iter().flatten() {
            by_unit.entry(self.unit_of(name)).or_default().push(Some(name.clone()));
        }
        let of_unit = |unit: &String| by_unit.remove(unit.as_str()).unwrap_or_else(|| vec![Some(unit.clone())]);
        TestRecord {
            periods: if self.names_passes { tests.iter().flat_map(of_unit).collect() } else { Vec::new() },
            longest: self.longest,
            ended: self.ended.clone(),
            failed: self.failed.clone(),
            has_told_start: self.has_told_start,
            has_left_start: self.has_left_start,
            ending: self.ending.clone(),
            ..TestRecord::default()
        }
    }

    /// Whether the runner may have refused a part of its suite, for example for too little coverage.
    pub(super) fn may_be_refusal(&self) -> bool {
        self.is_partial && matches!(self.ending, Some(Ending::Failed(_))) && !self.is_killed && self.running.is_none()
    }

    /// Notes that a test has had a further try, in case it has failed.
    pub(super) fn note_retry(&mut self, name: &str) {
        self.failed.iter_mut().filter(|test| test.name == name).for_each(|test| test.is_retried = true);
    }

    pub(super) fn has_failed(&self, name: &str) -> bool {
        self.failed.iter().any(|test| test.name == name)
    }

    /// Whether a test has a result other than a skip.
    pub(super) fn has_run(&self, id: PartId) -> bool {
        self.ended.contains(&id) && !self.skipped.contains(&id)
    }

    /// Returns those of its tests that have no result in another run, in the order of their ends.
    pub(super) fn unended_in<'a>(&'a self, other: &'a TestRecord) -> impl Iterator<Item = &'a String> {
        self.periods.iter().flatten().filter(|name| !other.ended.contains(&PartId::of_name(name)))
    }

    /// Returns the lines that follow the one at a position, up to the next test.
    pub(super) fn lines_after(&self, position: usize) -> &[String] {
        let next = self.event_lines.get(self.event_lines.partition_point(|line| *line <= position));
        let next = next.copied().unwrap_or(self.lines.len());
        &self.lines[(position + 1).min(next)..next]
    }
}
