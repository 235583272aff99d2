//! The level of a log line, in the formats of the usual loggers.

use serde_json::Value;

/// A logger writes the level before the message, after its time and its name.
const SEARCHED_BYTES_MAX: usize = 160;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum LogLevel {
    Routine,
    Warning,
    Error,
    Fatal,
}

const NAMES: [(LogLevel, &[&str]); 4] = [
    (LogLevel::Fatal, &["fatal", "critical", "crit", "panic", "emerg", "emergency", "alert", "ftl", "fata", "pani"]),
    (LogLevel::Error, &["error", "err", "erro", "severe"]),
    (LogLevel::Warning, &["warn", "warning", "wrn"]),
    (
        LogLevel::Routine,
        &["info", "inf", "debug", "dbg", "trace", "notice", "note", "log", "detail", "hint", "statement", "context"],
    ),
];

/// The keys for the level in a line of JSON. The last one is that of MongoDB.
const JSON_KEYS: [&str; 7] =
    ["\"level\"", "\"@level\"", "\"severity\"", "\"levelname\"", "\"lvl\"", "\"log.level\"", "\"s\""];

/// Returns the level of a line, and the position at which its own words begin. The first level counts: `INFO a CRITICAL section` is none.
pub(super) fn level(line: &str) -> Option<(LogLevel, usize)> {
    if line.starts_with('{') {
        return Some((of_json(line)?, 0));
    }
    let start = &line[..line.floor_char_boundary(SEARCHED_BYTES_MAX)];
    of_letter(start).or_else(|| of_words(start))
}

/// Returns a line of JSON as its level, its message and its error. Its other fields differ from line to line.
pub(super) fn json_message(line: &str) -> Option<String> {
    message_of(&serde_json::from_str(line).ok()?)
}

pub(super) fn message_of(fields: &Value) -> Option<String> {
    let text = |keys: &[&str]| keys.iter().find_map(|key| fields.pointer(key)?.as_str());
    let message = text(&["/msg", "/message", "/@message", "/event", "/record/message"])?;
    Some(text(&["/error", "/err", "/err/message"]).map_or(message.to_owned(), |error| format!("{message}: {error}")))
}

pub(super) fn named(word: &str) -> Option<LogLevel> {
    NAMES.iter().find(|(_, names)| names.iter().any(|name| word.eq_ignore_ascii_case(name))).map(|(level, _)| *level)
}

fn of_json(line: &str) -> Option<LogLevel> {
    let value = JSON_KEYS.iter().find_map(|key| line.split_once(key)?.1.trim_start().strip_prefix(':'))?.trim_start();
    // loguru writes an object.
    let value = if value.starts_with('{') { value.split_once("\"name\":")?.1 } else { value };
    // pino and Bunyan write numbers.
    match value.trim_start_matches([' ', '"']).split(|it: char| !it.is_ascii_alphanumeric()).next()? {
        "60" | "F" => Some(LogLevel::Fatal),
        "50" | "E" => Some(LogLevel::Error),
        name => named(name).or(Some(LogLevel::Routine)),
    }
}

/// glog writes `F1114 22:13:20.1`, and capnslog `22:13:20.1 C | `.
fn of_letter(line: &str) -> Option<(LogLevel, usize)> {
    let (letter, at) = match line.as_bytes() {
        [letter, rest @ ..]
            if rest.get(..4).is_some_and(|day| day.iter().all(u8::is_ascii_digit)) && rest.get(4) == Some(&b' ') =>
        {
            (*letter, 0)
        }
        bytes => {
            bytes.windows(5).position(|it| matches!(it, [b' ', _, b' ', b'|', b' '])).map(|at| (bytes[at + 1], at))?
        }
    };
    match letter {
        b'F' | b'C' => Some((LogLevel::Fatal, at)),
        b'E' => Some((LogLevel::Error, at)),
        b'W' => Some((LogLevel::Warning, at)),
        b'N' | b'I' | b'D' => Some((LogLevel::Routine, at)),
        _ => None,
    }
}

