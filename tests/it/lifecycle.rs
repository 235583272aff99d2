//! The life of a stored case: shrinking, comparison with other cases, migration and removal.

use serde_json::{Value, json};

use crate::program::{Block, Desk, Ended};

#[test]
fn fuzz_stores_the_shrunk_case_with_its_original_size() {
    let desk = Desk::new("shrunk_by_fuzz");
    let ended = desk.sim(&["fuzz", "canary", "--seeds", "200", "--base", "1", "-v", "--json", "report.json"]);
    let line = line_of(&ended, "  shrunk: ");
    assert!(line.starts_with("70 -> 1 faults, 3 -> ") && line.ends_with(" s)"), "{line}");
    let case = only_case(&desk);
    let (from, to) = (&case["shrunk"]["from"], &case["shrunk"]["to"]);
    assert_eq!((from["faults"].clone(), to["faults"].clone()), (json!(70), json!(1)));
    assert_eq!((&case["found"]["by"], &case["seed"]), (&json!("fuzz"), &json!("0xec8bc2cb7a951517")));
    let fired: Vec<&Value> = case["plan"]["items"].as_array().expect("items").iter().map(|item| &item["id"]).collect();
    assert_eq!(case["fired"], json!(fired), "all remaining items must strike");

    let failure = report(&desk)["scenarios"][0]["failures"][0].clone();
    let shrunk = &failure["shrunk"];
    assert_eq!((&shrunk["from"], &shrunk["to"], &shrunk["minimal"]), (from, to, &json!(true)));
    assert!(shrunk["wall_ns"].as_u64() > Some(0) && shrunk["events"].as_u64() > shrunk["runs"].as_u64(), "{shrunk}");
    let block = Block::at_the_end_of(&ended.stderr);
    assert!(include_str!("../../README.md").contains(&block.heading), "update the README: {}", block.heading);
    assert_eq!(Block::at_the_end_of(&desk.paste(&block.replay).stderr), block);
}

#[test]
fn no_shrink_stores_the_original_case() {
    let desk = Desk::new("not_shrunk");
    let ended = desk.sim(&["fuzz", "canary", "--seeds", "200", "--base", "1", "--no-shrink", "--json", "report.json"]);
    assert!(!ended.stderr.contains("shrunk:"), "{}", ended.stderr);
    let case = only_case(&desk);
    assert_eq!((&case["shrunk"], case["plan"]["items"].as_array().map(Vec::len)), (&Value::Null, Some(66)));
    assert_eq!(report(&desk)["scenarios"][0]["failures"][0]["shrunk"], Value::Null);
}

#[test]
fn variable_turns_shrinking_off_in_tests_and_commands() {
    for (name, line) in [("test", "SIM_BASE=1 SIM_SEEDS=2000 checks"), ("fuzz", "sim-tests fuzz canary --base 1")] {
        let desk = Desk::new(&format!("shrinking_off_in_{name}"));
        let ended = desk.paste(&format!("SIM_SHRINK=0 {line}"));
        assert!(ended.stderr.contains("sim: FAILED canary") && !ended.stderr.contains("shrunk:"), "{ended:?}");
        assert_eq!(only_case(&desk)["shrunk"], Value::Null);
    }
}

#[test]
fn command_refuses_an_invalid_time_for_shrinking() {
    let ended = Desk::new("shrinking_invalid").paste("SIM_SHRINK=5m sim-tests fuzz canary --base 1");
    assert!(ended.exit == Some(64) && ended.stderr.starts_with("sim: SIM_SHRINK: expected "), "{ended:?}");
}

#[test]
fn shrunk_case_and_its_runs_do_not_depend_on_the_number_of_threads() {
    let shrunk = |jobs: &str| {
        let desk = Desk::new(&format!("shrunk_by_threads_{jobs}"));
        desk.paste(&format!("SIM_JOBS={jobs} SIM_SHRINK=3600 SIM_BASE=1 SIM_SEEDS=2000 checks"));
        let mut case = only_case(&desk);
        case["found"]["date"].take();
        case
    };
    let alone = shrunk("1");
    assert_eq!(alone["shrunk"]["minimal"], json!(true));
    for jobs in ["", "2", "9"] {
        assert_eq!(shrunk(jobs), alone, "SIM_JOBS={jobs}");
    }
}

