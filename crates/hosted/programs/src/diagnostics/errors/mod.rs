//! The errors in the output of a server: lines with the level error or above, and tracebacks.
//!
//! | module | holds |
//! |---|---|
//! | here | the reader, which puts the lines of one error together |
//! | `level` | the level of a line |
//! | `record` | the fields of a line of JSON |
//! | `traceback` | the frames and exceptions of each language |
//! | `outage` | the errors that only tell of a fault |

mod level;
mod outage;
mod record;
mod traceback;

use std::time::Duration;

use os::message::Stream;
use sim::{Time, content_hash};

use self::level::{LogLevel, json_message, level};
use self::outage::{is_outage, tells_of_a_kill, tells_of_a_phase};
use self::record::StructuredLogRecord;
pub(crate) use self::traceback::is_filler;
use self::traceback::{
    Frame, PYTHON_START, continues_chain, frame, is_exception, precedes_traceback, thread_death, without_group_marks,
};

/// The lines of one error come without a longer pause, unless its thread starves in the middle of a traceback.
const PAUSE_MAX: Duration = Duration::from_millis(100);

/// The most that is read of a line, and the most that is quoted.
const READ_BYTES_MAX: usize = 4_096;
const QUOTED_BYTES_MAX: usize = 200;

/// The words of a message that tell it from others. Data tends to come later.
const KEY_WORDS_MAX: usize = 12;

/// The outermost frames tell which part of a program has failed. The inner ones are mostly those of a client library.
const OUTER_FRAMES_MAX: usize = 3;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) enum Severity {
    #[default]
    Error,
    Fatal,
    /// It has ended a thread.
    Uncaught,
}

/// One error, from one line or from many.
#[derive(Clone, Default, Debug)]
pub(crate) struct LoggedError {
    pub(crate) severity: Severity,
    /// Its first line, as the program has printed it.
    pub(crate) line: String,
    /// The message of that line, unless it only announces a traceback.
    message: Option<String>,
    pub(crate) exception: Option<String>,
    /// The outermost one comes first.
    frames: Vec<String>,
    innermost: Option<String>,
    /// The last line of source in a traceback of Python. It is empty from a frame until its source.
    source: Option<String>,
}

/// What a line has done to [`ErrorLogParser::last`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LineOutcome {
    Nothing,
    Begins,
    Continues,
}

/// What the next line of an error can be.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ExpectedLine {
    /// An exception, a frame, or the start of a traceback.
    Any,
    /// Python has the exception after its frames.
    Traceback,
    /// Rust has the message in a line of its own. So has Python if a logger takes each write for a line.
    Message,
    /// The frames of the cause of an exception in Java.
    Cause,
}

/// The logs that a reader understands.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum LogFormats {
    /// A line of JSON has only a level and a message.
    Plain,
    PlainAndJson,
}

/// Reads the lines of one boot. It keeps a bounded part of each error.
pub(crate) struct ErrorLogParser {
    formats: LogFormats,
    pub(crate) last: LoggedError,
    /// Unless that error has ended: its stream, the time of its last line, and what comes next.
    open: Option<(Stream, Time, ExpectedLine)>,
    /// What a logger has put before its first line. Celery puts the like before each line that a library prints.
    prefix: String,
}

impl ErrorLogParser {
    pub(crate) fn new(formats: LogFormats) -> ErrorLogParser {
        ErrorLogParser { formats, last: LoggedError::default(), open: None, prefix: String::new() }
    }

    pub(crate) fn hear(&mut self, stream: Stream, line: &str, now: Time) -> LineOutcome {
        let record = (self.formats == LogFormats::PlainAndJson).then(|| StructuredLogRecord::of(line)).flatten();
        let mut line = &line[..line.floor_char_boundary(READ_BYTES_MAX)];
        let without_colours;
        if line.contains('\x1b') {
            without_colours = campaign::plain(line);
            line = &without_colours;
        }
        let may_wait = self.awaits_exception() || line.starts_with(['\t', ' ']);
        self.open.take_if(|(_, last, _)| now - *last > PAUSE_MAX && !may_wait);
        if let Some(record) = record {
            return self.hear_record(stream, &record, line, now);
        }
        if let Some((_, _, part)) = self.open.filter(|(own, ..)| *own == stream) {
            let line = without_group_marks(self.without_prefix(line));
            if let Some((part, heard)) = self.go_on(line, part) {
                self.open = Some((stream, now, part));
                return heard;
            }
            // Another thread, or the source of a frame that a logger has torn from its indentation.
            let awaits = self.awaits_exception();
            self.open.take_if(|_| !awaits);
        }
        let Some((logged, part, prefix)) = begin(line) else { return LineOutcome::Nothing };
        (self.last, self.open, self.prefix) = (logged, Some((stream, now, part)), prefix.to_owned());
        LineOutcome::Begins
    }

