//! The mutants of this repository, and the command `mutants` on a small workspace.
//!
//! The small workspace has an `xtask` of its own. It reports the violation that its source names, without a simulation.

use std::path::Path;

use serde_json::{Value, json};
use tests::program::{Desk, Ended};
use xtask::mutants::{Catalogue, Mutant};

use crate::xtask;

#[test]
fn mutants_of_this_repository_match_the_sources_and_name_existing_properties() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("this package is in the repository");
    let catalogue = Catalogue::read(root, &all_scenarios::registry()).expect("all mutants are valid");
    let ids: Vec<&str> = catalogue.mutants().iter().map(|mutant: &Mutant| mutant.id.as_str()).collect();
    assert!(!ids.is_empty(), "the repository has mutants");
}

/// A new checker states a new rule, which belongs in `tests/rules.toml`.
#[test]
fn each_safety_property_of_raft_and_ring_is_listed_by_the_mutant_of_a_rule() {
    const NO_SAFETY: [&str; 6] =
        ["liveness", "steady_elections", "at_rest", "final_reads", "declared_limits", "backtracking"];
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("this package is in the repository");
    let scenarios = all_scenarios::registry();
    let catalogue = Catalogue::read(root, &scenarios).expect("all mutants are valid");
    let name = |signature: &String| signature.rsplit("::").next().unwrap_or_default().to_owned();
    let listed: Vec<String> = catalogue.mutants_of_rules().flat_map(|mutant| &mutant.properties).map(name).collect();
    for wanted in ["raft", "raft/partial", "raft/members", "kv", "kv/leases", "ring"] {
        let scenario = scenarios.iter().find(|scenario| scenario.name() == wanted).expect("a scenario");
        for property in scenario.signatures().iter().map(name) {
            assert!(listed.contains(&property) || NO_SAFETY.contains(&property.as_str()), "{property} in {wanted}");
        }
    }
}

#[test]
fn detected_mutant_is_measured_again_only_after_a_change() {
    let desk = desk("mutants_found");
    desk.write("tests/mutants/raft/P01.toml", &mutant("raft::vote_once"));
    let ended = xtask(&desk, &["mutants", "--jobs", "1", "--json", "report.json"]);
    assert_eq!(ended.exit, Some(0), "{ended:?}");
    let words = |line: &str| line.split_whitespace().map(str::to_owned).collect::<Vec<String>>();
    let row = words(ended.stdout.lines().nth(1).unwrap_or_default());
    assert_eq!(row[..7], ["P01", "found", "6", "10", "60", "-", "raft::vote_once"], "{}", ended.stdout);
    assert!(ended.stdout.ends_with(" found\ncontrol: raft: silent in 60 seeds\n"), "{}", ended.stdout);

    let report: Value = serde_json::from_str(&desk.read("report.json")).expect("it is JSON");
    let found = &report["mutants"][0];
    assert_eq!(
        (&found["id"], &found["found"], &report["control"]["silent"]),
        (&"P01".into(), &true.into(), &true.into())
    );
    let seeds: Vec<u64> = (0..5).filter_map(|base| found["bases"][base]["seeds"].as_u64()).collect();
    assert_eq!(seeds, [2, 4, 6, 8, 10]);
    assert!(desk.read("tests/mutants/RESULTS.md").contains("| P01 | It shows. | - | `raft::vote_once` | 6 | 10 |"));
    assert_eq!(desk.read("target/mutants/source/xtask/src/shows.rs"), SHOWS, "the mutant is removed from the copy");
    assert!(runs(&desk)[0].starts_with("fuzz raft --base 1 --events 20000000 --jobs 1 --json "), "{:?}", runs(&desk));
    assert_eq!(runs(&desk).len(), 6, "five bases and the control");

    let again = xtask(&desk, &["mutants"]);
    assert_eq!(
        (again.exit, &again.stdout, again.stderr.as_str()),
        (Some(0), &ended.stdout, ""),
        "nothing is measured again"
    );
    desk.write("tests/mutants/raft/P01.toml", &format!("# changed\n{}", mutant("raft::vote_once")));
    assert_eq!(xtask(&desk, &["mutants", "P*"]).exit, Some(0));
    assert_eq!(runs(&desk).len(), 11, "only the changed mutant is measured again");
    desk.write("xtask/src/shows.rs", &format!("// changed\n{SHOWS}"));
    assert_eq!(xtask(&desk, &["mutants"]).exit, Some(0));
    assert_eq!(runs(&desk).len(), 17, "changed sources require all measurements");
}

