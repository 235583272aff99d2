//! Failures that a scenario file accepts.

use serde_json::{Value, json};

use crate::folder::Folder;

const KNOWN: &str = "[known.old]\nreason = 'see bug 7'\nproperty = 'stopped'\noutput = 'old bug'\n";
const FUZZ: &str = "squall fuzz s.toml --base 1 --seeds 8 --allow nothing_happened";

/// Returns a scenario whose node runs a script, and can be killed.
fn scenario(script: &str, known: &str) -> String {
    format!(
        "duration = '1s'\nfaults.only = ['stop']\nfaults.styles.cold = 1\nknobs.side = [0, 1]
        nodes.db.command = ['sh', '-c', '{script}; exec sleep 99']\n{known}"
    )
}

#[test]
fn campaign_counts_a_known_fault_and_goes_on_also_in_shards() {
    let folder = Folder::with(scenario("echo old bug; exit 1", KNOWN));
    let line = "sim: KNOWN s  sim::stopped  8 of 8 seeds  old: see bug 7\n";
    let whole = folder.run(&format!("{FUZZ} --jobs 2 --json all.json"));
    whole.shows(4, line).shows(4, "see 1 known failure").shows(4, "UNTESTED s: 8 of 8 seeds ended at a known failure");
    folder.run("cat all.json").shows(0, r#""known_as": "old: see bug 7""#);
    folder.run(whole.after("replay:")).shows(1, "\n  known:  old: see bug 7\n");
    for shard in 1..=2 {
        folder.run(&format!("{FUZZ} --shard {shard}/2 --json {shard}.json")).shows(0, "4 of 4 seeds");
    }
    folder.run("squall merge s.toml 1.json 2.json --previous all.json").shows(4, line);
    assert!(!folder.0.join("sim-seeds").exists());
}

#[test]
fn failure_must_match_each_key() {
    for (known, code) in [
        (format!("{KNOWN}message = 'exit.1'"), 0),
        (KNOWN.replace("stopped", "sim::stopped"), 0),
        (format!("{KNOWN}message = 'exit.2'"), 1),
        (format!("{KNOWN}fault = 'torn_write'"), 1),
        (KNOWN.replace("stopped", "recovery"), 1),
        (KNOWN.replace("old bug", "other bug"), 1),
    ] {
        Folder::with(scenario("echo old bug; exit 1", &known)).fuzz(1).shows(code, "sim::stopped");
    }
    let script = "test -e booted && echo old bug && exit 1; : > booted";
    Folder::with(scenario(script, &format!("{KNOWN}fault = 'stop'"))).fuzz(4).shows(0, "sim: KNOWN");
}

#[test]
fn assertion_needs_no_pattern_and_is_known_only_after_its_fault() {
    let record = r#"{"antithesis_assert": {"message": "kept", "condition": false}}"#;
    for (fault, code, word) in [("stop", 0, "sim: KNOWN"), ("crash", 1, "sim: FAILED")] {
        let known =
            format!("copy = ['db.sh']\nknown.lost = {{ reason = 'r', property = 'assert.kept', fault = '{fault}' }}");
        let folder = Folder::with(scenario(". ./db.sh", &known));
        folder.write("db.sh", format!("test -e booted && echo '{record}' > /dev/assertions; : > booted"));
        folder.fuzz(4).shows(code, word);
    }
}

#[test]
fn line_of_an_earlier_boot_or_of_another_node_excuses_nothing() {
    Folder::with(scenario("test -e booted && exit 1; echo old bug; : > booted", KNOWN)).fuzz(8).shows(1, "FAILED");
    let other = format!("nodes.other.command = ['sh', '-c', 'sleep 0.1; exit 1']\n{KNOWN}");
    Folder::with(scenario("echo old bug", &other)).fuzz(1).shows(1, "FAILED");
}

#[test]
fn new_failure_with_the_same_explanation_is_not_counted_as_known() {
    for side in 0..=1 {
        let folder = Folder::with(scenario(&format!("test {{knob.side}} = {side} && echo old bug; exit 1"), KNOWN));
        folder.run(&format!("{FUZZ} --keep-going --no-shrink")).shows(1, "sim: KNOWN").shows(1, "sim: FAILED");
    }
}

#[test]
fn new_failure_does_not_shrink_to_a_known_one() {
    let folder = Folder::with(scenario("test -e booted && exit 1; : > booted; sleep 0.9; echo old bug; exit 1", KNOWN));
    let found = folder.run(FUZZ);
    assert!(found.shows(1, "FAILED").after("fault:").contains("stop") && !found.text.contains("known:  "), "{found:?}");
}

#[test]
fn stored_case_is_known_only_while_its_table_exists() {
    let folder = Folder::with(scenario("echo old bug; exit 1", KNOWN));
    folder.run("squall shrink s.toml --scenario s --seed 1").shows(1, "known:  old");
    folder.run("squall corpus check s.toml").shows(0, "known failure");
    folder.fuzz(1).shows(0, "sim: KNOWN");
    folder.write("s.toml", scenario("echo old bug; exit 1", ""));
    folder.run("squall corpus check s.toml").shows(1, "a stored case, which passes once its bug is fixed");
}

#[test]
fn stored_case_with_a_document_covers_each_trigger_of_its_bug() {
    let check = "check = { command = ['sh', '-c', '! cat broken'], on = 'db' }";
    for (bug, check) in [("{ echo ERROR: lock is stale; exit 1; }", ""), ("echo lost > broken", check)] {
        let script = format!("[ -e booted ] && {bug}; : > booted; sleep 0.3; echo a > data; sync data");
        let folder = Folder::with(scenario(&script, check));
        let fuzz = "squall fuzz s.toml --base 1 --seeds 4 --jobs 1 --keep-going";
        let found = folder.run(fuzz);
        let file = found.shows(1, "FAILED").after("replay:").rsplit(' ').next().unwrap();
        let mut case: Value = serde_json::from_str(&folder.run(&format!("cat {file}")).text).unwrap();
        case["expect"] = json!({ "known": case["found"]["signature"], "finding": "bug.md" });
        folder.write(file, case.to_string());
        folder.write("bug.md", "The bug.");
        folder.run(&format!("{fuzz} --sweep")).shows(0, "sim: KNOWN");
    }
}

#[test]
fn migration_leaves_a_known_case_with_the_error_that_was_accepted() {
    let with_error = |error: &str| scenario(&format!("echo ERROR: {error}; exit 1"), "");
    let folder = Folder::with(with_error("lock is stale"));
    let found = folder.run("squall fuzz s.toml --base 1 --seeds 1");
    let file = found.shows(1, "FAILED").after("replay:").rsplit(' ').next().unwrap();
    let read = || serde_json::from_str::<Value>(&folder.run(&format!("cat {file}")).text).unwrap();
    let mut case = read();
    case["expect"] = json!({ "known": case["found"]["signature"], "finding": "why" });
    folder.write(file, case.to_string());

    folder.write("s.toml", with_error("disk is full"));
    folder.run("squall corpus migrate s.toml").shows(0, "updated the recorded results");
    assert_eq!(read()["found"]["causes"], case["found"]["causes"]);

    case["kept_message"] = json!(1);
    case["found"].as_object_mut().unwrap().remove("causes");
    folder.write(file, case.to_string());
    folder.run("squall corpus migrate s.toml").shows(1, "sim::stopped");
    assert_eq!(read(), case);
}

#[test]
fn mistake_in_a_table_gets_one_line() {
    for (right, wrong, line) in [
        ("reason = 'see bug 7'", "", "known.old.reason: this key is missing"),
        ("see bug 7", " ", "known.old.reason: expected a `reason`"),
        ("output = 'old bug'", "", "known.old: expected a pattern in `message` or `output`"),
        ("old bug", "old bug|", "needs some text; received `old bug|`"),
        ("old bug", "(", "expected a regular expression"),
        ("stopped", "divergence", "received `divergence`"),
    ] {
        let refused = Folder::with(scenario(":", &KNOWN.replace(right, wrong))).fuzz(1);
        assert_eq!(refused.shows(64, line).text.lines().count(), 1);
    }
}

#[test]
fn only_an_exit_after_sigterm_names_the_key_that_accepts_it() {
    let (script, key) = (r#"trap "exit 7" TERM; sleep 99 & wait"#, "knobs.'sim.os.kill_child_ppm' = 0\n");
    Folder::with(scenario(script, key)).fuzz(20).shows(1, "set `sigterm_code = 7`");
    Folder::with(scenario(script, &format!("{key}nodes.db.sigterm_code = 7"))).fuzz(20).shows(0, "");
    assert!(!Folder::with(scenario("exit 7", "")).fuzz(1).shows(1, "exit(7)").text.contains("sigterm_code"));
}
