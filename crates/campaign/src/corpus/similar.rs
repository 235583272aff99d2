//! The similarity of stored cases.

use crate::stored::StoredCase;
use crate::triage::CaseShape;

/// Returns `None` for a case without a recorded failure.
pub(super) fn similarity(StoredCase { case, found, expect, shrunk, .. }: &StoredCase) -> Option<CaseShape> {
    let found = found.as_ref()?;
    Some(CaseShape::new(case, &found.signature, &found.identity, expect.finding(), shrunk.is_some()))
}

#[cfg(test)]
pub(super) mod tests {
    use serde_json::json;

    use super::*;

    type Change = fn(&mut serde_json::Value);

    /// A shrunk case.
    pub(in crate::corpus) fn case() -> StoredCase {
        changed(|_| ())
    }

    fn key(change: impl FnOnce(&mut serde_json::Value)) -> Option<CaseShape> {
        similarity(&changed(change))
    }

    fn changed(change: impl FnOnce(&mut serde_json::Value)) -> StoredCase {
        let network = json!({
            "latency_min_ns": 1, "latency_max_ns": 2, "loss_ppm": 0, "delay_ppm": 0,
            "delay_mean_ns": 0, "duplication_ppm": 0, "duplication_gap_ns": 0, "reordering_ppm": 0,
            "reordering_hold_ns": 0,
        });
        let crash = json!({
            "id": 3, "when": { "on": { "event": { "fact": "voted" }, "nth": 1, "strikes": { "after_effects": 2 } } },
            "target": "subject", "action": { "inject": "crash" }, "lasts_ns": 5,
        });
        let size = json!({ "faults": 1, "nodes": 2, "operations": 0, "virtual_ns": 7 });
        let mut case = json!({
            "format": 2, "scenario": "toy", "seed": "0x0000000000000001", "salts": {}, "expect": "pass",
            "knobs": {}, "nodes": ["n1", "n2"], "network": network, "workload": { "clients": [] },
            "plan": { "heal": { "at_ns": 9 }, "items": [crash] },
            "found": {
                "signature": "toy::safe", "digest": "0", "event": 5, "commit": "unknown", "rustc": "", "date": "",
            },
            "shrunk": { "from": size, "to": size, "runs": 1, "events": 1, "minimal": true },
        });
        change(&mut case);
        serde_json::from_value(case).expect("it is a case")
    }

    #[test]
    fn seeds_times_and_struck_nodes_do_not_matter() {
        let other = key(|case| {
            case["seed"] = json!("0x0000000000000002");
            case["plan"]["heal"]["at_ns"] = json!(8);
            case["plan"]["items"][0]["when"]["on"]["nth"] = json!(2);
            case["plan"]["items"][0]["target"] = json!({ "node": "n2" });
        });
        assert_eq!(key(|_| ()), other);
    }

    #[test]
    fn failure_faults_and_size_matter() {
        let changes: [(&str, Change); 8] = [
            ("signature", |case| case["found"]["signature"] = json!("toy::live")),
            ("panic", |case| case["found"]["identity"] = json!("node.rs: out of range")),
            ("kind", |case| case["plan"]["items"][0]["action"]["inject"] = json!("pause")),
            ("trigger", |case| case["plan"]["items"][0]["when"] = json!({ "at_ns": 4 })),
            ("fact", |case| case["plan"]["items"][0]["when"]["on"]["event"]["fact"] = json!("elected")),
            ("nodes", |case| case["nodes"] = json!(["n1", "n2", "n3"])),
            ("loss", |case| case["network"]["loss_ppm"] = json!(1)),
            ("finding", |case| case["expect"] = json!({ "known": "toy::safe", "finding": "findings.md" })),
        ];
        for (name, change) in changes {
            assert_ne!(key(|_| ()), key(change), "{name}");
        }
    }

    #[test]
    fn unshrunk_cases_are_similar_to_no_other() {
        let unshrunk = |seed: &'static str| {
            key(|case| {
                case.as_object_mut().expect("an object").remove("shrunk");
                case["seed"] = json!(seed);
            })
        };
        assert_ne!(unshrunk("0x0000000000000001"), unshrunk("0x0000000000000002"));
        assert_eq!(unshrunk("0x0000000000000001"), unshrunk("0x0000000000000001"));
    }

    #[test]
    fn cases_without_a_failure_have_no_key() {
        assert_eq!(key(|case| drop(case.as_object_mut().expect("an object").remove("found"))), None);
    }
}