#[test]
fn mutant_without_the_expected_violation_is_missed() {
    let desk = desk("mutants_missed");
    desk.write("tests/mutants/raft/P01.toml", &mutant("raft::vote_once"));
    desk.write(
        "tests/mutants/raft/P02.toml",
        &mutant("raft::vote_once").replace("shows: raft::vote_once", "shows: raft::liveness"),
    );
    desk.write(
        "tests/mutants/raft/P03.toml",
        &mutant("raft::vote_once").replace("shows: raft::vote_once", "shows: nothing  "),
    );
    desk.write("tests/mutants/raft/P04.toml", &format!("{}impossible = \"no eyes\"\n", mutant("raft::vote_once")));
    let ended = xtask(&desk, &["mutants"]);
    assert_eq!(ended.exit, Some(1), "{ended:?}");
    for row in [
        "P01  found ",
        "P02  MISSED: 5 unlisted ",
        "  OTHER raft::liveness in raft  ",
        "P03  MISSED: 5 silent ",
        "P04  impossible ",
    ] {
        assert!(ended.stdout.contains(row), "{row} is not in: {}", ended.stdout);
    }
    assert!(desk.read("tests/mutants/RESULTS.md").contains("| impossible: no eyes |"));
    assert_eq!(xtask(&desk, &["mutants", "P01", "P04"]).exit, Some(0), "an impossible mutant is not missed");

    let before = runs(&desk).len();
    assert_eq!(xtask(&desk, &["mutants", "P03"]).exit, Some(1));
    assert_eq!(runs(&desk).len(), before);
    assert_eq!(xtask(&desk, &["mutants", "P03", "--events", "90"]).exit, Some(1));
    assert_eq!(runs(&desk).len(), before + 5, "another limit starts a new search");
    assert_eq!(xtask(&desk, &["mutants", "P03", "--fresh"]).exit, Some(1));
    assert_eq!(runs(&desk).len(), before + 10);
}

#[test]
fn run_of_some_mutants_keeps_the_rows_of_the_others() {
    let desk = desk("mutants_suites");
    desk.write("tests/mutants/raft/P01.toml", &mutant("raft::vote_once"));
    desk.write("tests/mutants/ring/M01.toml", &mutant("ring::agreement"));
    let kept = "\n| M01 | It shows. | - | **missed: 5 silent** | - | - | - | - | a primer | c0ffee1 |\n";
    let earlier = format!("\n## ring\n{kept}");
    desk.write("tests/mutants/RESULTS.md", &earlier);
    desk.write(
        "tests/rules.toml",
        "[[subject]]\nname = 'Votes'\nrules = [{ mutant = 'P01', source = '§1', rule = 'Once.' }]",
    );
    for arguments in [&["mutants", "raft/*"][..], &["mutants", "raft/*", "control", "--events", "90"]] {
        assert_eq!(xtask(&desk, arguments).exit, Some(0));
        assert_eq!(desk.read("tests/mutants/RESULTS.md"), earlier, "a row needs the control and the usual limit");
    }
    assert_eq!(xtask(&desk, &["mutants", "raft/*", "control"]).exit, Some(0));
    let document = desk.read("tests/mutants/RESULTS.md");
    assert!(document.contains("\n| P01 | It shows. |") && document.contains(kept), "{document}");
    assert!(desk.read("tests/mutants/RULES.md").ends_with("| Once. | §1 | P01 | `raft::vote_once` | 6 | 60 |\n"));
    let summary = desk.read("docs/results/mutants.md");
    for expected in [
        "#raft) | 1 of 1 | 0 of 0 | 1 of 1 |",
        "#ring) | 0 of 1 | 0 of 0 | 0 of 1 |",
        "(#chosen-mutants) | **1 of 2** |",
        "(#safety-rules) | **1 of 1** ",
        "| all | | 0 of 0 | 1 of 2 |",
    ] {
        assert!(summary.contains(expected), "{expected} is not in: {summary}");
    }
}

#[test]
fn violation_without_a_mutant_fails_the_control() {
    let desk = desk("mutants_loud");
    desk.write("xtask/src/shows.rs", &SHOWS.replace("nothing", "raft::log_matching"));
    desk.write(
        "tests/mutants/raft/P01.toml",
        &mutant("raft::vote_once").replace("shows: nothing", "shows: raft::log_matching"),
    );
    let ended = xtask(&desk, &["mutants"]);
    assert_eq!(ended.exit, Some(1), "{ended:?}");
    assert!(ended.stdout.contains("\ncontrol: raft: raft::log_matching in 60 seeds\n"), "{}", ended.stdout);
}

