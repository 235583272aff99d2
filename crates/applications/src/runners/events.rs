//! Finds the tests in the output of a runner: TAP, pytest with our plugin, Rust, unittest, Go, Node.js, Jest, Vitest and Mocha.
//! Of nextest, CTest and Maven, it finds only those that the runner tries again.

use std::collections::BTreeMap;

use super::count::ctest_result;
use super::tap::test_point;

/// What a line means.
#[derive(PartialEq, Eq, Debug)]
pub(crate) enum Sign {
    /// The runner has started, and perhaps names its next test.
    Start(Option<String>),
    /// A test has ended. It lacks its name if the runner would give it another one after a failure.
    Result(Option<String>, Verdict),
    /// The report of a failed test begins. It may be the first news of that failure.
    Details(String),
    /// The last result was that of a group of tests.
    Group,
    /// The runner repeats this test, because it has failed.
    Retry(String),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Verdict {
    Passed,
    Failed,
    /// It was skipped, or its report follows.
    Other,
}

#[derive(Default)]
pub(crate) struct Reader {
    /// The number of tests with each name.
    names: BTreeMap<String, usize>,
    /// The test program that `cargo squall test` has announced, and a space.
    program: String,
    /// The test of Rust whose output stands between its name and its result.
    unfinished: Option<String>,
    /// Mocha numbers its failures, and reports them by these numbers after its summary.
    numbered: Vec<String>,
    is_after_summary: bool,
    /// RSpec lists its pending tests in the same form, until its failures begin.
    is_in_pending: bool,
    /// The failed tests of TAP whose parents may follow, each with its indentation.
    subtests: Vec<(usize, String)>,
    /// Those whose parents have passed, or were expected to fail.
    excused: Vec<String>,
    /// The tests of CTest whose last try has failed.
    failed_in_ctest: Vec<String>,
    /// The last line, under which Maven lists the tries of a test.
    heading: String,
}

impl Reader {
    pub(crate) fn read(&mut self, line: &str) -> Option<Sign> {
        let sign = self.of_retry(line.trim()).or_else(|| self.of_tap(line)).or_else(|| self.of_rust(line));
        sign.or_else(|| self.of_mocha(line)).or_else(|| self.of_others(line))
    }

    /// Returns the tests whose failures the last line has shown to be expected.
    pub(crate) fn take_excused(&mut self) -> Vec<String> {
        std::mem::take(&mut self.excused)
    }

    /// Node.js omits the groups around a test, and cargo the program.
    fn unique(&mut self, name: String) -> String {
        match *self.names.entry(name.clone()).and_modify(|count| *count += 1).or_insert(1) {
            1 => name,
            count => format!("{name} ({count})"),
        }
    }

    fn of_tap(&mut self, line: &str) -> Option<Sign> {
        let (text, indent) = (line.trim(), line.len() - line.trim_start().len());
        let Some((is_ok, name, is_skipped)) = test_point(text) else {
            // Vitest prints a parent first, and its tests in braces.
            self.subtests.retain(|_| text != "}");
            let is_group = ["failureType: 'subtestsFailed'", "failureType: 'cancelledByParent'"].contains(&text);
            let start = || Some(Sign::Start(Some(text.strip_prefix("# started ")?.to_owned())));
            return is_group.then_some(Sign::Group).or_else(start);
        };
        let verdict = match is_ok {
            _ if is_skipped => Verdict::Other,
            true => Verdict::Passed,
            false => Verdict::Failed,
        };
        let name = self.unique(name);
        if verdict == Verdict::Failed {
            // From now on the parent of this test answers for its children too.
            self.subtests.iter_mut().for_each(|(own, _)| *own = indent.min(*own));
            self.subtests.push((indent, name.clone()));
        } else {
            self.excused.extend(self.subtests.extract_if(.., |(own, _)| *own > indent).map(|(_, name)| name));
        }
        Some(Sign::Result(Some(name), verdict))
    }

