//! The tables `known.NAME`.

use programs::supervision::known::{self, KnownFailureRule};
use programs::supervision::pattern::TextPattern;
use regex_lite::Regex;
use sim::FaultKind;

use super::table::{KeyTable, Located, ValueParser, tables};
use super::tree::SyntaxNode;
use super::values::Keyword;
use crate::mistake::Mistake;

/// The properties that a file can have, apart from its assertions and those of the engine.
const OF_FILES: [&str; 11] = [
    "linearizability",
    "isolation",
    "bank",
    "messages",
    "replicated",
    "client",
    "check",
    "command",
    "output",
    "init",
    "recovery",
];

tables! {
    struct KnownKeys {
        /// Why the failure is accepted, such as a link to the bug. Reports print this text.
        reason: String,
        /// The signature after `FAILED` in the report, or its second half. `"incident"` silences [an incident](../guides/failures/incidents.md).
        property: String,
        /// A pattern for the explanation, which follows the line with `FAILED`.
        message: Option<Regex>,
        /// A pattern for a line that the failed node has printed since its last boot. Any node counts for a wrong or missing response, and for
        /// a failed script or check, and so do the lines of this script or check.
        output: Option<Regex>,
        /// A pattern for the tables, or the prefixes of keys, whose [writes may be lost or repeated](../guides/servers/automatic-checks.md#writes-that-may-be-lost).
        /// It accepts an incident only if no other data differ.
        data: Option<Regex>,
        /// A [kind of fault](faults.md) that was injected in the run, on any node.
        fault: Option<Keyword<FaultKind>>,
    }
}

pub(super) fn resolve(name: &str, keys: &Located<KnownKeys>) -> Result<KnownFailureRule, Mistake> {
    let KnownKeys { reason, property, message, output, data, fault } = &keys.value;
    reason.at.require(!reason.trim().is_empty(), "a `reason` that is not empty")?;
    let half = sim::property_of(property);
    if let Some(expected) = known::expected_property(half, &OF_FILES) {
        return Err(property.at.unexpected(format_args!("`{}`", property.value), expected));
    }
    let has_pattern = message.is_given || output.is_given || data.is_given;
    data.at.require(
        !data.is_given || (known::is_of_incidents(half) && !output.is_given),
        "`property = \"incident\"`, and no `output`",
    )?;
    keys.at.require(has_pattern || !known::needs_pattern(half), "a pattern in `message` or `output`")?;
    for key in [message, output, data] {
        // A stray `|` would accept every failure of the property.
        if let Some(any) = key.as_ref().filter(|pattern| pattern.is_match("")) {
            return Err(key.at.unexpected(format_args!("`{any}`"), "a pattern that needs some text"));
        }
    }
    Ok(KnownFailureRule {
        name: name.to_owned(),
        reason: reason.value.clone(),
        property: half.to_owned(),
        message: message.value.clone().map(TextPattern::Regex),
        output: output.value.clone().map(TextPattern::Regex),
        data: data.value.clone().map(TextPattern::Regex),
        fault: fault.value,
        nodes: None,
    })
}
