//! JSON fields that a campaign writes and reads for a search, without knowing them.

use std::fmt;

use serde::de::{DeserializeOwned, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

/// The fields of a JSON object, in their order. A [`Value`] would sort them.
#[derive(Clone, Default, Debug)]
pub struct Fields(Vec<(String, Json)>);

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
enum Json {
    Object(Fields),
    Array(Vec<Json>),
    Scalar(Value),
}

impl Fields {
    /// Returns the fields of a struct.
    ///
    /// # Panics
    /// Panics if the value is no JSON object.
    pub fn of(value: &impl Serialize) -> Fields {
        let text = serde_json::to_string(value).expect("the value is plain data");
        serde_json::from_str(&text).expect("the value is an object")
    }

    /// Turns the fields into a struct again.
    ///
    /// # Errors
    /// Fails if they do not fit that type.
    pub fn read<T: DeserializeOwned>(&self) -> serde_json::Result<T> {
        serde_json::from_value(serde_json::to_value(self)?)
    }
}

impl Serialize for Fields {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

impl<'de> Deserialize<'de> for Fields {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Fields, D::Error> {
        deserializer.deserialize_map(Fields::default())
    }
}

impl<'de> Visitor<'de> for Fields {
    type Value = Fields;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Fields, A::Error> {
        while let Some(field) = map.next_entry()? {
            self.0.push(field);
        }
        Ok(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_fields_of_a_document_keep_their_order_and_their_values() {
        #[derive(Serialize, Deserialize)]
        struct Document {
            known: u64,
            #[serde(flatten)]
            rest: Fields,
        }
        let text = r#"{"known":1,"z":[{"y":18446744073709551615,"x":null},[]],"a":{"c":"d","b":{}}}"#;
        let document: Document = serde_json::from_str(text).unwrap();
        assert_eq!(serde_json::to_string(&document).unwrap(), text);
    }
}
