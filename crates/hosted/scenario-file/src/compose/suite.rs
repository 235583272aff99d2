//! The key `suite` in a Compose file, where it can name a service.

use super::variables::Variables;
use crate::keys::suite::{apply_option, split};
use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::Mistake;

/// Turns a text in the top-level `x-squall` into a table. Returns the service that runs the suite with its own command, if any.
pub(super) fn normalise(
    settings: &mut SyntaxNode,
    services: &SyntaxNode,
    variables: &mut Variables<'_>,
) -> Result<Option<String>, Mistake> {
    apply_option(settings, variables.inputs);
    let SyntaxValue::Map(entries) = &mut settings.value else { return Ok(None) };
    let Some(suite) = entries.get_mut("suite") else { return Ok(None) };
    if let Some(text) = suite.scalar() {
        let node = |value| SyntaxNode { at: suite.at.clone(), value };
        let entry = if matches!(&services.value, SyntaxValue::Map(all) if all.contains_key(text)) {
            ("service".into(), node(SyntaxValue::Quoted(text.into())))
        } else {
            ("command".into(), node(split(suite, text)?))
        };
        suite.value = SyntaxValue::Map([entry].into());
    }
    Ok(match &suite.value {
        SyntaxValue::Map(keys) if !keys.contains_key("command") => {
            keys.get("service").map(SyntaxNode::text).transpose()?
        }
        _ => None,
    })
}
