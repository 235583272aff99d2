//! A line of a JSON log, in the formats of the usual loggers.

use serde_json::Value;

use super::level::{LogLevel, level, message_of, named};
use super::traceback::PYTHON_START;

/// The usual fields with a level. They come before a search of the line, which would also find `"alert":{"level":"fatal"}`.
const LEVELS: [&str; 4] = ["/level", "/levelname", "/severity", "/error_severity"];

/// The fields that hold a traceback, as text or as values.
const TRACEBACKS: [&str; 12] = [
    "/exc_info",
    "/exception",
    "/stack",
    "/err/stack",
    "/error/stack",
    "/reason/stack",
    "/stacktrace",
    "/stack_trace",
    "/error.stack_trace",
    "/error/stack_trace",
    "/traceback",
    "/throwable",
];

pub(super) struct StructuredLogRecord {
    pub(super) level: Option<LogLevel>,
    pub(super) message: Option<String>,
    /// In the form that its language prints.
    pub(super) traceback: Option<String>,
}

impl StructuredLogRecord {
    pub(super) fn of(line: &str) -> Option<StructuredLogRecord> {
        let fields: Value = line.starts_with('{').then(|| serde_json::from_str(line).ok())??;
        let own_level = LEVELS.iter().find_map(|field| level_of(fields.pointer(field)?));
        // logback has the message before its arguments in `message`.
        let formatted = ["/formattedMessage", "/fields/message"].iter().find_map(|it| fields.pointer(it)?.as_str());
        Some(StructuredLogRecord {
            level: own_level.or_else(|| Some(level(line)?.0)),
            message: formatted.map(str::to_owned).or_else(|| message_of(&fields)),
            traceback: TRACEBACKS.iter().find_map(|field| traceback(fields.pointer(field)?)),
        })
    }
}

fn level_of(value: &Value) -> Option<LogLevel> {
    // pino and Bunyan write numbers, and a program can add levels between theirs.
    match value.as_u64() {
        Some(60..70) => Some(LogLevel::Fatal),
        Some(50..60) => Some(LogLevel::Error),
        Some(40..50) => Some(LogLevel::Warning),
        Some(_) => Some(LogLevel::Routine),
        None => named(value.as_str()?),
    }
}

fn traceback(value: &Value) -> Option<String> {
    match value {
        Value::String(text) if !text.is_empty() => Some(text.clone()),
        // structlog begins with the last exception of a chain.
        Value::Array(chain) => of_structlog(chain.first()?),
        _ => of_logback(value),
    }
}

fn of_structlog(exception: &Value) -> Option<String> {
    let mut lines = vec![PYTHON_START.to_owned()];
    for frame in exception["frames"].as_array()? {
        lines.push(format!("  File \"{}\", in {}", frame["filename"].as_str()?, frame["name"].as_str()?));
    }
    lines.push(exception_line(&exception["exc_type"], &exception["exc_value"])?);
    Some(lines.join("\n"))
}

fn of_logback(throwable: &Value) -> Option<String> {
    let mut lines = vec![exception_line(&throwable["className"], &throwable["message"])?];
    for frame in throwable["stepArray"].as_array()? {
        lines.push(format!("\tat {}.{}()", frame["className"].as_str()?, frame["methodName"].as_str()?));
    }
    Some(lines.join("\n"))
}

fn exception_line(class: &Value, message: &Value) -> Option<String> {
    let (class, message) = (class.as_str()?, message.as_str().filter(|text| !text.is_empty()));
    Some(message.map_or(class.to_owned(), |message| format!("{class}: {message}")))
}
