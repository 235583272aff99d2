//! An event as a line: `3 :invoke :cas [3 0]`, perhaps with an error after it. `history.txt` has such lines, and a log has them as messages.

use serde_json::Value;

use super::edn;
use super::record::{self, Record};
use crate::error::{Cause, Syntax};
use crate::event::{Client, Dialect, Event, Kind};
use crate::place::Place;

/// The loggers of events, in old and in current versions of Jepsen.
const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];

/// Returns the message in a line of a logger of events. It follows `jepsen.util - `, `jepsen.util: ` or `jepsen.util `.
pub(super) fn logged(line: &str) -> Option<&str> {
    let lower = line.to_ascii_lowercase();
    let end = LOGGERS.iter().filter_map(|logger| Some(lower.find(logger)? + logger.len())).min()?;
    let message = line[end..].strip_prefix(':').unwrap_or(&line[end..]).trim_start();
    Some(message.trim_start_matches('-'))
}

/// Parses a line of `history.txt`. Its other lines are titles and the rest of errors, so one that resembles an event is damaged.
pub(super) fn parse_bare(line: &str) -> Result<Record, Cause> {
    let mut words = line.split_whitespace();
    let is_numbered = words.next().is_some_and(|word| word.parse::<u64>().is_ok()) && words.count() >= 3;
    match parse(line)? {
        Record::Other if is_numbered || line.starts_with("{:") && line.contains(":type") => {
            Err(Cause::unexpected("CLIENT :TYPE :OPERATION VALUE", line))
        }
        record => Ok(record),
    }
}

pub(super) fn parse(mut rest: &str) -> Result<Record, Cause> {
    let mut word = || {
        let (word, after) = rest.trim_start().split_once(char::is_whitespace).unwrap_or((rest.trim(), ""));
        rest = after;
        word
    };
    let (client, kind, operation) = (Client::named(word()), word(), word());
    let cut = |expected| Err(Cause::CutLine(expected));
    let (client, kind) = match (client, Kind::named(kind)) {
        (Some(Client::Number(_)), _) if kind.is_empty() => return cut("a type"),
        (Some(Client::Number(_)), Err(error)) if kind.starts_with(':') => return Err(error),
        (Some(client @ Client::Number(_)), Ok(parsed)) => (client, parsed),
        (Some(client), Ok(parsed)) if kind.starts_with(':') => (client, parsed),
        _ => return Ok(Record::Other),
    };
    if operation.is_empty() {
        return cut("an operation");
    }
    // The value of a failure means nothing. Old versions put any error in its place.
    let value = match (kind, edn::value(rest)) {
        (Kind::Fail | Kind::Info, _) => Value::Null,
        // A cut `nil` would be a symbol.
        (_, Ok((Value::String(symbol), _))) if rest.trim_start().starts_with(char::is_alphabetic) => {
            return Err(Cause::unexpected("a value", symbol));
        }
        (_, Ok((value, _))) => value,
        (_, Err(Syntax::Cut)) => return cut("a whole value"),
        (_, Err(syntax)) => return Err(syntax.into()),
    };
    Ok(Record::Event(Event {
        place: Place::default(),
        dialect: Dialect::Jepsen,
        client,
        kind,
        operation: record::operation(operation.to_owned()),
        key: None,
        value: Some(value),
        has_error: false,
    }))
}
