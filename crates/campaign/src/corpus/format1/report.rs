//! The histories in the report of a campaign, which `--previous` reads.

use serde_json::{Map, Value};

use super::finding::{service_error, test_of};

/// Turns the parts of a report of format 1 that concern the next campaign into those of format 2.
pub(crate) fn migrate(report: &mut Value) {
    let Some(report) = report.as_object_mut() else { return };
    report.insert("is_migrated".into(), true.into());
    for history in objects(report, "scenarios").flat_map(|scenario| objects(scenario, "histories")) {
        // A history with clean seeds had its fix before the upgrade.
        let is_open = history.get("clean").and_then(Value::as_object).is_some_and(Map::is_empty);
        history.insert("is_migrated".into(), is_open.into());
        for (name, value) in history {
            match (name.as_str(), value) {
                ("case", case) => super::migrate(case),
                ("key" | "case_key", Value::Object(key)) => migrate_key(key),
                _ => {}
            }
        }
    }
}

/// A key that its release has computed in another way matches nothing. The campaign then takes one from the case of its history.
fn migrate_key(key: &mut Map<String, Value>) {
    // Without a symptom, the cause may be the error of a neighbour.
    if !key.contains_key("symptom") {
        key.remove("cause");
    }
    for (_, value) in key.iter_mut().filter(|(name, _)| ["cause", "symptom"].contains(&name.as_str())) {
        *value = value.as_u64().map_or_else(|| value.take(), service_error);
    }
    if let Some(test) = test_of(key) {
        key.insert("identity".into(), test.into());
    }
}

fn objects<'a>(
    parent: &'a mut Map<String, Value>,
    name: &str,
) -> impl Iterator<Item = &'a mut Map<String, Value>> + use<'a> {
    parent.get_mut(name).and_then(Value::as_array_mut).into_iter().flatten().filter_map(Value::as_object_mut)
}