/// Only a report of a search has its time.
#[test]
fn replay_of_a_test_does_not_shrink_again() {
    let desk = Desk::new("shrunk_once");
    let has_searched = |ended: &Ended| line_of(ended, "  shrunk: ").contains(" runs, ");
    let found = desk.paste("SIM_BASE=1 SIM_SEEDS=2000 SIM_VERBOSE=1 checks");
    assert!(has_searched(&found), "{found:?}");
    let (block, case) = (Block::within(&found.stderr), only_case(&desk));
    let by_seed = format!("SIM_SEED={} checks", block.seed());
    for line in [&format!("SIM_CASE={} checks", desk.cases()[0]), &by_seed, "SIM_VERBOSE=1 checks"] {
        let replayed = desk.paste(line);
        assert!(!has_searched(&replayed), "{line}: {replayed:?}");
        assert_eq!((&Block::within(&replayed.stderr), &only_case(&desk)), (&block, &case), "{line}");
    }
    let without_the_case = Desk::new("shrunk_by_seed").paste(&by_seed);
    assert!(has_searched(&without_the_case), "{without_the_case:?}");
}

#[test]
fn same_failure_of_many_seeds_is_reported_once() {
    let desk = Desk::new("one_failure");
    let ended = desk.sim(&[
        "fuzz",
        "canary",
        "--seeds",
        "400",
        "--base",
        "1",
        "--keep-going",
        "--verbose",
        "--json",
        "report.json",
    ]);
    let failures = report(&desk)["scenarios"][0]["failures"].clone();
    let hits = failures[0]["hits"].as_u64().expect("a number");
    assert_eq!(
        failures.as_array().map(Vec::len),
        Some(1),
        "failures with other terms, nodes or times must be merged: {failures}"
    );
    assert!(hits > 1, "{failures}");
    let found = line_of(&ended, "  found:  ");
    assert!(found.ends_with(&format!("; seen in {hits} of 400 seeds")), "{found}");
    let counted = format!("canary::election_safety failed {hits} of 400 seeds, the first 0xec8bc2cb7a951517");
    assert!(ended.stdout.contains(&counted), "{}", ended.stdout);
    only_case(&desk);
}

#[test]
fn similar_cases_are_stored_once() {
    let desk = Desk::new("stored_once");
    let mut shapes = Vec::new();
    let mut known_before = 0;
    for base in 1..=12 {
        let ended = desk.sim(&["fuzz", "canary", "--seeds", "400", "-j1", "-v", "--base", &base.to_string()]);
        assert_eq!(ended.exit, Some(1), "{ended:?}");
        known_before +=
            usize::from(line_of(&ended, "  found:  ").contains("same failure as this stored case, found on "));
        let block = Block::at_the_end_of(&ended.stderr);
        assert_eq!(Block::at_the_end_of(&desk.paste(&block.replay).stderr), block, "the printed command must work");
    }
    for file in desk.cases() {
        let case: Value = parse(&desk.read(&file));
        let items = case["plan"]["items"].as_array().expect("items").iter();
        let mut items: Vec<String> =
            items.map(|item| format!("{} {}", item["action"], trigger(&item["when"]))).collect();
        items.sort_unstable();
        shapes.push((items, case["nodes"].as_array().map(Vec::len)));
        assert!(desk.files().contains(&file.replace(".json", ".txt")), "{file} has no report");
    }
    assert!(shapes.len() < 12 && known_before > 0, "expected similar failures: {shapes:?}");
    let count = shapes.len();
    shapes.sort_unstable();
    shapes.dedup();
    assert_eq!(shapes.len(), count, "two stored cases are similar");
    assert_eq!(desk.files().len(), 1 + 2 * count, "expected two files for each case: {:?}", desk.files());
    let pruned = desk.sim(&["corpus", "prune"]);
    assert!(pruned.stdout.starts_with(&format!("0 removed, {count} kept in ")), "{pruned:?}");
}

#[test]
fn failure_of_a_passing_case_on_another_commit_is_a_regression() {
    let desk = Desk::new("regression");
    let (file, case) = stored(&desk, &[]);
    for (commit, expected) in [
        (json!("0".repeat(40)), "REGRESSION: this case should pass; found on 2026-01-02 by fuzz"),
        (
            case["found"]["commit"].clone(),
            "a stored case, which passes once its bug is fixed; found on 2026-01-02 by fuzz",
        ),
    ] {
        let mut case = case.clone();
        case["expect"] = json!("pass");
        case["found"]["commit"] = commit;
        case["found"]["date"] = json!("2026-01-02");
        desk.write(&file, &case.to_string());
        for arguments in [&["fuzz", "canary", "--seeds", "1", "--base", "1", "-v"][..], &["corpus", "check"]] {
            let ended = desk.sim(arguments);
            assert_eq!((ended.exit, line_of(&ended, "  found:  ").as_str()), (Some(1), expected), "{ended:?}");
        }
    }
}