    fn hear_record(&mut self, stream: Stream, record: &StructuredLogRecord, line: &str, now: Time) -> LineOutcome {
        let Some(logged) = of_record(record, line) else {
            let awaits = self.awaits_exception();
            self.open.take_if(|(own, ..)| *own == stream && !awaits);
            return LineOutcome::Nothing;
        };
        // A program can log a message as JSON, and then print its traceback.
        let is_open = logged.message.is_some() && logged.exception.is_none();
        (self.last, self.open, self.prefix) =
            (logged, is_open.then_some((stream, now, ExpectedLine::Any)), String::new());
        LineOutcome::Begins
    }

    /// Whether further lines can belong to the last error.
    pub(crate) fn is_open(&self) -> bool {
        self.open.is_some()
    }

    /// Whether the last error is a traceback of Python that has not come to its exception yet.
    pub(crate) fn awaits_exception(&self) -> bool {
        let is_head = self.last.message.is_none() && self.last.exception.is_none();
        self.open.is_some_and(|(_, _, part)| part == ExpectedLine::Traceback || is_head)
    }

    /// Only the time in a prefix changes, and its length stays.
    fn without_prefix<'a>(&self, line: &'a str) -> &'a str {
        let end = self.prefix.trim_start_matches(|it: char| !it.is_ascii_alphabetic());
        let parts =
            line.split_at_checked(self.prefix.len()).filter(|(start, _)| !end.is_empty() && start.ends_with(end));
        parts.map_or(line, |(_, rest)| rest)
    }

    /// Takes a line if it belongs to the open error.
    fn go_on(&mut self, line: &str, part: ExpectedLine) -> Option<(ExpectedLine, LineOutcome)> {
        let last = &mut self.last;
        if line.trim().is_empty() || continues_chain(line) {
            return Some((part, LineOutcome::Nothing));
        }
        if line.trim() == ":" {
            let is_bare = last.exception.as_ref().is_some_and(|name| !name.contains(':'));
            return Some((if is_bare { ExpectedLine::Message } else { part }, LineOutcome::Nothing));
        }
        let next = match part {
            ExpectedLine::Message => {
                last.exception =
                    Some(quoted(&last.exception.as_ref().map_or(line.into(), |it| format!("{it}: {line}"))));
                ExpectedLine::Any
            }
            _ if line.starts_with(PYTHON_START) => {
                (last.frames, last.innermost) = (Vec::new(), None);
                return Some((ExpectedLine::Traceback, LineOutcome::Nothing));
            }
            _ if line.starts_with([' ', '\t']) => {
                if line.trim_start().starts_with("File \"") {
                    last.source = Some(String::new());
                } else if let Some(source) = last.source.as_mut().filter(|source| source.is_empty()) {
                    *source = quoted(line.trim());
                }
                let Some(frame) = frame(line).filter(|_| part != ExpectedLine::Cause) else {
                    return Some((part, LineOutcome::Nothing));
                };
                last.add(&frame);
                part
            }
            _ if let Some(cause) = line.strip_prefix("Caused by: ") => {
                let first =
                    last.exception.as_deref().and_then(|it| it.split(", caused by ").next()).unwrap_or_default();
                last.exception = Some(format!("{first}, caused by {}", quoted(cause)));
                ExpectedLine::Cause
            }
            ExpectedLine::Traceback | ExpectedLine::Any
                if is_exception(line, part == ExpectedLine::Traceback)
                    && (part == ExpectedLine::Traceback || last.exception.is_none()) =>
            {
                last.exception = Some(quoted(line));
                ExpectedLine::Any
            }
            // The name of the thread, if a logger takes each write for a line.
            ExpectedLine::Any if last.message.is_none() && last.exception.is_none() && begin(line).is_none() => {
                return Some((part, LineOutcome::Nothing));
            }
            _ => return None,
        };
        Some((next, LineOutcome::Continues))
    }
}

