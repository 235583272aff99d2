//! Ignored properties: a known violation does not end every run.

use serde_json::{Value, json};

use crate::program::{Block, Desk, Ended};

const IGNORED: &str = "canary::nobody_leads";

/// Runs the canary with two broken properties. Every run violates [`IGNORED`] first.
fn strict(desk: &Desk, arguments: &str) -> Ended {
    let arguments: Vec<&str> = ["strict"].into_iter().chain(arguments.split_whitespace()).collect();
    desk.run("variants", &arguments)
}

/// Returns the signature in the last block of a failure.
fn signature(ended: &Ended) -> String {
    let heading = Block::at_the_end_of(&ended.stderr).heading;
    heading.split("  ").nth(1).expect("the heading has a signature").to_owned()
}

fn parse(text: &str) -> Value {
    serde_json::from_str(text).expect("a case is JSON")
}

#[test]
fn campaign_finds_the_failure_behind_an_ignored_one() {
    let desk = Desk::new("ignored_in_fuzz");
    let fuzz = "fuzz --seeds 200 --base 1 --jobs 1 --out elsewhere --verbose";
    assert_eq!(signature(&strict(&desk, fuzz)), IGNORED);
    for name in [IGNORED, "nobody_leads"] {
        let found = strict(&desk, &format!("{fuzz} --ignore-property {name}"));
        assert_eq!(signature(&found), "canary::election_safety");
        let counted = format!("  1 of 1 properties were evaluated; ignored: {IGNORED}\n");
        assert!(found.stdout.contains(&counted), "{}", found.stdout);
    }
}

#[test]
fn stored_case_remembers_the_ignored_property() {
    let desk = Desk::new("ignored_in_case");
    let found = strict(&desk, &format!("fuzz --seeds 200 --base 1 --ignore-property {IGNORED}"));
    let block = Block::at_the_end_of(&found.stderr);
    let file = desk.cases().pop().expect("a case is stored");
    assert_eq!(parse(&desk.read(&file))["ignored_properties"], json!([IGNORED]));
    assert!(!block.replay.contains("--ignore-property"), "{}", block.replay);
    let replayed = strict(&desk, &format!("replay {file}"));
    assert_eq!(Block::at_the_end_of(&replayed.stderr).heading, block.heading);
}

#[test]
fn printed_command_ignores_the_same_property() {
    let desk = Desk::new("ignored_in_hints");
    desk.write("file", "");
    let found = strict(&desk, &format!("fuzz --seeds 200 --base 1 --out file/below --ignore-property {IGNORED}"));
    let by_seed = Block::at_the_end_of(&found.stderr);
    assert!(by_seed.replay.ends_with(&format!(" --ignore-property {IGNORED}")), "{}", by_seed.replay);
    let arguments = by_seed.replay.strip_prefix("variants ").expect("the name of the program");
    assert_eq!(Block::at_the_end_of(&strict(&desk, arguments).stderr), by_seed);

    // The failure of this stored case comes after the ignored one.
    let saved = strict(&desk, &format!("{arguments} --save sim-seeds/canary/a.json"));
    assert_eq!(saved.exit, Some(1), "{saved:?}");
    let mut case = parse(&desk.read("sim-seeds/canary/a.json"));
    case["ignored_properties"] = json!([]);
    desk.write("sim-seeds/canary/a.json", &case.to_string());
    assert_eq!(signature(&strict(&desk, "corpus check")), IGNORED);
    for command in ["corpus check", "replay sim-seeds/canary/a.json", "fuzz --seeds 1"] {
        let ended = strict(&desk, &format!("{command} --ignore-property {IGNORED}"));
        let block = Block::at_the_end_of(&ended.stderr);
        assert_eq!((signature(&ended).as_str(), &block.heading), ("canary::election_safety", &by_seed.heading));
        assert!(block.replay.ends_with(&format!("a.json --ignore-property {IGNORED}")), "{}", block.replay);
    }
}

#[test]
fn expected_failure_of_a_stored_case_can_be_ignored() {
    let desk = Desk::new("ignored_and_expected");
    assert_eq!(desk.sim(&["fuzz", "canary", "--seeds", "200", "--base", "1"]).exit, Some(1));
    let file = desk.cases().pop().expect("a case is stored");
    for command in [&["corpus", "check"][..], &["fuzz", "canary", "--seeds", "200", "--base", "1"], &["replay", &file]]
    {
        let ended = desk.sim(&[command, &["--ignore-property", "election_safety"]].concat());
        assert_eq!((ended.exit, ended.stderr.as_str()), (Some(0), ""), "{}", ended.stdout);
        assert!(command[0] != "replay" || ended.stdout.ends_with("; ignored: canary::election_safety\n"), "{ended:?}");
    }
}

#[test]
fn scenario_can_ignore_properties_in_its_test() {
    let desk = Desk::new("ignored_in_test");
    let ended = desk.run("variants", &["ignore"]);
    assert_eq!((ended.exit, ended.stderr.as_str()), (Some(0), ""));
    assert!(ended.stdout.contains("\n  tested   200 random runs"), "{}", ended.stdout);
}
