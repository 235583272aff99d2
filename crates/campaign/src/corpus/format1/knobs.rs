//! The knobs of format 1 that are fields now. A missing knob and one at 0 have meant the same.

use serde_json::{Map, Value, json};
use sim::Hex;

use crate::secrets::{home, restored_json};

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
    ("sim.dense", "mode", "dense", |it| name(it, &["faults", "reordering"])),
    ("sim.calm", "mode", "from_calm_run", switch),
    ("sim.brief", "mode", "brief", switch),
    ("sim.examine", "mode", "examination", |it| name(it, &["operation", "leak"])),
    ("sim.periodic_request", "mode", "awaited_request", |it| {
        Some(json!({"node": format!("n{}", it >> 32), "hash": it as u32}))
    }),
    ("sim.learned.test", "learned", "test_hash", number),
    // Bit 32 has marked the rules by which the incident was found.
    ("sim.learned.incident", "learned", "incident_key", |it| number((it as u32).into())),
];

/// These have selected the rules of a release.
const RETIRED: [&str; 6] =
    ["sim.rules", "sim.recovery_rules", "sim.verdict_rules", "sim.dns", "sim.full_vdso", "sim.fixed_folder"];

pub(super) fn migrate(case: &mut Map<String, Value>) {
    let Some(Value::Object(mut knobs)) = case.get("knobs").cloned() else { return };
    knobs.retain(|knob, _| !RETIRED.contains(&knob.as_str()));
    // A suite's files also had versions. No scenario has those any more, and each such file is an input too.
    let in_project = knobs.keys().filter_map(|knob| knob.strip_prefix("sim.input../")?.rsplit('/').next());
    for version in Vec::from_iter(in_project.map(|name| format!("sim.fingerprint.{name}"))) {
        knobs.remove(&version);
    }
    knobs.retain(|knob, value| value.as_u64().and_then(|value| take(case, knob, value)).is_none());
    case.insert("knobs".into(), knobs.into());
    // The reader of a file puts secrets back only into paths that are in their present place.
    if let Some(files) = case.get_mut("files") {
        *files =
            serde_json::from_slice(restored_json(&files.to_string()).as_bytes()).expect("only strings have changed");
    }
}

/// Gives a case the field for a knob. Returns none if the knob stays.
fn take(case: &mut Map<String, Value>, knob: &str, value: u64) -> Option<()> {
    if let Some(name) = knob.strip_prefix("sim.fingerprint.") {
        object(object(case, "files")?, "versions")?.insert(name.into(), value.into());
    } else if let Some(path) = knob.strip_prefix("sim.input.") {
        object(object(case, "files")?, "inputs")?.insert(home::hidden_for_any_user(path), value.into());
    } else if let Some(place) = knob.strip_prefix("sim.learned.spin.") {
        let spin = spin_loop(place, value)?;
        list(object(case, "learned")?, "spin_loops")?.push(spin);
    } else if let Some(name) = knob.strip_prefix("sim.learned.delay.") {
        let delay = delay(name, value)?;
        list(object(case, "mode")?, "delays")?.push(delay);
    } else if knob == "sim.listed_delays" {
        if let Some(variation) = value.checked_sub(1) {
            list(object(case, "mode")?, "delays")?;
            object(case, "mode")?.extend((variation > 0).then(|| ("delay_variation".into(), variation.into())));
        }
    } else if knob == "sim.learned.passed" {
        case.insert("accepted_digest".into(), format!("{value:012x}").into());
    } else if knob == "sim.learned.command" {
        case.insert("command_hash".into(), value.into());
    } else {
        let (_, parent, field, convert) = FIELDS.iter().find(|(name, ..)| *name == knob)?;
        if value > 0 {
            object(case, parent)?.insert((*field).into(), convert(value)?);
        }
    }
    Some(())
}

/// The place is `IDENTITY.FILE+0xOFFSET`.
fn spin_loop(place: &str, file_hash: u64) -> Option<Value> {
    let (_, address) = place.split_once('.')?;
    let offset = u32::from_str_radix(address.rsplit_once("0x")?.1, 16).ok()?;
    Some(json!({"file_hash": file_hash, "address": address, "offset": offset}))
}

/// The name is `TEST.KIND.PLACE`.
fn delay(name: &str, value: u64) -> Option<Value> {
    let [test, kind, place] = Vec::from_iter(name.split('.'))[..] else { return None };
    let has_time = ["wait", "throttle", "delivery", "slow"].contains(&kind);
    let amount = if has_time { json!({"time_ns": value}) } else { json!({"seed": value}) };
    let (test, place) = (u64::from_str_radix(test, 16).ok()?, u32::from_str_radix(place, 16).ok()?);
    Some(json!({"kind": kind, "amount": amount, "test_hash": test, "place_hash": place}))
}

fn list<'a>(parent: &'a mut Map<String, Value>, name: &str) -> Option<&'a mut Vec<Value>> {
    parent.entry(name).or_insert(json!([])).as_array_mut()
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_knob_that_is_no_number_becomes_its_field() {
        let mut case = json!({"knobs": {
            "batch": 3, "sim.rules": 2, "sim.crash_model": 0, "sim.schedule": 3, "sim.plan_style": 9, "sim.dropped_switches": 0x101,
            "sim.learned.passed": 0x0311_5ded_c16b_u64,
            "sim.learned.test": 11, "sim.calm": 1, "sim.periodic_request": 2_u64 << 32 | 7, "sim.learned.incident": 1_u64 << 32 | 5,
            "sim.learned.spin.0a.libc.so.6+0x10": 10, "sim.learned.delay.b.wait.c": 500, "sim.listed_delays": 3,
            "sim.fingerprint.db": 1, "sim.input./etc/a.b": 0, "sim.fingerprint.t.py": 2, "sim.input../tests/t.py": 3,
        }});
        migrate(case.as_object_mut().unwrap());
        let expected = json!({
            // The scenario refuses the style 9, as it did.
            "knobs": {"batch": 3, "sim.plan_style": 9},
            "accepted_digest": "03115dedc16b",
            "settings": {"thread_schedule": "pct_depth_3", "dropped_switches": {"buckets": [0, 8]}},
            "mode": {
                "from_calm_run": true, "awaited_request": {"node": "n2", "hash": 7}, "delay_variation": 2,
                "delays": [{"kind": "wait", "amount": {"time_ns": 500}, "test_hash": 11, "place_hash": 12}],
            },
            "learned": {
                "test_hash": 11, "incident_key": 5,
                "spin_loops": [{"file_hash": 10, "address": "libc.so.6+0x10", "offset": 16}],
            },
            "files": {"versions": {"db": 1}, "inputs": {"/etc/a.b": 0, "./tests/t.py": 3}},
        });
        assert_eq!(case, expected);
        let (settings, mode, learned) = (&case["settings"], &case["mode"], &case["learned"]);
        let typed: (sim::Settings, sim::Mode, sim::Learned) =
            serde_json::from_value(json!([settings, mode, learned])).unwrap();
        assert_eq!(json!(typed), json!([settings, mode, learned]));
    }
}
