//! The name and the schema of each kind of value.

use std::time::Duration;

use clients::Url;
use regex_lite::Regex;
use serde_json::json;

use crate::compose::extension::Lenient;
use crate::keys::faults::{PlanStyles, WeightKeys};
use crate::keys::image::StopSignal;
use crate::keys::limits::{ByteSize, QuotableInteger, User};
use crate::keys::machine::MachineKeys;
use crate::keys::server::{ReadyKeys, ReadyValue};
use crate::keys::shape::{HasSchema, ValueSchema};
use crate::keys::suite::{SuiteKeys, SuiteValue};
use crate::keys::values::{
    BoundedInteger, CommandLine, CommandWords, Date, Keyword, KeywordEnum, LabelMap, Map, NAME_BYTES_MAX, ValueOrRange,
};
use crate::model::template::Template;

/// The manual refers to another page for a longer list of words.
const WORDS_MAX: usize = 16;

impl HasSchema for Url {
    fn shape() -> ValueSchema {
        ValueSchema::new("URL", json!({"type": "string"}))
    }
}

impl<K: HasSchema> HasSchema for Lenient<K> {
    fn shape() -> ValueSchema {
        K::shape()
    }
}

impl<K: HasSchema> HasSchema for Option<K> {
    fn shape() -> ValueSchema {
        K::shape()
    }
}

impl<K: HasSchema> HasSchema for Vec<K> {
    fn shape() -> ValueSchema {
        let ValueSchema { name, schema, keys, .. } = K::shape();
        let suffix = if keys.is_empty() { "" } else { "[]" };
        ValueSchema { name: format!("list: {name}"), schema: json!({"type": "array", "items": schema}), suffix, keys }
    }
}

impl<K: HasSchema> HasSchema for Map<K> {
    fn shape() -> ValueSchema {
        let inner = K::shape();
        ValueSchema {
            schema: json!({"type": "object", "additionalProperties": inner.schema}),
            suffix: ".NAME",
            ..inner
        }
    }
}

impl<K: HasSchema> HasSchema for LabelMap<K> {
    fn shape() -> ValueSchema {
        let mut shape = Map::<K>::shape();
        shape.schema["propertyNames"] = json!({"pattern": format!("^[A-Za-z0-9_-]{{1,{NAME_BYTES_MAX}}}$")});
        shape
    }
}

impl<K: HasSchema> HasSchema for ValueOrRange<K> {
    fn shape() -> ValueSchema {
        let ValueSchema { name, schema, .. } = K::shape();
        let ends = json!({"type": "array", "items": schema, "minItems": 2, "maxItems": 2});
        ValueSchema::new(format!("range: {name}"), json!({"anyOf": [schema, ends]}))
    }
}

impl<T, const MIN: i64, const MAX: i64> HasSchema for BoundedInteger<T, MIN, MAX> {
    fn shape() -> ValueSchema {
        // Many editors would round a higher bound.
        match u32::try_from(MAX) {
            Ok(u32::MAX) | Err(_) => ValueSchema::new("integer", json!({"type": "integer", "minimum": MIN})),
            Ok(_) => {
                ValueSchema::new(format!("{MIN} to {MAX}"), json!({"type": "integer", "minimum": MIN, "maximum": MAX}))
            }
        }
    }
}

impl<T: KeywordEnum> HasSchema for Keyword<T> {
    fn shape() -> ValueSchema {
        let words = Vec::from_iter(T::words().into_iter().map(|(word, _)| word));
        let name = if words.len() > WORDS_MAX { "word".into() } else { format!("`{}`", words.join("`, `")) };
        ValueSchema::new(name, json!({"enum": words}))
    }
}

impl HasSchema for ReadyValue {
    fn shape() -> ValueSchema {
        let ValueSchema { mut schema, keys, .. } = ReadyKeys::shape();
        (schema["minProperties"], schema["maxProperties"]) = (1.into(), 1.into());
        ValueSchema { keys, ..ValueSchema::new("pattern", json!({"anyOf": [Regex::shape().schema, schema]})) }
    }
}

impl HasSchema for SuiteValue {
    fn shape() -> ValueSchema {
        let ValueSchema { schema, keys, .. } = <(SuiteKeys, MachineKeys)>::shape();
        ValueSchema {
            keys,
            ..ValueSchema::new("command, or table", json!({"anyOf": [CommandWords::shape().schema, schema]}))
        }
    }
}

impl HasSchema for PlanStyles {
    fn shape() -> ValueSchema {
        let ValueSchema { schema, keys, .. } = WeightKeys::shape();
        ValueSchema {
            keys,
            ..ValueSchema::new("table, or `classic`", json!({"anyOf": [{"const": "classic"}, schema]}))
        }
    }
}

macro_rules! described {
    ($($kind:ty: $name:literal $schema:tt,)+) => {$(
        impl HasSchema for $kind {
            fn shape() -> ValueSchema {
                ValueSchema::new($name, json!($schema))
            }
        }
    )+};
}

described! {
    bool: "boolean" {"type": "boolean"},
    String: "text" {"type": "string"},
    Duration: "time" {"type": "string"},
    Date: "date" {"type": "string"},
    Regex: "pattern" {"type": "string"},
    Template: "text with placeholders" {"type": ["string", "number", "boolean"]},
    CommandWords: "command" {"type": "array", "minItems": 1, "items": Template::shape().schema},
    CommandLine: "command" (CommandWords::shape().schema),
    User: "text or integer" {"type": ["string", "integer"]},
    StopSignal: "text or integer" {"type": ["string", "integer"]},
    QuotableInteger: "integer" {"type": ["string", "integer"]},
    ByteSize: "size" {"type": ["string", "integer"]},
}
