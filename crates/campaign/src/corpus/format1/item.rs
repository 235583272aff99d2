//! The plan items of format 1.
//!
//! An item had only a fault and the label of a fact. Each other action was a stop or a reseed with a reserved id, or a reseed whose salt
//! spells a word. Each other trigger, a command and a role were in the label.

use std::ops::RangeInclusive;

use serde::Deserialize;
use serde_json::{Map, Value, json};
use sim::Hex;

/// The actions that their ids have stood for, each with its word.
const STOPS_BY_ID: [(RangeInclusive<u64>, &[u8; 8]); 2] =
    [(12_001..=16_000, b"upgrade "), (16_001..=20_000, b"rollback")];
const RESEEDS_BY_ID: [(RangeInclusive<u64>, &[u8; 8]); 4] = [
    (11_001..=11_500, b"run     "),
    (11_501..=11_600, b"add     "),
    (11_601..=11_700, b"remove  "),
    (11_701..=11_800, b"replace "),
];

const MOMENTS: [&str; 8] =
    ["write", "resize", "sync", "rename", "recovery", "answer", "synced_answer", "unsynced_send"];

#[derive(Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum When {
    At {
        at_ns: u64,
    },
    On {
        fact: String,
        node: Option<Value>,
        #[serde(default)]
        from_ns: u64,
        nth: u32,
        point: Point,
    },
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Point {
    Effects(u32),
    AfterNs(u64),
}

/// Either one can be empty.
#[derive(Default)]
struct Names {
    command: String,
    role: String,
}

pub(super) fn migrate(item: &mut Map<String, Value>) {
    let mut names = Names::default();
    if let Some(old) = item.get("when").and_then(|when| When::deserialize(when).ok()) {
        item.insert("when".into(), when(old, &mut names));
    }
    if let Some(fault) = item.remove("fault") {
        let action = word(&fault, item).and_then(|word| action(&word, &names.command));
        let plain = || if fault.get("reseed").is_some() { fault.clone() } else { json!({"inject": fault}) };
        item.insert("action".into(), action.unwrap_or_else(plain));
    }
    if !names.role.is_empty() {
        item.insert("target".into(), json!({"role": names.role}));
    }
}

/// The label with names is `sim.at:COMMAND@ROLE`. Such an item is due at the time from which that fact would count, unless the label of a
/// point follows in a line of its own.
fn when(old: When, names: &mut Names) -> Value {
    let (fact, node, from_ns, nth, point) = match old {
        When::At { at_ns } => return json!({"at_ns": at_ns}),
        When::On { fact, node, from_ns, nth, point } => (fact, node, from_ns, nth, point),
    };
    let lines = fact.rsplit_once('\n').filter(|(_, last)| last.starts_with("sim.point:"));
    let label = match (lines.and_then(|(first, last)| Some((names_in(first)?, last))), names_in(&fact)) {
        (Some((found, label)), _) => {
            *names = found;
            label
        }
        (None, Some(found)) => {
            *names = found;
            return json!({"at_ns": from_ns});
        }
        (None, None) => &fact,
    };
    let strikes = match point {
        Point::Effects(count) => json!({"after_effects": count}),
        Point::AfterNs(nanos) => json!({"after_ns": nanos}),
    };
    json!({"on": {"event": event(label), "node": node, "from_ns": from_ns, "nth": nth, "strikes": strikes}})
}

fn names_in(label: &str) -> Option<Names> {
    let (command, role) = label.strip_prefix("sim.at:")?.rsplit_once('@')?;
    Some(Names { command: command.into(), role: role.into() })
}

fn event(label: &str) -> Value {
    match label.strip_prefix("sim.") {
        Some("line:") => json!({"output_line": null}),
        Some(rest) if let Some(template) = rest.strip_prefix("line:") => json!({"output_line": template}),
        Some(rest) if let Some(key) = rest.strip_prefix("point:") => json!({"point": key}),
        Some(moment) if MOMENTS.contains(&moment) => json!({"moment": moment}),
        _ => json!({"fact": label}),
    }
}

/// Returns the word of an action in disguise. A real reseed has the target `all`.
fn word(fault: &Value, item: &Map<String, Value>) -> Option<[u8; 8]> {
    let id = item.get("id")?.as_u64()?;
    let by_id = |table: &[(RangeInclusive<u64>, &[u8; 8])]| table.iter().find(|it| it.0.contains(&id)).map(|it| *it.1);
    if fault == "stop" {
        return by_id(&STOPS_BY_ID);
    }
    let reseed = fault.get("reseed").filter(|reseed| reseed["domain"] == "heal")?;
    match Hex::deserialize(&reseed["salt"]).ok()? {
        Hex(0) => by_id(&RESEEDS_BY_ID),
        Hex(salt) => (item.get("target")? != "all").then(|| salt.to_be_bytes()),
    }
}

