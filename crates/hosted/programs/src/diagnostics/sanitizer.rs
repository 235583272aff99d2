//! Finds the report of a sanitizer in the output of an executable.
//!
//! The exit code is not enough: some sanitizers let the process go on, and nobody sees the code of a child.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::Duration;

use os::message::{Job, JobId, JobOutput, Stream};
use sim::Time;

use super::ending::{give_up, shortened};
use super::streams::LineBuffers;

/// The time for the rest of a report. Reading the symbols can take several steps, but the last line may never come.
const REPORT_TIME_MAX: Duration = Duration::from_millis(100);

/// The lines of a report that a failure shows.
const LINES_MAX: usize = 80;

/// Interpreters also print `FILE:LINE:COLUMN: runtime error:`, for the mistakes of their scripts.
const COMPILED: &str = "c cc cpp cxx c++ h hh hpp hxx def inc inl ipp tcc m mm l y yy f f90";

/// Reads the output of one boot, and keeps its first report.
#[derive(Default)]
pub(crate) struct ReportScanner {
    begun: LineBuffers,
    /// The program of each job, and the lines that it has begun. The children of a job can print after its end.
    jobs: BTreeMap<JobId, (String, LineBuffers)>,
    report: Option<Report>,
}

/// Only the lines of one source belong to a report.
#[derive(Clone, Copy, PartialEq, Eq)]
struct OutputSource {
    job: Option<JobId>,
    stream: Stream,
}

impl ReportScanner {
    pub(crate) fn hear(&mut self, stream: Stream, text: &[u8], now: Time) {
        self.begun.split(stream, text, |line| take(&mut self.report, OutputSource { job: None, stream }, line, now));
    }

    /// Reads the output of this job too.
    pub(crate) fn watch(&mut self, job: &Job) {
        let program = job.words.first().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
        self.jobs.insert(job.id, (program.to_owned(), LineBuffers::default()));
    }

    /// Takes the output of any job. Returns whether this job has a report.
    pub(crate) fn hear_job(&mut self, id: JobId, output: &JobOutput, now: Time) -> bool {
        let Some((program, begun)) = self.jobs.get_mut(&id) else { return false };
        let mut on_line =
            |stream, line: &str| take(&mut self.report, OutputSource { job: Some(id), stream }, line, now);
        match output {
            JobOutput::Print(stream, text) => begun.split(*stream, text, |line| on_line(*stream, line)),
            JobOutput::Exited(_) => begun.flush(on_line),
        }
        let Some(report) = self.report.as_mut().filter(|report| report.source.job == Some(id)) else { return false };
        report.program = Some(program.clone());
        if matches!(output, JobOutput::Exited(_)) {
            report.due = now;
        }
        true
    }

    pub(crate) fn report(&self) -> Option<&Report> {
        self.report.as_ref()
    }
}

fn take(report: &mut Option<Report>, source: OutputSource, line: &str, now: Time) {
    let line = without_colours(line);
    match report {
        Some(report) if report.source == source && !report.is_complete => report.add(&line, now),
        Some(_) => {}
        None => *report = Report::begin(source, &line, now),
    }
}

/// A report, from its headline on.
pub(crate) struct Report {
    kind: ReportKind,
    source: OutputSource,
    /// The program of its job.
    program: Option<String>,
    /// The name of the sanitizer, and what it has found.
    summary: String,
    pub(crate) lines: Vec<String>,
    is_complete: bool,
    /// The time from which the run waits for no further line.
    pub(crate) due: Time,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ReportKind {
    /// It ends with a line `SUMMARY:`.
    Summarised,
    /// That of `go build -race` ends with a row of `=`.
    GoRace,
    /// The headline of UBSan says all, and a backtrace is optional.
    Undefined,
    /// The sanitizer itself has failed.
    Broken,
}

impl Report {
    /// Ends the run.
    pub(crate) fn fail(&self) -> ! {
        if self.kind == ReportKind::Broken {
            let way_out = match self.summary.starts_with("LeakSanitizer") {
                true => "keep `detect_leaks=0` in the variable `LSAN_OPTIONS` of each process",
                false => "build the program without this sanitizer",
            };
            give_up(&format!("has a sanitizer that cannot work in the simulation: {:?}", self.summary), way_out, "");
        }
        let origin = self.program.as_ref().map(|program| format!(", from its command {program:?}")).unwrap_or_default();
        sim::fail_by_sanitizer(&(self.summary.clone() + &origin), identity(&self.summary), &self.lines.join("\n"))
    }

    fn begin(source: OutputSource, line: &str, now: Time) -> Option<Report> {
        let (kind, summary) = headline(line)?;
        let due = if matches!(kind, ReportKind::Summarised | ReportKind::GoRace) { now + REPORT_TIME_MAX } else { now };
        let lines = vec![shortened(line.to_owned())];
        Some(Report { kind, source, program: None, summary: shortened(summary), lines, is_complete: false, due })
    }

