//! Upgrades and assertions, from the command line.

use effort::effort;

use crate::folder::Folder;

/// Only the last version has a command of its own.
const VERSIONS: &str = r#"duration = "1s"
    faults.only = ["pause", "clock_rate"]
    [nodes.db]
    count = 2
    command = ["sh", "-c", "echo old > format; exec sleep 99"]
    versions = [{ name = "0.9" }, { name = "1.0" }, { name = "2.0", command = ["sh", "-c", "NEW; exec sleep 99"] }]
"#;

fn with_versions(new: &str) -> Folder {
    Folder::with(VERSIONS.replace("NEW", new))
}

#[test]
fn a_bug_of_an_upgrade_shrinks_to_one_upgrade() {
    let folder = with_versions("test -e format && exit 3");
    folder.run("squall fuzz s.toml --base 1 --seeds 20 --without stop --allow nothing_happened").shows(0, "");
    for base in 1..=effort(1, 4) {
        let found = folder.run(&format!("squall fuzz s.toml --base {base} --seeds 20 --jobs 1 --out {base} -v"));
        found.shows(1, "boots again in version 2.0").shows(1, " 1.0 -> 2.0");
        assert!(found.after("plan:").contains(" upgrade db") && !found.after("plan:").contains('·'), "{}", found.text);
        folder.run(found.after("replay:")).shows(1, "called exit(3)");
    }
}

#[test]
fn a_bug_of_the_new_version_alone_needs_no_upgrade() {
    let found = with_versions("exit 3").run("squall fuzz s.toml --base 1 --seeds 20 --jobs 1");
    assert_eq!(found.shows(1, "versions: db1 2.0").after("needs:"), "no fault");
}

#[test]
fn an_added_stop_is_no_upgrade() {
    let folder = with_versions("test -e format && exit 3");
    let replay = |item: &str| folder.run(&format!("squall replay s.toml --scenario s --seed 1 --without stop {item}"));
    let upgrades = "--with 'at 0.1s upgrade n1+n2 for 1ms' --with 'at 0.2s upgrade n1+n2 for 1ms'";
    replay(upgrades).shows(1, "called exit(3)");
    replay(&upgrades.replace("0.1s", "5s").replace("0.2s upgrade", "0.2s stop")).shows(0, "");
}

/// Returns a scenario whose node writes one record of the Antithesis SDK.
fn asserting(kind: &str) -> Folder {
    let record = format!(
        r#"{{"antithesis_assert": {{"assert_type": "{kind}", "display_type": "Kind", "message": "it works", "condition": false,
            "hit": true, "must_hit": true, "location": {{"file": "db.go", "begin_line": 7}}}}}}"#
    );
    let folder = Folder::with("duration = '1ms'\nfaults.only = []\nnodes.db.command = ['sh', 'db.sh']");
    folder.write("db.sh", format!("echo '{record}' > $ANTITHESIS_SDK_LOCAL_OUTPUT; exec sleep 99"));
    folder
}

#[test]
fn a_broken_assertion_fails_replays_and_can_be_ignored() {
    let folder = asserting("always");
    let found = folder.run("squall fuzz s.toml --base 1 --seeds 2");
    let replayed = folder.run(found.shows(1, "FAILED s  s::assert.it_works ").after("replay:"));
    replayed.shows(1, "n1 broke the assertion Kind(\"it works\") at db.go:7");
    folder.run("squall fuzz s.toml --base 1 --seeds 2 --ignore-property assert.it_works").shows(0, "");
    assert!(!folder.run("cat $(find . -name 'assert*.json')").shows(0, "signature").text.contains("\"assert.it_works"));
}

#[test]
fn an_assertion_that_never_holds_is_a_missed_goal_also_after_a_merge() {
    let folder = asserting("sometimes");
    let shard = |number| format!("squall fuzz s.toml --base 1 --seeds 1000 --shard {number}/2 --json {number}.json");
    let merged = folder.run(&format!("{}; {}; squall merge s.toml 1.json 2.json", shard(1), shard(2)));
    assert!(merged.text.contains("goal `assert.it_works` was missed"), "{}", merged.text);
}

#[test]
fn an_assertion_counts_without_a_flush_and_with_any_details() {
    let record = |holds: bool, details: &[u8]| {
        let rest = format!(
            r#", "assert_type": "always", "display_type": "Always", "message": "sound", "condition": {holds}, "hit": true,
            "must_hit": true, "location": {{"file": "db.cc", "begin_line": 1}}}}}}"#
        );
        [br#"{"antithesis_assert": {"details": "#, details, rest.as_bytes(), b"\n"].concat()
    };
    let (long, deep) = ("9".repeat(400), "[1,".repeat(200) + "2" + &"]".repeat(200));
    let odd: [&[u8]; 6] =
        [b"[NaN,-inf, 1e999]", br#"{"\ud800":"}\"\\"}"#, b"\"\xc3\"", b"\"a\n\0\"", long.as_bytes(), deep.as_bytes()];
    let folder = Folder::with("");
    folder.compile("unflushed", &[]);
    folder.write("records", [odd.map(|it| record(true, it)).concat(), record(false, b"[-nan, 1.5]")].concat());
    let ended = folder.calmly("copy = ['records']\nnodes.db.command = ['./unflushed']");
    ended.shows(1, r#"Always("sound") at db.cc:1, with ["-nan",1.5]"#);
}
