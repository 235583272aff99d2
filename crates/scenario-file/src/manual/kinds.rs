//! The name and the schema of each kind of value.

use std::time::Duration;

use clients::internal::Url;
use regex_lite::Regex;
use serde_json::json;

use crate::compose::extension::Lenient;
use crate::keys::faults::{Styles, WeightKeys};
use crate::keys::limits::{Amount, Size, User};
use crate::keys::machine::MachineKeys;
use crate::keys::server::{Sign, SignKeys};
use crate::keys::shape::{Described, Shape};
use crate::keys::suite::{SuiteKeys, SuiteValue};
use crate::keys::values::{Between, Date, Exec, Line, Map, NAME_BYTES_MAX, Named, OneOf, Within, Words};
use crate::model::template::Template;

/// The manual refers to another page for a longer list of words.
const WORDS_MAX: usize = 12;

impl Described for Url {
    fn shape() -> Shape {
        Shape::new("URL", json!({"type": "string"}))
    }
}

impl<K: Described> Described for Lenient<K> {
    fn shape() -> Shape {
        K::shape()
    }
}

impl<K: Described> Described for Option<K> {
    fn shape() -> Shape {
        K::shape()
    }
}

impl<K: Described> Described for Vec<K> {
    fn shape() -> Shape {
        let Shape { name, schema, keys, .. } = K::shape();
        let suffix = if keys.is_empty() { "" } else { "[]" };
        Shape { name: format!("list: {name}"), schema: json!({"type": "array", "items": schema}), suffix, keys }
    }
}

impl<K: Described> Described for Map<K> {
    fn shape() -> Shape {
        let inner = K::shape();
        Shape { schema: json!({"type": "object", "additionalProperties": inner.schema}), suffix: ".NAME", ..inner }
    }
}

impl<K: Described> Described for Named<K> {
    fn shape() -> Shape {
        let mut shape = Map::<K>::shape();
        shape.schema["propertyNames"] = json!({"pattern": format!("^[A-Za-z0-9_-]{{1,{NAME_BYTES_MAX}}}$")});
        shape
    }
}

impl<K: Described> Described for Between<K> {
    fn shape() -> Shape {
        let Shape { name, schema, .. } = K::shape();
        let ends = json!({"type": "array", "items": schema, "minItems": 2, "maxItems": 2});
        Shape::new(format!("range: {name}"), json!({"anyOf": [schema, ends]}))
    }
}

impl<T, const MIN: i64, const MAX: i64> Described for Within<T, MIN, MAX> {
    fn shape() -> Shape {
        // Many editors would round a higher bound.
        match u32::try_from(MAX) {
            Ok(u32::MAX) | Err(_) => Shape::new("integer", json!({"type": "integer", "minimum": MIN})),
            Ok(_) => Shape::new(format!("{MIN} to {MAX}"), json!({"type": "integer", "minimum": MIN, "maximum": MAX})),
        }
    }
}

impl<T: Words> Described for OneOf<T> {
    fn shape() -> Shape {
        let words = Vec::from_iter(T::words().into_iter().map(|(word, _)| word));
        let name = if words.len() > WORDS_MAX { "word".into() } else { format!("`{}`", words.join("`, `")) };
        Shape::new(name, json!({"enum": words}))
    }
}

impl Described for Sign {
    fn shape() -> Shape {
        let Shape { mut schema, keys, .. } = SignKeys::shape();
        (schema["minProperties"], schema["maxProperties"]) = (1.into(), 1.into());
        Shape { keys, ..Shape::new("pattern", json!({"anyOf": [Regex::shape().schema, schema]})) }
    }
}

impl Described for SuiteValue {
    fn shape() -> Shape {
        let Shape { schema, keys, .. } = <(SuiteKeys, MachineKeys)>::shape();
        Shape { keys, ..Shape::new("command, or table", json!({"anyOf": [Line::shape().schema, schema]})) }
    }
}

impl Described for Styles {
    fn shape() -> Shape {
        let Shape { schema, keys, .. } = WeightKeys::shape();
        Shape { keys, ..Shape::new("table, or `classic`", json!({"anyOf": [{"const": "classic"}, schema]})) }
    }
}

macro_rules! described {
    ($($kind:ty: $name:literal $schema:tt,)+) => {$(
        impl Described for $kind {
            fn shape() -> Shape {
                Shape::new($name, json!($schema))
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
    Line: "command" {"type": "array", "minItems": 1, "items": Template::shape().schema},
    Exec: "command" (Line::shape().schema),
    User: "text or integer" {"type": ["string", "integer"]},
    Amount: "integer" {"type": ["string", "integer"]},
    Size: "size" {"type": ["string", "integer"]},
}
