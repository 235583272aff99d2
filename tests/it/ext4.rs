//! Whether a failure also happens on ext4.

use serde_json::{Value, json};

use crate::program::{Block, Desk, Ended};

const FUZZ: &str = "ledger fuzz --seeds 200 --base 1 -v";
const ALSO: &str = "also on ext4; this case has the ext4 model";
const ONLY_POSIX: &str = "not on ext4 in 64 variations; this case has the POSIX model";
const OTHER: &str = "on ext4 it fails in another way, with sim::panic; this case has the POSIX model";

/// Returns the line about the crash model in the block of a failure.
fn verdict(ended: &Ended) -> Option<&str> {
    Block::at_the_end_of(&ended.stderr);
    ended.stderr.lines().rev().find_map(|line| line.strip_prefix("  crash:  "))
}

/// Returns the only stored case.
fn stored(desk: &Desk) -> Value {
    let [path] = &desk.cases()[..] else { panic!("expected one case: {:?}", desk.cases()) };
    serde_json::from_str(&desk.read(path)).expect("a case is JSON")
}

#[test]
fn failure_that_ext4_allows_is_stored_and_shown_with_its_model() {
    for model in ["posix", "default", "ext4"] {
        for command in [FUZZ, "SIM_BASE=1 SIM_VERBOSE=1 ledger"] {
            let desk = Desk::new("ext4/also");
            let variables = format!("MODEL={model} BUGS=data");
            let found = desk.paste(&format!("{variables} {command}"));
            let case = stored(&desk);
            assert_eq!((verdict(&found), &case["settings"]["crash_model"]), (Some(ALSO), &json!("ext4")), "{found:?}");
            let shrunk = &case["shrunk"];
            assert!(shrunk["minimal"] == true && shrunk["from"]["faults"].as_u64() > Some(1), "{shrunk}");
            let replayed = desk.paste(&format!("{variables} ledger replay {}", desk.cases()[0]));
            assert_eq!(Block::within(&replayed.stderr).heading, Block::within(&found.stderr).heading);
            assert_eq!(verdict(&replayed), Some(ALSO));
        }
    }
}

#[test]
fn failure_that_ext4_prevents_keeps_its_model() {
    for (model, name, line, again) in [
        ("posix", json!("posix"), ONLY_POSIX, Some("this case has the POSIX model")),
        ("default", Value::Null, "not on ext4 in 64 variations; this case has the default model", None),
    ] {
        let desk = Desk::new("ext4/not");
        let found = desk.paste(&format!("MODEL={model} BUGS=name {FUZZ}"));
        assert_eq!((verdict(&found), &stored(&desk)["settings"]["crash_model"]), (Some(line), &name));
        let path = &desk.cases()[0];
        assert!(desk.read(&path.replace(".json", ".txt")).contains(line));
        assert_eq!(verdict(&desk.paste(&format!("MODEL={model} BUGS=name ledger replay {path}"))), again);
    }
    assert_eq!(Desk::new("ext4/not").paste(&format!("MODEL=ext4 BUGS=name {FUZZ}")).exit, Some(0));
}

#[test]
fn variations_find_the_same_failure_and_no_other() {
    let desk = Desk::new("ext4/variations");
    desk.paste(&format!("MODEL=posix BUGS=name {FUZZ}"));
    let mut case = stored(&desk);
    // Then the two pages differ only in a variation.
    case["knobs"]["sim.unsynced_kept_ppm"] = json!(0);
    desk.write("case.json", &case.to_string());
    for (bugs, line, name) in [("name,halves", ALSO, "ext4"), ("name,other", OTHER, "posix")] {
        let shrunk = desk.paste(&format!("MODEL=posix BUGS={bugs} ledger shrink case.json --save small.json"));
        assert!(verdict(&shrunk) == Some(line) && shrunk.stderr.contains("the record is lost"), "{shrunk:?}");
        let small: Value = serde_json::from_str(&desk.read("small.json")).expect("a case is JSON");
        assert_eq!(small["settings"]["crash_model"], name);
    }
}

#[test]
fn nothing_is_said_without_a_loss_or_without_a_model() {
    for variables in ["MODEL=posix BUGS=restart", "MODEL=ext4 BUGS=restart", "BUGS=data"] {
        let desk = Desk::new("ext4/silent");
        assert_eq!(verdict(&desk.paste(&format!("{variables} {FUZZ}"))), None, "{variables}");
        assert_eq!(stored(&desk)["settings"]["crash_model"] == "ext4", variables.contains("ext4"));
    }
}

#[test]
fn failure_that_is_not_shrunk_is_not_varied() {
    let desk = Desk::new("ext4/unshrunk");
    let found = desk.paste(&format!("MODEL=posix BUGS=data {FUZZ} --no-shrink"));
    assert_eq!(verdict(&found), Some("this case has the POSIX model"));
}

#[test]
fn power_loss_is_a_crash_too() {
    let desk = Desk::new("ext4/power_loss");
    desk.paste(&format!("MODEL=ext4 BUGS=data {FUZZ}"));
    let (mut case, path) = (stored(&desk), desk.cases().remove(0));
    for item in case["plan"]["items"].as_array_mut().expect("a plan has items") {
        (item["action"], item["target"]) = (json!({"inject": "power_loss"}), json!({"nodes": ["n1"]}));
    }
    desk.write(&path, &case.to_string());
    let replayed = desk.paste(&format!("MODEL=ext4 BUGS=data ledger replay {path}"));
    assert_eq!(verdict(&replayed), Some(ALSO), "{replayed:?}");
}
