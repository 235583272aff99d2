//! The migration from format 1. No other module knows that format.
//!
//! It turns JSON into JSON, and leaves a malformed value as it is. So the reader of the present format reports each mistake.

mod finding;
pub(crate) mod report;

use serde_json::Value;

/// The knobs by which a case kept the behaviour of its release. All cases have the same rules now.
const RETIRED_KNOBS: [&str; 6] =
    ["sim.rules", "sim.recovery_rules", "sim.verdict_rules", "sim.dns", "sim.full_vdso", "sim.fixed_folder"];

/// Turns a case of format 1 into one of format 2.
pub(super) fn migrate(case: &mut Value) {
    let Some(case) = case.as_object_mut() else { return };
    case.insert("format".into(), 2.into());
    if let Some(Value::Object(knobs)) = case.get_mut("knobs") {
        knobs.retain(|name, _| !RETIRED_KNOBS.contains(&name.as_str()));
    }
    finding::migrate(case);
    // Each message has its own channel now.
    if let Some(Value::Object(network)) = case.get_mut("network") {
        network.remove("link");
    }
}
