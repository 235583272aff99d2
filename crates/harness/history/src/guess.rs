//! What a history tells about itself: its model, and whether its values have keys.

use serde_json::Value;

use crate::calls::key_of;
use crate::error::Error;
use crate::event::{Dialect, Event, Kind, is_word};
use crate::options::Model;
use crate::read::Events;

/// Whether the values of a Jepsen test have the form `[KEY VALUE]`, as with `jepsen.independent`.
///
/// `write [1 2]` may also write a pair. So the operations without an argument decide, if there are any: `read [1 nil]`, or only `read nil`.
pub(crate) fn has_keys(events: Events<'_>) -> bool {
    let mut has_keys = true;
    for event in events.map_while(Result::ok).filter(|it| it.kind == Kind::Invoke && it.dialect == Dialect::Jepsen) {
        if !accesses(&event).is_empty() {
            return key_of(&event).is_some_and(|key| !key.is_array());
        }
        if !["write", "cas", "put", "append", "add", "push", "enqueue"].contains(&event.operation.as_str()) {
            has_keys = key_of(&event).is_some();
            if has_keys {
                break;
            }
        }
    }
    has_keys
}

/// Returns the model of the first event that fits only one, or else the best fit.
pub(crate) fn model(events: Events<'_>, has_keys: bool) -> Result<Model, Error> {
    let (mut likely, mut first_addition, mut has_swaps) = (Model::Register, None, false);
    for event in events {
        let event = event?;
        if let accesses @ [_, ..] = accesses(&event) {
            match accesses.iter().find_map(model_of_access) {
                Some(model) => return Ok(model),
                None => likely = Model::ListAppend,
            }
            continue;
        }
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
            "cas" => (likely, has_swaps) = (Model::Register, true),
            // A test of a set adds each element once.
            "add" if event.kind == Kind::Invoke => match &first_addition {
                None => (likely, first_addition) = (Model::Set, event.value),
                first if *first == event.value && event.value().is_number() => likely = Model::Counter,
                _ => {}
            },
            _ if is_result && first_addition.is_some() => match without_key(event.value(), has_keys) {
                Value::Null => {}
                Value::Number(_) => return Ok(Model::Counter),
                _ => return Ok(Model::Set),
            },
            "read" if is_result && !has_swaps && event.value().is_object() => likely = Model::Bank,
            _ => {}
        }
    }
    Ok(likely)
}

/// Returns the accesses of a transaction, which may follow a key. Some tests call it `read` or `write`, so its name does not tell.
fn accesses(event: &Event) -> &[Value] {
    let is_access = |access: &Value| {
        access[0].as_str().is_some_and(|name| ["r", "w", "append", "read", "write"].iter().any(|it| is_word(name, it)))
    };
    let mut lists = [event.value(), without_key(event.value(), true)].into_iter().filter_map(Value::as_array);
    lists.find(|list| list.iter().all(is_access)).map_or(&[], Vec::as_slice)
}

fn model_of_access(access: &Value) -> Option<Model> {
    let is = |word| access[0].as_str().is_some_and(|name| is_word(name, word));
    match &access[2] {
        _ if is("append") => Some(Model::ListAppend),
        _ if is("read") || is("write") => Some(Model::MultiRegister),
        Value::Null | Value::Array(_) if is("r") => None,
        _ => Some(Model::RwRegister),
    }
}

fn without_key(value: &Value, has_keys: bool) -> &Value {
    match value.as_array().map(Vec::as_slice) {
        Some([_, value]) if has_keys => value,
        _ => value,
    }
}
