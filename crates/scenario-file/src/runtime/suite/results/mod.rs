//! Reads the results of the tests from what a runner prints and writes.
//!
//! | module | holds |
//! |---|---|
//! | `tap` | the Test Anything Protocol, which `pytest.py` also gives to pytest |
//! | `junit` | JUnit XML, in a file or on a stream |
//! | `output` | the failure in the output of any other runner |
//! | `count` | whether a runner has run any test |

mod count;
mod junit;
mod output;
mod tap;

use std::collections::{BTreeMap, BTreeSet};

use os::disk::FileId;
use programs::context::ProgramContext;
use programs::launch::setup::Setup;
use sim::content_hash;

pub(crate) use self::count::{TestCount, ctest_result};
use self::junit::Documents;
use self::output::{Output, clipped};
use self::tap::Tap;
pub(crate) use self::tap::test_point;
use crate::model::command::Command;
use crate::model::suite::pass::{Pass, TestError, TestResult};

/// The directory of the plugin for pytest.
const PLUGINS: &str = "/squall-plugins";

/// The name of a plugin, and its text.
type Plugin = (&'static str, &'static str);

const TAP: Plugin = ("squall_tap", include_str!("pytest.py"));
pub(crate) const FIRST_TRY: Plugin = ("squall_first_try", include_str!("first_try.py"));
pub(crate) const STARTS: Plugin = ("squall_starts", include_str!("starts.py"));

/// The different lines of a pass that are remembered.
const MARKS_MAX: usize = 20_000;

/// The lines of a message that a report quotes.
const MESSAGE_LINES: usize = 3;

/// A test with its result.
pub(super) type Named = (String, TestResult);

/// The results of one pass.
#[derive(Default)]
pub(super) struct Results {
    pub(super) output: Output,
    pub(super) marks: BTreeSet<u64>,
    /// Why a document of JUnit XML has given no results.
    pub(super) unreadable: Option<String>,
    count: TestCount,
    tap: Tap,
    documents: Documents,
    /// The number of tests with each name.
    names: BTreeMap<String, usize>,
}

/// When a runner tells the result of a test.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Timing {
    AtOnce,
    /// At the end of the pass, so any of its requests may belong to the test.
    Late,
}

impl Results {
    pub(super) fn hear(&mut self, line: &str) {
        let line = campaign::plain(line);
        self.documents.hear(&line);
        self.count.hear(&line);
        if !self.tap.hear(&line) {
            self.output.hear(&line);
        }
        if self.marks.len() < MARKS_MAX {
            self.marks.insert(mark(&clipped(&line)));
        }
    }

    pub(super) fn on_write(&mut self, file: FileId, at: u64, bytes: &[u8]) {
        self.documents.on_write(file, at, bytes);
    }

    /// Returns the tests that have ended since the last call.
    pub(super) fn take(&mut self) -> Vec<Named> {
        let tests = self.tap.take();
        self.numbered(tests)
    }

    /// Whether a test has failed, and further lines may give its reason.
    pub(super) fn awaits_reason(&self) -> bool {
        self.tap.awaits_reason()
    }

    /// Ends that wait.
    pub(super) fn flush(&mut self) {
        self.tap.close();
    }

    /// Returns the remaining tests at the end of the pass. A runner can write both forms.
    pub(super) fn finish(&mut self) -> (Vec<Named>, Timing) {
        self.flush();
        match self.take() {
            rest if !self.names.is_empty() => (rest, Timing::AtOnce),
            _ => {
                let tests;
                (tests, self.unreadable) = self.documents.tests();
                (self.numbered(tests), Timing::Late)
            }
        }
    }

    /// Makes the names unique. Node.js omits the groups around a test, and tape repeats "should be equal".
    fn numbered(&mut self, mut tests: Vec<Named>) -> Vec<Named> {
        for (name, _) in &mut tests {
            if let count @ 2.. = *self.names.entry(name.clone()).and_modify(|count| *count += 1).or_insert(1) {
                *name = format!("{name} ({count})");
            }
        }
        tests
    }

