//! Reads the results of the tests from what a runner prints and writes.
//!
//! | module | holds |
//! |---|---|
//! | `tap` | the Test Anything Protocol, which `pytest.py` also gives to pytest |
//! | `junit` | JUnit XML, in a file or on a stream |
//! | `output` | the failure in the output of any other runner |

mod junit;
mod output;
mod tap;

use std::collections::BTreeSet;

use os::disk::FileId;
use sim::content_hash;

use self::junit::Documents;
pub(super) use self::output::Output;
use self::output::clipped;
use self::tap::Tap;
use crate::launch::setup::Setup;
use crate::place::ProgramContext;
use crate::scenario_file::model::command::Command;
use crate::scenario_file::model::suite::pass::{TestError, TestResult};

/// The directory of the plugin for pytest.
const PLUGINS: &str = "/squall-plugins";

/// The different lines of a pass that are remembered.
const MARKS_MAX: usize = 20_000;

/// A test with its result.
pub(super) type Named = (String, TestResult);

/// The results of one pass.
#[derive(Default)]
pub(super) struct Results {
    pub(super) output: Output,
    pub(super) marks: BTreeSet<u64>,
    tap: Tap,
    documents: Documents,
}

impl Results {
    pub(super) fn hear(&mut self, line: &str) {
        let line = campaign::plain(line);
        self.documents.hear(&line);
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
        self.tap.take(false)
    }

    /// Returns the remaining tests at the end of the pass. A runner can write both forms.
    pub(super) fn finish(&mut self, has_tests: bool) -> Vec<Named> {
        let rest = self.tap.take(true);
        if has_tests || !rest.is_empty() { rest } else { self.documents.tests() }
    }

    /// Returns the error of a pass whose runner has named no failed test. `ending` is its exit.
    pub(super) fn error_of_pass(&mut self, ending: &str) -> TestError {
        self.marks.insert(content_hash(ending));
        let own = self.output.decisive_line().map_or(content_hash(ending), |line| mark(&line));
        TestError { marks: vec![own], lines: self.output.failure(), is_of_fixture: false }
    }
}

/// Gives each Python on the suite's machine the plugin that lets pytest print TAP. pytest finds it by its entry point, so a Python that
/// ignores the variable only loses the names of its tests.
pub(super) fn install_plugin(setup: Setup) -> Setup {
    let metadata = format!("{PLUGINS}/squall_tap-1.dist-info");
    setup
        .file(format!("{PLUGINS}/squall_tap.py"), include_str!("pytest.py"))
        .file(format!("{metadata}/METADATA"), "Metadata-Version: 2.1\nName: squall-tap\nVersion: 1\n")
        .file(format!("{metadata}/entry_points.txt"), "[pytest11]\nsquall_tap = squall_tap\n")
}

/// Adds that plugin to the search path of a command.
pub(super) fn with_plugin(setup: Setup, command: &Command, place: &ProgramContext) -> Setup {
    let own = command.env.get("PYTHONPATH").map(|path| path.fill(place)).filter(|path| !path.is_empty());
    setup.env("PYTHONPATH", own.map_or(PLUGINS.to_owned(), |own| format!("{own}:{PLUGINS}")))
}

/// Hashes a line without its data.
fn mark(line: &str) -> u64 {
    content_hash(&campaign::line_template(line))
}

/// Creates the error of a named test. Its `places` are types of error with their lines, and tell more than a message with data.
fn error_of(name: &str, message: &[&str], places: &[String], is_of_fixture: bool) -> TestResult {
    let marks = match places {
        [] => vec![mark(&clipped(message.first().unwrap_or(&"")))],
        _ => places.iter().map(content_hash).collect(),
    };
    let lines = [clipped(&format!("FAILED {name}")), clipped(&message.join(" "))];
    TestResult::Failed(TestError {
        marks,
        lines: lines.into_iter().filter(|it| !it.is_empty()).collect(),
        is_of_fixture,
    })
}
