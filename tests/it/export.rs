//! The export of a state machine's files. The tests of `squall-async` cover folders, links and holes.

use std::fs;

use serde_json::{Value, json};

use crate::program::{Block, Desk};

/// Writes a case in which the node crashes at these times, in milliseconds, and loses all unsynced data.
fn desk(name: &str, crashes: &[u64]) -> Desk {
    let desk = Desk::new(name);
    desk.paste("ledger replay --scenario ledger --seed 1 --save case.json");
    let mut case: Value = serde_json::from_str(&desk.read("case.json")).expect("a case is JSON");
    let crash = |(id, ms): (u32, &u64)| json!({"id": id, "when": {"at_ns": ms * 1_000_000}, "target": {"node": "n1"}, "action": {"inject": "crash"}, "lasts_ns": 1_000_000});
    case["plan"] = json!({"heal": {"at_ns": 1_000_000_000}, "items": (1..).zip(crashes).map(crash).collect::<Value>()});
    case["knobs"]["sim.unsynced_kept_ppm"] = json!(0);
    case["fired"] = json!([]);
    desk.write("case.json", &case.to_string());
    desk
}

fn exported(desk: &Desk) -> Vec<String> {
    desk.files().into_iter().filter(|file| !["Cargo.lock", "case.json"].contains(&file.as_str())).collect()
}

#[test]
fn printed_hint_leads_to_the_files_of_the_failure() {
    for (command, hint) in [
        ("ledger fuzz --seeds 200 --base 1 -v", "--export-disk DIR"),
        ("SIM_BASE=1 SIM_VERBOSE=1 ledger", "SIM_EXPORT_DISK=DIR"),
    ] {
        let desk = Desk::new("export/hint");
        let found = desk.paste(&format!("BUGS=name {command}")).stderr;
        assert!(
            found.contains(&format!("\n  files:  replay with {hint} to get them as the crash left them\n  replay: "))
        );
        let replayed = desk.paste(&match hint.starts_with("SIM_") {
            true => format!("BUGS=name {hint} SIM_CASE={} ledger", desk.cases()[0]),
            false => format!("BUGS=name {} {hint}", Block::at_the_end_of(&found).replay),
        });
        assert_eq!(Block::within(&replayed.stderr).heading, Block::within(&found).heading);
        assert!(replayed.stderr.contains("DIR/n1 has the files that boot 2 of n1 found after the crash at "));
        assert!(desk.read("DIR/n1/promise") == "\x01" && !desk.path.join("DIR/n1/record").exists());
    }
    let without_files = Desk::new("export/hint").paste("BUGS=one dice fuzz --seeds 900 --base 1");
    assert!(without_files.exit == Some(1) && !without_files.stderr.contains("files:"), "{without_files:?}");
}

#[test]
fn each_restart_has_the_files_from_before_its_recovery() {
    let desk = desk("export/restarts", &[100, 200, 300]);
    let ended = desk.paste("ledger replay case.json --export-disk new/out");
    let lines: Vec<&str> = ended.stderr.lines().filter_map(|line| line.split(" (event ").next()).collect();
    let expected = [
        "",
        "sim: new/out/n1-boot2 has the files that boot 2 of n1 found after the crash at 0.100s",
        "sim: new/out/n1-boot3 has the files that boot 3 of n1 found after the crash at 0.200s",
        "sim: new/out/n1 has the files that boot 4 of n1 found after the crash at 0.300s",
    ];
    assert_eq!((ended.exit, lines), (Some(0), expected.into()));
    let boots = ["n1-boot2", "n1-boot3", "n1"].map(|folder| desk.read(&format!("new/out/{folder}/boots")));
    assert_eq!(boots, ["\0", "\x02", "\x03"]);
    assert_eq!((desk.read("new/out/n1/record"), desk.read("new/out/n1/pages")), ("paid".into(), "\0".repeat(8_192)));
}

#[test]
fn no_name_leads_outside_of_the_folder() {
    let desk = desk("export/names", &[100]);
    // A case with a recorded failure would start a search for it.
    let mut case: Value = serde_json::from_str(&desk.read("case.json")).expect("a case is JSON");
    (case["expect"], case["found"]) = (json!("pass"), Value::Null);
    desk.write("case.json", &case.to_string());
    let (absolute, long) = (desk.path.join("absolute").display().to_string(), "x".repeat(300));
    let names = ["..", ".", "", "../up", "../../out", &absolute, "a/b", "a%2Fb", "a/", &long, &format!("{long}y")];
    let ended = desk.paste(&format!("NAMES='{}' ledger replay case.json --export-disk out", names.join(",")));
    assert_eq!(ended.exit, Some(0), "{ended:?}");
    let files = exported(&desk);
    assert!(files.iter().all(|file| file.starts_with("out/n1/") && file.matches('/').count() == 2), "{files:?}");
    let contents: Vec<String> = files.iter().map(|file| desk.read(file)).collect();
    assert!(files.len() == names.len() + 4 && names.iter().all(|name| contents.contains(&(*name).to_owned())));
    assert_eq!(desk.read("out/n1/a%2Fb"), "a%2Fb");
    assert!(ended.stderr.contains("\n  \"%2E%2E%2Fup\" has the name \"../up\" in the simulation\n"), "{ended:?}");
}

#[test]
fn occupied_folder_is_refused_before_the_run() {
    let desk = desk("export/occupied", &[100]);
    desk.write("full/mine", "mine");
    for folder in ["full", "full/mine"] {
        let ended = desk.paste(&format!("ledger replay case.json --trace text --export-disk {folder}"));
        let line = format!("sim: --export-disk {folder}: expected a new or an empty directory\n");
        assert_eq!((ended.exit, ended.stdout, ended.stderr), (Some(64), String::new(), line));
        let ended = desk.paste(&format!("SIM_EXPORT_DISK={folder} SIM_CASE=case.json ledger"));
        assert!(
            ended.exit == Some(101) && ended.stderr.ends_with(": expected a new or an empty directory\n"),
            "{ended:?}"
        );
    }
    assert!(desk.paste("SIM_EXPORT_DISK=out ledger").stderr.contains("expected SIM_CASE or SIM_SEED too"));
    assert_eq!((exported(&desk), desk.read("full/mine")), (vec!["full/mine".to_owned()], "mine".to_owned()));
    fs::create_dir(desk.path.join("empty")).expect("a folder can be made");
    assert_eq!(desk.paste("ledger replay case.json --export-disk empty").exit, Some(0));
    assert_eq!(desk.read("empty/n1/record"), "paid");
}

#[test]
fn run_without_a_restart_has_nothing_to_export() {
    let desk = desk("export/calm", &[]);
    let ended = desk.paste("ledger replay case.json --export-disk out");
    assert_eq!(ended.stderr.trim(), "sim: no node restarts in this run, so there are no files to export");
    assert!(ended.exit == Some(0) && !desk.path.join("out").exists());
}