fn of_words(line: &str) -> Option<(LogLevel, usize)> {
    let mut end = 0;
    line.split_inclusive(|it: char| !it.is_ascii_alphanumeric()).find_map(|piece| {
        let (at, word) = (end, piece.trim_end_matches(|it: char| !it.is_ascii_alphanumeric()));
        end += piece.len();
        let level = named(word)?;
        is_level(&line[..at], word, &line[at + word.len()..]).then_some((level, at))
    })
}

/// Whether the name of a level is one here, and no word of the message or part of a path.
fn is_level(before: &str, word: &str, after: &str) -> bool {
    if ["level=", "level=\"", "lvl=", "severity="].iter().any(|key| before.ends_with(key)) {
        return true;
    }
    let (first, last) = (before.chars().next_back().unwrap_or(' '), after.chars().next().unwrap_or(' '));
    match (first, last) {
        ('/' | '_' | '-' | '.' | '=' | '"' | '\'', _) | (_, '_' | '=' | '-' | '.') => false,
        ('[' | '<' | ':', ']' | '>') | ('\t', '\t') | (' ' | '\t', ':') => true,
        ('[', ' ') if after.trim_start().starts_with(']') => true,
        // TLS has alerts too.
        (' ', ' ') if word == "ALERT" => false,
        _ if word.bytes().all(|letter| letter.is_ascii_uppercase()) => true,
        // `Fatal error:` and `Fatal Python error:`
        _ => {
            word.eq_ignore_ascii_case("fatal")
                && after.split(':').next().is_some_and(|it| it.len() <= 14 && it.ends_with(" error"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_loggers_are_understood() {
        for line in [
            "CRITICAL:root:the queue is gone",
            "FATA[0001] gone",
            "2023-11-14 22:13:20 [critical ] queue gone",
            r#"{"@level":"fatal","@message":"gone"}"#,
            r#"{"level" : "fatal"}"#,
            r#"{"record": {"level": {"icon": "x", "name": "CRITICAL", "no": 50}}}"#,
            "[2023-11-14 22:13:36,429: CRITICAL/MainProcess] Could not restore message",
            "2023-11-14 22:13:20.151 UTC [7] PANIC:  could not locate a valid checkpoint record",
            "22:13:20.151 [main] FATAL org.example.Store - no log",
            "2023/11/14 22:13:20 [emerg] 1#1: bind() failed",
            "[Tue Nov 14 22:13:20.1 2023] [core:crit] [pid 1] no listener",
            r#"{"msg":"an ERROR","level":"fatal"}"#,
            r#"{"level":60,"msg":"gone"}"#,
            r#"{"t":{},"s":"F",  "c":"STORAGE"}"#,
            r#"time="2023-11-14" level=fatal msg="gone""#,
            "2023-11-14T22:13:20.151Z\tfatal\tmain.go:7\tgone",
            "F1114 22:13:20.151 1 main.go:7] gone",
            "2023-11-14 22:13:20.151 C | etcdmain: gone",
            "[1] 2023/11/14 22:13:20.151 [FTL] gone",
            "Fatal Python error: Segmentation fault",
            "fatal error: concurrent map writes",
        ] {
            assert_eq!(level(line).map(|(level, _)| level), Some(LogLevel::Fatal), "{line}");
        }
    }

    #[test]
    fn words_of_a_message_are_no_level() {
        for line in [
            "INFO entered the CRITICAL section",
            r#"{"level":"info","msg":"FATAL: no"}"#,
            "2023-11-14 22:13:20.151 UTC [7] STATEMENT:  insert into alerts values ('FATAL')",
            "GET /alerts/CRITICAL?level_FATAL=1 200",
            "a non-fatal: error, and no panic at all",
            "the critical path is fine",
            "ä",
        ] {
            assert_ne!(level(line).map(|(level, _)| level), Some(LogLevel::Fatal), "{line}");
        }
    }
}
