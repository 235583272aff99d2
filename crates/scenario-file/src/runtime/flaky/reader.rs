//! Finds the tests in the output of a runner: TAP, pytest with our plugin, Rust, unittest, Go, Node.js, Jest, Vitest and Mocha.

use std::collections::BTreeMap;

use crate::runtime::suite::test_point;

/// What runners print if they have found no test.
const OF_NO_TEST: [&str; 9] = [
    "running 0 tests",
    "Ran 0 tests",
    "# tests 0",
    "ℹ tests 0",
    "no tests ran",
    "no tests to run",
    "no test files",
    "No tests found",
    " deselected in ",
];

/// What a line means.
#[derive(PartialEq, Eq, Debug)]
pub(super) enum Sign {
    /// The runner has started, and perhaps names its next test.
    Start(Option<String>),
    /// A test has ended. It lacks its name if the runner would give it another one after a failure.
    Result(Option<String>, Verdict),
    /// The report of a failed test begins. It may be the first news of that failure.
    Details(String),
    /// The last result was that of a group of tests.
    Group,
    NoTests,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Verdict {
    Passed,
    Failed,
    /// It was skipped, or its report follows.
    Other,
}

#[derive(Default)]
pub(super) struct Reader {
    /// The number of tests with each name.
    names: BTreeMap<String, usize>,
    /// The test program that `cargo squall test` has announced, and a space.
    program: String,
    /// The test of Rust whose output stands between its name and its result.
    unfinished: Option<String>,
    /// Mocha numbers its failures, and reports them by these numbers after its summary.
    numbered: Vec<String>,
    is_after_summary: bool,
}

impl Reader {
    pub(super) fn read(&mut self, line: &str) -> Option<Sign> {
        let sign = self.of_tap(line.trim()).or_else(|| self.of_rust(line)).or_else(|| self.of_mocha(line));
        match sign.or_else(|| of_others(line.trim()))? {
            Sign::Result(Some(name), verdict) => Some(Sign::Result(Some(self.unique(name)), verdict)),
            other => Some(other),
        }
    }

    /// Node.js omits the groups around a test, and cargo the program.
    fn unique(&mut self, name: String) -> String {
        match *self.names.entry(name.clone()).and_modify(|count| *count += 1).or_insert(1) {
            1 => name,
            count => format!("{name} ({count})"),
        }
    }

    fn of_tap(&self, text: &str) -> Option<Sign> {
        match test_point(text) {
            Some((_, name, true)) => Some(Sign::Result(Some(name), Verdict::Other)),
            Some((is_ok, name, _)) => {
                Some(Sign::Result(Some(name), if is_ok { Verdict::Passed } else { Verdict::Failed }))
            }
            None if ["failureType: 'subtestsFailed'", "failureType: 'cancelledByParent'"].contains(&text) => {
                Some(Sign::Group)
            }
            None if text == "1..0" => Some(Sign::NoTests),
            None => Some(Sign::Start(Some(text.strip_prefix("# started ")?.to_owned()))),
        }
    }

    fn of_rust(&mut self, line: &str) -> Option<Sign> {
        let verdict = |text: &str| match text.split([' ', ',']).next()? {
            "ok" => Some(Verdict::Passed),
            "FAILED" => Some(Verdict::Failed),
            "ignored" => Some(Verdict::Other),
            _ => None,
        };
        if let Some(program) = line.strip_prefix("# program ") {
            (self.program, self.unfinished) = (format!("{program} "), None);
            return None;
        } else if let Some(count) = between(line, "running ", " tests").or(between(line, "running ", " test")) {
            return count.parse::<u32>().ok().map(|count| if count > 0 { Sign::Start(None) } else { Sign::NoTests });
        } else if let Some(name) = between(line, "test ", " has been running for over 60 seconds") {
            return Some(Sign::Start(Some(self.program.clone() + name)));
        } else if let Some(name) = between(line, "---- ", " stdout ----") {
            return Some(Sign::Details(self.program.clone() + name));
        } else if let Some((name, rest)) = line.strip_prefix("test ").and_then(|rest| rest.split_once(" ... ")) {
            self.unfinished = Some(self.program.clone() + name.trim_end_matches(" - should panic"));
            return verdict(rest).map(|verdict| Sign::Result(self.unfinished.take(), verdict));
        }
        let verdict = verdict(line).filter(|_| !line.contains(' '))?;
        Some(Sign::Result(Some(self.unfinished.take()?), verdict))
    }

