//! The runner of Node.js, Jest, Vitest and Mocha.

use super::format::{Line, Memory, RunnerEvent, RunnerFormat, SILENT, TestStatus, number, without_time};

/// The others have its mark for a success too.
pub(super) const NODE: RunnerFormat = RunnerFormat {
    event: |line, _| match line.text.split_once(' ')? {
        ("failureType:", "'subtestsFailed'" | "'cancelledByParent'") => Some(RunnerEvent::Group),
        // A log has no time there, and an expected failure ends with `# TODO`.
        ("✖", rest) => without_time(rest).map(RunnerEvent::Details),
        ("✔" | "✓", _) => Some(RunnerEvent::end(None, TestStatus::Passed)),
        _ => None,
    },
    count: |line, _| match line.words[..] {
        _ if line.text.starts_with(['✔', '✓']) => Some((!line.text.contains(" # TODO")).into()),
        // It reports each group as a test that has passed.
        ["#" | "ℹ", "suites", groups] => Some(-number(groups)?),
        ["#" | "ℹ", "pass" | "fail", tests] => number(tests),
        _ => None,
    },
    failed_test: &["✖ "],
    reason: &["Error:", "AssertionError"],
    noise: &["duration_ms:", "type: 'test'", "failureType: 'testCode"],
    ..SILENT
};

pub(super) const JEST: RunnerFormat = RunnerFormat {
    event: |line, _| {
        // It marks its warnings alike.
        let failed = line.whole.strip_prefix("  ● ").filter(|name| *name != "Console" && !name.starts_with(' '));
        let details = failed.map(|name| RunnerEvent::Details(name.trim_end().to_owned()));
        line.after("LOGGING RETRY ERRORS ").map(RunnerEvent::retry).or(details)
    },
    count: |line, _| matches!(line.words[..], ["Tests:", .., _, "total"]).then(|| line.passed_and_failed()),
    no_test: &["No tests found"],
    failed_test: &["● "],
    reason: &["Expected:", "Received:"],
    summary: &["Test Suites:"],
    ..SILENT
};

pub(super) const VITEST: RunnerFormat = RunnerFormat {
    event: |line, _| {
        if let Some((timed, _)) = line.after("✓ ").and_then(|rest| rest.split_once(" (retry x")) {
            return Some(RunnerEvent::retry(timed.trim_end().rsplit_once(' ')?.0));
        }
        let failed = line.after("FAIL  ").filter(|name| name.contains(" > ") && !name.starts_with(' '));
        failed.map(|name| RunnerEvent::Details(name.to_owned()))
    },
    count: |line, _| {
        let is_summary = matches!(line.words[..], ["Tests", _, "passed" | "failed" | "skipped" | "todo", ..]);
        is_summary.then(|| line.passed_and_failed())
    },
    no_test: &["No test files found"],
    ..SILENT
};

pub(super) const MOCHA: RunnerFormat = RunnerFormat {
    event: numbered_failure,
    count: |line, _| match line.words[..] {
        [tests, "passing", _] | [tests, "failing"] => number(tests),
        _ => None,
    },
    ..SILENT
};

/// Reads a line such as `  1) adds`. RSpec and minitest have the same form.
fn numbered_failure(&Line { whole, .. }: &Line<'_>, memory: &mut Memory) -> Option<RunnerEvent> {
    memory.is_in_pending = whole.starts_with("Pending: (") || (memory.is_in_pending && whole != "Failures:");
    let (first, rest) = whole.strip_prefix("  ")?.trim().split_once(' ')?;
    // minitest numbers the tests that it skips, too.
    if memory.is_in_pending || rest == "Skipped:" {
        return None;
    }
    if rest.starts_with("passing (") {
        memory.is_after_summary = true;
        return None;
    }
    let number = first.strip_suffix(')')?.parse::<usize>().ok()?;
    if memory.is_after_summary {
        return memory.numbered.get(number.checked_sub(1)?).cloned().map(RunnerEvent::Details);
    }
    (number == memory.numbered.len() + 1).then(|| {
        memory.numbered.push(rest.to_owned());
        RunnerEvent::Details(rest.to_owned())
    })
}