fn action(word: &[u8; 8], command: &str) -> Option<Value> {
    Some(match word {
        b"stop    " => json!({"inject": "stop"}),
        b"graceful" => json!("stop_gracefully"),
        b"upgrade " => json!({"change_version": "upgrade"}),
        b"rollback" => json!({"change_version": "rollback"}),
        b"run     " => json!({"run_command": command}),
        b"hold    " => json!({"hold_work": command}),
        b"add     " => json!({"change_member": "add"}),
        b"remove  " => json!({"change_member": "remove"}),
        b"replace " => json!({"change_member": "replace"}),
        b"http 503" => json!({"fail_dependency": "http_503_response"}),
        b"http 429" => json!({"fail_dependency": "http_429_response"}),
        b"http 504" => json!({"fail_dependency": "http_504_response"}),
        b"shutdown" => json!({"fail_dependency": "postgres_shutdown_error"}),
        b"deadlock" => json!({"fail_dependency": "postgres_deadlock_error"}),
        b"loading " => json!({"fail_dependency": "redis_loading_error"}),
        b"truncate" => json!({"fail_dependency": "truncated_response"}),
        b"silence " => json!({"fail_dependency": "silent_connection"}),
        b"vanish  " => json!({"fail_dependency": "vanishing_client"}),
        b"vanish 2" => json!({"fail_dependency": "vanishing_client_within_request"}),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn printed(id: u32, fact: &str, fault: &Value, target: &Value) -> String {
        let when = json!({"on": {"fact": fact, "from_ns": 1_000_000_000, "nth": 1, "point": {"effects": 0}}});
        let mut item = json!({"id": id, "when": when, "fault": fault, "target": target});
        migrate(item.as_object_mut().unwrap());
        sim::Item::deserialize(item).unwrap().to_string()
    }

    fn reseed(salt: &[u8; 8]) -> Value {
        json!({"reseed": {"domain": "heal", "salt": Hex(u64::from_be_bytes(*salt))}})
    }

    #[test]
    fn each_action_in_disguise_gets_its_name() {
        let (stop, blank, node) = (json!("stop"), reseed(&[0; 8]), json!({"node": "n1"}));
        for (id, fault, expected) in [
            (1, stop.clone(), "stop n1"),
            (12_001, stop.clone(), "upgrade n1"),
            (20_000, stop.clone(), "roll back n1"),
            (20_001, stop, "stop n1"),
            (11_001, blank.clone(), "run a@b on n1"),
            (11_501, blank.clone(), "add n1"),
            (11_601, blank.clone(), "remove n1"),
            (11_800, blank, "replace n1"),
            (12_001, reseed(b"stop    "), "stop n1"),
            (1, reseed(b"graceful"), "gracefully stop n1"),
            (1, reseed(b"hold    "), "hold a@b on n1"),
            (1, reseed(b"http 503"), "respond with 503"),
            (1, reseed(b"http 429"), "respond with 429"),
            (1, reseed(b"http 504"), "replace it with 504"),
            (1, reseed(b"shutdown"), "respond with a shutdown"),
            (1, reseed(b"deadlock"), "respond with a deadlock"),
            (1, reseed(b"loading "), "respond with LOADING"),
            (1, reseed(b"truncate"), "truncate its body"),
            (1, reseed(b"silence "), "drop its connection silently"),
            (1, reseed(b"vanish  "), "let the sender vanish"),
            (1, reseed(b"vanish 2"), "let the sender vanish within it"),
        ] {
            assert_eq!(printed(id, "sim.at:a@b@", &fault, &node), format!("at 1.000s {expected}"));
        }
    }

    #[test]
    fn reseed_whose_salt_is_a_word_stays_a_reseed() {
        assert_eq!(printed(1, "sim.at:@", &reseed(b"loading "), &json!("all")), "at 1.000s reseed heal");
    }

    #[test]
    fn each_label_becomes_its_event() {
        for (fact, expected) in [
            ("elected", "on elected#1 from 1.000s crash it before effects"),
            ("sim.synced_answer", "before the 1st synced answer of any node from 1.000s crash it"),
            ("sim.line:", "after the 1st rare line of any node from 1.000s crash it"),
            ("sim.line:saved #", "after the 1st line \"saved #\" of any node from 1.000s crash it"),
            ("sim.point:a sync", "before a sync from 1.000s, crash it"),
            ("sim.at:@leader", "at 1.000s crash the leader"),
            ("sim.at:@leader\nsim.point:a sync", "before a sync from 1.000s, crash the leader"),
        ] {
            assert_eq!(printed(1, fact, &json!("crash"), &json!("subject")), expected);
        }
    }
}
