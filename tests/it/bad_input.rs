//! Unusable input. The commands print one line with the problem and its place, and neither run nor write anything. The
//! exit code is 64, or 6 for a bad stored case.

use serde_json::{Value, json};

use crate::program::{Block, Desk, Ended};

#[test]
fn invalid_argument_is_refused_with_the_expected_format() {
    let desk = Desk::new("bad_argument");
    for (arguments, expected) in [
        ("", "expected a command"),
        ("fuzz --colour", "unexpected argument '--colour'"),
        ("fuzz canary --seeds 0", "'--seeds <N>': expected a whole number of at least 1; received `0`"),
        ("fuzz canary --jobs many", "'--jobs <J>': expected a whole number of at least 1; received `many`"),
        ("fuzz canary --base main", "'--base <S>': expected 0x… or decimal, or a commit hash of 40 hex digits"),
        ("fuzz canary --shard 3/2", "'3/2' for '--shard <I/N>': expected I/N with I from 1 to N, such as 2/4"),
        ("fuzz canary --shard 0/2", "'0/2' for '--shard <I/N>': expected I/N with I from 1 to N, such as 2/4"),
        ("fuzz canary --shard 1/2 --base 1", "--shard: expected --seeds"),
        ("fuzz canary --shard 1/2 --seeds 9", "--shard: expected --base or --night"),
        ("fuzz canary --shard 1/2 --time 9", "'--shard <I/N>' cannot be used with '--time <DURATION>'"),
        ("fuzz canary --night 1 --seeds 5000000000", "--seeds: expected at most 4294967296 in one night"),
        ("fuzz canary --previous absent.json", "--previous absent.json: No such file"),
        ("fuzz canary --previous Cargo.lock", "--previous Cargo.lock: expected the file of `fuzz --json`"),
        ("fuzz canary --coverage lcov.info", "--coverage: expected the executables of a scenario file"),
        ("campaign scripts --seeds 9 --shards 4 --coverage", "--coverage: expected the executables"),
        ("merge", "required arguments were not provided: <FILE>"),
        ("merge Cargo.lock", "Cargo.lock: expected the file of `fuzz --shard I/N --json FILE`"),
        ("campaign slurm --shards 4", "required arguments were not provided: --seeds"),
        ("campaign slurm canry --seeds 9 --shards 4", "did you mean `canary`?"),
        ("campaign slurm --seeds 9 --shards 10", "--shards: expected at most 9; received 10"),
        ("campaign slurm --seeds 9 --shards 4 --dir .", "--dir .: expected a new directory"),
        ("campaign github --seeds 9000 --shards 300", "--shards: expected at most 256; received 300"),
        ("campaign slurm --seeds 9000000 --shards 4000001", "--shards: expected at most 4000000; received 4000001"),
        ("campaign kubernetes --seeds 9 --shards 4 --image a\"b", "--image: expected a name such as example.org/sim:1"),
        ("campaign kubernetes --seeds 9 --shards 4", "required arguments were not provided: --image"),
        ("fuzz canary --time soon", "'soon' for '--time <DURATION>': expected a time such as 90s, 5m, 500ms"),
        ("fuzz canary --time 0", "'0' for '--time <DURATION>': expected a time such as 90s, 5m, 500ms"),
        ("fuzz canary --without crush", "'crush' for '--without <KIND>...': expected one of loss, delay,"),
        (
            "fuzz canary --ignore-property safety",
            "--ignore-property: no property is called `safety`: expected one of canary::election_safety",
        ),
        ("replay --scenario canary --seed abc", "'--seed <X>': expected 0x… or decimal, of 64 bits; received `abc`"),
        ("replay --scenario canary --seed 0x1ffffffffffffffff", "'--seed <X>': expected 0x… or decimal, of 64 bits"),
        ("replay --seed 1", "--seed: expected --scenario too"),
        ("replay", "expected a case, or --scenario and --seed"),
        ("twin canary --seeds none", "'--seeds <N>': expected a whole number of at least 1; received `none`"),
    ] {
        let ended = desk.sim(&arguments.split_whitespace().collect::<Vec<&str>>());
        assert_refused(&ended, expected);
    }
    assert_eq!(desk.files(), ["Cargo.lock"]);
}

#[test]
fn unknown_scenario_is_refused_with_a_similar_name() {
    let desk = Desk::new("bad_scenario");
    for arguments in [&["fuzz", "canry"][..], &["twin", "canry"], &["replay", "--scenario", "canry", "--seed", "1"]] {
        assert_refused(&desk.sim(arguments), "no scenario matches `canry`: did you mean `canary`?");
    }
    assert_refused(&desk.sim(&["fuzz", "nothing/like/it"]), "no scenario matches `nothing/like/it` (see `list`)");
    assert_refused(&desk.sim(&["fuzz", "can*"]), "no scenario matches `can*`");
}

