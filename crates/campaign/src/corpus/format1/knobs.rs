//! The knobs of format 1 that are fields now. A missing knob and one at 0 have meant the same.

use serde_json::{Map, Value, json};
use sim::Hex;

/// Returns the value of a field, unless the knob had no such value.
type Convert = fn(u64) -> Option<Value>;

/// Each knob, with the object and the name of its field.
const FIELDS: &[(&str, &str, &str, Convert)] = &[
    ("sim.plan_style", "settings", "style", |it| name(it, &["cold", "storm", "long", "heavy"])),
    ("sim.warm_up_ns", "settings", "warm_up_ns", number),
    ("sim.boot_seed", "settings", "boot_seed", hex),
    ("sim.crash_model", "settings", "crash_model", |it| name(it, &["ext4", "posix"])),
    ("sim.schedule", "settings", "thread_schedule", |it| {
        name(it, &["random_walk", "pct_depth_2", "pct_depth_3", "starvation"])
    }),
    ("sim.dropped_switches", "settings", "dropped_switches", |bits| {
        Some(json!({"buckets": Vec::from_iter((0..48).filter(|bucket| bits >> bucket & 1 == 1))}))
    }),
    ("sim.faults_before_boot", "settings", "faults_before_boot", switch),
    ("sim.last_arranged_id", "settings", "last_arranged_id", number),
];

/// These have selected the rules of a release. Each case now runs under the present ones.
const RETIRED: [&str; 6] =
    ["sim.rules", "sim.recovery_rules", "sim.verdict_rules", "sim.dns", "sim.full_vdso", "sim.fixed_folder"];

pub(super) fn migrate(case: &mut Map<String, Value>) {
    let Some(Value::Object(mut knobs)) = case.get("knobs").cloned() else { return };
    knobs.retain(|knob, _| !RETIRED.contains(&knob.as_str()));
    knobs.retain(|knob, value| value.as_u64().and_then(|value| take(case, knob, value)).is_none());
    case.insert("knobs".into(), knobs.into());
}

/// Gives a case the field for a knob. Returns none if the knob stays.
fn take(case: &mut Map<String, Value>, knob: &str, value: u64) -> Option<()> {
    let (_, parent, field, convert) = FIELDS.iter().find(|(name, ..)| *name == knob)?;
    if value > 0 {
        object(case, parent)?.insert((*field).into(), convert(value)?);
    }
    Some(())
}

fn object<'a>(parent: &'a mut Map<String, Value>, name: &str) -> Option<&'a mut Map<String, Value>> {
    parent.entry(name).or_insert(json!({})).as_object_mut()
}

/// The first name has had the number 1.
fn name(value: u64, names: &[&str]) -> Option<Value> {
    Some(json!(names.get(usize::try_from(value).ok()? - 1)?))
}

fn number(value: u64) -> Option<Value> {
    Some(json!(value))
}

fn hex(value: u64) -> Option<Value> {
    Some(json!(Hex(value)))
}

fn switch(value: u64) -> Option<Value> {
    (value == 1).then_some(json!(true))
}