/// Returns the error that a line begins, what comes next, and the prefix of its logger.
fn begin(line: &str) -> Option<(LoggedError, ExpectedLine, &str)> {
    let logged = |severity| LoggedError { severity, line: line.to_owned(), ..LoggedError::default() };
    let is_remark = |at: usize| level(&line[..at]).is_some_and(|(level, _)| level == LogLevel::Routine);
    if let Some(at) = thread_death(line).filter(|at| !is_remark(*at)) {
        let (logged, words) = (logged(Severity::Uncaught), &line[at..]);
        return Some(match words.strip_prefix("Exception in thread \"").and_then(|rest| rest.split_once("\" ")) {
            Some((_, exception)) => {
                (LoggedError { exception: Some(quoted(exception)), ..logged }, ExpectedLine::Any, "")
            }
            None if let Some((_, place)) = words.split_once(" panicked at ") => {
                let part = if place.ends_with(':') { ExpectedLine::Message } else { ExpectedLine::Any };
                (
                    LoggedError {
                        exception: Some(format!("panicked at {}", quoted(place.trim_end_matches(':')))),
                        ..logged
                    },
                    part,
                    "",
                )
            }
            None if precedes_traceback(words) => (logged, ExpectedLine::Any, &line[..at]),
            None => (LoggedError { exception: Some(quoted(words.trim())), ..logged }, ExpectedLine::Any, ""),
        });
    }
    if let Some(prefix) = line.strip_suffix(PYTHON_START) {
        return Some((logged(Severity::Error), ExpectedLine::Traceback, prefix));
    }
    if is_exception(line, false) {
        return Some((LoggedError { exception: Some(quoted(line)), ..logged(Severity::Error) }, ExpectedLine::Any, ""));
    }
    let (level, at) = level(line).filter(|(level, _)| *level > LogLevel::Warning)?;
    let message = json_message(line).unwrap_or_else(|| line[at..].trim().to_owned());
    let severity = if level == LogLevel::Fatal { Severity::Fatal } else { Severity::Error };
    Some((LoggedError { message: Some(quoted(&message)), ..logged(severity) }, ExpectedLine::Any, ""))
}

/// Returns the error that the message and the traceback of a record would give as plain lines.
fn of_record(record: &StructuredLogRecord, line: &str) -> Option<LoggedError> {
    let message = record.message.as_deref().unwrap_or(line);
    let (head, rest) = message.split_once('\n').unwrap_or((message, ""));
    let death =
        begin(head).filter(|(it, ..)| it.severity == Severity::Uncaught && record.level != Some(LogLevel::Routine));
    let at_level =
        |severity| (LoggedError { severity, message: Some(quoted(head)), ..LoggedError::default() }, ExpectedLine::Any);
    let (last, mut part) = match (death, record.level) {
        // The words of the death must leave room for the exception of the traceback.
        (Some((death, ..)), _) if record.traceback.is_some() => {
            (LoggedError { message: death.exception, exception: None, ..death }, ExpectedLine::Any)
        }
        (Some((death, part, _)), _) => (death, part),
        (None, Some(LogLevel::Fatal)) => at_level(Severity::Fatal),
        (None, Some(LogLevel::Error)) => at_level(Severity::Error),
        (None, _) => (LoggedError::default(), ExpectedLine::Any),
    };
    let mut reader = ErrorLogParser {
        last: LoggedError { line: line.to_owned(), ..last },
        ..ErrorLogParser::new(LogFormats::Plain)
    };
    // `logger.error(traceback.format_exc())` has no line before its traceback.
    let own = if head == PYTHON_START { message } else { rest };
    for line in record.traceback.as_deref().unwrap_or(own).lines() {
        let line = without_group_marks(&line[..line.floor_char_boundary(READ_BYTES_MAX)]);
        part = reader.go_on(line, part).map_or(part, |(next, _)| next);
    }
    Some(reader.last).filter(|it| it.severity == Severity::Uncaught || it.message.is_some() || it.exception.is_some())
}

pub(crate) fn quoted(text: &str) -> String {
    let end = text.floor_char_boundary(QUOTED_BYTES_MAX);
    format!("{}{}", &text[..end], if end < text.len() { "…" } else { "" })
}

impl LoggedError {
    /// Whether the thread with this error has only served one connection, and would have ended anyway.
    pub(crate) fn ends_only_a_request(&self) -> bool {
        self.line.contains(traceback::END_OF_REQUEST)
    }