    fn add(&mut self, line: &str, now: Time) {
        match (self.kind, line.strip_prefix("SUMMARY: ")) {
            (ReportKind::Summarised, Some(summary)) => self.summary = shortened(summary.to_owned()),
            (ReportKind::GoRace, _) if line.starts_with("==========") => {
                // Each race on a map is in the same function of the runtime.
                let mut functions = self.lines.iter().filter_map(|line| line.strip_prefix("  ")?.strip_suffix("()"));
                let own = functions.find(|function| !function.starts_with("runtime."));
                self.summary.extend(own.map(|function| format!(" in {function}")));
            }
            _ => return self.keep(line),
        }
        (self.is_complete, self.due) = (true, now);
    }

    fn keep(&mut self, line: &str) {
        match self.lines.len() {
            _ if line.is_empty() => {}
            ..LINES_MAX => self.lines.push(shortened(line.to_owned())),
            LINES_MAX => self.lines.push("sim: the trace has the rest".into()),
            _ => {}
        }
    }
}

/// Returns the kind and a first summary of the report that this line begins.
fn headline(line: &str) -> Option<(ReportKind, String)> {
    if line == "WARNING: DATA RACE" {
        return Some((ReportKind::GoRace, "Go's race detector: data race".into()));
    }
    // `contains` is much faster than `split_once`, and nearly each line ends here.
    if line.contains(": runtime error: ") {
        let (place, what) = line.split_once(": runtime error: ").filter(|(place, _)| is_in_compiled_source(place))?;
        return Some((ReportKind::Undefined, format!("UndefinedBehaviorSanitizer: {what} at {place}")));
    }
    let after_pid = line.strip_prefix("==").and_then(|rest| Some(rest.split_once("==")?.1));
    let text = after_pid.unwrap_or(line);
    let broken = || Some((ReportKind::Broken, text.to_owned()));
    let troubles = [
        "Shadow memory range interleaves",
        "ERROR: Failed to protect the shadow gap",
        "LeakSanitizer has encountered a fatal error",
    ];
    if troubles.iter().any(|trouble| text.starts_with(trouble)) {
        return broken();
    }
    let (level, message) = text.contains("Sanitizer").then(|| text.split_once(": "))??;
    let (tool, what) = message.split_once("Sanitizer")?;
    let says = |starts: &[&str]| starts.iter().any(|start| what.starts_with(start));
    let is_bug = match (level, tool) {
        _ if !["Address", "HWAddress", "Leak", "Memory", "Thread", "UndefinedBehavior"].contains(&tool) => false,
        ("ERROR" | "FATAL", _) if says(&[" failed to", " can not", ": unexpected memory", ": memory layout"]) => {
            return broken();
        }
        ("ERROR", _) => says(&[": "]),
        // Their other warnings are about themselves.
        ("WARNING", "Memory") => says(&[": use-of-"]),
        ("WARNING", "Thread") => what.contains(" (pid="),
        _ => false,
    };
    is_bug.then(|| (ReportKind::Summarised, message.to_owned()))
}

/// Whether this is `FILE:LINE:COLUMN`, and not the time or the address before a panic that a Go server has logged.
fn is_in_compiled_source(place: &str) -> bool {
    let mut parts = place.rsplitn(3, ':');
    let has_numbers = parts.by_ref().take(2).all(|number| number.parse::<u32>().is_ok());
    let file = parts.next().unwrap_or_default();
    let extension = file.rsplit_once('.').map_or("", |(_, extension)| extension);
    // The standard headers of C++ have no extension.
    has_numbers && (COMPILED.split(' ').any(|known| known.eq_ignore_ascii_case(extension)) || file.contains("/c++/"))
}

/// Removes what differs between two runs or builds with the same bug: folders, addresses, ids, lines and operands.
fn identity(summary: &str) -> String {
    let words = summary.split(' ').filter_map(|word| word.rsplit('/').next());
    let mut parts = words.flat_map(|word| word.split([':', '(', ')', '[', ']', ',', '+', '=']));
    let mut names = Vec::new();
    while let Some(part) = parts.next() {
        if part == "BuildId" {
            parts.find(|id| !id.is_empty());
        } else if part.trim_start_matches(['-', 'T']).starts_with(|letter: char| !letter.is_ascii_digit()) {
            names.push(part);
        }
    }
    names.join(" ")
}

/// Undoes the option `color=always`.
fn without_colours(line: &str) -> Cow<'_, str> {
    let Some((plain, rest)) = line.split_once('\x1b') else { return line.into() };
    let texts = rest.split('\x1b').map(|part| part.split_once('m').map_or(part, |(_, text)| text));
    [plain].into_iter().chain(texts).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn identity_has_no_numbers_and_no_folders() {
        for (summary, expected) in [
            ("AddressSanitizer: SEGV /src/db.c:5:2 in crc32", "AddressSanitizer SEGV db.c in crc32"),
            ("SEGV (/bin/db+0x1373) (BuildId: ab12) in main", "SEGV db in main"),
            ("SEGV on unknown address 0x08 (pc 0x56f T12)", "SEGV on unknown address pc"),
            ("ThreadSanitizer: data race (pid=9623)", "ThreadSanitizer data race pid"),
            ("index -7 out of bounds at db.c:5:54", "index out of bounds at db.c"),
        ] {
            assert_eq!(identity(summary), expected);
        }
    }
}
