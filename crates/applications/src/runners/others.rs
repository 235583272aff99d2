//! CTest, Maven and k6. The first two name only the tests that they try again.

use super::format::{RunnerEvent, RunnerFormat, SILENT, number};

pub(super) const CTEST: RunnerFormat = RunnerFormat {
    event: |line, memory| {
        let (name, result) = ctest_result(line.text)?;
        let has_failed = memory.failed_in_ctest.extract_if(.., |own| own == name).count() > 0;
        memory.failed_in_ctest.extend((!result.starts_with("Passed")).then(|| name.to_owned()));
        // Only a first try begins with its position.
        (has_failed && line.text.starts_with("Test ")).then(|| RunnerEvent::retry(name))
    },
    count: |line, _| {
        let (_, result) = ctest_result(line.text)?;
        Some((!result.contains("***Skipped") && !result.contains("***Not Run")).into())
    },
    no_test: &["No tests were found"],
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

pub(super) const K6: RunnerFormat = RunnerFormat { failed_test: &["✗ "], ..SILENT };

/// Returns the name and the result in a line of CTest, such as `1/3 Test #1: adds ....***Failed    0.01 sec`.
fn ctest_result(text: &str) -> Option<(&str, &str)> {
    let (number, rest) = text.strip_suffix(" sec")?.split_once("Test ")?.1.split_once(": ")?;
    number.trim().strip_prefix('#')?.parse::<u32>().ok()?;
    rest.split_once(" .").map(|(name, result)| (name, result.trim_start_matches(['.', ' '])))
}
