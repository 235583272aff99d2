//! The cases and the report in `tests/released`, which the releases wrote.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use sim::labels::is_reserved;
use sim::{Action, Cue, Target, Trigger, knobs};

use crate::program::{Desk, root};

const PROGRAM: &str = env!("CARGO_BIN_EXE_sim-tests");

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/released");

/// The folder with the cases of each release. A table of the same name has their results.
const CASES: [&str; 8] = [
    "cases",
    "42ff58bf/cases",
    "51900de0/cases",
    "b6068290/cases",
    "2b1b3309/cases",
    "605ddbae/cases",
    "ff8a4bd4/cases",
    "4bed1c3e/cases",
];

/// Its scenario is in the async tutorial, so the test of that tutorial runs it.
const TUTORIAL_CASE: &str = "votes.json";

#[test]
fn cases_run_without_a_migration_and_keep_their_exit_codes() {
    assert_eq!(CASES.map(replay_all), [10, 8, 5, 4, 4, 4, 4, 5]);
}

#[test]
fn each_stored_case_opens_with_each_item_of_its_plan() {
    let mut opened = 0;
    for path in ["tests/released", "sim-seeds"].into_iter().flat_map(|folder| json_files(&root().join(folder))) {
        let file: Value = serde_json::from_slice(&fs::read(&path).expect("a file")).expect("JSON");
        let Some(items) = file["plan"]["items"].as_array() else { continue };
        let stored = campaign::read_case(&path).unwrap_or_else(|error| panic!("{error}"));
        let (plan, name) = (&stored.case.plan, path.display());
        let found = plan.items.iter().map(|item| json!([item.id, item.lasts_ns]));
        assert!(found.eq(items.iter().map(|item| json!([item["id"], item["lasts_ns"]]))), "{name}");
        for item in &plan.items {
            let hides_action = matches!(item.action, Action::Reseed { .. }) && item.target != Target::All;
            let hides_event = matches!(&item.when.trigger, Some(Trigger { cue: Cue::Fact(it), .. }) if is_reserved(it));
            assert!(!hides_action && !hides_event, "{name}: {item}");
        }
        let is_known = |knob: &&String| !is_reserved(knob) || knobs::TABLE.iter().any(|row| row.name == *knob);
        assert_eq!(stored.case.knobs.keys().find(|knob| !is_known(knob)), None, "{name}");
        opened += 1;
    }
    assert!(opened > 80, "{opened}");
}

#[test]
fn failure_of_the_report_is_known_in_the_next_night() {
    let desk = Desk::new("released/report");
    let previous = desk.write("previous.json", &read("report.json"));
    let options = ["fuzz", "canary", "--seeds", "300", "--night", "2", "--previous", previous, "--json", "next.json"];
    let ended = desk.run(PROGRAM, &options);
    assert_eq!(ended.exit, Some(1), "{ended:?}");
    let report: Value = serde_json::from_str(&desk.read("next.json")).expect("a report is JSON");
    let failures = report["scenarios"][0]["failures"].as_array().expect("a list");
    let found: Vec<_> =
        failures.iter().map(|failure| ["signature", "state", "first_seen"].map(|field| &failure[field])).collect();
    assert_eq!(found, [["canary::election_safety", "known", "0x0000000000000000, night 1"]]);
}

/// Compares the cases of a folder with their table, and returns their number.
fn replay_all(folder: &str) -> usize {
    let desk = Desk::new(&format!("released/{folder}"));
    let table = read(&format!("{folder}.tsv"));
    let mut listed = BTreeSet::new();
    for row in table.lines().skip(1) {
        let [name, exit, ..] = row.split('\t').collect::<Vec<_>>()[..] else {
            panic!("a case and its exit code: {row}")
        };
        listed.insert(name.to_owned());
        if name == TUTORIAL_CASE {
            continue;
        }
        // A stale case has an exit code of its own.
        let ended = desk.run(PROGRAM, &["replay", desk.write(name, &read(&format!("{folder}/{name}")))]);
        assert_eq!(ended.exit, Some(exit.parse().expect("an exit code")), "{name}: {ended:?}");
    }
    assert_eq!(listed, case_names(folder));
    listed.len()
}

fn read(name: &str) -> String {
    fs::read_to_string(format!("{RELEASED}/{name}")).unwrap_or_else(|error| panic!("{name}: {error}"))
}

fn case_names(folder: &str) -> BTreeSet<String> {
    let entries = fs::read_dir(format!("{RELEASED}/{folder}")).expect("the cases are in the repository");
    entries.map(|entry| entry.expect("an entry can be read").file_name().to_string_lossy().into_owned()).collect()
}

fn json_files(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|entry| json_files(&entry.expect("an entry can be read").path())).collect(),
        Err(_) => Vec::from_iter(path.extension().filter(|it| *it == "json").map(|_| path.to_owned())),
    }
}
