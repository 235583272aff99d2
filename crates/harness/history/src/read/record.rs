//! The fields of a record, with Jepsen's names or ours.

use serde_json::Value;

use crate::error::{Cause, Syntax};
use crate::event::{Client, Dialect, Event, Kind, is_word, name};
use crate::place::Place;
use crate::quote::quoted;

/// The format number of our histories.
const FORMAT: u64 = 1;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Record {
    /// Its place is still missing.
    Event(Event),
    /// The optional first line of our format.
    Heading,
    /// It concerns no client.
    Other,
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
            Some(first) => Err(Syntax::RepeatedField(quoted(first))),
            None => Ok(()),
        }
    }

    pub(super) fn into_record(mut self) -> Result<Record, Cause> {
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
        let kind = take(Field::Type).ok_or(Cause::Missing("a field `type`"))?;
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

fn heading(format: &Value) -> Result<Record, Cause> {
    match format.as_u64() {
        Some(..=FORMAT) => Ok(Record::Heading),
        Some(format) => Err(Cause::TooNew { format, newest: FORMAT }),
        None => Err(Cause::unexpected(format!("the format {FORMAT}"), format)),
    }
}