#[test]
fn compiler_error_of_a_mutant_is_reported_and_the_others_are_measured() {
    let desk = desk("mutants_not_compiling");
    desk.write(
        "tests/mutants/raft/P01.toml",
        &mutant("raft::vote_once").replace("&str = \\\"shows: raft", "u64 = \\\"shows: raft"),
    );
    desk.write("tests/mutants/raft/P02.toml", &mutant("raft::vote_once"));
    let ended = xtask(&desk, &["mutants"]);
    assert_eq!(ended.exit, Some(64), "{ended:?}");
    assert!(ended.stderr.contains("sim: P01: the mutant does not compile\n"), "{}", ended.stderr);
    assert!(ended.stderr.contains("mismatched types"), "{}", ended.stderr);
    assert!(ended.stdout.contains("P02  found ") && !ended.stdout.contains("P01"), "{}", ended.stdout);
    let document = desk.read("tests/mutants/RESULTS.md");
    assert!(document.contains("\n| P02 ") && !document.contains("\n| P01 "), "{document}");
}

#[test]
fn any_command_can_run_with_a_mutant() {
    let desk = desk("mutants_run");
    desk.write("tests/mutants/raft/P01.toml", &mutant("Ctrl-C").replace("[\"Ctrl-C", "[\"raft::vote_once"));
    let run = ["mutants", "--run", "P01", "--", "fuzz", "--seeds", "3", "--out", "cases", "--json", "report.json"];
    assert_eq!(xtask(&desk, &run).exit, Some(130), "the exit code is that of the command");
    desk.write("tests/mutants/raft/P01.toml", &mutant("raft::vote_once"));
    std::fs::remove_dir(desk.path.join("cases")).expect("the command created it");
    assert_eq!(xtask(&desk, &run).exit, Some(0));
    assert!(desk.read("report.json").contains("raft::vote_once"), "the path belongs to the current directory");
}

#[test]
fn run_after_an_interruption_continues_with_the_missing_mutants() {
    let desk = desk("mutants_interrupted");
    desk.write("tests/mutants/raft/P01.toml", &mutant("raft::vote_once"));
    desk.write(
        "tests/mutants/raft/P02.toml",
        &mutant("raft::vote_once").replace("shows: raft::vote_once", "shows: Ctrl-C"),
    );
    let ended = xtask(&desk, &["mutants"]);
    assert_eq!(ended.exit, Some(130), "{ended:?}");
    assert!(ended.stdout.contains("P01  found ") && !ended.stdout.contains("P02"), "{}", ended.stdout);
    desk.write("tests/mutants/raft/P02.toml", &mutant("raft::vote_once"));
    let resumed = xtask(&desk, &["mutants"]);
    assert_eq!(resumed.exit, Some(0), "{resumed:?}");
    assert!(!resumed.stderr.contains("P01") && resumed.stderr.contains("P02: found"), "{}", resumed.stderr);
}

/// One change to `shows.rs`, as `cargo mutants --list --json` prints it. It replaces the columns from `start` to `end`.
fn change(start: u64, end: u64, replacement: &str) -> Value {
    json!({
        "name": format!("xtask/src/shows.rs:1:{start}: replace with {replacement}"),
        "package": "squall-raft",
        "file": "xtask/src/shows.rs",
        "span": {"start": {"line": 1, "column": start}, "end": {"line": 1, "column": end}},
        "replacement": replacement,
    })
}