#[test]
fn list_shows_signature_size_and_origin_of_cases() {
    let desk = Desk::new("corpus_list");
    let (file, case) = stored(&desk, &[]);
    let (date, nodes) = (case["found"]["date"].as_str().expect("a day"), case["nodes"].as_array().map_or(0, Vec::len));
    let size = format!("1 faults, {nodes} nodes, 0 operations");
    let expected = format!("{file}: canary::election_safety  {size}  found by fuzz, {date}\n");
    assert_eq!(desk.sim(&["corpus", "list"]).stdout, expected);
}

#[test]
fn migrate_updates_only_cases_with_their_own_failure() {
    let desk = Desk::new("migrate");
    let (file, case) = stored(&desk, &["--no-shrink"]);
    let mut old = case.clone();
    let office = old["knobs"].as_object_mut().and_then(|knobs| knobs.remove("office_ms")).expect("the canary's knob");
    old["knobs"]["colour"] = json!(3);
    old["fired"] = json!([case["fired"][0]]);
    desk.write(&file, &old.to_string());
    assert_eq!(desk.sim(&["corpus", "check"]).exit, Some(0));

    let migrated = desk.sim(&["corpus", "migrate"]);
    assert_eq!(migrated.exit, Some(0), "{migrated:?}");
    let expected = format!("{file}: removed knob `colour` (was 3), added knob `office_ms` ({office})\n");
    assert_eq!(migrated.stdout, expected);
    assert_eq!(parse(&desk.read(&file)), case, "the seed determines the value of the added knob");
    assert_eq!(desk.sim(&["corpus", "check"]).exit, Some(0));
    assert_eq!(desk.sim(&["corpus", "migrate"]).stdout, format!("{file}: up to date\n"));

    let mut other = case.clone();
    (other["expect"], other["found"]["signature"]) = (json!("pass"), json!("canary::another"));
    let text = other.to_string();
    desk.write(&file, &text);
    let left = desk.sim(&["corpus", "migrate"]);
    assert_eq!(left.exit, Some(1), "{left:?}");
    assert_eq!(left.stderr, format!("sim: UNCHANGED {file}: it fails with canary::election_safety\n"));
    assert_eq!(desk.read(&file), text, "the case must stay unchanged");
}

#[test]
fn prune_removes_only_similar_and_idle_cases() {
    let desk = Desk::new("prune");
    let (file, case) = stored(&desk, &[]);
    let variant = |name: &str, change: &dyn Fn(&mut Value)| {
        let mut case = case.clone();
        change(&mut case);
        desk.write(&format!("sim-seeds/canary/{name}.json"), &case.to_string());
        desk.write(&format!("sim-seeds/canary/{name}.txt"), "a report");
    };
    let slower = |case: &mut Value| case["found"]["event"] = json!(1_000_000);
    variant("copy", &slower);
    variant("noted", &|case| {
        slower(case);
        case["note"] = json!("the first one");
    });
    variant("gone", &|case| case["plan"]["items"] = json!([]));
    variant("known", &|case| {
        case["plan"]["items"] = json!([]);
        case["expect"] = json!({"known": "canary::election_safety", "finding": "findings.md"});
    });
    variant("newer", &|case| case["format"] = json!(1_000));

    let pruned = desk.sim(&["corpus", "prune"]);
    assert_eq!(pruned.exit, Some(6), "some cases need a review: {pruned:?}");
    let lines: Vec<&str> = pruned.stdout.lines().collect();
    assert_eq!(lines.len(), 3, "{pruned:?}");
    let best = file.rsplit('/').next().expect("a name");
    let copy = format!("sim-seeds/canary/copy.json: removed, because {best} is similar and better");
    assert_eq!(lines[0], copy);
    assert!(lines[1].starts_with("sim-seeds/canary/gone.json: removed, because it passes, and item "), "{}", lines[1]);
    assert!(lines[2].starts_with("2 removed, 4 kept in "), "{}", lines[2]);
    let review = "sim: REVIEW sim-seeds/canary/newer.json: format 1000 is too new: expected at most 2\n";
    assert_eq!(pruned.stderr, review);
    let mut files = desk.files();
    files.retain(|file| file.starts_with("sim-seeds/"));
    assert!(!files.iter().any(|file| file.contains("/copy.") || file.contains("/gone.")), "files remain: {files:?}");
    assert!(files.contains(&file), "the best case must stay: {files:?}");
}

