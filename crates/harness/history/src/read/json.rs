//! An event as an object of JSON.

use std::fmt;

use serde::de::{self, Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::error::Category;

use super::record::{Field, Fields};
use crate::error::Syntax;

/// Reads the object at the beginning of a text. Returns its fields and its length.
pub(super) fn fields(text: &str) -> Result<(Fields, usize), Syntax> {
    let mut stream = serde_json::Deserializer::from_str(text).into_iter::<Fields>();
    match stream.next().ok_or(Syntax::Cut)? {
        Ok(fields) => Ok((fields, stream.byte_offset())),
        Err(error) if error.classify() == Category::Eof => Err(Syntax::Cut),
        Err(error) => {
            let text = error.to_string();
            // The position counts from the beginning of the event.
            let (cause, _) = text.rsplit_once(" at line ").unwrap_or((&text, ""));
            Err(if cause.starts_with("recursion limit") { Syntax::Deep } else { Syntax::Json(cause.to_owned()) })
        }
    }
}

/// Whether a line looks like an event of our own format.
pub(super) fn is_ours(line: &str) -> bool {
    line.starts_with('{') && ["\"client\"", "\"type\""].iter().all(|field| line.to_ascii_lowercase().contains(field))
}

impl<'de> Deserialize<'de> for Fields {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Fields, D::Error> {
        deserializer.deserialize_map(Fields::default())
    }
}

impl<'de> Visitor<'de> for Fields {
    type Value = Fields;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an event")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Fields, A::Error> {
        while let Some((Name(field), value)) = map.next_entry()? {
            field.map_or(Ok(()), |field| self.set(field, value)).map_err(de::Error::custom)?;
        }
        Ok(self)
    }
}

/// The name of a field. A `String` would take a third of the allocations.
struct Name(Option<Field>);

impl<'de> Deserialize<'de> for Name {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Name, D::Error> {
        deserializer.deserialize_str(Name(None))
    }
}

impl Visitor<'_> for Name {
    type Value = Name;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the name of a field")
    }

    fn visit_str<E>(self, name: &str) -> Result<Name, E> {
        Ok(Name(Field::named(name)))
    }
}