    /// Whether Tornado has caught it, and responds with 500. Its line is `Uncaught exception GET /path (10.0.0.1)`.
    pub(crate) fn is_caught_by_tornado(&self) -> bool {
        let request = self.line.split_once("Uncaught exception ").and_then(|(_, rest)| rest.split_once(" /"));
        request
            .is_some_and(|(method, _)| ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"].contains(&method))
    }

    /// Stands for the last line of a program that has exited without an error.
    pub(crate) fn of_line(line: &str) -> LoggedError {
        LoggedError { message: Some(quoted(line)), ..LoggedError::default() }
    }

    fn add(&mut self, frame: &Frame<'_>) {
        match *frame {
            Frame::Inner(function) if self.frames.len() < OUTER_FRAMES_MAX => self.frames.push(quoted(function)),
            Frame::Inner(function) => self.innermost = Some(quoted(function)),
            Frame::Outer(function) => {
                self.frames.insert(0, quoted(function));
                let inner = self.frames.drain(self.frames.len().min(OUTER_FRAMES_MAX)..).next();
                self.innermost = self.innermost.take().or(inner);
            }
        }
    }

    /// A message such as `could not restore a job` is damage, even if its exception is a lost connection.
    pub(crate) fn is_outage(&self) -> bool {
        self.message.as_ref().or(self.exception.as_ref()).is_some_and(|text| is_outage(text))
    }

    /// Whether its cause is an outage. A handler can report a lost connection, and then crash with an exception of its own.
    pub(crate) fn ends_with_outage(&self) -> bool {
        self.exception.as_ref().or(self.message.as_ref()).is_some_and(|text| is_outage(text))
    }

    /// Whether it is what a program says of a child that was killed.
    pub(crate) fn tells_of_a_kill(&self) -> bool {
        self.message.iter().chain(&self.exception).any(|text| tells_of_a_kill(text))
    }

    /// Whether it only says that a server is starting, recovering or shutting down.
    pub(crate) fn tells_of_a_phase(&self) -> bool {
        self.exception.is_none() && self.message.as_deref().is_some_and(tells_of_a_phase)
    }

    pub(crate) fn has_traceback(&self) -> bool {
        self.severity == Severity::Uncaught || self.source.is_some() || !self.frames.is_empty()
    }

    /// Only its source tells one `AssertionError` from another.
    fn telling_source(&self) -> Option<&str> {
        let is_bare = self.exception.as_ref().is_some_and(|name| !name.contains(':'));
        self.source.as_deref().filter(|source| is_bare && !source.is_empty())
    }

    /// Returns what its repetitions have in common. One lost connection has many wordings, so its frames stand for it.
    pub(crate) fn key(&self) -> u64 {
        let texts =
            self.message.iter().chain(&self.exception).filter(|text| self.frames.is_empty() || !is_outage(text));
        content_hash(&(Vec::from_iter(texts.map(|text| key_words(text))), &self.frames, self.telling_source()))
    }

    /// For example `"KeyError: 7" in serve > apply`.
    pub(crate) fn describe(&self) -> String {
        let texts = Vec::from_iter(self.message.iter().chain(&self.exception).map(|text| format!("\"{text}\"")));
        let mut text =
            if texts.is_empty() { format!("\"{}\"", quoted(self.line.trim())) } else { texts.join(" with ") };
        text.extend(self.telling_source().map(|source| format!(" at `{source}`")));
        if !self.frames.is_empty() {
            text += &format!(" in {}", self.frames.join(" > "));
        }
        text + &self.innermost.as_ref().map(|function| format!(" > … > {function}")).unwrap_or_default()
    }
}

/// Returns the first words of a message without its data: numbers, ids, quoted names, and the text in braces.
fn key_words(text: &str) -> String {
    // A logger can put the whole message into double quotes.
    let parts = text.split('"').enumerate().filter(|(at, part)| at % 2 == 0 || part.contains(' '));
    let (mut bare, mut is_quoted, mut depth) = (String::new(), false, 0_usize);
    for letter in parts.flat_map(|(_, part)| part.chars()) {
        match letter {
            '{' if !bare.is_empty() => depth += 1,
            '}' => depth = depth.saturating_sub(1),
            _ if depth > 0 => {}
            // An apostrophe follows a letter.
            '\'' if is_quoted || !bare.ends_with(char::is_alphanumeric) || bare.ends_with(" b") => {
                is_quoted = !is_quoted
            }
            _ if is_quoted => {}
            _ => bare.push(letter),
        }
    }
    Vec::from_iter(campaign::line_template(&bare).split(' ').take(KEY_WORDS_MAX)).join(" ")
}

#[cfg(test)]
mod tests;
