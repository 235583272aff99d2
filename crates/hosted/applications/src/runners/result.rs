//! The result of a test, and what tells one failure from another.

use sim::content_hash;

/// The lines of a message that a report quotes, and the characters of each.
pub(super) const MESSAGE_LINES: usize = 3;
const CHARACTERS_MAX: usize = 100;

/// A test with its result.
pub(crate) type Named = (String, TestResult);

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum TestResult {
    Passed,
    Skipped,
    Failed(TestError),
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct TestError {
    /// Two errors are alike if they share a mark: the hash of a type with its line, or else of a message without its data.
    pub(crate) marks: Vec<u64>,
    /// The lines that a report quotes.
    pub(crate) lines: Vec<String>,
    /// Whether a fixture has failed before the test began. A runner can repeat that error for each test that needs the fixture.
    pub(crate) is_of_fixture: bool,
}

impl TestError {
    /// Returns its lines as the end of a sentence.
    pub(crate) fn quote(&self) -> String {
        let lines = Vec::from_iter(self.lines.iter().map(|line| format!("{line:?}")));
        if lines.is_empty() { String::new() } else { format!(": {}", lines.join(" · ")) }
    }
}

/// Hashes a line without its data.
pub(crate) fn mark(line: &str) -> u64 {
    content_hash(&campaign::line_template(&clipped(line)))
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
pub(super) fn mark_of_failure(message: &[&str], details: &[&str]) -> u64 {
    match &lines_of_tests(details)[..] {
        [] => content_hash(&Vec::from_iter(message.iter().map(|line| mark(line)))),
        lines => content_hash(&(mark(message.first().unwrap_or(&"")), lines)),
    }
}

/// Creates the error of a named test.
pub(super) fn error_of(name: &str, message: &[&str], marks: Vec<u64>, is_of_fixture: bool) -> TestResult {
    let lines = [clipped(&format!("FAILED {name}")), clipped(&message.join(" "))];
    TestResult::Failed(TestError {
        marks,
        lines: lines.into_iter().filter(|it| !it.is_empty()).collect(),
        is_of_fixture,
    })
}

pub(super) fn clipped(line: &str) -> String {
    let text = Vec::from_iter(line.split_whitespace()).join(" ");
    text.char_indices().nth(CHARACTERS_MAX).map_or(text.clone(), |(end, _)| format!("{}…", &text[..end]))
}
