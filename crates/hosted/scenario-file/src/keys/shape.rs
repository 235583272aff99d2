//! What the manual and the schema say about a table or a kind of value. Only the test that generates them compiles this.

use regex_lite::Regex;
use serde_json::{Value, json};

pub(crate) trait HasSchema {
    fn shape() -> ValueSchema;
}

pub(crate) struct ValueSchema {
    /// For example "list of texts".
    pub(crate) name: String,
    pub(crate) schema: Value,
    /// What follows the name of a key with this kind, such as `.NAME`.
    pub(crate) suffix: &'static str,
    pub(crate) keys: Vec<KeySchema>,
}

pub(crate) struct KeySchema {
    pub(crate) name: &'static str,
    /// It is Markdown, with links from `docs/reference`.
    pub(crate) meaning: &'static str,
    pub(crate) default: Option<Value>,
    pub(crate) is_required: bool,
    pub(crate) shape: ValueSchema,
}

impl ValueSchema {
    pub(crate) fn new(name: impl Into<String>, schema: Value) -> ValueSchema {
        ValueSchema { name: name.into(), schema, suffix: "", keys: Vec::new() }
    }

    pub(crate) fn table() -> ValueSchema {
        ValueSchema::new("table", json!({"type": "object", "additionalProperties": false}))
    }

    /// `default` is the source text of a literal, or empty.
    pub(crate) fn key<K: HasSchema>(
        self,
        name: &'static str,
        meaning: &'static str,
        default: &str,
        may_lack: bool,
    ) -> ValueSchema {
        let default = (!default.is_empty()).then(|| serde_json::from_str(default).expect("a default is JSON too"));
        let is_required = default.is_none() && !may_lack;
        self.with(KeySchema { name, meaning: meaning.trim(), default, is_required, shape: K::shape() })
    }

    fn with(mut self, key: KeySchema) -> ValueSchema {
        let links = Regex::new(r"\[([^\]]*)\]\([^)]*\)").unwrap();
        let mut property = key.shape.schema.clone();
        property["description"] = links.replace_all(key.meaning, "$1").into();
        key.default.iter().for_each(|default| property["default"] = default.clone());
        self.schema["properties"][key.name] = property;
        self.keys.push(key);
        let required = Vec::from_iter(self.keys.iter().filter(|key| key.is_required).map(|key| key.name));
        if !required.is_empty() {
            self.schema["required"] = required.into();
        }
        self
    }
}

impl<A: HasSchema, B: HasSchema> HasSchema for (A, B) {
    fn shape() -> ValueSchema {
        B::shape().keys.into_iter().fold(A::shape(), ValueSchema::with)
    }
}