#[test]
fn sample_reports_the_verdict_of_each_change() {
    let desk = desk("mutants_sample");
    desk.write("tests/mutants/raft/P01.toml", &mutant("raft::vote_once"));
    // The columns of `pub`, `&str` and `nothing` in `shows.rs`.
    let changes = [
        change(1, 4, "pub(crate)"),
        change(1, 4, "pub(super)"),
        change(18, 22, "u64"),
        change(33, 40, "raft::vote_once"),
        change(33, 40, "hang"),
    ];
    desk.write("list.json", &json!(changes).to_string());
    desk.write(
        "tests/survivors.toml",
        "[[survivor]]\nchange = \"xtask/src/shows.rs: replace with pub(crate)\"\nverdict = \"equivalent\"\nreason = \"It has no users.\"\n",
    );
    let ended = xtask(&desk, &["mutants", "--sample", "list.json"]);
    assert_eq!(ended.exit, Some(1), "a survivor has no review: {ended:?}");
    let document = desk.read("tests/mutants/SAMPLE.md");
    for expected in [
        "5 of 5 changes ran, with at most 20000000 events for each.",
        "| caught | 2 |",
        "| survived, equivalent | 1 |",
        "| survived, not reviewed | 1 |",
        "| not compiling | 1 |",
        "Campaigns caught **2 of the 4** changes that compile.",
        "| `xtask/src/shows.rs: replace with pub(crate)` | equivalent | It has no users. |",
        "| `xtask/src/shows.rs: replace with raft::vote_once` | raft::vote_once in raft, 2 seeds |",
        "| `xtask/src/shows.rs: replace with hang` | the program hangs or crashes |",
    ] {
        assert!(document.contains(expected), "{expected} is not in: {document}");
    }
    assert!(desk.read("docs/results/mutants.md").contains("(#random-changes) | **2 of 4**, at commit "));
    let again = xtask(&desk, &["mutants", "--sample", "list.json"]);
    assert_eq!((again.exit, again.stderr.as_str()), (Some(1), ""), "nothing is measured again");
    xtask(&desk, &["mutants", "--sample", "list.json", "--skip", "3", "--changes", "9"]);
    let both = desk.read("tests/mutants/SAMPLE.md");
    let added = both.strip_prefix(&document).expect("the first sample stays");
    assert!(added.starts_with("\n## Changes 4 to 5\n\n2 of 2 changes ran"), "{added}");

    desk.write("list.json", &json!([change(1, 99, "")]).to_string());
    assert_refused(&xtask(&desk, &["mutants", "--sample", "list.json"]), "the list does not match the sources");
    assert_refused(&xtask(&desk, &["mutants", "--sample", "Cargo.toml"]), "expected the output of `cargo mutants");
}

/// Invalid mutants: a file, a text in a valid one, its invalid replacement, and the error message.
const FLAWED: [(&str, &str, &str, &str); 11] = [
    ("raft/P01.toml", "file =", "fil =", "tests/mutants/raft/P01.toml:1: unknown field `fil`"),
    ("raft/P01.toml", "faults = []", "", "tests/mutants/raft/P01.toml:1: missing field `faults`"),
    ("raft/P01.toml", "shows.rs", "absent.rs", "tests/mutants/raft/P01.toml: xtask/src/absent.rs: No such file"),
    (
        "raft/P01.toml",
        "&str = \\\"shows: nothing",
        "&str = \\\"shows: naught",
        "expected the text of `find` once; received 0 times",
    ),
    ("raft/P01.toml", "find = \"", "find = \"s\" #", "expected the text of `find` once; received 4 times"),
    (
        "raft/P01.toml",
        "[\"raft::vote_once",
        "[\"raft::vote_onec",
        "unknown property `raft::vote_onec`: did you mean `raft::vote_once`?",
    ),
    ("raft/P01.toml", "[]", "[\"crush\"]", "unknown kind of fault `crush`: did you mean `crash`?"),
    ("raft/P01.toml", "[]", "[]\nscenarios = [\"ring\"]", "unknown scenario `ring`: did you mean `raft`?"),
    ("rafd/P02.toml", "", "", "tests/mutants/rafd/P02.toml: unknown suite `rafd`: did you mean `raft`?"),
    ("ring/P01.toml", "raft::vote_once", "ring::agreement", "suite raft has a mutant P01 already"),
    ("raft/notes.md", "", "", "tests/mutants/raft/notes.md: expected a file that ends with .toml"),
];

#[test]
fn invalid_mutant_is_refused_before_a_build() {
    let desk = desk("mutants_flawed");
    for (file, right, wrong, expected) in FLAWED {
        desk.write("tests/mutants/raft/P01.toml", &mutant("raft::vote_once"));
        let path = format!("tests/mutants/{file}");
        desk.write(&path, &mutant("raft::vote_once").replace(right, wrong));
        assert_refused(&xtask(&desk, &["mutants"]), expected);
        std::fs::remove_file(desk.path.join(&path)).expect("it was written");
        let directory = desk.path.join(&path).parent().expect("a file is in a directory").to_owned();
        drop(std::fs::remove_dir(directory)); // only an empty directory of a suite
    }
    assert!(!desk.path.join("target").exists());
}

