//! Tells from its output whether a command has run any test. Most runners exit with 0 if they have skipped all, or have found none.

use super::tap::test_point;

/// The beginnings of the lines of a runner that has no test so far: those of TAP, Rust, CTest, Maven, Jest and Vitest.
const OF_NO_TEST: [&str; 9] = [
    "1..0",
    "running 0 tests",
    "No tests were found",
    "[INFO] No tests to run",
    "[INFO] Tests are skipped",
    "[INFO] --- maven-surefire-plugin:",
    "[INFO] --- surefire:",
    "No tests found",
    "No test files found",
];

/// Ends the details of a test in TAP.
const END_OF_YAML: &str = "...";

/// The tests that have passed or failed. One can count twice, by its result and in a summary, so only zero is exact.
#[derive(Default)]
pub(crate) struct TestCount {
    /// None until a known runner has spoken.
    tests: Option<u32>,
    /// Whether Go has told of the tests of a package. Its last line is `ok` even if it has skipped them all.
    has_go_told: bool,
}

impl TestCount {
    pub(crate) fn hear(&mut self, line: &str) {
        let text = line.trim();
        if let Some(change) = self.of_go(text).or_else(|| of_result(text)).or_else(|| of_summary(text)) {
            self.tests = Some(self.tests.unwrap_or(0).saturating_add_signed(change));
        }
    }

    /// A command that prints nothing known is a test itself.
    pub(crate) fn is_zero(&self) -> bool {
        self.tests == Some(0)
    }

    fn of_go(&mut self, text: &str) -> Option<i32> {
        if text.starts_with("ok  \t") {
            Some((!std::mem::take(&mut self.has_go_told) && !text.ends_with("[no tests to run]")).into())
        } else if text.starts_with("--- SKIP: ") || text == "testing: warning: no tests to run" {
            self.has_go_told = true;
            Some(0)
        } else if text.starts_with(r#"{"Time":"#) && text.contains(r#","Action":""#) {
            Some((text.contains("--- PASS: ") || text.contains("--- FAIL: ")).into())
        } else if text.starts_with("--- PASS: ") || text.starts_with("--- FAIL: ") {
            Some(1)
        } else {
            text.ends_with("[no test files]").then_some(0)
        }
    }
}

fn of_result(text: &str) -> Option<i32> {
    // The summary of unittest cannot tell a skipped test from a skipped class, which it has not counted.
    let has_dots = text.contains('.') && text.chars().all(|it| ".sx".contains(it)) && text != END_OF_YAML;
    let is_of_unittest = has_dots || text.ends_with(" ... ok");
    if let Some((_, _, is_skipped)) = test_point(text) {
        Some((!is_skipped).into())
    } else if text.starts_with(['✔', '✓']) || is_of_unittest {
        Some((!text.contains(" # TODO")).into())
    } else if ctest_result(text).is_some() {
        Some((!text.contains("***Skipped") && !text.contains("***Not Run")).into())
    } else {
        OF_NO_TEST.iter().any(|start| text.starts_with(start)).then_some(0)
    }
}

/// Returns the name and the result in a line of CTest, such as `1/3 Test #1: adds ....***Failed    0.01 sec`.
pub(crate) fn ctest_result(text: &str) -> Option<(&str, &str)> {
    let (number, rest) = text.strip_suffix(" sec")?.split_once("Test ")?.1.split_once(": ")?;
    number.trim().strip_prefix('#')?.parse::<u32>().ok()?;
    rest.split_once(" .").map(|(name, result)| (name, result.trim_start_matches(['.', ' '])))
}

