//! The fields of a record, with Jepsen's names or ours.

use std::fmt;

use serde_json::Value;

use crate::event::{Client, Dialect, Event, Kind, Place, is_word, name, quoted};

/// The format number of our histories.
const FORMAT: u64 = 1;

/// The most bytes of an event.
pub(super) const SIZE_MAX: usize = 64 << 20;

/// The most levels of brackets in an event, with its own. It is the limit of `serde_json`.
pub(super) const NESTING_MAX: usize = 127;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Record {
    /// Its place is still missing.
    Event(Event),
    /// The optional first line of our format.
    Heading,
    /// It concerns no client.
    Other,
}

/// The reason why a record has no fields.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Syntax {
    Cut,
    Large,
    Deep,
    Other(String),
}

#[derive(Clone, Copy)]
pub(super) enum Field {
    Process,
    Client,
    Type,
    Function,
    Operation,
    Key,
    Value,
    Error,
    Format,
}

/// The known fields of a record.
#[derive(Default)]
pub(super) struct Fields([Option<Value>; 9]);

impl Field {
    pub(super) fn named(name: &str) -> Option<Field> {
        const NAMES: [(&str, Field); 9] = [
            ("process", Field::Process),
            ("client", Field::Client),
            ("type", Field::Type),
            ("f", Field::Function),
            ("operation", Field::Operation),
            ("key", Field::Key),
            ("value", Field::Value),
            ("error", Field::Error),
            ("format", Field::Format),
        ];
        NAMES.into_iter().find(|(known, _)| is_word(name, known)).map(|(_, field)| field)
    }
}

impl Fields {
    /// A second value would be a guess: two cut lines can look like one.
    pub(super) fn set(&mut self, field: Field, value: Value) -> Result<(), Syntax> {
        match self.0[field as usize].replace(value) {
            Some(first) => {
                Err(Syntax::Other(format!("expected each field once, received a second value after {}", quoted(first))))
            }
            None => Ok(()),
        }
    }

    pub(super) fn into_record(mut self) -> Result<Record, String> {
        let value = self.0[Field::Value as usize].take();
        let mut take = |field: Field| self.0[field as usize].take().filter(|value| !value.is_null());
        let (dialect, client) = match (take(Field::Process), take(Field::Client), take(Field::Format)) {
            (Some(process), ..) => (Dialect::Jepsen, process),
            (None, Some(client), _) => (Dialect::Ours, client),
            (None, None, Some(format)) => return heading(&format),
            // The examples of Elle have one client without a name.
            (None, None, None) => (Dialect::Jepsen, 0.into()),
        };
        let client = client.as_u64().map(Client::Number).or_else(|| Client::named(&name(&client)));
        let Some(client) = client else { return Ok(Record::Other) };
        let kind = take(Field::Type).ok_or("expected a field `type`")?;
        Ok(Record::Event(Event {
            place: Place::default(),
            dialect,
            client,
            kind: Kind::named(&into_name(kind))?,
            operation: operation(
                take(Field::Function).or_else(|| take(Field::Operation)).map(into_name).unwrap_or_default(),
            ),
            key: take(Field::Key).map(into_name),
            // In Clojure, a missing value is nil.
            value: value.or((dialect == Dialect::Jepsen).then_some(Value::Null)),
            has_error: take(Field::Error).is_some(),
        }))
    }
}

/// Returns the name of an operation in its usual spelling.
pub(super) fn operation(mut name: String) -> String {
    name.make_ascii_lowercase();
    if name.starts_with(':') { name.split_off(1) } else { name }
}

fn into_name(value: Value) -> String {
    if let Value::String(text) = value { text } else { value.to_string() }
}

fn heading(format: &Value) -> Result<Record, String> {
    match format.as_u64() {
        Some(..=FORMAT) => Ok(Record::Heading),
        Some(format) => Err(format!("format {format} is too new: expected at most {FORMAT}")),
        None => Err(format!("expected the format {FORMAT}, received {}", quoted(format))),
    }
}

impl fmt::Display for Syntax {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Syntax::Cut => f.write_str("the event is cut short"),
            Syntax::Large => write!(f, "expected an event of at most {} MiB", SIZE_MAX >> 20),
            Syntax::Deep => write!(f, "expected at most {NESTING_MAX} levels of brackets"),
            Syntax::Other(cause) => f.write_str(cause),
        }
    }
}
