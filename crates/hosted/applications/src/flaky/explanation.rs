//! Tells why a test has failed: each of its few delays with the place of each thread, and then its own words.

use std::collections::BTreeSet;

use campaign::figure::{Figure, Figures, ThreadStack};
use campaign::parts::PartId;
use os::delay::{DelayPlace, Delayed, Moment};
use programs::host::delays::describe;

use super::failures::TestFailure;
use super::order;
use super::places::{self, ThreadPlace};
use super::record::{Ending, TestRecord};
use super::schedule::Question;
use crate::runners::{self, go, listener};

/// Each one takes a further run. A case with more delays has not been shrunk.
const EXPLAINED_MAX: usize = 8;

const OTHER_THREADS_MAX: usize = 3;
const HANGING_THREADS_MAX: usize = 10;
const LINES_MAX: usize = 16;
const CHARACTERS_MAX: usize = 200;

/// The runs with other random bytes.
const OTHER_BYTES: u64 = 4;

pub(super) struct Explanation<'a> {
    pub(super) failure: &'a TestFailure,
    pub(super) record: &'a TestRecord,
    pub(super) calm: &'a TestRecord,
    /// The tests of the run, up to this one. There are none if the runner cannot select any.
    pub(super) tests: &'a [String],
    pub(super) folder: &'a str,
    /// Repeats the run.
    pub(super) again: &'a dyn Fn(Question) -> Option<TestRecord>,
}

impl Explanation<'_> {
    pub(super) fn story(&self, delays: &[(usize, Delayed)]) -> Figures {
        let mut figures = match delays.len() {
            0 => vec![Figure::Text(self.of_order().unwrap_or_else(|| self.without_delays().to_owned()))],
            1..=EXPLAINED_MAX => delays.iter().map(|(period, delayed)| self.of_delay(*period, delayed)).collect(),
            count => vec![Figure::Text(format!("the run had {count} delays; `shrink` finds those that matter"))],
        };
        figures.extend(self.of_failure(delays.len()).into_iter().map(Figure::Text));
        Figures(figures)
    }

    fn of_failure(&self, delays: usize) -> Vec<String> {
        let Explanation { failure, record, calm, folder, .. } = *self;
        let mut lines = Vec::new();
        // Before it is shrunk, a case has all tests of its seed.
        if let ([earlier @ .., _], 1..=EXPLAINED_MAX) = (self.tests, delays)
            && record.is_partial
            && !earlier.is_empty()
        {
            lines.push(format!("the test has run after {}", order::listed(earlier)));
        }
        let subject = &failure.subject;
        if let Some(Ending::Hung(time)) = failure.ending {
            lines.push(format!("then {subject} did not end within {} s, and these threads were left:", time.as_secs()));
            let threads = places::of(record, folder).into_iter().take(HANGING_THREADS_MAX);
            threads.for_each(|it| lines.extend(stack(&it).below(format!("  {}", it.state))));
        } else if failure.is_early_exit() {
            lines.push(format!("then the command {}:", early_exit(failure)));
            lines.extend(output_of(failure, record));
        } else {
            let how =
                if let Some(Ending::Failed(how)) = &failure.ending { format!(" (it {how})") } else { String::new() };
            lines.push(format!("then {subject} failed{how}:"));
            lines.extend(output_of(failure, record));
            let unended = calm.unended_in(record).filter(|_| failure.id == PartId::WHOLE).take(OTHER_THREADS_MAX);
            lines.extend(unended.map(|name| format!("test `{name}` had not ended")));
        }
        // The test has passed without what it also lacks in the calm run.
        let is_new = |what: &str| calm.absent.iter().all(|(_, usual)| usual != what);
        lines.extend(absent(failure, record, is_new).map(|absent| format!("it may also matter that {absent}")));
        lines
    }

    fn of_order(&self) -> Option<String> {
        let ((own, earlier), usual) = (self.tests.split_last()?, self.calm.units(|_| true));
        let usual = &usual[..usual.iter().position(|it| it == own)?];
        let fails =
            |tests: &[String]| (self.again)(Question::Tests(tests.to_vec())).is_some_and(|it| self.failure.is_in(&it));
        order::cause(own, earlier, usual, &fails)
    }

    fn without_delays(&self) -> &'static str {
        let passes = |salt| (self.again)(Question::OtherBytes(salt)).is_some_and(|it| !self.failure.is_in(&it));
        if (1..=OTHER_BYTES).any(passes) {
            "no delay is needed, but the test passes if the kernel returns other random bytes"
        } else if self.failure.is_in(self.calm) {
            "no delay is needed: the test fails if each thread runs until it must wait, and passes only after some delay"
        } else {
            "no delay is needed, but the test passes with other random bytes at the start of the process, which seed its hash maps and some schedulers"
        }
    }

    fn of_delay(&self, period: usize, delayed: &Delayed) -> Figure {
        if delayed.place == DelayPlace::Anywhere {
            return Figure::Text(describe(delayed));
        }
        let at = |moment| Some(places::of(&(self.again)(Question::Threads(period, moment))?, self.folder));
        let moments = [Moment::End(delayed.delay.key), Moment::Beginning(delayed.delay.key)];
        let threads = moments.into_iter().filter_map(at).find(|threads| !threads.is_empty()).unwrap_or_default();
        let (own, others): (Vec<_>, Vec<_>) = threads.into_iter().partition(|it| it.id == delayed.thread.id);
        let line = own.first().and_then(|it| it.own_line.as_ref()).map(|line| format!(", at {line}"));
        let sentence = describe(delayed) + &line.unwrap_or_default();
        let frames = own.into_iter().flat_map(|it| it.frames).collect();
        // The helpers of Node.js only compile and collect garbage.
        let is_of_program = |thread: &ThreadPlace| {
            thread.frames.iter().any(|it| !it.starts_with("in node::") && !it.starts_with("in v8::"))
        };
        let others = others.iter().filter(|it| it.has_run && is_of_program(it)).take(OTHER_THREADS_MAX);
        let thread = ThreadStack { name: delayed.thread.to_string(), frames };
        Figure::Delay { sentence, thread, others: others.map(stack).collect() }
    }
}