/// `shrink` replaces the case and keeps its note and expectation. It never overwrites another case with the same name.
#[test]
fn shrink_keeps_notes_and_replaces_only_its_own_case() {
    let desk = Desk::new("shrunk_in_place");
    let (file, case) = stored(&desk, &["--no-shrink"]);
    let mut known = case.clone();
    known["note"] = json!("the first one");
    known["expect"] = json!({"known": "canary::election_safety", "finding": "findings.md"});
    known["found"]["date"] = json!("2026-01-02");
    desk.write(&file, &known.to_string());
    assert_eq!(desk.sim(&["shrink", &file]).exit, Some(1));
    let shrunk = only_case(&desk);
    assert_eq!(shrunk["shrunk"]["minimal"], json!(true));
    for field in ["note", "expect"] {
        assert_eq!(shrunk[field], known[field], "{field}");
    }
    assert_eq!((&shrunk["found"]["date"], &shrunk["found"]["by"]), (&json!("2026-01-02"), &json!("fuzz")));

    let mut guard = case.clone();
    guard["plan"]["items"] = json!([]);
    let text = guard.to_string();
    desk.write(&file, &text);
    desk.write("case.json", &case.to_string());
    let ended = desk.sim(&["shrink", "case.json"]);
    assert_eq!((ended.exit, desk.read(&file) == text), (Some(1), true), "the passing case must stay: {ended:?}");
    let beside = file.replace(".json", "-2.json");
    assert!(Block::at_the_end_of(&ended.stderr).replay.ends_with(&beside), "{ended:?}");
    desk.write(&beside, &case.to_string());
    assert_eq!(desk.sim(&["shrink", &beside]).exit, Some(1));
    assert_eq!(
        (parse(&desk.read(&beside))["shrunk"].is_object(), desk.cases().len()),
        (true, 2),
        "it was not replaced"
    );
}

/// The same seed finds a known failure again. The new case is smaller and replaces the stored one.
#[test]
fn known_failure_stays_known_in_a_smaller_case() {
    let desk = Desk::new("known_found_again");
    let (file, case) = stored(&desk, &["--no-shrink"]);
    let mut known = case;
    known["expect"] = json!({"known": "canary::election_safety", "finding": "findings.md"});
    desk.write(&file, &known.to_string());
    let (again, shrunk) = stored(&desk, &[]);
    assert_eq!((&again, shrunk["shrunk"].is_object()), (&file, true));
    assert_eq!(shrunk["expect"], known["expect"]);
}

/// The process interrupts itself while the shrinker works: in run 60 of `shrink`, and in run 190 of `fuzz`, because
/// `fuzz` runs 123 seeds first.
#[test]
#[cfg(unix)]
fn interrupted_shrinking_leaves_a_failing_case() {
    for arguments in [
        &["190", "fuzz", "canary", "--base", "1", "--seeds", "200", "-v"][..],
        &["60", "shrink", "--scenario", "canary", "--seed", "0xec8bc2cb7a951517"],
    ] {
        let desk = Desk::new(&format!("interrupted_{}", arguments[1]));
        let ended = desk.run("interrupts", &[arguments, &["--jobs", "1"]].concat());
        assert_eq!(ended.exit, Some(1), "the failure must count: {ended:?}");
        let block = Block::at_the_end_of(&ended.stderr);
        assert!(line_of(&ended, "  shrunk: ").ends_with(", cut short)"), "{}", ended.stderr);
        let case = only_case(&desk);
        assert_eq!(case["shrunk"]["minimal"], json!(false));
        assert!(case["shrunk"]["to"]["faults"].as_u64() < case["shrunk"]["from"]["faults"].as_u64(), "{case}");
        let replayed = desk.paste(&block.replay);
        assert_eq!((replayed.exit, Block::at_the_end_of(&replayed.stderr)), (Some(1), block));
    }
}

/// `timeout` sends its signal twice.
#[test]
#[cfg(unix)]
fn sigterm_ends_a_campaign_with_its_results() {
    let desk = Desk::new("terminated");
    let ended = desk.paste("SIGNALS='TERM TERM' interrupts 3 fuzz canary --base 1 --jobs 1 --json all.json");
    assert!(ended.exit == Some(130) && ended.stdout.starts_with("INTERRUPTED: "), "{ended:?}");
    assert!(desk.read("all.json").contains("\"exit\": 130"));
}

