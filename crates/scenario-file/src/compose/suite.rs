//! The key `suite` in a Compose file, where it can name a service.

use super::variables::Variables;
use crate::keys::suite::{apply_option, split};
use crate::keys::tree::{Node, Value};
use crate::mistake::Mistake;

/// Turns a text in the top-level `x-squall` into a table. Returns the service that runs the suite with its own command, if any.
pub(super) fn normalise(
    settings: &mut Node,
    services: &Node,
    variables: &mut Variables<'_>,
) -> Result<Option<String>, Mistake> {
    apply_option(settings, variables.inputs);
    let Value::Map(entries) = &mut settings.value else { return Ok(None) };
    let Some(suite) = entries.get_mut("suite") else { return Ok(None) };
    if let Some(text) = suite.scalar() {
        let node = |value| Node { at: suite.at.clone(), value };
        let entry = if matches!(&services.value, Value::Map(all) if all.contains_key(text)) {
            ("service".into(), node(Value::Quoted(text.into())))
        } else {
            ("command".into(), node(split(suite, text)?))
        };
        suite.value = Value::Map([entry].into());
    }
    Ok(match &suite.value {
        Value::Map(keys) if !keys.contains_key("command") => keys.get("service").map(Node::text).transpose()?,
        _ => None,
    })
}