/// Returns a sentence without its subject.
fn early_exit(failure: &TestFailure) -> String {
    match &failure.missing[..] {
        [] => "exited with 0 before the runner's summary".to_owned(),
        missing => format!("exited with 0, but without a result for {}", order::listed(missing)),
    }
}

fn stack(thread: &ThreadPlace) -> ThreadStack {
    ThreadStack { name: thread.name.clone(), frames: thread.frames.clone() }
}

/// Returns one sentence about a test that fails without delays.
pub(super) fn of_calm_failure(failure: &TestFailure, calm: &TestRecord, folder: &str) -> String {
    let output = output_of(failure, calm);
    // The result of an earlier test is no reason.
    let is_result = |line: &&str| line.starts_with("ok ") || line.starts_with("not ok ");
    let output = Vec::from_iter(output.iter().map(|line| line.trim_start_matches([' ', '|'])));
    let output = &output[output.iter().rposition(is_result).map_or(0, |at| at + 1)..];
    let of_panic = output.iter().skip_while(|line| !line.contains(" panicked at ")).nth(1);
    let is_reason = |line: &&&str| ["rror", "assert", "message:"].iter().any(|word| line.contains(word));
    let place = || places::of(calm, folder).into_iter().find_map(|it| it.own_line).map(|line| format!(" at {line}"));
    let what = match of_panic.or(output.iter().rfind(is_reason)).or(output.last()) {
        _ if failure.has_hung() => format!("hangs in every seed{}", place().unwrap_or_default()),
        _ if failure.is_early_exit() => format!("fails in every seed: the command {}", early_exit(failure)),
        Some(reason) => format!("fails in every seed with {reason:?}"),
        None => "fails in every seed".to_owned(),
    };
    let absent = absent(failure, calm, |_| true).map(|absent| format!("; {absent}")).unwrap_or_default();
    format!("{} {what}{absent}", failure.subject)
}

/// A test without a result of its own can have begun in any period.
fn absent(failure: &TestFailure, record: &TestRecord, is_wanted: impl Fn(&str) -> bool) -> Option<String> {
    let is_own = |period: usize| period == failure.period || !record.names_passes;
    let missed = BTreeSet::from_iter(
        record.absent.iter().filter(|(it, what)| is_own(*it) && is_wanted(what)).map(|(_, what)| what.as_str()),
    );
    (!missed.is_empty())
        .then(|| format!("the simulation lacks what it has tried: {}", Vec::from_iter(missed).join(", ")))
}

fn output_of(failure: &TestFailure, record: &TestRecord) -> Vec<String> {
    let own = failure.line.map(|line| record.lines_after(line)).unwrap_or_default();
    if let Some(error) = listener::error_in(own) {
        return quoted(&error, false);
    }
    if let Some(log) = failure.line.and_then(|line| go::log_of_test(&record.lines[..=line])) {
        // A panic follows the result.
        let panic = own.iter().take_while(|line| !line.starts_with("FAIL")).cloned();
        return quoted(&[&log[log.len().saturating_sub(LINES_MAX)..], &Vec::from_iter(panic)].concat(), false);
    }
    let end = own.iter().position(|line| runners::is_summary(line)).unwrap_or(own.len());
    // The block of TAP ends before the runner's own report.
    let is_block = own.first().is_some_and(|line| line.trim() == "---");
    let own = &own[..own.iter().position(|line| is_block && line.trim() == "...").unwrap_or(end)];
    // The reason of Python follows its traceback.
    let own = quoted(own, own.iter().any(|line| line.starts_with("Traceback ")));
    if own.is_empty() { quoted(&record.lines[..failure.line.unwrap_or(record.lines.len())], true) } else { own }
}

/// Returns the first or the last lines that say something, for a report.
pub(super) fn quoted(lines: &[String], prefers_end: bool) -> Vec<String> {
    // A backtrace of Rust has a line for each function, and one for its place.
    let is_frame = |text: &str| text.split_once(": ").is_some_and(|(number, _)| number.parse::<u8>().is_ok());
    let is_noise = |text: &str| text.chars().all(|it| "^~ ".contains(it)) || is_frame(text) || runners::is_noise(text);
    let lines = Vec::from_iter(lines.iter().filter(|line| !is_noise(line.trim())));
    let skipped = if prefers_end { lines.len().saturating_sub(LINES_MAX) } else { 0 };
    let quote = |line: &&String| format!("  | {}", String::from_iter(line.trim_end().chars().take(CHARACTERS_MAX)));
    lines.iter().skip(skipped).take(LINES_MAX).map(quote).collect()
}
