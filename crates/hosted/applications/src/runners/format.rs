//! The table of one runner, and what it finds in a line.

use std::collections::BTreeMap;

use super::selection::{Obedience, Selector};

/// How one runner prints its tests. Each list has the beginnings of lines.
pub(super) struct RunnerFormat {
    /// Returns what a line means for a single test.
    pub(super) event: fn(&Line<'_>, &mut Memory) -> Option<RunnerEvent>,
    /// Returns what a line adds to the number of tests that have passed or failed. A test can count twice, by its result and in a
    /// summary, so only a sum of zero is exact.
    pub(super) count: fn(&Line<'_>, &mut Memory) -> Option<i32>,
    /// A word of its command, and the arguments by which it runs only some tests.
    pub(super) selector: Option<(&'static str, Selector)>,
    /// The arguments by which that command loads our listener.
    pub(super) listener: &'static [&'static str],
    /// Whether its lines only repeat those of a listener, while there is one.
    pub(super) repeats_listener: bool,
    /// The runner has no test so far.
    pub(super) no_test: &'static [&'static str],
    /// The line names a failed test.
    pub(super) failed_test: &'static [&'static str],
    /// It gives the reason of a failure.
    pub(super) reason: &'static [&'static str],
    /// It begins the summary.
    pub(super) summary: &'static [&'static str],
    /// It says nothing of a failure.
    pub(super) noise: &'static [&'static str],
}

/// The format that knows no line.
pub(super) const SILENT: RunnerFormat = RunnerFormat {
    event: |_, _| None,
    count: |_, _| None,
    selector: None,
    listener: &[],
    repeats_listener: false,
    no_test: &[],
    failed_test: &[],
    reason: &[],
    summary: &[],
    noise: &[],
};

/// What a line means.
#[derive(PartialEq, Eq, Debug)]
pub(crate) enum RunnerEvent {
    /// The runner has started, and perhaps names its next test.
    Start(Option<String>),
    /// A test has ended.
    End {
        /// None if the runner would give it another one after a failure.
        name: Option<String>,
        status: TestStatus,
        /// Its failed subtests, if it has expected these failures.
        excused: Vec<String>,
    },
    /// The report of a failed test begins. It may be the first news of that failure.
    Details(String),
    /// The last result was that of a group of tests.
    Group,
    /// The runner repeats this test, because it has failed.
    Retry(String),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TestStatus {
    Passed,
    Failed,
    /// It was skipped, or its report follows.
    Other,
}

/// A line without its colours.
pub(super) struct Line<'a> {
    pub(super) whole: &'a str,
    /// Without the white space around it.
    pub(super) text: &'a str,
    /// Without the punctuation of summaries.
    pub(super) words: Vec<&'a str>,
}

/// What the formats remember of earlier lines.
#[derive(Default)]
pub(super) struct Memory {
    pub(super) names: UniqueNames,
    pub(super) obedience: Obedience,
    /// Whether a listener reports the tests of the present runner.
    pub(super) is_listening: bool,
    /// The groups and the expected failures of Node.js. It marks them like failed tests.
    pub(super) unjudged_in_node: Vec<String>,
    /// The last line, under which Maven lists the tries of a test.
    pub(super) last_line: String,
    /// The failed tests of TAP whose parents may follow, each with its indentation.
    pub(super) subtests: Vec<(usize, String)>,
    /// The test program that `cargo squall test` has announced, and a space.
    pub(super) program: String,
    /// The test of Cargo whose output stands between its name and its result.
    pub(super) unfinished: Option<String>,
    /// Mocha numbers its failures, and reports them by these numbers after its summary. nextest repeats them there.
    pub(super) numbered: Vec<String>,
    pub(super) is_after_summary: bool,
    /// RSpec lists its pending tests in the same form, until its failures begin.
    pub(super) is_in_pending: bool,
    /// The tests of CTest whose last try has failed.
    pub(super) failed_in_ctest: Vec<String>,
    /// Whether Go has told of the tests of a package. Its last line is `ok` even if it has skipped them all.
    pub(super) has_go_told: bool,
}

/// The number of tests with each name. Node.js omits the groups around a test, and tape repeats "should be equal".
#[derive(Default)]
pub(super) struct UniqueNames(BTreeMap<String, usize>);

impl RunnerEvent {
    pub(super) fn end(name: Option<String>, status: TestStatus) -> RunnerEvent {
        RunnerEvent::End { name, status, excused: Vec::new() }
    }

    pub(super) fn retry(name: &str) -> RunnerEvent {
        RunnerEvent::Retry(name.trim().to_owned())
    }
}

impl<'a> Line<'a> {
    pub(super) fn new(whole: &'a str) -> Line<'a> {
        let text = whole.trim();
        let words = text.split([' ', ',', ';', '=', '(', ')']).filter(|word| !word.is_empty()).collect();
        Line { whole, text, words }
    }

    pub(super) fn indent(&self) -> usize {
        self.whole.len() - self.whole.trim_start().len()
    }

    /// Returns the rest of its text.
    pub(super) fn after(&self, start: &str) -> Option<&'a str> {
        self.text.strip_prefix(start)
    }

    /// Adds up the numbers before these words, as in `2 passed, 1 failed`.
    pub(super) fn sum_of(&self, labels: &[&str]) -> i32 {
        let pairs = self.words.windows(2).filter(|pair| labels.contains(&pair[1]));
        pairs.filter_map(|pair| number(pair[0])).fold(0, i32::saturating_add)
    }

    /// Returns the tests that have run, by the usual words of a summary.
    pub(super) fn passed_and_failed(&self) -> i32 {
        self.sum_of(&["passed", "failed"])
    }
}

impl UniqueNames {
    /// Returns `adds` for the first test of that name, and `adds (2)` for the next one.
    pub(super) fn take(&mut self, name: String) -> String {
        match *self.0.entry(name.clone()).and_modify(|count| *count += 1).or_insert(1) {
            1 => name,
            count => format!("{name} ({count})"),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Returns the name that a test had at its first result: `adds` for `adds (2)`.
pub(crate) fn first_name(name: &str) -> &str {
    let numbered = name.strip_suffix(')').and_then(|rest| rest.rsplit_once(" ("));
    numbered.filter(|(_, number)| number.parse::<usize>().is_ok()).map_or(name, |(first, _)| first)
}

/// Returns `adds` for `adds (0.01s)`.
pub(super) fn without_time(text: &str) -> Option<String> {
    let (name, time) = text.rsplit_once(" (")?;
    (time.starts_with(|first: char| first.is_ascii_digit()) && time.ends_with("s)")).then(|| name.to_owned())
}

pub(super) fn number(word: &str) -> Option<i32> {
    word.parse().ok().filter(|number| *number >= 0)
}