fn of_summary(text: &str) -> Option<i32> {
    let words = Vec::from_iter(text.split([' ', ',', ';', '=', '(', ')']).filter(|word| !word.is_empty()));
    let number = |word: &str| word.parse::<i32>().ok().filter(|number| *number >= 0);
    let before = |labels: &[&str]| {
        let pairs = words.windows(2).filter(|pair| labels.contains(&pair[1]));
        pairs.filter_map(|pair| number(pair[0])).fold(0, i32::saturating_add)
    };
    match words[..] {
        // Node.js reports each group as a test that has passed.
        ["#" | "ℹ", "suites", groups] => Some(-number(groups)?),
        ["#" | "ℹ", "pass" | "fail", tests] => number(tests),
        // unittest
        ["Ran", tests, "test" | "tests", "in", _] => number(tests),
        ["OK", "skipped", skipped, ..] | ["NO", "TESTS", "RAN", "skipped", skipped] => Some(-number(skipped)?),
        // minitest and RSpec
        [tests, "runs", _, "assertions", ..] | [tests, "example" | "examples", _, "failure" | "failures", ..] => {
            Some(number(tests)? - before(&["skips", "pending"]))
        }
        // Maven
        [.., "Tests", "run:", tests, "Failures:", _, "Errors:", _, "Skipped:", skipped]
        | [.., "Tests", "run:", tests, "Failures:", _, "Errors:", _, "Skipped:", skipped, "Flakes:", _] => {
            Some(number(tests)? - number(skipped)?)
        }
        // Mocha and prove
        [tests, "passing", _] | [tests, "failing"] | ["Files", _, "Tests", tests, ..] => number(tests),
        // Rust, nextest, Jest, Vitest and pytest
        ["test", "result:", ..]
        | ["Summary", .., _, "skipped"]
        | ["Tests:", .., _, "total"]
        | ["Tests", _, "passed" | "failed" | "skipped" | "todo", ..]
        | ["no", "tests", "ran", "in", _] => Some(before(&["passed", "failed"])),
        [first, "passed" | "failed" | "skipped" | "deselected", ..] if words.contains(&"in") => {
            number(first).map(|_| before(&["passed", "failed"]))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_zero(output: &str) -> bool {
        let mut count = TestCount::default();
        output.lines().for_each(|line| count.hear(line));
        count.is_zero()
    }

    /// The output of real runners: without a test, and with one beside a skipped one.
    const OUTPUTS: [(&str, &str); 22] = [
        ("1..0 # SKIP no database", "1..2\nok 1 a # skip\nok 2 b"),
        ("ok 1 - a # SKIP\nnot ok 2 - b # TODO", "ok 1 - a # SKIP\nnot ok 2 - b"),
        ("s\nRan 1 test in 0.000s\nOK (skipped=1)", "Ran 2 tests in 0.000s\nOK (skipped=1)"),
        ("Ran 0 tests in 0.000s\nOK", "s.\nRan 1 test in 0.000s\nOK (skipped=1)"),
        ("=== 3 deselected in 0.01s ===", "=== 1 passed, 3 deselected, 1 warning in 0.01s ==="),
        ("0 runs, 0 assertions, 0 failures, 0 errors, 0 skips", "1 runs, 0 assertions, 0 failures, 0 errors, 0 skips"),
        ("1 runs, 0 assertions, 0 failures, 0 errors, 1 skips", "2 runs, 1 assertions, 0 failures, 0 errors, 1 skips"),
        ("2 examples, 0 failures, 2 pending", "1 example, 0 failures"),
        ("No tests were found!!!", "1/1 Test #1: a ......   Passed    0.01 sec"),
        (" 1/12 Test  #1: a ...***Skipped   0.00 sec", " 1/12 Test  #1: a ...***Failed    0.01 sec"),
        ("--- SKIP: TestA (0.00s)\nPASS\nok  \ta\t0.005s", "ok  \ta\t0.007s\n?   \tb\t[no test files]"),
        ("testing: warning: no tests to run\nPASS\nok  \ta\t0.002s", "--- PASS: TestA (0.00s)\nok  \ta\t0.002s"),
        ("ok  \ta\t0.003s [no tests to run]", r#"{"Time":"2027","Action":"output","Output":"--- PASS: TestA"}"#),
        ("test result: ok. 0 passed; 0 failed; 1 ignored", "test result: ok. 1 passed; 0 failed; 1 ignored"),
        ("Summary [   0.001s] 0 tests run: 0 passed, 3 skipped", "Summary [   0.1s] 1 test run: 1 passed, 1 skipped"),
        (
            "    ok 1 - a # SKIP\n      ...\nok 1 - group\n# suites 1\n# pass 0\n# fail 0",
            "ok 1 - a\nok 2 - group\n# suites 1\n# pass 1",
        ),
        ("  ✔ a (1ms) # TODO\n✔ group (2ms)\nℹ suites 1\nℹ pass 0", "✔ a (1ms)\nℹ suites 0\nℹ pass 1"),
        ("Tests:       2 skipped, 2 total", "Tests:       1 skipped, 2 passed, 3 total"),
        ("      Tests  2 skipped (2)", "      Tests  1 passed | 1 skipped (2)"),
        ("  0 passing (2ms)\n  1 pending", "  0 passing (2ms)\n  1 failing"),
        ("[INFO] Tests are skipped.", "[WARNING] Tests run: 2, Failures: 0, Errors: 0, Skipped: 1, Flakes: 1"),
        ("[WARNING] Tests run: 1, Failures: 0, Errors: 0, Skipped: 1", "Files=1, Tests=1,  0 wallclock secs"),
    ];

    #[test]
    fn one_test_of_any_runner_is_enough() {
        for (none, _) in OUTPUTS {
            assert!(is_zero(none), "{none}");
            for (_, some) in OUTPUTS {
                assert!(!is_zero(&format!("{none}\n{some}")) && !is_zero(&format!("{some}\n{none}")), "{none}\n{some}");
            }
        }
    }

    #[test]
    fn script_is_a_test_whatever_it_prints() {
        assert!(!is_zero("checking 0 tests of the cache\nok\nstep skipped in staging\nall passed in 3s"));
    }
}
