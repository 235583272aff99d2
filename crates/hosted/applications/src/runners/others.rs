//! CTest, JUnit, Maven and k6. Maven names only the tests that it tries again.

use super::format::{Line, Memory, RunnerEvent, RunnerFormat, SILENT, TestStatus, number};
use super::selection::Selection;

pub(super) const CTEST: RunnerFormat = RunnerFormat {
    event: event_of_ctest,
    selector: Some(("ctest", |selection, arguments| {
        let option = if let Selection::Only(_) = selection { "-R" } else { "-E" };
        arguments.extend([option.to_owned(), format!("^{}$", selection.pattern(str::to_owned))]);
    })),
    count: |line, _| {
        let (_, result) = ctest_result(line.text)?;
        Some((!result.contains("***Skipped") && !result.contains("***Not Run")).into())
    },
    no_test: &["No tests were found"],
    summary: &["Total Test time"],
    ..SILENT
};

pub(super) const MAVEN: RunnerFormat = RunnerFormat {
    event: |line, memory| {
        let (_, name) = line.after("[ERROR]   Run 1: ").and(memory.last_line.split_once("] "))?;
        Some(RunnerEvent::retry(name))
    },
    count: |line, _| match line.words[..] {
        [.., "Tests", "run:", tests, "Failures:", _, "Errors:", _, "Skipped:", skipped]
        | [.., "Tests", "run:", tests, "Failures:", _, "Errors:", _, "Skipped:", skipped, "Flakes:", _] => {
            Some(number(tests)? - number(skipped)?)
        }
        _ => None,
    },
    no_test: &[
        "[INFO] No tests to run",
        "[INFO] Tests are skipped",
        "[INFO] --- maven-surefire-plugin:",
        "[INFO] --- surefire:",
    ],
    failed_test: &["[ERROR] "],
    ..SILENT
};

pub(super) const CONSOLE_LAUNCHER: &str = "org.junit.platform.console.ConsoleLauncher";

pub(super) const JUNIT: RunnerFormat = RunnerFormat {
    // The listener reads the selection.
    selector: Some((CONSOLE_LAUNCHER, |_, _| {})),
    listener: &["--class-path=/squall-plugins/junit"],
    repeats_listener: true,
    event: |line, _| {
        let (class, rest) = line.after("MethodSource [className = '")?.split_once("', methodName = '")?;
        Some(RunnerEvent::Details(format!("{class}.{}", rest.split_once('\'')?.0)))
    },
    count: |line, _| match line.words[..] {
        ["[", tests, "tests", "successful" | "failed", "]"] => number(tests),
        _ => None,
    },
    summary: &["Test run finished after "],
    noise: &["org.junit.", "java.base/", "[...]"],
    ..SILENT
};

pub(super) const K6: RunnerFormat = RunnerFormat { failed_test: &["✗ "], ..SILENT };

/// Whether JUnit's summary tells of a failed assumption in a fixture. The tests of that class have no results.
pub(crate) fn aborts_group(line: &str) -> bool {
    matches!(Line::new(line).words[..], ["[", count, "containers", "aborted", "]"] if count != "0")
}

fn event_of_ctest(line: &Line<'_>, memory: &mut Memory) -> Option<RunnerEvent> {
    if let Some((_, name)) =
        line.after("Start ").and_then(|it| it.split_once(": ")).filter(|it| number(it.0.trim()).is_some())
    {
        return Some(RunnerEvent::Start(Some(name.to_owned())));
    }
    let (name, result) = ctest_result(line.text)?;
    let status = match result {
        _ if result.starts_with("Passed") => TestStatus::Passed,
        _ if result.contains("***Skipped") || result.contains("(Disabled)") => TestStatus::Other,
        _ => TestStatus::Failed,
    };
    let has_failed = memory.failed_in_ctest.extract_if(.., |own| own == name).count() > 0;
    memory.failed_in_ctest.extend((status == TestStatus::Failed).then(|| name.to_owned()));
    // Only a first try begins with its position.
    if has_failed && line.text.starts_with("Test ") {
        return Some(RunnerEvent::retry(name));
    }
    Some(RunnerEvent::end(Some(memory.names.take(name.to_owned())), status))
}

/// Returns the name and the result in a line of CTest, such as `1/3 Test #1: adds ....***Failed    0.01 sec`.
fn ctest_result(text: &str) -> Option<(&str, &str)> {
    let (number, rest) = text.strip_suffix(" sec")?.split_once("Test ")?.1.split_once(": ")?;
    number.trim().strip_prefix('#')?.parse::<u32>().ok()?;
    rest.split_once(" .").map(|(name, result)| (name, result.trim_start_matches(['.', ' '])))
}
