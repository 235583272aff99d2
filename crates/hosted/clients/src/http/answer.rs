//! Finds a result in the body of a response. Each error says what was expected.

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;

use super::pointer::Pointer;
use super::settings::{Request, Version};
use super::transport::Response;

impl Request {
    /// The value of a key. A missing field and `null` are none.
    pub(super) fn text(&self, body: &[u8]) -> Result<Option<String>, &'static str> {
        let Some(pointer) = &self.answer else {
            // No value has white space, and many servers end a body with a line break.
            return self.decoded(String::from_utf8_lossy(body).trim().to_owned()).map(Some);
        };
        match pointer.find(body)? {
            None if !self.is_tried() => Err("a field at `answer`"),
            None | Some(Value::Null) => Ok(None),
            Some(value) => self.decoded(scalar(&value).ok_or("a text or a number at `answer`")?).map(Some),
        }
    }

    pub(super) fn number(&self, body: &[u8]) -> Result<i64, &'static str> {
        self.text(body)?.and_then(|text| text.parse().ok()).ok_or("an integer as the `answer`")
    }

    pub(super) fn numbers(&self, body: &[u8]) -> Result<Vec<i64>, &'static str> {
        const EXPECTED: &str = "a list of integers as the `answer`";
        let whole = Pointer::default();
        let pointer = self.answer.as_ref().unwrap_or(&whole);
        let items = match pointer.find(body) {
            Ok(None | Some(Value::Null)) => Vec::new(),
            Ok(Some(Value::Array(items))) => items,
            _ if self.answer.is_none() => String::from_utf8_lossy(body).split_whitespace().map(Value::from).collect(),
            result => return result.and(Err(EXPECTED)),
        };
        let number = |item: &Value| {
            let text = item.pointer(pointer.of_item.as_deref().unwrap_or_default()).and_then(scalar).ok_or(EXPECTED)?;
            self.decoded(text)?.parse().map_err(|_| EXPECTED)
        };
        items.iter().map(number).collect()
    }

    /// Whether the body agrees with a good status. The JSON of protocol buffers leaves out a field that is false or 0.
    pub(super) fn says_yes(&self, body: &[u8]) -> Result<bool, &'static str> {
        let Some(pointer) = &self.answer else { return Ok(true) };
        Ok(match pointer.find(body)? {
            None | Some(Value::Null) => false,
            Some(Value::Bool(boolean)) => boolean,
            Some(Value::Array(items)) => !items.is_empty(),
            Some(Value::Number(count)) => count.as_u64() != Some(0),
            Some(Value::String(text)) => !["", "0", "false"].contains(&text.as_str()),
            Some(Value::Object(_)) => true,
        })
    }

    pub(super) fn version(&self, response: &Response) -> Result<String, &'static str> {
        let version = match self.version.as_ref().expect("{version} needs the key `version`") {
            Version::Body(pointer) => pointer.find(&response.body)?.as_ref().and_then(scalar),
            Version::Header(name) => response.head.header(name).map(String::from),
        };
        version.ok_or("the `version` of the key")
    }

    fn decoded(&self, text: String) -> Result<String, &'static str> {
        if !self.is_base64 {
            return Ok(text);
        }
        let bytes = BASE64_STANDARD.decode(text).map_err(|_| "Base64 as the `answer`")?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }
}

fn scalar(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}
