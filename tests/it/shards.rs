//! Shards and their merge.

use serde_json::Value;

use crate::program::{Block, Desk, Ended};

#[test]
fn merge_in_any_order_equals_one_process() {
    for (program, campaign) in [
        ("sim-tests", "canary --seeds 200 --base 2"),
        ("sim-tests", "raft wal --seeds 9 --night 3 --without crash,pause"),
        ("sim-tests", "canary --seeds 2 --base 2 --unbounded"),
        // No single shard has enough seeds to judge goals and health.
        ("shams", "torn goals overwhelmed withheld unanswered --seeds 160 --base 1 --deny-miss --allow unjudged"),
    ] {
        let [whole, sharded] = ["whole", "sharded"].map(|name| Desk::new(&format!("merge/{name}")));
        let files = "--json report.json --markdown report.md --shrink-time 1h --verbose";
        let expected = whole.paste(&format!("{program} fuzz {campaign} --keep-going {files}"));
        for number in 1..=3 {
            sharded.paste(&format!("{program} fuzz {campaign} --shard {number}/3 --json {number}.json"));
        }
        assert_eq!(sharded.cases(), [] as [&str; 0], "a shard changed the corpus");
        for order in ["1.json 2.json 3.json", "3.json 1.json 2.json"] {
            let merged = sharded.paste(&format!("rm -rf sim-seeds; {program} merge {order} {files}"));
            assert_eq!(merged.exit, expected.exit, "{campaign}: {merged:?}");
            assert_eq!(timeless(&sharded), timeless(&whole), "{campaign}");
            assert_eq!(sharded.read("report.md"), whole.read("report.md"), "{campaign}");
            // The first table and the verdict have real times.
            let details = |ended: &Ended| Some(ended.stdout.split_once("\n\n")?.1.rsplit_once("\n\n")?.0.to_owned());
            assert_eq!(details(&merged), details(&expected), "{campaign}");
            assert_eq!(sharded.cases(), whole.cases(), "{campaign}");
        }
    }
}

#[test]
fn missing_shards_are_named_and_fail_the_campaign() {
    let desk = shards("missing", "");
    let merged = desk.paste("dice merge 3.json --json report.json --junit report.xml");
    assert_eq!((merged.exit, merged.stderr.as_str()), (Some(7), "sim: shards 1-2, 4 of 4 are missing\n"));
    assert_eq!(timeless(&desk)["scenarios"][0]["seeds"], 250);
    assert!(!merged.stdout.contains("no failure"), "a seed of a missing shard may have hung");
    assert!(desk.read("report.xml").contains(">shards 1-2, 4 of 4 are missing</error>"));
}

#[test]
fn failure_of_another_shard_is_reported_beside_a_missing_one() {
    let merged = shards("missing_and_failed", "one").paste("BUGS=one dice merge 1.json 2.json 3.json");
    assert!(merged.exit == Some(1) && merged.stderr.starts_with("sim: shard 4/4 is missing\n"), "{merged:?}");
    assert!(Block::at_the_end_of(&merged.stderr).heading.contains("sim::panic"));
}

#[test]
fn shard_that_came_twice_counts_once() {
    let desk = shards("twice", "");
    desk.paste("dice merge ?.json --json report.json");
    let once = timeless(&desk);
    let merged = desk.paste("dice merge ?.json 2.json --json report.json");
    assert_eq!((merged.exit, merged.stderr.as_str()), (Some(0), "sim: shard 2/4 came 2 times, and counts once\n"));
    assert_eq!(timeless(&desk), once);

    desk.paste("BUGS='one two three' dice fuzz --seeds 1000 --base 1 --shard 2/4 --json other.json");
    let merged = desk.paste("dice merge ?.json other.json");
    assert!(merged.exit == Some(3) && merged.stderr.contains("came 2 times, with different digests"), "{merged:?}");
}

