//! `cargo test` and nextest.

use super::format::{Line, Memory, RunnerEvent, RunnerFormat, SILENT, TestStatus, first_name};
use super::selection::Selection;

pub(super) const CARGO: RunnerFormat = RunnerFormat {
    event: event_of_cargo,
    count: |line, _| matches!(line.words[..], ["test", "result:", ..]).then(|| line.passed_and_failed()),
    selector: Some(("cargo", select)),
    no_test: &["running 0 tests"],
    failed_test: &["---- "],
    reason: &["assertion "],
    summary: &["failures:", "test result:"],
    noise: &["at /rustc/", "note: Some details", "note: run with"],
    ..SILENT
};

pub(super) const NEXTEST: RunnerFormat = RunnerFormat {
    event: event_of_nextest,
    selector: Some(("nextest", |selection, arguments| {
        let tests =
            Vec::from_iter(selection.names().iter().map(|name| format!("test(={})", path_of(name)))).join(" | ");
        let filter = if let Selection::Only(_) = selection { tests } else { format!("not ({tests})") };
        let at = arguments.iter().position(|it| it == "--").unwrap_or(arguments.len());
        arguments.splice(at..at, ["-E".to_owned(), filter]);
    })),
    noise: &["stdout ─", "stderr ─", "running 1 test"],
    count: |line, _| matches!(line.words[..], ["Summary", .., _, "skipped"]).then(|| line.passed_and_failed()),
    ..SILENT
};

/// Adds the arguments of a test program.
pub(crate) fn select(selection: Selection<'_>, arguments: &mut Vec<String>) {
    let paths = selection.names().iter().map(|name| path_of(name).to_owned());
    if let Selection::Only(_) = selection {
        // It refuses a second one.
        let is_exact = arguments.iter().any(|it| it.contains("--exact"));
        arguments.extend((!is_exact).then(|| "--exact".to_owned()).into_iter().chain(paths));
    } else {
        arguments.extend(paths.flat_map(|path| ["--skip".to_owned(), path]));
    }
}

/// Returns the name of a test without that of its program.
fn path_of(name: &str) -> &str {
    first_name(name).rsplit(' ').next().unwrap_or(name)
}

/// Reads a line such as `PASS [   0.007s] (1/3) shop cart::adds`.
fn event_of_nextest(line: &Line<'_>, memory: &mut Memory) -> Option<RunnerEvent> {
    let (status, rest) = line.text.split_once(" [")?;
    let (_, rest) = rest.split_once("s] ").filter(|(time, _)| time.contains('.'))?;
    let name = rest.strip_prefix('(').and_then(|rest| rest.split_once(") ")).map_or(rest, |(_, name)| name);
    memory.is_after_summary |= status == "Summary";
    let is_failure = |word: &str| ["FAIL", "SIG", "ABORT", "TIMEOUT", "TMT"].iter().any(|it| word.starts_with(it));
    let result = match status.strip_prefix("TRY 1 ") {
        _ if memory.is_after_summary => return None,
        Some(first) => return is_failure(first).then(|| RunnerEvent::retry(name)),
        None if is_failure(status) => TestStatus::Failed,
        None => matches!(status, "PASS" | "LEAK").then_some(TestStatus::Passed)?,
    };
    Some(RunnerEvent::end(Some(memory.names.take(name.to_owned())), result))
}

fn event_of_cargo(&Line { whole, .. }: &Line<'_>, memory: &mut Memory) -> Option<RunnerEvent> {
    let between = |start: &str, end: &str| whole.strip_prefix(start)?.strip_suffix(end);
    if let Some(program) = whole.strip_prefix("# program ") {
        (memory.program, memory.unfinished) = (format!("{program} "), None);
        None
    } else if let Some(count) = between("running ", " tests").or(between("running ", " test")) {
        count.parse::<u32>().ok().filter(|count| *count > 0).map(|_| RunnerEvent::Start(None))
    } else if let Some(name) = between("test ", " has been running for over 60 seconds") {
        Some(RunnerEvent::Start(Some(memory.program.clone() + name)))
    } else if let Some(name) = between("---- ", " stdout ----") {
        Some(RunnerEvent::Details(memory.program.clone() + name))
    } else if let Some((name, rest)) = whole.strip_prefix("test ").and_then(|rest| rest.split_once(" ... ")) {
        memory.unfinished = Some(memory.program.clone() + name.trim_end_matches(" - should panic"));
        end_of_unfinished(rest, memory)
    } else if whole.contains(' ') {
        None
    } else {
        end_of_unfinished(whole, memory)
    }
}

fn end_of_unfinished(result: &str, memory: &mut Memory) -> Option<RunnerEvent> {
    let status = match result.split([' ', ',']).next()? {
        "ok" => TestStatus::Passed,
        "FAILED" => TestStatus::Failed,
        "ignored" => TestStatus::Other,
        _ => return None,
    };
    let name = memory.unfinished.take()?;
    Some(RunnerEvent::end(Some(memory.names.take(name)), status))
}
