//! The sweep strikes the rare moments of a server, and blames no correct one.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;

use crate::compose::{project, squall};
use crate::folder::Folder;

pub const FUZZ: &str = "squall fuzz s.toml --base 1 --out found";
const CRASHES: &str = "only = ['crash', 'unsynced_loss'], max_restarts = 3";
const ALL: &str = "without = ['torn_write', 'wall_jump']";

/// Returns a folder with the guest `phases`.
fn counter(flaw: &str, faults: &str) -> Folder {
    let folder = Folder::with(format!(
        r#"duration = "6s"
faults = {{ crash_model = "ext4", styles.long = 1, at_lines = false, {faults} }}
clients = {{ script = ["./phases", "ask", "{{db.addresses}}", "{flaw}"] }}
nodes.db = {{ command = ["./phases", "serve", "{flaw}"], folders = ["/data"], ready = "listening", fail_on = "BUG" }}"#
    ));
    folder.compile("phases", &[]);
    folder
}

fn with_lines(folder: Folder) -> Folder {
    folder.run("sed -i 's/at_lines = false, //' s.toml");
    folder
}

/// Runs a campaign, and returns the part of its JSON about the scenario.
pub fn report(folder: &Folder, options: &str) -> Value {
    let ended = folder.run(&format!("{FUZZ} {options} --no-shrink --json report.json"));
    read(folder, "report.json").unwrap_or_else(|| panic!("{ended:?}"))
}

pub fn read(folder: &Folder, name: &str) -> Option<Value> {
    Some(folder.report(name)?["scenarios"][0].take())
}

pub fn points(report: &Value) -> impl Iterator<Item = &Value> {
    report["sweep"]["points"].as_array().expect("a sweep").iter()
}

pub fn keys(report: &Value) -> BTreeSet<&str> {
    points(report).map(|point| point["point"].as_str().unwrap()).collect()
}

/// Returns the names of the faults that have struck some point.
fn struck(report: &Value) -> BTreeSet<&str> {
    let faults = points(report).flat_map(|point| point["faults"].as_object().unwrap());
    faults.filter(|(_, count)| **count != 0).map(|(name, _)| name.as_str()).collect()
}

#[test]
fn lost_answer_to_a_rare_request_is_found() {
    let found =
        counter("retry", "only = ['session_reset']").run(&format!("{FUZZ} --seeds 4 --sweep --verbose --no-shrink"));
    found.shows(1, "injected  points of messages");
    found.shows(1, "after the line \"twice\"");
    found.shows(1, "before db:7000's answer to a client's request \"PAY\", reset its connection");
}

#[test]
fn held_child_is_found() {
    let found = counter("child", "only = ['pause']")
        .run(&format!("sed -i /^duration/s/6/12/ s.toml; {FUZZ} --seeds 4 --sweep --no-shrink"));
    found.shows(1, "BUG: two exports at once").shows(1, "hold a child process");
}

#[test]
fn correct_server_passes_each_fault_of_the_sweep() {
    let report = report(&with_lines(counter("none", ALL)), "--seeds 40 --sweep --keep-going");
    assert_eq!(report["failures"], Value::Array(Vec::new()));
    let expected = "clients vanish, clients vanish within requests, crash, crash after it, crash before it, \
        crash the receiver, cut off, delay, delay for a second, gracefully stop the receiver, hold, \
        hold and crash, kill, pause the sender, pause the sender for a second, reset, stall, stall and crash";
    assert_eq!(Vec::from_iter(struck(&report)).join(", "), expected);
    // Only a restart prints this line after the warm-up.
    assert!(keys(&report).contains("db's line \"listening\""), "{:?}", keys(&report));
}

#[test]
fn variants_have_only_the_faults_of_their_scenario() {
    let folder = counter("none", "only = ['stop', 'disk_stall']");
    folder.run("sed -i \"1i knobs.'sim.os.sigterm_ppm' = 0\" s.toml");
    assert_eq!(struck(&report(&folder, "--seeds 6 --sweep")), ["kill", "stall"].into());
    assert_eq!(struck(&report(&folder, "--seeds 6 --sweep --without disk_stall")), ["kill"].into());
    // A single node has no majority to keep.
    folder.run("sed -i 's/stop/crash/; s/ready =/survival = \"majority\", &/' s.toml");
    assert!(struck(&report(&folder, "--seeds 6 --sweep")).iter().any(|fault| fault.contains("crash")));
    folder.run("sed -i 's/survival = \"majority\", //; s/only =/max_restarts = 0, &/' s.toml");
    assert_eq!(struck(&report(&folder, "--seeds 6 --sweep")), ["stall"].into());
}