    fn of_mocha(&mut self, line: &str) -> Option<Sign> {
        let (first, rest) = line.strip_prefix("  ")?.trim().split_once(' ')?;
        if rest.starts_with("passing (") {
            self.is_after_summary = true;
            return (first == "0").then_some(Sign::NoTests);
        }
        let number = first.strip_suffix(')')?.parse::<usize>().ok()?;
        if self.is_after_summary {
            return self.numbered.get(number.checked_sub(1)?).cloned().map(Sign::Details);
        }
        (number == self.numbered.len() + 1).then(|| {
            self.numbered.push(rest.to_owned());
            Sign::Details(rest.to_owned())
        })
    }
}

fn of_others(text: &str) -> Option<Sign> {
    let after = |starts: &[&str]| starts.iter().find_map(|start| text.strip_prefix(start));
    let is_of_unittest =
        |name: &&str| ["test", "setUp", "tearDown"].iter().any(|start| name.starts_with(start)) && name.contains(" (");
    let without_time = |name: &str| match name.rsplit_once(" (") {
        Some((name, time)) if time.starts_with(|first: char| first.is_ascii_digit()) && time.ends_with("s)") => {
            name.to_owned()
        }
        _ => name.to_owned(),
    };
    if let Some(name) = after(&["--- PASS: "]) {
        Some(Sign::Result(Some(without_time(name)), Verdict::Passed))
    } else if let Some(name) = after(&["--- FAIL: "]) {
        Some(Sign::Result(Some(without_time(name)), Verdict::Failed))
    } else if let Some(name) = after(&["=== RUN   "]) {
        Some(Sign::Start(Some(name.to_owned())))
    } else if let Some(name) = after(&["FAIL: ", "ERROR: "]).filter(is_of_unittest) {
        Some(Sign::Details(name.to_owned()))
    } else if let Some(name) = after(&["✖ ", "● "]).or(after(&["FAIL  "]).filter(|it| it.contains(" > "))) {
        (!["failing tests:", "Console"].contains(&name)).then(|| Sign::Details(without_time(name)))
    } else if OF_NO_TEST.iter().any(|words| text.contains(words)) {
        Some(Sign::NoTests)
    } else if after(&["✔ ", "✓ ", "ok  \t"]).is_some() || text.ends_with(" ... ok") {
        Some(Sign::Result(None, Verdict::Passed))
    } else {
        (text.ends_with(" ... FAIL") || text.ends_with(" ... ERROR")).then_some(Sign::Result(None, Verdict::Other))
    }
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    text.strip_prefix(start)?.strip_suffix(end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_runners_are_understood() {
        for (output, expected) in [
            (
                "# started t.py::a\nok 1 - t.py::a\nnot ok 2 - t.py::b\nok 3 - c # SKIP",
                "start t.py::a; +t.py::a; -t.py::b; c",
            ),
            ("ok 1 - a\n  not ok 1 - a\nnot ok 2 - all\n  failureType: 'subtestsFailed'", "+a; -a (2); -all; group"),
            (
                "running 2 tests\ntest a ... ok\ntest b - should panic ... FAILED\n---- b stdout ----",
                "start; +a; -b; about b",
            ),
            ("# program app::it\ntest a ... FAILED\n---- a stdout ----", "-app::it a; about app::it a"),
            ("ERROR: setUpClass (t.T)", "about setUpClass (t.T)"),
            ("running 1 test\ntest a ... own output\nok then\nFAILED\nok", "start; -a"),
            (
                "test_a (t.T) ... ok\ntest_b (t.T) ... FAIL\nFAIL: test_b (t.T)\nERROR: no route",
                "+; ; about test_b (t.T)",
            ),
            (
                "=== RUN   TestA\n--- PASS: TestA (0.01s)\n    --- FAIL: TestB/x (1.00s)",
                "start TestA; +TestA; -TestB/x",
            ),
            ("✔ a (1.2ms)\n✖ b (of 2) (3ms)\n✖ failing tests:\n  ● sums › add", "+; about b (of 2); about sums › add"),
            ("    ✔ a\n    1) b\n  1 passing (9ms)\n  1) all\n  2) other", "+; about b; about b"),
            (
                "running 0 tests\nRan 0 tests in 0.000s\n=== 3 deselected in 0.01s ===\n  0 passing (1ms)",
                "none; none; none; none",
            ),
            ("ok\nrunning late\n  3) third step\nFAIL: the server is down", ""),
        ] {
            let describe = |sign| match sign {
                Sign::Start(name) => format!("start {}", name.unwrap_or_default()).trim().to_owned(),
                Sign::Result(name, verdict) => ["+", "-", ""][verdict as usize].to_owned() + &name.unwrap_or_default(),
                Sign::Details(name) => format!("about {name}"),
                Sign::Group => "group".into(),
                Sign::NoTests => "none".into(),
            };
            let mut reader = Reader::default();
            let signs = Vec::from_iter(output.lines().filter_map(|line| reader.read(line)).map(describe));
            assert_eq!(signs.join("; "), expected);
        }
    }
}