#[test]
fn fuzz_refuses_a_scenario_for_twin() {
    let ended = Desk::new("bad_fuzz").sim(&["fuzz", "nondeterministic"]);
    assert_refused(&ended, "run `sim-tests twin nondeterministic`");
}

#[test]
fn invalid_environment_variable_is_refused_with_the_expected_format() {
    let desk = Desk::new("bad_variable");
    desk.write("file", "");
    for (name, value, expected) in [
        ("SIM_JOBS", "two", "SIM_JOBS: expected a whole number of at least 1; received `two`"),
        ("SIM_SEED", "abc", "SIM_SEED: expected 0x… or decimal, of 64 bits; received `abc`"),
        ("SIM_BASE", "main", "SIM_BASE: expected 0x… or decimal, or a commit hash of 40 hex digits"),
        ("SIM_SEEDS", "-1", "SIM_SEEDS: expected a whole number of at least 1; received `-1`"),
        ("SIM_PERSIST", "maybe", "SIM_PERSIST: expected 0 or 1; received `maybe`"),
        ("SIM_BREAK", "963", "SIM_BREAK: expected SIM_CASE or SIM_SEED too, because each run has its own events"),
        ("SIM_DIR", "file", "SIM_DIR: expected a directory; received `"),
        ("SIM_DIR", "file/below", "SIM_DIR: expected a directory; received `"),
    ] {
        for arguments in [&["fuzz", "canary", "--seeds", "1"][..], &["corpus", "check"], &["list"]] {
            assert_refused(&desk.sim_with(&[(name, value)], arguments), expected);
        }
    }
}

/// The name of an error in a case, the edit that causes it, and the message after the file name.
type Flawed = (&'static str, fn(&mut Value), &'static str);

const FLAWED: [Flawed; 10] = [
    ("long", |case| case["plan"]["heal"]["at_ns"] = json!(1_u64 << 63), ": plan.heal.at_ns: expected at most 3153"),
    ("endless", |case| case["plan"]["heal"]["at_ns"] = json!(u64::MAX), ": plan.heal.at_ns: expected at most 3153"),
    ("newer", |case| case["format"] = json!(3), ": format 3 is too new: expected at most 2"),
    ("field", |case| case["plan"]["items"][0]["colour"] = json!(1), ": not a case: unknown field `colour`"),
    (
        "kind",
        |case| case["plan"]["items"][0]["action"] = json!({"inject": "meteor"}),
        ": not a case: unknown variant `meteor`",
    ),
    ("knob", |case| case["knobs"]["sim.colour"] = json!(1), ": unknown knob `sim.colour`"),
    ("node", |case| case["plan"]["items"][0]["target"] = json!({"node": "n9"}), "names n9, which is not in the case"),
    ("no_node", |case| case["nodes"] = json!([]), ": nodes: expected at least one"),
    ("expect", |case| case["expect"] = json!("fine"), ": not a case: `fine` is neither `pass` nor a signature"),
    ("seed", |case| case["seed"] = json!(12), ": not a case: invalid type"),
];

/// The errors found by the parser. Their messages contain a line number.
const FOUND_BY_PARSER: [&str; 4] = ["field", "kind", "expect", "seed"];

#[test]
fn replay_refuses_an_unusable_case_and_writes_nothing() {
    let desk = Desk::new("bad_case");
    let case = passing_case(&desk);
    let refused = |file: &str, expected: &str| {
        let ended = desk.sim(&["replay", file, "--save", "saved.json"]);
        assert_refused(&ended, expected);
        assert!(ended.stderr.contains(file), "expected the name {file}; received {}", ended.stderr);
        ended.stderr
    };
    for (flaw, change, expected) in FLAWED {
        let file = format!("{flaw}.json");
        let message = refused(desk.write(&file, &changed(&case, change)), expected);
        let rest = message.split(&format!("{file}:")).nth(1);
        let line = rest.and_then(|rest| rest.split(':').next()?.parse::<u32>().ok());
        assert_eq!(line.is_some(), FOUND_BY_PARSER.contains(&flaw), "{message}");
    }
    let text = desk.read("passing.json");
    let half: String = text.chars().take(text.len() / 2).collect();
    let last_line = half.lines().count();
    refused(desk.write("half.json", &half), &format!("half.json:{last_line}: not a case: EOF"));
    refused(desk.write("empty.json", ""), "empty.json:1: not a case: EOF");
    let stranger = changed(&case, |case| case["scenario"] = json!("canari"));
    refused(
        desk.write("stranger.json", &stranger),
        "stranger.json: no scenario matches `canari`: did you mean `canary`?",
    );
    refused("absent.json", "absent.json: No such file or directory");
    assert!(!desk.files().iter().any(|file| file == "saved.json" || file.ends_with(".draft")), "{:?}", desk.files());
}

