//! `go test`, and the variables that make it run its tests alike each time. Each command gets them, because a script may call Go.

use super::format::{Line, Memory, RunnerEvent, RunnerFormat, SILENT, TestStatus, without_time};
use super::selection::{Obedience, Selection};

pub(super) const GO: RunnerFormat =
    RunnerFormat { event, count, failed_test: &["--- FAIL"], noise: &["# go test starts", "---", "==="], ..SILENT };

/// With any `-count`, Go prints no cached result in place of a test.
pub const UNCACHED: &str = "-count=1";

/// The path of the script that announces each test program, and its text.
pub(crate) const STARTER: &str = "/squall-plugins/go-exec";
pub(crate) const STARTER_SCRIPT: &str = include_str!("plugins/go-exec.sh");

/// The file from which that script reads a further flag.
pub(super) const FLAG: &str = "/squall-plugins/go-flag";

/// Go names its index of a package by the size and time of each file in that directory, even of a log:
///
/// 1. `squall test -- go test ./... | tee log` finds a failure, and prints it, so `log` grows.
/// 2. Squall repeats the run, and Go writes another index to another path.
/// 3. The two runs differ.
const NO_INDEX: &str = "goindex=0";

/// Returns the flags with which Go also tells of each test as it goes. While it tests several packages at once, it holds their output back.
pub(crate) fn flags_for_delays() -> String {
    format!("{UNCACHED} -test.v -p=1 -exec={STARTER}")
}

/// Returns the line of that file.
pub(super) fn flag(selection: Selection<'_>) -> String {
    let name = if let Selection::Only(_) = selection { "run" } else { "skip" };
    format!("-test.{name}=^{}$\n", selection.pattern(|name| parent_of(name).to_owned()))
}

/// Returns `TestAdd` for `TestAdd/small`.
pub(crate) fn parent_of(name: &str) -> &str {
    name.split(['/', ' ']).next().unwrap_or(name)
}

/// Whether a line has the result of a test. A skip is no event, and neither is a result behind output that lacks its newline.
pub(crate) fn is_result_of(line: &str, name: &str) -> bool {
    let rest = ["--- SKIP: ", "--- PASS: "].into_iter().find_map(|start| line.split_once(start));
    rest.and_then(|(_, rest)| without_time(rest.trim_end())).is_some_and(|own| own == name)
}

/// Returns the variables to set. The user's own settings come last, and so prevail.
pub fn variables(
    flags: &str,
    variable: impl Fn(&str) -> Option<String>,
    read: impl Fn(&str) -> Option<String>,
) -> [(&'static str, String); 2] {
    let variable = |name: &str| variable(name).filter(|value| !value.is_empty());
    // `go env -w` writes this file, and the variable would hide it.
    let stored = || {
        let folder = variable("XDG_CONFIG_HOME").or_else(|| Some(variable("HOME")? + "/.config"));
        let text = read(&variable("GOENV").or_else(|| Some(folder? + "/go/env"))?)?;
        text.lines().rev().find_map(|line| line.strip_prefix("GOFLAGS=")).map(str::to_owned)
    };
    [
        ("GOFLAGS", variable("GOFLAGS").or_else(stored).map_or(flags.to_owned(), |own| format!("{flags} {own}"))),
        ("GODEBUG", variable("GODEBUG").map_or(NO_INDEX.to_owned(), |own| format!("{NO_INDEX},{own}"))),
    ]
}

/// Returns the log of the test whose result is the last line. Go prints it before that, and names the test at each change.
pub(crate) fn log_of_test(lines: &[String]) -> Option<Vec<String>> {
    let (result, earlier) = lines.split_last()?;
    let (name, _) = result.trim_start().strip_prefix("--- FAIL: ")?.split_once(' ')?;
    let start = earlier.iter().rposition(|line| line.strip_prefix("=== RUN   ") == Some(name))?;
    let mut is_own = true;
    let log = earlier[start..].iter().filter(|line| {
        if let Some(test) = line.strip_prefix("=== ").and_then(|rest| rest.split_whitespace().nth(1)) {
            is_own = test.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
        }
        is_own && line.starts_with("    ")
    });
    Some(log.cloned().collect())
}

fn event(line: &Line<'_>, memory: &mut Memory) -> Option<RunnerEvent> {
    if let Some(name) = line.after("--- PASS: ").and_then(without_time) {
        Some(RunnerEvent::end(Some(memory.names.take(name)), TestStatus::Passed))
    } else if let Some(name) = line.after("--- FAIL: ").and_then(without_time) {
        Some(RunnerEvent::end(Some(memory.names.take(name)), TestStatus::Failed))
    } else if line.text == "# go test starts" {
        memory.obedience = Obedience::Go;
        Some(RunnerEvent::Start(None))
    } else if let Some(name) = line.after("=== RUN   ") {
        Some(RunnerEvent::Start(Some(name.to_owned())))
    } else {
        // A package stands for its tests only if they have no names.
        let status = if memory.names.is_empty() { TestStatus::Passed } else { TestStatus::Other };
        line.after("ok  \t").map(|_| RunnerEvent::end(None, status))
    }
}

fn count(&Line { text, .. }: &Line<'_>, memory: &mut Memory) -> Option<i32> {
    if text.starts_with("ok  \t") {
        Some((!std::mem::take(&mut memory.has_go_told) && !text.ends_with("[no tests to run]")).into())
    } else if text.starts_with("--- SKIP: ") || text == "testing: warning: no tests to run" {
        memory.has_go_told = true;
        Some(0)
    } else if text.starts_with(r#"{"Time":"#) && text.contains(r#","Action":""#) {
        Some((text.contains("--- PASS: ") || text.contains("--- FAIL: ")).into())
    } else if text.starts_with("--- PASS: ") || text.starts_with("--- FAIL: ") {
        Some(1)
    } else {
        text.ends_with("[no test files]").then_some(0)
    }
}
