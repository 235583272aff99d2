//! The files of the commands fit the schemas in `docs/schemas`.

use std::collections::BTreeMap;
use std::fs;

use effort::effort;
use serde_json::{Value, json};
use tests::program::{Desk, root};

use crate::schema::Schema;
use crate::xtask;

impl Schema {
    /// Changes a valid document, and expects a refusal.
    fn refuse(&self, document: &Value, change: impl FnOnce(&mut Value)) {
        self.accept(document);
        let mut changed = document.clone();
        change(&mut changed);
        let accepts = self.schemas.validate(&changed, self.index).is_ok();
        assert!(!accepts, "docs/schemas/{}.json accepts {changed}", self.name);
    }
}

#[test]
fn scenario_files_of_the_examples_fit_their_schema() {
    let entries = |folder| fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let folders = entries(root().join("examples")).filter(|path| path.is_dir());
    let files: Vec<_> = folders
        .flat_map(entries)
        .filter(|file| file.extension() == Some("toml".as_ref()) && !file.ends_with(".ruff.toml"))
        .filter(|file| !file.ends_with("bugs/bugs.toml") && !file.ends_with("Cargo.toml"))
        .collect();
    assert!(files.len() > 20, "{files:?}");
    let schema = Schema::named("scenario");
    for file in files {
        let scenario = toml::from_str(&fs::read_to_string(file).unwrap()).unwrap();
        schema.refuse(&scenario, |scenario| scenario["nodes"]["db"] = json!({ "command": "db --port 80" }));
    }
}

#[test]
fn report_and_stored_case_fit_their_schemas() {
    let desk = Desk::new("formats/report");
    let failed = xtask(&desk, &["fuzz", "canary", "--base=1", "--seeds=200", "--json=report.json"]);
    assert_eq!(failed.exit, Some(1), "{failed:?}");
    let (schema, report) = (Schema::named("report"), parsed(&desk.read("report.json")));
    schema.accept(&report);
    schema.refuse(&report, |report| report["format"] = json!(3));
    schema.refuse(&report, |report| report["scenarios"][0]["seeds"] = json!("many"));

    for options in ["--shard=1/2", "--previous=report.json"] {
        let line = format!("fuzz canary --night=2 --seeds=50 --json=next.json {options}");
        xtask(&desk, &line.split(' ').collect::<Vec<_>>());
        schema.accept(&parsed(&desk.read("next.json")));
    }

    let (schema, case) = (Schema::named("case"), parsed(&desk.read(&desk.cases()[0])));
    schema.accept(&case);
    schema.refuse(&case, |case| case["format"] = json!(3));
    schema.refuse(&case, |case| case["plan"]["items"][0]["colour"] = json!("red"));
}

#[test]
fn each_line_of_a_trace_fits_its_schema() {
    let desk = Desk::new("formats/trace");
    let schema = Schema::named("trace");
    for scenario in ["raft", "ring", "kv"] {
        let ended = xtask(&desk, &["replay", "--scenario", scenario, "--seed=3", "--trace=jsonl"]);
        let lines: Vec<Value> = ended.stdout.lines().map(parsed).collect();
        assert!(lines.len() > 1_000, "{ended:?}");
        let mut seen = BTreeMap::new();
        for line in &lines {
            let of_its_kind = seen.entry(line["what"].as_str()).or_insert(0);
            *of_its_kind += 1;
            if *of_its_kind <= effort(20, usize::MAX) {
                schema.accept(line);
            }
        }
        schema.refuse(&lines[0], |heading| heading["format"] = json!(2));
        schema.refuse(&lines[1], |event| event["what"] = json!("exploded"));
    }
}

#[test]
fn documented_history_is_judged_and_fits_its_schema() {
    let desk = Desk::new("formats/history");
    let document = fs::read_to_string(root().join("docs/guides/checking/recorded-histories.md")).expect("a document");
    let example = document.split("```json\n").nth(1).and_then(|rest| rest.split("```").next()).expect("an example");
    let history = format!("{{\"format\": 1}}\n{example}");
    desk.write("history.jsonl", &history);
    let judged = xtask(&desk, &["history", "--model=map", "history.jsonl"]);
    assert_eq!(judged.stdout, "history.jsonl: linearizable (1 operations, 0 without a response)\n", "{judged:?}");

    let schema = Schema::named("history");
    let lines: Vec<Value> = history.lines().map(parsed).collect();
    lines.iter().for_each(|line| schema.accept(line));
    schema.refuse(&lines[0], |heading| heading["format"] = json!(2));
    schema.refuse(&lines[1], |event| event["type"] = json!("perhaps"));
}

fn parsed(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text}"))
}
