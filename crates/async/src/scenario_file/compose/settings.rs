//! `x-squall`: the keys of a scenario file within a Compose file.

use serde::de::DeserializeOwned;

use super::yaml::{Node, Value};

/// Reads a mapping as the table of a scenario file, of which it may have only the keys in `allowed`.
pub(super) fn read<T: DeserializeOwned>(node: &Node, allowed: &[&str], mut table: toml::Table) -> Result<T, String> {
    for (key, value) in node.clone().entries()? {
        if !allowed.contains(&key.as_str()) {
            return Err(value.at.refuse(format!("unknown key: expected one of {}", allowed.join(", "))));
        }
        table.insert(key, converted(&value)?);
    }
    table.try_into().map_err(|error: toml::de::Error| {
        // Only the text of the error has its key.
        let text = error.to_string();
        let key = text.trim_end().rsplit_once("\nin `").map_or("", |(_, key)| key.trim_end_matches('`'));
        key.split('.').fold(node, child).at.refuse(error.message().trim())
    })
}

fn child<'a>(node: &'a Node, name: &str) -> &'a Node {
    if let Value::Map(entries) = &node.value { entries.get(name).unwrap_or(node) } else { node }
}

fn converted(node: &Node) -> Result<toml::Value, String> {
    Ok(match &node.value {
        Value::Null => return Err(node.at.refuse("expected a value")),
        Value::Plain(text) => {
            let integer =
                text.parse().ok().filter(|integer: &i64| integer.to_string() == *text).map(toml::Value::Integer);
            integer.or(text.parse().ok().map(toml::Value::Boolean)).unwrap_or_else(|| text.as_str().into())
        }
        Value::Quoted(text) => text.as_str().into(),
        Value::List(nodes) => toml::Value::Array(nodes.iter().map(converted).collect::<Result<_, _>>()?),
        Value::Map(entries) => toml::Value::Table(
            entries.iter().map(|(key, node)| Ok((key.clone(), converted(node)?))).collect::<Result<_, String>>()?,
        ),
    })
}
