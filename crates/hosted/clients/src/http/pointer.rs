//! A JSON Pointer (RFC 6901).

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The default one points to the whole document.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Pointer {
    start: String,
    /// What follows `/*`, which stands for each item of a list.
    pub(super) of_item: Option<String>,
}

impl Pointer {
    pub(super) fn parse(text: &str, is_for_list: bool) -> Result<Pointer, &'static str> {
        let has_escapes = text.split('~').skip(1).all(|rest| rest.starts_with(['0', '1']));
        if !(text.is_empty() || text.starts_with('/')) || !has_escapes {
            return Err("a JSON Pointer such as \"/items/0/value\", with `~0` for `~` and `~1` for `/` in a name");
        }
        if text.split('/').filter(|part| *part == "*").count() > usize::from(is_for_list) {
            return Err("`*` only for the list of a set, and only once");
        }
        Ok(match format!("{text}/").find("/*/") {
            Some(at) => Pointer { start: text[..at].to_owned(), of_item: Some(text[at + "/*".len()..].to_owned()) },
            None => Pointer { start: text.to_owned(), of_item: None },
        })
    }

    pub(super) fn find(&self, body: &[u8]) -> Result<Option<Value>, &'static str> {
        let mut document: Value = serde_json::from_slice(body).map_err(|_| "JSON")?;
        Ok(document.pointer_mut(&self.start).map(Value::take))
    }
}