#[test]
fn huge_file_is_refused_before_it_is_read() {
    let desk = Desk::new("huge_file");
    let file = std::fs::File::create(desk.path.join("huge.json")).expect("a file can be created");
    file.set_len(2 << 30).expect("a file can have a hole");
    for case in ["huge.json", "/dev/zero"] {
        assert_refused(&desk.sim(&["replay", case]), "the file is too large: expected at most 64 MiB");
    }
    for arguments in [&["merge", "huge.json"][..], &["fuzz", "canary", "--previous", "huge.json"]] {
        assert_refused(&desk.sim(arguments), "huge.json: the file is too large: expected at most 1024 MiB");
    }
    file.set_len(0).expect("a file can shrink");
}

#[test]
fn oversize_is_refused_in_a_scenario_in_a_change_and_in_the_last_report() {
    let desk = Desk::new("oversize");
    let expected = "scenario `dice`: safety: expected at most 10 years; received 346896000s";
    assert_refused(&desk.paste("YEARS=11 dice fuzz --seeds 1"), expected);
    assert_eq!(desk.paste("YEARS=10 dice fuzz --seeds 1").exit, Some(0));
    let changed_plan = desk.paste("dice replay --scenario dice --seed 1 --with 'at 9999999999s crash n1'");
    assert_refused(&changed_plan, "item 1: at_ns: expected at most 315360000000000000, which is 10 years");

    desk.paste("BUGS=boot dice fuzz --seeds 1 --json last.json --out found");
    let report: Value = serde_json::from_str(&desk.read("last.json")).expect("a report is JSON");
    let heal = |report: &mut Value| {
        report["scenarios"][0]["histories"][0]["case"]["plan"]["heal"]["at_ns"] = json!(1_u64 << 63)
    };
    desk.write("last.json", &changed(&report, heal));
    let ended = desk.paste("dice fuzz --seeds 1 --previous last.json");
    assert_refused(&ended, "--previous last.json: the case of seed 0x");
    assert_refused(&ended, ": plan.heal.at_ns: expected at most ");
}

