//! The runner of Node.js, Jest, Vitest and Mocha.

use std::collections::BTreeSet;

use super::format::{Line, Memory, RunnerEvent, RunnerFormat, SILENT, TestStatus, first_name, number, without_time};
use super::selection::{Selection, escaped};

/// The others have its mark for a success too.
pub(super) const NODE: RunnerFormat = RunnerFormat {
    event: event_of_node,
    repeats_listener: true,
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
    selector: Some(("jest", |selection, arguments| {
        arguments.push(format!("--testNamePattern={}", titles(selection)));
        arguments.extend(files(selection).into_iter().map(escaped));
    })),
    listener: &["--reporters=default", "--reporters=/squall-plugins/jest.cjs"],
    repeats_listener: true,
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
    selector: Some(("vitest", |selection, arguments| {
        arguments.push(format!("--testNamePattern={}", titles(selection)));
        arguments.extend(files(selection).into_iter().map(str::to_owned));
    })),
    listener: &["--reporter=default", "--reporter=/squall-plugins/vitest.mjs"],
    repeats_listener: true,
    no_test: &["No test files found"],
    ..SILENT
};

pub(super) const MOCHA: RunnerFormat = RunnerFormat {
    event: numbered_failure,
    selector: Some(("mocha", |selection, arguments| arguments.push(format!("--grep={}", titles(selection))))),
    listener: &["--reporter=/squall-plugins/mocha.cjs"],
    repeats_listener: true,
    count: |line, _| match line.words[..] {
        [tests, "passing", _] | [tests, "failing"] => number(tests),
        _ => None,
    },
    ..SILENT
};

/// Returns a pattern for the whole title of each test, in which a space follows each group. A JUnit report may lack the groups.
fn titles(selection: Selection<'_>) -> String {
    // Our names collapse white space. A `>` or a final `(2)` may be ours or the title's own, so both are optional.
    let title = |name: &String| {
        let name = split_file(name).map_or(name.as_str(), |(_, title)| title);
        let (first, number) = name.split_at(first_name(name).len());
        let word = |word: &str| if [">", "›"].contains(&word) { format!("{word}?") } else { escaped(word) };
        let number = (!number.is_empty()).then(|| format!("({})?", escaped(number.trim())));
        Vec::from_iter(first.split_whitespace().map(word).chain(number)).join(r"\s*")
    };
    let all = Vec::from_iter(selection.names().iter().map(title)).join("|");
    match selection {
        Selection::Only(_) => format!(r"(^|\s)({all})\s*$"),
        Selection::Without(_) => format!(r"^(?!([^]*\s)?({all})\s*$)"),
    }
}

/// Returns the only files that the runner must load, if each name begins with one.
fn files(selection: Selection<'_>) -> BTreeSet<&str> {
    let Selection::Only(names) = selection else { return BTreeSet::new() };
    names.iter().map(|name| Some(split_file(name)?.0)).collect::<Option<_>>().unwrap_or_default()
}

fn split_file(name: &str) -> Option<(&str, &str)> {
    let is_extension = |text: &str| matches!(text.trim_start_matches(['c', 'm']), "js" | "jsx" | "ts" | "tsx");
    name.split_once(" > ").filter(|(file, _)| file.rsplit_once('.').is_some_and(|(_, last)| is_extension(last)))
}

fn event_of_node(line: &Line<'_>, Memory { unjudged_in_node: unjudged, .. }: &mut Memory) -> Option<RunnerEvent> {
    match line.text.split_once(' ')? {
        ("failureType:", "'subtestsFailed'" | "'cancelledByParent'") => return Some(RunnerEvent::Group),
        ("✔" | "✓", _) => return Some(RunnerEvent::end(None, TestStatus::Passed)),
        ("▶", group) => unjudged.push(group.to_owned()),
        ("✖", rest) => match rest.rsplit_once(") # ") {
            Some((timed, _)) => unjudged.extend(without_time(&format!("{timed})"))),
            // A log has no time there.
            None => return without_time(rest).filter(|name| !unjudged.contains(name)).map(RunnerEvent::Details),
        },
        _ => {}
    }
    None
}

/// Reads a line such as `  1) adds`. RSpec and minitest have the same form.
fn numbered_failure(&Line { whole, .. }: &Line<'_>, memory: &mut Memory) -> Option<RunnerEvent> {
    memory.is_in_pending = whole.starts_with("Pending: (") || (memory.is_in_pending && whole != "Failures:");
    let (first, rest) = whole.strip_prefix("  ")?.trim().split_once(' ')?;
    // minitest names its test in the next line.
    if memory.is_in_pending || ["Skipped:", "Failure:", "Error:"].contains(&rest) {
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
