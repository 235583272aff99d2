//! `cargo test` and nextest.

use super::format::{Line, Memory, RunnerEvent, RunnerFormat, SILENT, TestStatus};

pub(super) const CARGO: RunnerFormat = RunnerFormat {
    event: event_of_cargo,
    count: |line, _| matches!(line.words[..], ["test", "result:", ..]).then(|| line.passed_and_failed()),
    no_test: &["running 0 tests"],
    failed_test: &["---- "],
    reason: &["assertion "],
    summary: &["failures:", "test result:"],
    noise: &["at /rustc/", "note: Some details", "note: run with"],
};

/// It names only the tests that it tries again.
pub(super) const NEXTEST: RunnerFormat = RunnerFormat {
    event: |line, _| {
        let (status, rest) = line.after("TRY 1 ")?.split_once("] ")?;
        let name = rest.strip_prefix('(').and_then(|rest| rest.split_once(") ")).map_or(rest, |(_, name)| name);
        let has_failed = !["PASS", "SLOW", "START", "LEAK"].iter().any(|it| status.starts_with(it));
        has_failed.then(|| RunnerEvent::retry(name))
    },
    count: |line, _| matches!(line.words[..], ["Summary", .., _, "skipped"]).then(|| line.passed_and_failed()),
    ..SILENT
};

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