#[test]
fn jobs_and_snapshots_change_no_variant_and_the_sweep_no_seed() {
    let folder = counter("none", ALL);
    let [one, three, plain] =
        ["--sweep --jobs 1", "--sweep --jobs 3", ""].map(|it| report(&folder, &format!("--seeds 9 {it}")));
    folder
        .run(&format!("export SIM_SNAPSHOT_MIB=0; {FUZZ} --seeds 9 --sweep --json cold.json"))
        .shows(0, " with targeted faults");
    assert!(one["sweep"]["variants"].as_u64() >= Some(4), "{}", one["sweep"]);
    assert_eq!([&three["sweep"], &read(&folder, "cold.json").unwrap()["sweep"]], [&one["sweep"]; 2]);
    assert_eq!((&plain["sweep"], &plain["digest"]), (&Value::Null, &one["digest"]));
}

#[test]
fn only_a_campaign_by_time_sweeps_unasked_and_a_classic_one_never() {
    let folder = counter("none", CRASHES);
    let sweeps = |options| !report(&folder, options)["sweep"].is_null();
    assert_eq!(["--time 1ms", "--time 1ms --no-sweep", "--events 1"].map(sweeps), [true, false, false]);
    folder.run("sed -i 's/styles.long = 1/styles = \"classic\"/' s.toml");
    assert!(!sweeps("--seeds 1 --sweep"));
}

#[test]
fn merge_has_the_union_of_the_points_and_the_failure_of_a_variant() {
    let folder = counter("order", CRASHES);
    folder.run(&format!("for i in 1 2; do {FUZZ}-$i --seeds 12 --sweep --shard $i/2 --no-shrink --json $i.json; done"));
    folder
        .run("squall merge s.toml 1.json 2.json --shrink-time 1ms -v --json all.json")
        .shows(1, "found:  by the sweep of seed ");
    let [one, other, all] = ["1.json", "2.json", "all.json"].map(|name| read(&folder, name).unwrap());
    assert_eq!(keys(&all), &keys(&one) | &keys(&other));
    let variants = |report: &Value| report["sweep"]["variants"].as_u64().unwrap();
    assert_eq!(variants(&all), variants(&one) + variants(&other));
}

#[test]
fn random_text_and_files_make_few_points() {
    let report = report(&with_lines(counter("noise", CRASHES)), "--seeds 12 --sweep");
    let keys = keys(&report);
    assert!(keys.len() < 50 && keys.contains("db's line …"), "{keys:#?}");
    let compaction = points(&report).find(|point| point["point"] == "db's rename to `snapshot`");
    assert!(compaction.is_some_and(|point| point["faults"]["crash"] != 0), "{compaction:?}");
}

#[test]
fn reset_ends_a_connection_with_both_ends_alive_and_a_hold_ends_with_the_heal() {
    let folder = counter("none", "only = []");
    let trace = |item: &str| folder.run(&format!("squall replay s.toml --seed 1 --trace text --with '{item}'"));
    let connections = |item| trace(item).shows(0, "").text.matches("-> n1 tcp 7000 connects").count();
    assert_eq!(connections("at 1s reset the session c1->n1"), connections("at 1s pause n1 for 1ms") + 1);
    let held = trace("at 1s hold a child process on n1 for 1000s");
    let (before, after) = held.text.split_once("healed").expect("a heal");
    assert_eq!([before, after].map(|part| part.matches("`/data/export`").count()), [1, 1]);
}