    /// Reads the lines of pytest with our plugin, Jest, Vitest, nextest, CTest and Maven.
    fn of_retry(&mut self, text: &str) -> Option<Sign> {
        let heading = std::mem::replace(&mut self.heading, text.to_owned());
        let name = if let Some(name) = text.strip_prefix("# retried ").or(text.strip_prefix("LOGGING RETRY ERRORS ")) {
            name
        } else if let Some((name, _)) = text.strip_prefix("✓ ").and_then(|rest| rest.split_once(" (retry x")) {
            name.trim_end().rsplit_once(' ')?.0
        } else if let Some((status, rest)) = text.strip_prefix("TRY 1 ").and_then(|rest| rest.split_once("] ")) {
            let name = rest.strip_prefix('(').and_then(|rest| rest.split_once(") ")).map_or(rest, |(_, name)| name);
            Some(name).filter(|_| !["PASS", "SLOW", "START", "LEAK"].iter().any(|it| status.starts_with(it)))?
        } else if let Some((name, result)) = ctest_result(text) {
            let has_failed = self.failed_in_ctest.extract_if(.., |own| own == name).count() > 0;
            self.failed_in_ctest.extend((!result.starts_with("Passed")).then(|| name.to_owned()));
            // Only a first try begins with its position.
            Some(name).filter(|_| has_failed && text.starts_with("Test "))?
        } else {
            text.strip_prefix("[ERROR]   Run 1: ").and(heading.split_once("] "))?.1
        };
        Some(Sign::Retry(name.trim().to_owned()))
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
            return count.parse::<u32>().ok().filter(|count| *count > 0).map(|_| Sign::Start(None));
        } else if let Some(name) = between(line, "test ", " has been running for over 60 seconds") {
            return Some(Sign::Start(Some(self.program.clone() + name)));
        } else if let Some(name) = between(line, "---- ", " stdout ----") {
            return Some(Sign::Details(self.program.clone() + name));
        } else if let Some((name, rest)) = line.strip_prefix("test ").and_then(|rest| rest.split_once(" ... ")) {
            self.unfinished = Some(self.program.clone() + name.trim_end_matches(" - should panic"));
            return self.finish(verdict(rest)?);
        }
        self.finish(verdict(line).filter(|_| !line.contains(' '))?)
    }

    fn finish(&mut self, verdict: Verdict) -> Option<Sign> {
        let name = self.unfinished.take()?;
        Some(Sign::Result(Some(self.unique(name)), verdict))
    }

