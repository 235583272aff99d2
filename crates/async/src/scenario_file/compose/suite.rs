//! The key `suite` in a Compose file, where it can name a service.

use super::variables::Variables;
use super::words;
use crate::scenario_file::keys::tree::{Node, Value};
use crate::scenario_file::mistake::{Mistake, Position};

/// This variable replaces the key `suite`. The option `--suite` of `squall` sets it.
pub const VARIABLE: &str = "SIM_SUITE";

/// Turns a text in the top-level `x-squall` into a table. Returns the service that runs the suite with its own command, if any.
pub(super) fn normalise(
    settings: &mut Node,
    services: &Node,
    variables: &mut Variables<'_>,
) -> Result<Option<String>, Mistake> {
    let Value::Map(entries) = &mut settings.value else { return Ok(None) };
    if let Some(text) = variables.inputs.variable(VARIABLE) {
        entries.insert("suite".into(), Node { at: Position::of_option("--suite"), value: Value::Quoted(text) });
    }
    let Some(suite) = entries.get_mut("suite") else { return Ok(None) };
    if let Some(text) = suite.scalar() {
        let node = |value| Node { at: suite.at.clone(), value };
        let entry = if matches!(&services.value, Value::Map(all) if all.contains_key(text)) {
            ("service".into(), node(Value::Quoted(text.into())))
        } else {
            let words = words::split(text).ok_or_else(|| suite.instead_of("quotes and parentheses in pairs"))?;
            ("command".into(), node(Value::List(words.into_iter().map(Value::Quoted).map(node).collect())))
        };
        suite.value = Value::Map([entry].into());
    }
    Ok(match &suite.value {
        Value::Map(keys) if !keys.contains_key("command") => keys.get("service").map(Node::text).transpose()?,
        _ => None,
    })
}
