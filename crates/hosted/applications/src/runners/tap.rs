//! The Test Anything Protocol, versions 12 to 14.

use sim::content_hash;

use super::format::{Line, Memory, RunnerEvent, RunnerFormat, SILENT, TestStatus, number};
use super::result::{MESSAGE_LINES, Named, TestResult, error_of, mark_of_failure};

/// The lines of a diagnostic that are read.
const DETAILS_MAX: usize = 64;

pub(super) const TAP: RunnerFormat = RunnerFormat {
    event,
    count: |line, _| match line.words[..] {
        // The summary of prove.
        ["Files", _, "Tests", tests, ..] => number(tests),
        _ => test_point(line.text).map(|(_, status)| (status != TestStatus::Other).into()),
    },
    repeats_listener: true,
    no_test: &["1..0"],
    failed_test: &["not ok "],
    reason: &["expected:", "actual:"],
    summary: &["1.."],
    noise: &["---", "...", "# Subtest:"],
    ..SILENT
};

/// Collects the result of each test with the diagnostic that follows it.
#[derive(Default)]
pub(super) struct TapResults {
    ended: Vec<Named>,
    /// The last failed test, while its diagnostic can go on.
    failed: Option<Failed>,
}

struct Failed {
    name: String,
    indent: usize,
    details: Vec<String>,
    is_in_yaml: bool,
}

impl TapResults {
    /// Takes a line, and returns whether it belongs to the protocol.
    pub(super) fn hear(&mut self, line: &Line<'_>) -> bool {
        let (text, indent) = (line.text, line.indent());
        // A block without its end must not swallow the later tests.
        let is_in_block = |failed: &&mut Failed| failed.is_in_yaml && (indent > failed.indent || text.is_empty());
        if let Some(failed) = self.failed.as_mut().filter(is_in_block) {
            match text {
                "..." => self.close(),
                _ => failed.details.extend((failed.details.len() < DETAILS_MAX).then(|| text.to_owned())),
            }
            return true;
        }
        if let Some((name, status)) = test_point(text) {
            self.close();
            match status {
                TestStatus::Other => self.ended.push((name, TestResult::Skipped)),
                TestStatus::Passed => self.ended.push((name, TestResult::Passed)),
                TestStatus::Failed => {
                    self.failed = Some(Failed { name, indent, details: Vec::new(), is_in_yaml: false })
                }
            }
            return true;
        }
        // Mocha indents its message, and Perl and Bats make it a comment.
        let is_detail = |failed: &&mut Failed| indent > failed.indent || text.starts_with('#') || text.is_empty();
        match self.failed.as_mut().filter(is_detail) {
            Some(failed) if text == "---" => failed.is_in_yaml = true,
            Some(failed) if failed.details.len() < DETAILS_MAX => {
                failed.details.push(text.trim_start_matches("# ").into())
            }
            _ => self.close(),
        }
        false
    }

    /// Returns the tests that have ended.
    pub(super) fn take(&mut self) -> Vec<Named> {
        std::mem::take(&mut self.ended)
    }

    /// Whether a diagnostic may go on that has no mark at its end.
    pub(super) fn awaits_reason(&self) -> bool {
        self.failed.as_ref().is_some_and(|failed| !failed.is_in_yaml)
    }

    /// Ends the diagnostic of the last failed test.
    pub(super) fn close(&mut self) {
        let Some(Failed { name, details, .. }) = self.failed.take() else { return };
        let values =
            |key: &'static str| details.iter().filter_map(move |line| line.strip_prefix(key)?.strip_prefix(": "));
        // Node.js repeats the failure of a test for each group around it.
        if values("failureType").any(|kind| kind.contains("subtestsFailed")) {
            return;
        }
        let start = details.iter().position(|line| line.starts_with("message: ") || line.starts_with("error: "));
        let first = start.and_then(|start| Some(details[start].split_once(": ")?.1));
        let unquoted =
            first.map(|text| serde_json::from_str(text).unwrap_or_else(|_| text.trim_matches('\'').to_owned()));
        let message = match &unquoted {
            Some(text) if !text.starts_with(['|', '>']) => vec![text.as_str()],
            _ => {
                let lines = details[start.map_or(0, |start| start + 1)..].iter().filter(|line| !line.is_empty());
                let is_message = |line: &&String| !["at ", "code: ", "stack: "].iter().any(|it| line.starts_with(it));
                let mut message = Vec::from_iter(lines.take_while(is_message).take(MESSAGE_LINES).map(String::as_str));
                // Mocha repeats the message at the top of the stack.
                message.dedup_by(|later, first| later.ends_with(*first));
                message
            }
        };
        let mut marks = Vec::from_iter(values("raised").map(content_hash));
        if marks.is_empty() {
            marks.push(mark_of_failure(&message, &Vec::from_iter(details.iter().map(String::as_str))));
        }
        let is_of_fixture =
            values("phase").any(|it| it == "setup") || values("failureType").any(|it| it.contains("hook"));
        // A reporter for Jest marks the name of a failed test, which must still be that of the same test in a control run.
        self.ended.push((name.trim_start_matches("● ").to_owned(), error_of(&name, &message, marks, is_of_fixture)));
    }
}

