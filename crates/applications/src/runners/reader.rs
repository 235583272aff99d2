//! Reads the results of the tests from what a runner prints and writes.

use std::collections::{BTreeMap, BTreeSet};

use os::disk::FileId;
use programs::launch::setup::Setup;
use sim::content_hash;

use super::count::TestCount;
use super::excerpt::Output;
use super::junit::Documents;
use super::result::{Named, TestError, clipped, mark};
use super::tap::Tap;

/// The directory of the plugin for pytest.
const PLUGINS: &str = "/squall-plugins";

/// The name of a plugin, and its text.
type Plugin = (&'static str, &'static str);

const TAP: Plugin = ("squall_tap", include_str!("plugins/pytest.py"));
pub(crate) const FIRST_TRY: Plugin = ("squall_first_try", include_str!("plugins/first_try.py"));
pub(crate) const STARTS: Plugin = ("squall_starts", include_str!("plugins/starts.py"));

/// The different lines of a pass that are remembered.
const MARKS_MAX: usize = 20_000;

/// The results of one pass.
#[derive(Default)]
pub(crate) struct Results {
    pub(crate) output: Output,
    pub(crate) marks: BTreeSet<u64>,
    /// Why a document of JUnit XML has given no results.
    pub(crate) unreadable: Option<String>,
    count: TestCount,
    tap: Tap,
    documents: Documents,
    /// The number of tests with each name.
    names: BTreeMap<String, usize>,
}

/// When a runner tells the result of a test.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Timing {
    AtOnce,
    /// At the end of the pass, so any of its requests may belong to the test.
    Late,
}

impl Results {
    pub(crate) fn hear(&mut self, line: &str) {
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

    pub(crate) fn on_write(&mut self, file: FileId, at: u64, bytes: &[u8]) {
        self.documents.on_write(file, at, bytes);
    }

    /// Returns the tests that have ended since the last call.
    pub(crate) fn take(&mut self) -> Vec<Named> {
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

    /// Returns the remaining tests at the end of the pass. A runner can write both forms.
    pub(crate) fn finish(&mut self) -> (Vec<Named>, Timing) {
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

    /// Whether a known runner has spoken, and has run no test.
    pub(crate) fn has_counted_none(&self) -> bool {
        self.count.is_zero()
    }

    /// Returns the error of a pass whose runner has named no failed test. `ending` is its exit.
    pub(crate) fn error_of_pass(&mut self, ending: &str) -> TestError {
        self.marks.insert(content_hash(ending));
        let own = self.output.decisive_line().map_or(content_hash(ending), |line| mark(&line));
        TestError { marks: vec![own], lines: self.output.failure(), is_of_fixture: false }
    }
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
