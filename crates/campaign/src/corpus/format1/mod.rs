//! The migration from format 1. No other module knows that format.
//!
//! It turns JSON into JSON, and leaves a malformed value as it is. So the reader of the present format reports each mistake.

mod finding;
mod item;
mod knobs;
pub(crate) mod report;

use serde_json::Value;

/// Turns a case of format 1 into one of format 2.
pub(super) fn migrate(case: &mut Value) {
    let Some(case) = case.as_object_mut() else { return };
    case.insert("format".into(), 2.into());
    finding::migrate(case);
    // Each message has its own channel now.
    if let Some(Value::Object(network)) = case.get_mut("network") {
        network.remove("link");
    }
    if let Some(Value::Array(items)) = case.get_mut("plan").and_then(|plan| plan.get_mut("items")) {
        items.iter_mut().filter_map(Value::as_object_mut).for_each(item::migrate);
    }
    knobs::migrate(case);
}