fn event(line: &Line<'_>, Memory { names, subtests, .. }: &mut Memory) -> Option<RunnerEvent> {
    subtests.retain(|_| line.text != "}");
    let (name, mut status) = test_point(line.text)?;
    let (name, indent, mut excused) = (names.take(name), line.indent(), Vec::new());
    if status == TestStatus::Failed {
        // A parent only repeats the failure of its subtest.
        if subtests.iter().any(|(own, _)| *own > indent) {
            status = TestStatus::Other;
        }
        // From now on the parent of this test answers for its children too.
        subtests.iter_mut().for_each(|(own, _)| *own = indent.min(*own));
        subtests.push((indent, name.clone()));
    } else {
        excused.extend(subtests.extract_if(.., |(own, _)| *own > indent).map(|(_, name)| name));
    }
    Some(RunnerEvent::End { name: Some(name), status, excused })
}

/// Returns the name and the status of a test. Without a number, `ok` can be the body of a response.
fn test_point(line: &str) -> Option<(String, TestStatus)> {
    // Vitest prints the result of a group first, and its tests in braces.
    let rest = line.strip_prefix("not ").unwrap_or(line).strip_prefix("ok ").filter(|it| !it.ends_with(" {"))?;
    let (number, description) = rest.split_once(' ').unwrap_or((rest, ""));
    number.parse::<u32>().ok()?;
    let description = format!(" {description}");
    let (name, directive) = description.split_once(" # ").unwrap_or((&description, ""));
    let is_skipped = ["skip", "todo"].iter().any(|word| directive.to_lowercase().starts_with(word));
    let name = name.trim().trim_start_matches("- ").replace("\\#", "#");
    let status = match line.starts_with("ok") {
        _ if is_skipped => TestStatus::Other,
        true => TestStatus::Passed,
        false => TestStatus::Failed,
    };
    Some((if name.is_empty() { format!("test {number}") } else { name }, status))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes the tests after each line, as the supervisor does.
    fn read(text: &str) -> Vec<Named> {
        let (mut tap, mut tests) = (TapResults::default(), Vec::new());
        for line in text.lines() {
            tap.hear(&Line::new(line));
            tests.extend(tap.take());
        }
        tap.close();
        tests.into_iter().chain(tap.take()).collect()
    }

    #[test]
    fn usual_runners_are_understood() {
        for (text, expected) in [
            ("ok 1 - a\nok 2 b # SKIP no server\nnot ok 3 # TODO\nok\nok (cached)", "a; b skipped; test 3 skipped"),
            (
                "not ok 1 - t.py::sum\n  ---\n  message: \"assert 2 == 1\"\n  raised: AssertionError at t.py:4\n  ...\nok 2 - b",
                "FAILED t.py::sum | assert 2 == 1; b",
            ),
            (
                "    not ok 1 - adds\n      ---\n      error: |-\n        Expected:\n        \n        2 !== 1\n      code: 'E'\n      ...\n\
                 not ok 1 - sums\n  ---\n  failureType: 'subtestsFailed'\n  ...",
                "FAILED adds | Expected: 2 !== 1",
            ),
            ("not ok 1 sums add\n  2 == 1\n  Error: 2 == 1\n      at f (t.js:3)\n1..1", "FAILED sums add | 2 == 1"),
            ("not ok 1 - a\n  ---\n  message: cut\nok 2 - b", "FAILED a | cut; b"),
            ("not ok 1 - sum\n# got 2\nother output", "FAILED sum | got 2"),
        ] {
            let describe = |(name, result): Named| match result {
                TestResult::Passed => name,
                TestResult::Skipped => format!("{name} skipped"),
                TestResult::Failed(error) => error.lines.join(" | "),
            };
            assert_eq!(Vec::from_iter(read(text).into_iter().map(describe)).join("; "), expected);
        }
    }

    #[test]
    fn failed_test_of_jest_keeps_its_name() {
        assert_eq!(read("not ok 1 ● sums › add")[0].0, read("ok 1 sums › add")[0].0);
    }

    #[test]
    fn failures_are_alike_if_their_lines_are() {
        let marks = |data: &str, line: u32| {
            let text = format!(
                "not ok 1 a\n  expected {data}\n    at f (node_modules/x/test.js:{data})\n    at g (test/a.js:{line}:3)"
            );
            let [(_, TestResult::Failed(error))] = &read(&text)[..] else { panic!("{text}") };
            error.marks.clone()
        };
        assert_eq!(marks("503", 4), marks("502", 4));
        assert_ne!(marks("503", 4), marks("2", 5));
    }
}