    fn of_mocha(&mut self, line: &str) -> Option<Sign> {
        self.is_in_pending = line.starts_with("Pending: (") || (self.is_in_pending && line != "Failures:");
        let (first, rest) = line.strip_prefix("  ")?.trim().split_once(' ')?;
        // minitest numbers the tests that it skips, too.
        if self.is_in_pending || rest == "Skipped:" {
            return None;
        }
        if rest.starts_with("passing (") {
            self.is_after_summary = true;
            return None;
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

    fn of_others(&mut self, line: &str) -> Option<Sign> {
        let text = line.trim();
        let after = |starts: &[&str]| starts.iter().find_map(|start| text.strip_prefix(start));
        let is_of_unittest = |name: &&str| {
            ["test", "setUp", "tearDown"].iter().any(|start| name.starts_with(start)) && name.contains(" (")
        };
        if let Some(name) = after(&["--- PASS: "]).and_then(without_time) {
            Some(Sign::Result(Some(self.unique(name)), Verdict::Passed))
        } else if let Some(name) = after(&["--- FAIL: "]).and_then(without_time) {
            Some(Sign::Result(Some(self.unique(name)), Verdict::Failed))
        } else if text == "# go test starts" {
            Some(Sign::Start(None))
        } else if let Some(name) = after(&["=== RUN   "]) {
            Some(Sign::Start(Some(name.to_owned())))
        } else if let Some(name) = after(&["FAIL: ", "ERROR: "]).filter(is_of_unittest) {
            Some(Sign::Details(name.to_owned()))
        } else if let Some(name) = after(&["✖ "]) {
            // A log has no time there, and an expected failure ends with `# TODO`.
            without_time(name).map(Sign::Details)
        } else if let Some(name) = line.strip_prefix("  ● ").or(after(&["FAIL  "]).filter(|it| it.contains(" > "))) {
            // Jest marks its warnings alike.
            (name != "Console" && !name.starts_with(' ')).then(|| Sign::Details(name.trim_end().to_owned()))
        } else if text.starts_with("ok  \t") {
            // A package of Go stands for its tests only if they have no names.
            Some(Sign::Result(None, if self.names.is_empty() { Verdict::Passed } else { Verdict::Other }))
        } else if after(&["✔ ", "✓ "]).is_some() || text.ends_with(" ... ok") {
            Some(Sign::Result(None, Verdict::Passed))
        } else {
            (text.ends_with(" ... FAIL") || text.ends_with(" ... ERROR")).then_some(Sign::Result(None, Verdict::Other))
        }
    }
}

/// Returns the name that a test had at its first result: `adds` for `adds (2)`.
pub(crate) fn first_name(name: &str) -> &str {
    let numbered = name.strip_suffix(')').and_then(|rest| rest.rsplit_once(" ("));
    numbered.filter(|(_, number)| number.parse::<usize>().is_ok()).map_or(name, |(first, _)| first)
}

fn without_time(text: &str) -> Option<String> {
    let (name, time) = text.rsplit_once(" (")?;
    (time.starts_with(|first: char| first.is_ascii_digit()) && time.ends_with("s)")).then(|| name.to_owned())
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
            ("  not ok 1 - a\nnot ok 1 - all # TODO\n✖ b (3ms) # TODO", "-a; all, excusing a"),
            ("not ok 1 - all {\n  not ok 1 - a\n}\nok 2 - b", "-all {; -a; +b"),
            ("not ok 1 - t.py::a\n# retried t.py::a", "-t.py::a; retry t.py::a"),
            (" LOGGING RETRY ERRORS  sums add\n   ✓ sums > add  310ms (retry x1)", "retry sums add; retry sums > add"),
            ("  TRY 1 FAIL [   0.130s] (───) app adds\n  TRY 2 PASS [   0.012s] (2/2) app adds", "retry app adds"),
            ("1/1 Test #1: a ...***Failed    0.01 sec\n    Test #1: a ...   Passed    0.00 sec", "retry a"),
            ("1/1 Test #1: a ...   Passed    0.01 sec\n    Test #1: a ...   Passed    0.00 sec", ""),
            ("[WARNING] SumTest.adds\n[ERROR]   Run 1: SumTest.adds:1\n[INFO]   Run 2: PASS", "retry SumTest.adds"),
            ("  1) Skipped:\nPending: (Failures listed here are expected)\n  1) a\nFailures:\n  1) b", "about b"),
            ("running 0 tests\n✖ no connection, trying again\n● app.service", ""),
            ("ok\nrunning late\n  3) third step\nFAIL: the server is down", ""),
        ] {
            let describe = |sign| match sign {
                Sign::Start(name) => format!("start {}", name.unwrap_or_default()).trim().to_owned(),
                Sign::Result(name, verdict) => ["+", "-", ""][verdict as usize].to_owned() + &name.unwrap_or_default(),
                Sign::Details(name) => format!("about {name}"),
                Sign::Group => "group".into(),
                Sign::Retry(name) => format!("retry {name}"),
            };
            let mut reader = Reader::default();
            let signs = Vec::from_iter(output.lines().filter_map(|line| {
                let sign = describe(reader.read(line)?);
                Some(reader.take_excused().iter().fold(sign, |sign, name| format!("{sign}, excusing {name}")))
            }));
            assert_eq!(signs.join("; "), expected);
        }
    }
}