/// After the case is stored, the scenario gets a new knob, a new fault kind, and a new random draw at each boot.
#[test]
fn unrelated_changes_do_not_change_the_failure_of_a_case() {
    for (shrink, name) in [(&[][..], "unrelated_shrunk"), (&["--no-shrink"], "unrelated_whole")] {
        let desk = Desk::new(name);
        let fuzz = [&["then", "fuzz", "canary", "--base", "1", "--seeds", "400"], shrink].concat();
        let found = Block::at_the_end_of(&desk.run("variants", &fuzz).stderr);
        let file = desk.cases().pop().expect("a case is stored");

        let adapted = desk.run("variants", &["now", "corpus", "check"]);
        assert!(adapted.exit == Some(0) && adapted.stderr.contains("added knob `colour`"), "{adapted:?}");
        let migrated = desk.run("variants", &["now", "corpus", "migrate"]);
        assert_eq!(migrated.exit, Some(0), "{migrated:?}");
        assert!(migrated.stdout.starts_with(&format!("{file}: added knob `colour` (")), "{migrated:?}");
        let replayed = desk.run("variants", &["now", "replay", &file]);
        // The heading contains signature, seed, time, event and digest.
        assert_eq!(Block::at_the_end_of(&replayed.stderr).heading, found.heading);
        assert_eq!(desk.run("variants", &["now", "corpus", "check"]).exit, Some(0));
    }
    let pauses = |which: &str| {
        let desk = Desk::new("unrelated_kind");
        let ended = desk
            .run("variants", &[which, "fuzz", "canary", "--base", "1", "--seeds", "20", "--keep-going", "--verbose"]);
        ended.stdout.lines().any(|line| line.trim_start().starts_with("pause "))
    };
    assert_eq!((pauses("then"), pauses("now")), (false, true));
}

/// The crash of the stored case comes too early, as after an edit that has only changed the timing.
#[test]
fn moved_bug_fails_each_command_with_a_new_case() {
    let desk = Desk::new("moved_bug");
    desk.run("variants", &["theirs", "fuzz", "canary", "--seeds", "200", "--base", "1"]);
    let (file, mut case) = (desk.cases().remove(0), only_case(&desk));
    case["plan"]["items"][0]["when"] = json!({"at_ns": 1});
    desk.write(&file, &case.to_string());
    for line in [
        format!("variants theirs replay {file}"),
        "variants theirs corpus check".to_owned(),
        "variants theirs fuzz canary --seeds 1 --base 1 -v".to_owned(),
        "SIM_BASE=1 SIM_SEEDS=1 SIM_VERBOSE=1 variants check".to_owned(),
        format!("SIM_CASE={file} variants check"),
    ] {
        let ended = desk.paste(&line);
        assert!(ended.exit != Some(0) && ended.stderr.contains("fails in the same way"), "{line}: {ended:?}");
        assert!(ended.stderr.contains(&file.replace("sim-seeds", "target/sim/cases").replace(".json", ".new.json")));
    }
    assert_eq!(desk.read(&file), case.to_string(), "only `corpus migrate` and `--save` rewrite a case");
}

/// Runs `fuzz canary`, and returns the stored case with its path.
fn stored(desk: &Desk, arguments: &[&str]) -> (String, Value) {
    let ended = desk.sim(&[&["fuzz", "canary", "--seeds", "200", "--base", "1"], arguments].concat());
    assert_eq!(ended.exit, Some(1), "{ended:?}");
    (desk.cases().pop().expect("a case is stored"), only_case(desk))
}

fn only_case(desk: &Desk) -> Value {
    let cases = desk.cases();
    assert_eq!(cases.len(), 1, "{cases:?}");
    parse(&desk.read(&cases[0]))
}

fn report(desk: &Desk) -> Value {
    parse(&desk.read("report.json"))
}

fn parse(text: &str) -> Value {
    serde_json::from_str(text).expect("the text is JSON")
}

/// Returns `at`, or the trigger fact and whether the item strikes within its step.
fn trigger(when: &Value) -> String {
    match when.get("on") {
        Some(on) => format!("on {} {}", on["event"], on["strikes"].get("after_effects").is_some()),
        None => "at".to_owned(),
    }
}

/// Returns the rest of the last line on stderr that starts with `heading`.
fn line_of(ended: &Ended, heading: &str) -> String {
    let line = ended.stderr.lines().rev().find_map(|line| line.strip_prefix(heading));
    line.unwrap_or_else(|| panic!("no line begins with {heading}: {}", ended.stderr)).to_owned()
}