#[test]
fn invalid_command_line_is_refused_before_a_build() {
    let desk = desk("mutants_misused");
    desk.write("tests/mutants/raft/P01.toml", &mutant("raft::vote_once"));
    for (arguments, expected) in [
        (&["P10"][..], "no mutant matches `P10`: did you mean `P01`?"),
        (&["P01", "contrl"], "no mutant matches `contrl`: did you mean `control`?"),
        (&["ring/*"], "no mutant matches `ring/*`"),
        (&["--events", "0"], "invalid value '0' for '--events <N>'"),
        (&["--run", "P10", "--", "list"], "no mutant matches `P10`: did you mean `P01`?"),
        (&["--json", "absent/report.json"], "--json absent/report.json: "),
        (&["--colour"], "unexpected argument '--colour'"),
    ] {
        assert_refused(&xtask(&desk, &[&["mutants"], arguments].concat()), expected);
    }
    assert!(!desk.path.join("target").exists());
    let ended = xtask(&desk, &["mutants", "control"]);
    assert_refused(&ended, "control: nothing is measured yet that it could be compared with");
}

fn assert_refused(ended: &Ended, expected: &str) {
    assert_eq!((ended.exit, ended.stdout.as_str()), (Some(64), ""), "{ended:?}");
    assert!(
        ended.stderr.starts_with("sim: ") && ended.stderr.lines().count() == 1,
        "expected one line: {}",
        ended.stderr
    );
    assert!(ended.stderr.contains(expected), "expected {expected}; received {}", ended.stderr);
}

/// The source file with the violation that the small workspace reports.
const SHOWS: &str = "pub const SHOWS: &str = \"shows: nothing\";\n";

/// The program of the small workspace. It reports `--seeds` seeds, or twice the number given as `--base`.
const PROGRAM: &str = r##"
mod shows;

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let after = |name: &str| arguments.iter().position(|known| known == name).map(|at| arguments[at + 1].clone());
    let number = |name: &str| after(name).map(|text| text.parse::<u64>().unwrap());
    let seeds = number("--seeds").or(number("--base").map(|base| 2 * base)).unwrap();
    let out = after("--out").unwrap();
    assert!(!std::path::Path::new(&out).exists(), "{out}: existing cases would count as new ones");
    std::fs::create_dir_all(&out).unwrap();
    let failures = match shows::SHOWS.trim().trim_start_matches("shows: ") {
        "nothing" => String::new(),
        "Ctrl-C" => std::process::exit(130),
        "hang" => std::process::exit(70), // as the watchdog does
        signature => format!(r#"{{"signature": "{signature}"}}"#),
    };
    let events = 10 * seeds;
    let scenario = format!(r#"{{"seeds": {seeds}, "events": {events}, "wall_ns": 0, "failures": [{failures}]}}"#);
    std::fs::write(after("--json").unwrap(), format!(r#"{{"scenarios": [{scenario}]}}"#)).unwrap();
    if std::env::var_os("XTASK_PROGRAM_NAME").is_some() {
        return; // it runs in another directory
    }
    let earlier = std::fs::read_to_string("../runs.txt").unwrap_or_default();
    std::fs::write("../runs.txt", format!("{earlier}{}\n", arguments.join(" "))).unwrap();
}
"##;

/// Creates a small workspace without mutants.
fn desk(name: &str) -> Desk {
    let desk = Desk::new(name);
    desk.write("Cargo.toml", "[workspace]\nresolver = \"3\"\nmembers = [\"xtask\"]\n");
    desk.write("Cargo.lock", "version = 4\n\n[[package]]\nname = \"xtask\"\nversion = \"0.0.0\"\n");
    desk.write("xtask/Cargo.toml", "[package]\nname = \"xtask\"\nversion = \"0.0.0\"\nedition = \"2024\"\n");
    desk.write("xtask/src/main.rs", PROGRAM);
    desk.write("xtask/src/shows.rs", SHOWS);
    desk.write("docs/results/README.md", "");
    desk
}

/// A mutant that makes the program report this violation.
fn mutant(signature: &str) -> String {
    format!(
        "file = \"xtask/src/shows.rs\"\nfind = \"&str = \\\"shows: nothing\"\nreplace = \"&str = \\\"shows: {signature}\"\n\
         breaks = \"It shows.\"\nproperties = [\"{signature}\"]\nfaults = []\nsource = \"a primer\"\n"
    )
}

/// The arguments of each run of the program.
fn runs(desk: &Desk) -> Vec<String> {
    desk.read("target/mutants/runs.txt").lines().map(str::to_owned).collect()
}