#[test]
fn case_saved_on_windows_has_the_same_run() {
    let desk = Desk::new("encodings");
    passing_case(&desk);
    let text = format!("\u{feff}{}", desk.read("passing.json").replace('\n', "\r\n"));
    let expected = desk.sim(&["replay", "passing.json"]).stdout;
    let utf16 = |bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
    for bytes in [text.clone().into_bytes(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
        std::fs::write(desk.path.join("saved.json"), bytes).expect("a file can be written");
        assert_eq!(desk.sim(&["replay", "saved.json"]).stdout, expected);
    }
}

#[test]
fn unusable_stored_case_gives_exit_code_6() {
    let desk = Desk::new("bad_corpus");
    let case = passing_case(&desk);
    let half = desk.read("passing.json").chars().take(400).collect();
    let stranger = changed(&case, |case| case["scenario"] = json!("canari"));
    let flawed = FLAWED.map(|(flaw, change, expected)| (flaw, changed(&case, change), expected));
    let others = [("half", half, ": not a case: EOF"), ("stranger", stranger, "`canari`, not `canary`")];
    for (flaw, text, expected) in flawed.into_iter().chain(others) {
        let file = format!("sim-seeds/canary/{flaw}.json");
        desk.write(&file, &text);
        for arguments in [&["fuzz", "canary", "--seeds", "1", "--base", "1"][..], &["corpus", "check"]] {
            assert_bad_corpus(&desk.sim(arguments), &file, expected);
        }
        std::fs::remove_file(desk.path.join(&file)).expect("the case exists");
    }
}

#[test]
fn case_that_can_run_is_not_stale() {
    let desk = Desk::new("not_stale");
    let case = passing_case(&desk);
    let position = case["fired"][0].as_u64().expect("an item struck in this case") as usize - 1;
    for (name, text) in [
        ("late", changed(&case, |case| case["plan"]["items"][position]["when"] = json!({"at_ns": u64::MAX}))),
        ("label", changed(&case, |case| case["reached"] = json!(["the_far_side"]))),
        ("removed_knob", changed(&case, |case| case["knobs"]["colour"] = json!(1))),
        ("new_knob", changed(&case, |case| drop(object(&mut case["knobs"]).remove("office_ms")))),
    ] {
        let file = format!("sim-seeds/canary/{name}.json");
        desk.write(&file, &text);
        let fuzz = ["fuzz", "canary", "--seeds", "1", "--base", "1"];
        for arguments in [&fuzz[..], &["corpus", "check"], &["replay", &file]] {
            let ended = desk.sim(arguments);
            assert_eq!(ended.exit, Some(0), "{name}: {ended:?}");
        }
        std::fs::remove_file(desk.path.join(&file)).expect("the case exists");
    }
}

#[test]
fn stored_cases_without_a_scenario_are_reported() {
    let desk = Desk::new("unclaimed_case");
    let case = passing_case(&desk);
    desk.write("sim-seeds/canary/renamed/a.json", &changed(&case, |_| ()));
    desk.write("sim-seeds/canary/renamed/b.json", &changed(&case, |_| ()));
    let ended = desk.sim(&["corpus", "check"]);
    let expected = "no scenario here is called `canary/renamed`, so 2 cases never run";
    assert_bad_corpus(&ended, "sim-seeds/canary/renamed", expected);

    let desk = Desk::new("foreign_case");
    desk.write("sim-seeds/elsewhere/a.json", &changed(&case, |_| ()));
    let ended = desk.sim(&["corpus", "check"]);
    assert_eq!(ended.exit, Some(0), "another program may own this case: {ended:?}");
    assert!(ended.stderr.contains("sim-seeds/elsewhere: no scenario here is called `elsewhere`"), "{ended:?}");
}

#[test]
fn case_is_printed_if_it_cannot_be_written() {
    let desk = Desk::new("no_place");
    desk.write("file", "");
    let ended =
        desk.sim(&["fuzz", "canary", "--seeds", "200", "--base", "1", "--without", "loss", "--out", "file/below"]);
    assert_eq!(ended.exit, Some(1), "{}", ended.stderr);
    let block = Block::at_the_end_of(&ended.stderr);
    let above = ended.stderr.split("sim: events that led to the failure").next().expect("the case is above the story");
    let (problem, case) = above.split_once('\n').expect("the case follows a line with the problem");
    assert!(problem.starts_with("sim: cannot write a case to file/below: "), "{problem}");
    let stored: campaign::StoredCase = serde_json::from_str(case).expect("the printed text is a case");
    assert_eq!(stored.found.map(|found| found.signature).as_deref(), Some("canary::election_safety"));
    assert!(block.replay.ends_with("--without loss"), "without the option, the seed is another case: {}", block.replay);
    let replayed = desk.paste(&block.replay);
    assert_eq!(replayed.exit, Some(1));
    assert_eq!(Block::at_the_end_of(&replayed.stderr), block);
    assert_eq!(desk.files(), ["Cargo.lock", "file"]);
}

#[test]
fn unwritable_report_file_is_refused_before_the_campaign() {
    let desk = Desk::new("bad_json");
    desk.write("file", "");
    let too_long = format!("{}.json", "x".repeat(300));
    for path in ["absent/report.json", "file/report.json", ".", &too_long] {
        let ended = desk.sim(&["fuzz", "canary", "--seeds", "200", "--base", "1", "--json", path]);
        assert_refused(&ended, &format!("--json {path}: "));
    }
    assert_eq!(desk.files(), ["Cargo.lock", "file"]);
}

/// Saves a passing case of the canary as `passing.json`, and returns it.
fn passing_case(desk: &Desk) -> Value {
    let ended = desk.sim(&["replay", "--scenario", "canary", "--seed", "0x1", "--save", "passing.json"]);
    assert_eq!(ended.exit, Some(0), "seed 1 passes: {ended:?}");
    serde_json::from_str(&desk.read("passing.json")).expect("the saved case is JSON")
}

fn changed(case: &Value, change: impl FnOnce(&mut Value)) -> String {
    let mut case = case.clone();
    change(&mut case);
    serde_json::to_string_pretty(&case).expect("a value is plain data")
}

fn object(value: &mut Value) -> &mut serde_json::Map<String, Value> {
    value.as_object_mut().expect("an object")
}

/// Asserts one line on stderr, no output, and exit code 64.
fn assert_refused(ended: &Ended, expected: &str) {
    assert_eq!(ended.exit, Some(64), "{ended:?}");
    assert!(
        ended.stderr.starts_with("sim: ") && ended.stderr.lines().count() == 1,
        "expected one line; received {}",
        ended.stderr
    );
    assert!(!ended.stderr.contains("--help'"), "expected no second hint: {}", ended.stderr);
    assert!(ended.stderr.contains(expected), "expected {expected}; received {}", ended.stderr);
    assert_eq!(ended.stdout, "", "expected no output");
}

fn assert_bad_corpus(ended: &Ended, file: &str, expected: &str) {
    assert_eq!(ended.exit, Some(6), "{ended:?}");
    let line = ended.stderr.lines().find(|line| line.contains(file));
    let line = line.unwrap_or_else(|| panic!("no line contains {file}: {}", ended.stderr));
    assert!(line.contains(expected), "expected {expected}; received {line}");
}