#[test]
fn interrupted_shard_is_named_unless_it_ran_again() {
    let desk = shards("interrupted", "");
    let mut short: Value = serde_json::from_str(&desk.read("2.json")).expect("a shard is JSON");
    let one_seed = desk.paste("dice fuzz --seeds 2 --base 1 --shard 2/4 --json short.json >/dev/null; cat short.json");
    short["scenarios"] = serde_json::from_str::<Value>(&one_seed.stdout).expect("a shard is JSON")["scenarios"].take();
    desk.write("short.json", &short.to_string());
    let merged = desk.paste("dice merge 1.json short.json 3.json 4.json");
    assert_eq!((merged.exit, merged.stderr.as_str()), (Some(7), "sim: shard 2/4 has only 1 of its 250 seeds\n"));
    assert_eq!(desk.paste("dice merge short.json ?.json").exit, Some(0));
}

#[test]
fn files_of_other_campaigns_are_refused() {
    let desk = shards("other", "");
    for other in ["--base 2 --shard 2/4", "--base 1 --shard 2/5", "--base 1 --shard 2/4 --night 1", "--base 1"] {
        desk.paste(&format!("dice fuzz --seeds 1000 {other} --json other.json"));
        let merged = desk.paste("dice merge 1.json other.json");
        assert_eq!((merged.exit, merged.stderr.lines().count()), (Some(64), 1), "{merged:?}");
        assert!(merged.stderr.starts_with("sim: other.json: expected the "), "{merged:?}");
    }
}

#[test]
fn merge_with_other_code_does_not_lose_a_failure() {
    let merged = shards("other_code", "one").paste("dice merge ?.json");
    assert_eq!(merged.exit, Some(3), "{merged:?}");
    assert!(merged.stderr.contains("showed sim::panic in its shard, and runs differently here"), "{merged:?}");
    assert!(!merged.stdout.contains("no failure"), "{merged:?}");
}

#[test]
fn merge_leaves_out_no_scenario_of_the_shards() {
    let merged = shards("renamed", "one").paste("DICE=coin dice merge ?.json");
    assert_eq!(merged.exit, Some(64), "{merged:?}");
    assert_eq!(merged.stderr, "sim: the merge would leave out scenario `dice` of the shards\n");
}

#[test]
fn campaign_without_a_seed_does_not_pass() {
    let desk = Desk::new("shards/idle");
    let line = "shard 3/3 has no seed: expected no more shards than --seeds";
    let ended = desk.paste("dice fuzz --base 1 --seeds 2 --shard 3/3 --junit a.xml");
    assert_eq!((ended.exit, ended.stderr), (Some(7), format!("sim: {line}\n")));
    assert!(desk.read("a.xml").contains(&format!(">{line}</error>")));
}

#[test]
fn each_scenario_runs_a_seed_however_short_the_time() {
    let desk = Desk::new("shards/short");
    let ended = desk.sim(&["fuzz", "ring*", "--base", "1", "--time", "1ns", "--json", "report.json"]);
    let report: Value = serde_json::from_str(&desk.read("report.json")).expect("a report is JSON");
    assert_eq!([0, 1].map(|index| report["scenarios"][index]["seeds"].as_u64()), [Some(1); 2], "{ended:?}");
}

/// Returns a desk with the files `1.json` to `4.json` of a campaign with these bugs.
fn shards(name: &str, bugs: &str) -> Desk {
    let desk = Desk::new(&format!("shards/{name}"));
    desk.paste(&format!(
        "for i in 1 2 3 4; do BUGS={bugs} dice fuzz --seeds 1000 --base 1 --shard $i/4 --json $i.json; done"
    ));
    desk
}

/// Returns `report.json` without wall times and the path of the desk.
fn timeless(desk: &Desk) -> Value {
    let text = desk.read("report.json").replace(&desk.path.display().to_string(), "");
    let line = |line: &str| match line.contains("\"wall_ns\"") {
        true => line.replace(|character: char| character.is_ascii_digit(), "").replace(": ", ": 0"),
        false => line.to_owned(),
    };
    serde_json::from_str(&text.lines().map(line).collect::<String>()).expect("a report is JSON")
}