#[test]
fn hold_ends_with_the_faults_if_the_heal_waits_for_shutdowns() {
    let folder = counter("none", "only = []");
    folder.run(r#"sed -i '1i knobs."sim.os.sigterm_ppm" = 1000000' s.toml"#);
    let held =
        folder.run("squall replay s.toml --seed 1 --trace text --with 'at 1s hold a child process on n1 for 99s'");
    // The next request would end the hold too, but an idle server gets none.
    let (before, _) = held.shows(0, "").text.split_once("resizes `/data/export`").expect("a second export");
    let step = before.lines().rfind(|line| !line.starts_with(' ')).expect("a step");
    assert!(step.starts_with("6.200000000s"), "{step}");
}

#[test]
fn only_the_text_trace_names_each_connection() {
    let folder = counter("none", "only = []");
    let names = |options: &str| {
        let trace = folder.run(&format!("squall replay s.toml {options}"));
        let opened = trace.shows(0, "").text.lines().filter_map(|line| line.split_once("-> n1 tcp 7000 connects ("));
        Vec::from_iter(opened.map(|(_, rest)| rest.split(')').next().unwrap().to_owned()))
    };
    let all = names("--seed 1 --trace text --with 'at 1s reset the session c1->n1' --save case.json");
    assert!(all.len() >= 2 && BTreeSet::from_iter(&all).len() == all.len(), "{all:?}");
    let trace = folder.run("squall replay s.toml case.json --trace text").shows(0, "(connection ").text.clone();
    assert!(trace.lines().filter(|line| line.contains("(connection ")).all(|line| line.contains("->")), "{trace}");
    assert!(
        !folder.run("squall replay s.toml case.json --trace jsonl").shows(0, "tcp 7000").text.contains("(connection")
    );
}

#[test]
fn connections_of_two_boots_have_different_names() {
    let folder = counter("none", "only = []");
    let caller = "nodes.app = { command = ['bash', '-c', 'exec 3<> /dev/tcp/db1/7000; sleep 99'], after = ['db'] }";
    folder.run(&format!("echo \"\n{caller}\" >> s.toml"));
    let trace = folder.run("squall replay s.toml --seed 1 --trace text --with 'at 1s crash app1 for 1s'");
    assert!(trace.shows(0, ", boot 2)").text.matches("connects (connection 1 of n").count() == 2, "{trace:?}");
}

#[test]
fn fresh_seeds_reset_and_hold_unless_their_kinds_are_off() {
    let folder = counter("none", ALL);
    let plans = |options: &str| {
        folder.run(&format!("for i in $(seq 12); do squall explain s.toml --seed $i {options}; done")).text
    };
    let has_both = |text: String| ["reset its connection", "hold a "].map(|fault| text.contains(fault));
    assert_eq!([plans(""), plans("--without session_reset,pause")].map(has_both), [[true; 2], [false; 2]]);
}

/// Returns a folder with a server in the shell, which does something twice a second.
pub fn ticker(keys: &str, each: &str) -> Folder {
    let server = r#"nodes.db = { command = ["sh", "tick.sh"], ready = "^ready", fail_on = "^late" }"#;
    let folder = Folder::with(format!("faults.styles.long = 1\n{keys}\n{server}"));
    folder.write("tick.sh", format!("echo ready; while sleep 0.5; do {each}; done"));
    folder
}

#[test]
fn variant_that_fails_only_by_its_early_heal_is_no_failure() {
    let check = r#"check.command = ["sh", "-c", "test $(cat ticks | wc -l) -gt 9"]"#;
    let client = r#"clients.script = ["sh", "-c", "while sleep 1; do echo >> ticks; done"]"#;
    let server =
        r#"nodes.db = { command = ["sh", "-c", "echo ready; while sleep 1; do echo tick; done"], ready = "ready" }"#;
    let scenario =
        format!("duration = '12s'\nfaults = {{ only = ['crash'], styles.long = 1 }}\n{check}\n{client}\n{server}");
    let report = report(&Folder::with(scenario), "--seeds 2 --sweep");
    assert!(report["sweep"]["variants"] != 0 && report["sweep"]["failed"] == 0, "{report}");
}

#[test]
fn variant_keeps_to_the_duration_and_to_graceful_stops() {
    let slow = "begun=$(date +%s); echo >> up; sync up; [ $(date +%s) -lt $((begun + 5)) ] || echo late";
    let stalls = report(&ticker("duration = '2s'\nfaults.only = ['disk_stall']", slow), "--seeds 8 --sweep");
    assert_eq!((struck(&stalls), &stalls["sweep"]["failed"]), (["stall"].into(), &0.into()));
    let kills = |ppm| {
        let stops = format!("duration = '12s'\nfaults.only = ['stop']\nknobs.'sim.os.sigterm_ppm' = {ppm}");
        let report = report(&ticker(&stops, "echo >> up; sync up"), "--seeds 4 --sweep");
        points(&report).any(|point| point["faults"].get("kill").is_some())
    };
    assert_eq!([999_999, 1_000_000].map(kills), [true, false]);
}

#[test]
fn rare_line_after_a_flood_of_random_ones_is_a_point() {
    let flood = "tr -dc g-z < /dev/urandom | head -c 12000 | fold -w 8; echo; echo received a snapshot; exec sleep 99";
    let folder = ticker("duration = '4s'\nfaults.only = ['crash']", flood);
    let report = report(&folder, "--seeds 5 --sweep");
    assert!(keys(&report).contains("db's line \"received a snapshot\""), "{:?}", keys(&report));
}

#[test]
fn action_of_the_operator_starts_at_a_rare_line_and_its_case_replays() {
    let folder = counter("none", "only = ['disk_stall']");
    let backup = r#"actions.backup.command = ["sh", "-c", "[ -e /data/snapshot -a $(od -An -td8 /data/log) = 0 ] && echo BUG; true"]"#;
    folder.write("s.toml", format!("{backup}\n{}", fs::read_to_string(folder.0.join("s.toml")).unwrap()));
    let found = with_lines(folder);
    let failed = found.run(&format!("{FUZZ} --seeds 6 --sweep --no-shrink"));
    failed.shows(1, "db's line \"compacted up to #\", run backup on db1");
    assert_eq!(found.run(failed.after("replay:")).shows(1, "").after("sim: FAILED"), failed.after("sim: FAILED"));
}

#[test]
fn compose_file_is_swept() {
    let services = "services: { a: { image: db, command: ['while sleep 0.5; do echo >> /d; rm /d; done'] } }";
    let folder = project(&format!(
        "x-squall: {{ duration: 4s, faults: {{ only: [crash], styles: {{ long: 1 }} }} }}\n{services}"
    ));
    squall(&folder, "fuzz --base 1 --seeds 4 --sweep --verbose").shows(0, "a's removal of `d`: crash ");
}

#[test]
fn campaign_without_a_sweep_pays_nothing_for_the_fix_of_a_variant() {
    let folder = counter("order", CRASHES);
    folder.run(&format!("{FUZZ} --seeds 6 --sweep --no-shrink --json old.json; sed -i s/order/none/ s.toml"));
    let next = |options| folder.run(&format!("squall fuzz s.toml --base 2 --seeds 2 --previous old.json {options}"));
    next("").shows(0, "and 0 have passed since");
    assert!(!next("--sweep").shows(0, "have passed since").text.contains("and 0 have"));
}

#[test]
fn sync_in_a_new_role_is_a_point_of_its_own() {
    let folder = ticker("duration = '4s'\nfaults.only = ['disk_stall']", "echo >> log; sync log");
    folder.run("sed -i 's/fail_on/roles.leader = \"^ready\", &/' s.toml");
    let report = report(&folder, "--seeds 4 --sweep");
    assert_eq!(keys(&report), ["db's first sync of `log` as new leader", "db's sync of `log` as leader"].into());
}

#[test]
fn full_disk_at_a_creation_blames_only_a_server_that_ignores_it() {
    let fuzz = |reaction: &str| {
        let folder = Folder::with(
            "duration = '4s'\nfaults = { only = ['no_space'], styles.long = 1 }\nknobs.'sim.os.disk_error_ppm' = 0
            nodes.db = { command = ['bash', 'db.sh'], folders = ['/data'], ready = '^ready', fail_on = '^BUG' }",
        );
        let save = format!("save() {{ : > /data/lock-$1 || exit 1; echo $1 > /data/$1.snap || {reaction}; }}");
        let serve = "while sleep 1; do save $((++n)); [ -e /data/$n.snap ] || echo BUG; done";
        folder.write("db.sh", format!("{save}\necho ready; {serve}"));
        (folder.run(&format!("{FUZZ} --seeds 2 --sweep --json report.json")), folder)
    };
    let (found, folder) = fuzz("true");
    found.shows(1, "fail the creation of #.snap on db1").shows(1, "No space left on device");
    assert_eq!(folder.run(found.after("replay:")).shows(1, "").after("sim: FAILED"), found.after("sim: FAILED"));
    let with = "squall replay s.toml --seed 1 --with 'at 0.1s fail the creation of #.snap on db1 for 2s'";
    folder.run(with).shows(1, "BUG");
    for reaction in ["exit 1", "{ sleep 1; save $1; }"] {
        let (ended, folder) = fuzz(reaction);
        ended.shows(0, "PASS");
        assert!(struck(&read(&folder, "report.json").unwrap()).contains("no space"));
    }
}
