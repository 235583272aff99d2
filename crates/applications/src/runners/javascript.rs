//! The runner of Node.js, Jest, Vitest and Mocha.

use super::format::{Line, Memory, RunnerEvent, RunnerFormat, SILENT, TestStatus, first_name, number, without_time};
use super::selection::Selection;

/// The others have its mark for a success too.
pub(super) const NODE: RunnerFormat = RunnerFormat {
    event: event_of_node,
    selector: Some(("--test", |selection, arguments| {
        // Node.js takes each word after the first file for a file. Before version 22 it cannot leave a test out.
        if let (Selection::Only(_), Some(at)) = (selection, arguments.iter().position(|it| it == "--test")) {
            let pattern = selection.pattern(|name| first_name(name).to_owned());
            arguments.insert(at + 1, format!("--test-name-pattern=^{pattern}$"));
        }
    })),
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
    selector: Some(("jest", |selection, arguments| arguments.push(format!("--testNamePattern={}", titles(selection))))),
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
        if let Selection::Only(names) = selection {
            let files = names.iter().map(|name| Some(name.split_once(" > ")?.0.to_owned()));
            arguments.extend(files.collect::<Option<Vec<_>>>().into_iter().flatten());
        }
    })),
    no_test: &["No test files found"],
    ..SILENT
};

pub(super) const MOCHA: RunnerFormat = RunnerFormat {
    event: numbered_failure,
    selector: Some(("mocha", |selection, arguments| arguments.push(format!("--grep={}", titles(selection))))),
    count: |line, _| match line.words[..] {
        [tests, "passing", _] | [tests, "failing"] => number(tests),
        _ => None,
    },
    ..SILENT
};

/// Returns a pattern for the whole title of each test. Mocha names a test without its groups, and Vitest with its file.
fn titles(selection: Selection<'_>) -> String {
    let title = |name: &str| {
        let name = first_name(name);
        name.split_once(" > ").map_or(name, |(_, title)| title).replace(" > ", " ").replace(" › ", " ")
    };
    match selection {
        Selection::Only(_) => format!("(^| ){}$", selection.pattern(title)),
        Selection::Without(_) => format!("^(?!(.* )?{}$)", selection.pattern(title)),
    }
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
