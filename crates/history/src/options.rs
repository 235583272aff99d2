//! The model of a history, and the other options of a judgement.

use std::fmt;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};
use oracle::isolation::Level;
use serde_json::Value;

use crate::event::{Dialect, Error, Event, Kind, is_word};
use crate::read::{Events, whole_value};

#[derive(Args, Clone, Debug, Default)]
pub(crate) struct Options {
    /// The object that the clients used [default: the one that fits the operations]
    #[arg(long, value_enum, value_name = "MODEL", ignore_case = true)]
    pub(crate) model: Option<Model>,
    /// The isolation that transactions must have [default: strict-serializable]
    #[arg(long, value_name = "LEVEL", value_parser = level(), ignore_case = true)]
    pub(crate) level: Option<Level>,
    /// The value of each object before the first operation, in EDN or JSON; for a bank, the total [default: empty]
    #[arg(long, value_name = "VALUE", value_parser = whole_value, allow_negative_numbers = true)]
    pub(crate) initial: Option<Value>,
    /// Let a read of nil match any value of a register, as Knossos does
    #[arg(long)]
    pub(crate) nil_is_unknown: bool,
    /// Draw a violation as a page, and open it
    #[arg(long)]
    pub(crate) view: bool,
}

/// An object with a ready-made model.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Model {
    /// read, write, cas
    #[value(alias = "cas-register")]
    Register,
    /// txn: several reads and writes at one moment
    MultiRegister,
    /// get, put, append, delete, cas, each with a key
    #[value(alias = "kv")]
    Map,
    /// read, add, add_and_read
    Counter,
    /// read, has, add, remove
    Set,
    /// push, pop
    Queue,
    /// acquire, release by the owner
    Lock,
    /// acquire, release by anyone
    Mutex,
    /// txn: reads of lists, and appends of unique values
    ListAppend,
    /// txn: reads of registers, and writes of unique values
    RwRegister,
    /// read, transfer
    Bank,
}

fn level() -> impl TypedValueParser<Value = Level> {
    const NAMES: [&str; 4] = ["read-committed", "snapshot-isolation", "serializable", "strict-serializable"];
    PossibleValuesParser::new(NAMES).try_map(|name| {
        let level = Level::ALL.iter().find(|level| level.to_string().eq_ignore_ascii_case(&name.replace('-', " ")));
        level.copied().ok_or("expected a level")
    })
}

impl Model {
    /// Returns the model of the first event that fits only one. With keys, each value has the form `[KEY VALUE]`.
    pub(crate) fn of(events: Events<'_>, has_keys: bool) -> Result<Model, Error> {
        // The best fit for the events that several models have.
        let (mut likely, mut has_additions) = (Model::Register, false);
        for event in events {
            let event = event?;
            let is_result = event.kind == Kind::Ok && matches!(event.operation.as_str(), "read" | "");
            match event.operation.as_str() {
                "write" => return Ok(Model::Register),
                "get" | "put" | "append" | "delete" => return Ok(Model::Map),
                "add_and_read" => return Ok(Model::Counter),
                "has" | "remove" => return Ok(Model::Set),
                "push" | "pop" | "enqueue" | "dequeue" => return Ok(Model::Queue),
                "acquire" | "release" if event.dialect == Dialect::Jepsen => return Ok(Model::Mutex),
                "acquire" | "release" => return Ok(Model::Lock),
                "transfer" => return Ok(Model::Bank),
                "add" if !has_additions => (likely, has_additions) = (Model::Set, true),
                "txn" | ""
                    if event.value().as_array().is_some_and(|parts| parts.last().is_some_and(Value::is_array)) =>
                {
                    match Model::of_transaction(&event) {
                        Some(model) => return Ok(model),
                        None => likely = Model::ListAppend,
                    }
                }
                _ if is_result && has_additions => match without_key(event.value(), has_keys) {
                    Value::Null => {}
                    Value::Number(_) => return Ok(Model::Counter),
                    _ => return Ok(Model::Set),
                },
                "read" if is_result && event.value().is_object() => likely = Model::Bank,
                _ => {}
            }
        }
        Ok(likely)
    }

    fn of_transaction(event: &Event) -> Option<Model> {
        let parts = event.value().as_array()?;
        // With independent keys, the accesses follow the key.
        let accesses = if parts[0].is_array() { parts } else { parts.last()?.as_array()? };
        let models = [
            ("append", Model::ListAppend),
            ("w", Model::RwRegister),
            ("write", Model::MultiRegister),
            ("read", Model::MultiRegister),
        ];
        let mut names = accesses.iter().filter_map(|access| access[0].as_str());
        names.find_map(|name| models.iter().find(|(known, _)| is_word(name, known))).map(|(_, model)| *model)
    }
}

fn without_key(value: &Value, has_keys: bool) -> &Value {
    match value.as_array().map(Vec::as_slice) {
        Some([_, value]) if has_keys => value,
        _ => value,
    }
}

impl fmt::Display for Model {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.to_possible_value().expect("no model is hidden").get_name())
    }
}
