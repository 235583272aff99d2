//! Reads the tests from what a command prints and writes.

use os::disk::FileId;
use sim::content_hash;

use super::excerpt::Excerpt;
use super::format::{Line, Memory, RunnerEvent, UniqueNames};
use super::junit::{Documents, JunitError};
use super::result::{Named, TestError, mark};
use super::selection::Obedience;
use super::tap::TapResults;
use super::{FORMATS, begins_with};

/// Follows the output of one command.
///
/// Any known line gives an [event](RunnerEvent) at once. Only TAP and JUnit XML also give *results*, which tell two failures apart.
#[derive(Default)]
pub(crate) struct OutputReader {
    memory: Memory,
    /// The tests that have passed or failed. None until a known runner has spoken.
    count: Option<u32>,
    /// The lines that have added to that count without being the result of a test.
    pub(crate) summaries: usize,
    excerpt: Excerpt,
    tap: TapResults,
    documents: Documents,
    /// Those of the results.
    names: UniqueNames,
    /// Why a document of JUnit XML has given no results.
    pub(crate) unreadable: Option<JunitError>,
}

/// When a runner tells the result of a test.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Timing {
    AtOnce,
    /// At its end, so any of its requests may belong to the test.
    Late,
}

impl OutputReader {
    /// Takes a line without its colours, and returns what it means.
    pub(crate) fn read(&mut self, line: &str) -> Option<RunnerEvent> {
        let line = &Line::new(line);
        self.documents.hear(line.whole);
        if !self.tap.hear(line) {
            self.excerpt.hear(line);
        }
        let has_listener = self.memory.is_listening;
        let formats = || FORMATS.iter().filter(|format| !(has_listener && format.repeats_listener));
        let change = formats().find_map(|format| (format.count)(line, &mut self.memory));
        if let Some(change) = change.or_else(|| begins_with(line.text, |format| format.no_test).then_some(0)) {
            self.count = Some(self.count.unwrap_or(0).saturating_add_signed(change));
        }
        let event = formats().find_map(|format| (format.event)(line, &mut self.memory));
        self.summaries += usize::from(event.is_none() && change.is_some_and(|change| change > 0));
        line.text.clone_into(&mut self.memory.last_line);
        event
    }

    pub(crate) fn on_write(&mut self, file: FileId, at: u64, bytes: &[u8]) {
        self.documents.on_write(file, at, bytes);
    }

    /// Whether the runner has skipped all tests, or has found none. Most exit with 0 then. A command that prints nothing known is a
    /// test itself.
    pub(crate) fn has_counted_none(&self) -> bool {
        self.count == Some(0)
    }

    /// Returns a number that grows with the tests that have passed or failed. A test can count twice.
    pub(crate) fn counted(&self) -> u32 {
        self.count.unwrap_or(0)
    }

    pub(crate) fn obedience(&self) -> Obedience {
        self.memory.obedience
    }

    /// Returns the results since the last call.
    pub(crate) fn take_results(&mut self) -> Vec<Named> {
        let tests = self.tap.take();
        self.numbered(tests)
    }

    /// Whether a test has failed, and further lines may give its reason.
    pub(crate) fn awaits_reason(&self) -> bool {
        self.tap.awaits_reason()
    }

    /// Ends that wait.
    pub(crate) fn flush(&mut self) {
        self.tap.close();
    }

    /// Returns the remaining results at the end of the command. A runner can write both forms.
    pub(crate) fn finish(&mut self) -> (Vec<Named>, Timing) {
        self.flush();
        match self.take_results() {
            rest if !self.names.is_empty() => (rest, Timing::AtOnce),
            _ => {
                let tests;
                (tests, self.unreadable) = self.documents.tests();
                (self.numbered(tests), Timing::Late)
            }
        }
    }

    /// Returns the error of a command that has given no failed result. `ending` is its exit.
    pub(crate) fn error_of_command(&self, ending: &str) -> TestError {
        let own = self.excerpt.decisive_line().map_or(content_hash(ending), |line| mark(&line));
        TestError { marks: vec![own], lines: self.excerpt.failure(), is_of_fixture: false }
    }

    pub(crate) fn last_lines(&self) -> Vec<String> {
        self.excerpt.last_lines()
    }

    fn numbered(&mut self, tests: Vec<Named>) -> Vec<Named> {
        tests.into_iter().map(|(name, result)| (self.names.take(name), result)).collect()
    }
}