    /// Whether a pass has succeeded without a test.
    pub(super) fn has_run_no_test(&self, pass: &Pass) -> bool {
        // Requests prove that a runner has tests which it does not count, as cargo has with `harness = false`.
        let is_idle = self.count.is_zero() && pass.exchanges.is_empty();
        !pass.has_failed() && (is_idle || pass.tests.iter().all(|it| it.result == TestResult::Skipped))
    }

    /// Returns the error of a pass whose runner has named no failed test. `ending` is its exit.
    pub(super) fn error_of_pass(&mut self, ending: &str) -> TestError {
        self.marks.insert(content_hash(ending));
        let own = self.output.decisive_line().map_or(content_hash(ending), |line| mark(&line));
        TestError { marks: vec![own], lines: self.output.failure(), is_of_fixture: false }
    }
}

/// Gives each Python on the suite's machine the plugins that let pytest print TAP.
pub(super) fn with_plugins(setup: Setup, command: &Command, place: &ProgramContext) -> Setup {
    install_plugins(setup, &[FIRST_TRY], command.env.get("PYTHONPATH").map(|path| path.fill(place)))
}

/// Installs the plugin that prints TAP, and further ones. pytest finds them by their entry points, so a
/// Python that ignores the variable only loses the names of its tests.
pub(crate) fn install_plugins(mut setup: Setup, further: &[Plugin], python_path: Option<String>) -> Setup {
    let mut entry_points = "[pytest11]\n".to_owned();
    for (name, text) in [TAP].iter().chain(further).copied() {
        setup = setup.file(format!("{PLUGINS}/{name}.py"), text);
        entry_points.extend([name, " = ", name, "\n"]);
    }
    let metadata = format!("{PLUGINS}/squall_tap-1.dist-info");
    let own = python_path.filter(|path| !path.is_empty());
    setup
        .file(format!("{metadata}/METADATA"), "Metadata-Version: 2.1\nName: squall-tap\nVersion: 1\n")
        .file(format!("{metadata}/entry_points.txt"), entry_points)
        .env("PYTHONPATH", own.map_or(PLUGINS.to_owned(), |own| format!("{own}:{PLUGINS}")))
}

/// Hashes a line without its data.
fn mark(line: &str) -> u64 {
    content_hash(&campaign::line_template(line))
}

/// Returns the lines of tests that a stack trace names, such as `test/queue.js:12`.
fn lines_of_tests<'a>(details: &[&'a str]) -> Vec<(&'a str, &'a str)> {
    let words = details.iter().flat_map(|line| line.split([' ', '(', ')', '\'', '"']));
    let place = |word: &'a str| {
        let mut parts = word.trim_start_matches("file:").split(':');
        let (file, line) = (parts.next()?, parts.next().filter(|line| line.parse::<u32>().is_ok())?);
        let is_test = ["test", "Test", "spec"].iter().any(|it| file.contains(it)) && !file.contains("node_modules/");
        is_test.then_some((file, line))
    };
    words.filter_map(place).collect()
}

/// Tells a failure from others by its line. "Expected 503 to equal 200" and "expected 2 to equal 1" differ only in their data.
fn mark_of_failure(message: &[&str], details: &[&str]) -> u64 {
    match &lines_of_tests(details)[..] {
        [] => content_hash(&Vec::from_iter(message.iter().map(|line| mark(&clipped(line))))),
        lines => content_hash(&(mark(&clipped(message.first().unwrap_or(&""))), lines)),
    }
}

/// Creates the error of a named test.
fn error_of(name: &str, message: &[&str], marks: Vec<u64>, is_of_fixture: bool) -> TestResult {
    let lines = [clipped(&format!("FAILED {name}")), clipped(&message.join(" "))];
    TestResult::Failed(TestError {
        marks,
        lines: lines.into_iter().filter(|it| !it.is_empty()).collect(),
        is_of_fixture,
    })
}
