//! Migrates the signature that each failing incident had up to release 4bed1c3e. Today a race is `sim::race`.
//!
//! The files of those releases have the kind of the incident beside the signature, as its identity.

use serde_json::Value;

use crate::errors::{IncidentKind, Severity};
use crate::stored::OLD_SIGNATURE;

/// Whether the text of a case or a report may need this migration.
pub(crate) fn is_needed_in(text: &str) -> bool {
    text.contains(&format!("\"{OLD_SIGNATURE}\""))
}

/// Renames each such signature in a case or a report of the present format.
pub(crate) fn migrate(value: &mut Value) {
    let renamed = |finding: &Value| {
        let kind = IncidentKind::named(finding["identity"].as_str()?).filter(|_| finding["signature"] == OLD_SIGNATURE);
        kind.map(|kind| Value::from(kind.signature(Severity::Failure)))
    };
    if let Some(signature) = renamed(&value["found"]) {
        let pointer = if value["expect"].is_object() { "/expect/known" } else { "/expect" };
        value
            .pointer_mut(pointer)
            .filter(|expected| *expected == OLD_SIGNATURE)
            .into_iter()
            .for_each(|it| it.clone_from(&signature));
    }
    if let Some(signature) = renamed(value) {
        value["signature"] = signature;
    }
    match value {
        Value::Object(fields) => fields.values_mut().for_each(migrate),
        Value::Array(items) => items.iter_mut().for_each(migrate),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_old_signature_gets_the_kind_of_its_incident() {
        let report = |race: &str, hang: &str| {
            let case = json!({"expect": {"known": race, "finding": OLD_SIGNATURE}, "found": {"signature": race, "identity": "race"}});
            let others = json!([{"signature": "sim::panic", "identity": "race"}, {"signature": "sim::incident::hang", "identity": "hang"}]);
            json!({"histories": [{"key": {"signature": hang, "identity": "hang"}, "case": case}], "others": others})
        };
        let mut old = report(OLD_SIGNATURE, OLD_SIGNATURE);
        assert!(is_needed_in(&old.to_string()));
        migrate(&mut old);
        assert_eq!(old, report("sim::race", "sim::hang"));
    }
}
