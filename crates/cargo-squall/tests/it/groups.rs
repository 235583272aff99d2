//! A campaign gives each symptom a report, and each message or trigger a case. `campaign::triage` has the tables of values.

use std::collections::BTreeSet;
use std::time::Duration;
use std::{env, thread};

use serde_json::{Value, json};
use squall_async::{AllReturn, FaultKind, Faults, Group, Setup, cluster};

use crate::folder::Folder;

const FUZZ: &str = "squall fuzz s.toml --base 1 --seeds 14 --keep-going";
const BUGS: [&str; 4] = ["index is ahead", "lock is stale", "journal is empty", "snapshot is missing"];

/// After a restart, the server meets one of its first `count` bugs. Each one ends with `exit 1`, after an error with data in it.
fn server(count: usize) -> Folder {
    let folder = Folder::with(format!(
        "duration = '1s'\nfaults = {{ only = ['stop', 'crash', 'pause'], styles.cold = 1 }}\nknobs.bug = [1, {count}]
        nodes.db.command = ['sh', 'db.sh', '{{knob.bug}}']"
    ));
    let bugs: String = (1..).zip(BUGS).map(|(at, bug)| format!("{at}) echo ERROR: {bug} at $(date +%N);; ")).collect();
    let script = format!("if [ -e booted ]; then case $1 in {bugs} esac; exit 1; fi; : > booted; sync; exec sleep 99");
    folder.write("db.sh", script);
    folder
}

fn failures(folder: &Folder, file: &str) -> Vec<Value> {
    let mut report = folder.report(file).unwrap();
    serde_json::from_value(report["scenarios"][0]["failures"].take()).unwrap()
}

/// Returns the bug that the cause of each failure names.
fn bugs(failures: &[Value]) -> Vec<&'static str> {
    let named = |failure: &Value| BUGS.into_iter().find(|bug| failure["cause"].to_string().contains(bug));
    failures.iter().map(|failure| named(failure).unwrap_or_else(|| panic!("{failure}"))).collect()
}

#[test]
fn four_bugs_with_one_wording_keep_four_cases_after_shrinking() {
    let folder = server(4);
    folder.run(&format!("{FUZZ} --json r.json --junit r.xml --markdown r.md")).shows(1, "");
    let failures = failures(&folder, "r.json");
    assert_eq!((failures.len(), BTreeSet::from_iter(bugs(&failures))), (4, BUGS.into()));
    for (failure, bug) in failures.iter().zip(bugs(&failures)) {
        assert!(failure["signature"] == "sim::stopped" && failure["plan"].as_array().unwrap().len() == 1, "{failure}");
        folder.run(failure["replay"].as_str().unwrap()).shows(1, bug);
        for file in ["r.xml", "r.md"] {
            folder.run(&format!("cat {file}")).shows(0, bug).shows(0, "plan:  ");
        }
    }
}

#[test]
fn one_bug_has_one_case_with_the_fewest_restarts() {
    let folder = server(1);
    folder.run(&format!("{FUZZ} --no-shrink --json r.json")).shows(1, "");
    let failures = failures(&folder, "r.json");
    assert!(failures.len() == 1 && failures[0]["hits"].as_u64() > Some(5), "{failures:?}");
    assert_eq!(folder.run("ls sim-seeds/s/*.json").text.lines().count(), 1);
}

#[test]
fn groups_survive_a_merge_and_the_next_campaign() {
    let folder = server(4);
    for shard in 1..=2 {
        folder.run(&format!("{FUZZ} --shard {shard}/2 --json {shard}.json")).shows(1, "");
    }
    folder.run("squall merge s.toml 1.json 2.json --shrink-time 1ms --out merged --json first.json").shows(1, "");
    assert_eq!(BTreeSet::from_iter(bugs(&failures(&folder, "first.json"))), BUGS.into());

    // The fix of one bug must neither close nor renew the others.
    folder.run("sed -i 's/2) echo/2) exec sleep 99; echo/' db.sh");
    folder.run(&format!("{FUZZ} --night 2 --no-shrink --out next --previous first.json --json second.json"));
    let failures = failures(&folder, "second.json");
    assert!(failures.len() == 3 && !bugs(&failures).contains(&BUGS[1]), "{failures:?}");
    assert!(failures.iter().all(|failure| failure["state"] == "known"), "{failures:?}");
}

#[test]
fn migrated_history_continues_in_the_group_of_its_own_cause() {
    let folder = server(4);
    folder.run(&format!("{FUZZ} --no-shrink --out first --json first.json")).shows(1, "");
    // An older report has one history for this wording, and no causes.
    let mut report = folder.report("first.json").unwrap();
    let mut last = report["scenarios"][0]["histories"][3].take();
    let explanation = "n# stopped unexpectedly: called exit(#)";
    last["key"] =
        json!({ "signature": "sim::stopped", "identity": last["key"]["identity"], "explanation": explanation });
    last["is_migrated"] = json!(true);
    last["case_key"] = last["key"].clone();
    report["scenarios"][0]["histories"] = json!([last]);
    folder.write("first.json", report.to_string());
    folder.run(&format!("{FUZZ} --no-shrink --out next --previous first.json --json second.json"));
    let failures = failures(&folder, "second.json");
    assert_eq!((failures.len(), BTreeSet::from_iter(bugs(&failures))), (4, BUGS.into()));
}

#[test]
fn routine_errors_explain_no_exit() {
    let folder = server(1);
    let routine = "(while :; do for it in password route user; do echo ERROR: bad $it; sleep 0.007; done; done) &";
    let exit = "sleep 0.0$(od -An -N1 -tu1 /dev/urandom | tr -d ' '); exit 1";
    folder.write("db.sh", format!("{routine}\n[ ! -e booted ] || {{ {exit}; }}; : > booted; sync; exec sleep 99"));
    folder.run("sed -i s/cold/long/ s.toml; printf \"\\nnodes.db.ready = 'bad user'\" >> s.toml");
    folder.run("squall fuzz s.toml --base 1 --seeds 8 --keep-going --no-shrink --json r.json").shows(1, "");
    let failures = failures(&folder, "r.json");
    assert!(failures.len() == 1 && !failures[0]["cause"].to_string().contains("after the error"), "{failures:?}");
}

#[test]
fn crash_loops_with_a_closed_port_keep_their_own_errors() {
    let folder = Folder::with(
        "duration = '2s'\nrecover_within = '4s'\nshare_boots = false\nknobs.bug = [1, 2]\ncopy = ['ledger']
        faults = { only = ['stop'], styles.long = 1 }
        nodes.db = { command = ['sh', 'db.sh', '{knob.bug}', './ledger'], restart_codes = [1], ready.port = 8000 }
        nodes.api = { command = ['sh', '-c', 'sleep 5; echo ERROR: orders pile up; exec sleep 99'], faults = false }",
    );
    folder.compile("ledger", &["-w"]);
    let fail = format!("case $1 in 1) echo ERROR: {};; 2) echo ERROR: {};; esac; exit 1", BUGS[0], BUGS[1]);
    folder.write("db.sh", format!("if [ -e booted ]; then {fail}; fi; : > booted; exec $2"));
    folder.run("squall fuzz s.toml --base 1 --seeds 8 --keep-going --no-shrink --json r.json").shows(2, "");
    let failures = failures(&folder, "r.json");
    assert_eq!((failures.len(), BTreeSet::from_iter(bugs(&failures))), (2, [BUGS[0], BUGS[1]].into()));
}

#[test]
fn each_message_has_one_report_and_each_announced_file_keeps_its_message() {
    let folder = Folder::with(
        "duration = '3s'\nfaults.only = ['session_reset']\ncopy = ['ask.sh']
        check = { command = ['sh', '-c', '! cat broken'], on = 'app' }
        nodes.db = { command = ['./ledger'], ready.port = 8000 }
        nodes.app = { command = ['bash', 'app.sh'], after = ['db'], ready = 'up' }",
    );
    folder.compile("ledger", &["-w"]);
    folder.write("ask.sh", include_str!("guests/ask.sh"));
    let app = ". ./ask.sh; server=db1/8000; echo up
        try() { sleep 0.2; (ask POST /accounts/$1 201) || echo $2 > broken; }
        try apples lost; try pears lost; try plums repeated; exec sleep 999";
    folder.write("app.sh", app);
    let ended = folder.run("squall fuzz s.toml --base 1 --seeds 1 --sweep --keep-going --json r.json");
    assert_eq!(ended.shows(1, "  also:   trigger: ").text.matches("sim: FAILED").count(), 2, "{ended:?}");
    let headlines = Vec::from_iter(ended.text.lines().filter(|line| line.starts_with("FAIL s: the check failed: ")));
    let [lost, repeated] = ["lost", "repeated"].map(|word| headlines.iter().find(|it| it.contains(word)).expect(word));
    assert!(lost.ends_with("triggers, which may be different bugs)") && lost != repeated, "{ended:?}");

    let [symptom] = &failures(&folder, "r.json")[..] else { panic!("{ended:?}") };
    let triggers = symptom["triggers"].as_array().unwrap();
    for (account, message) in [("apples", "lost"), ("pears", "lost"), ("plums", "repeated")] {
        let trigger = triggers.iter().find(|it| it["plan"].to_string().contains(account)).expect(account);
        folder.run(trigger["replay"].as_str().unwrap()).shows(1, &format!("\"{message}\""));
    }
    let announced = Vec::from_iter(ended.text.lines().filter(|line| line.starts_with("sim: FOUND")));
    let is_final = |line: &&str| {
        triggers.iter().any(|it| it["case"].as_str().unwrap().ends_with(line.rsplit('/').next().unwrap()))
    };
    assert!(announced.len() >= 3 && announced.iter().all(is_final), "{ended:?}");
    assert_eq!(ended.text.matches("perhaps of the same bug").count(), announced.len() - 1, "{ended:?}");
}

#[test]
fn stored_case_neither_hides_nor_gives_way_to_another_trigger_of_its_message() {
    let folder = Folder::with(
        "duration = '3s'\nshare_boots = false\nfaults.only = ['stop', 'pause']
        check = { command = ['sh', '-c', '! cat broken'], on = 'db' }
        nodes.db.command = ['bash', 'db.sh']",
    );
    let script = "[ -e booted ] && echo lost > broken; : > booted; now() { echo ${EPOCHREALTIME/./}; }
        while last=$(now); sleep 0.2; do (( $(now) - last > 300000 )) && echo lost > broken; done";
    folder.write("db.sh", script);
    let fuzz = |options: &str| {
        let ended = folder.run(&format!("squall fuzz s.toml --seeds 4 --jobs 1 --keep-going --no-shrink {options}"));
        let announced = ended.shows(1, "").text.matches("sim: FOUND").count();
        (announced, folder.run("ls sim-seeds/s/*.json").text.lines().count())
    };
    for (first, second) in [("stop", "pause"), ("pause", "stop")] {
        assert_eq!(fuzz(&format!("--base 1 --without {first}")), (1, 1));
        assert_eq!(fuzz(&format!("--base 1 --without {second}")), (2, 2));
        assert_eq!(fuzz("--base 2 --without pause"), (2, 2));
        folder.run("rm -r sim-seeds");
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the variable marks the copy of this test that fails")]
fn rust_test_lists_each_trigger_of_a_symptom() {
    // The server gives up after a restart, and after a pause.
    let script = "[ -e booted ] && exit 1; : > booted; sync; now() { date +%s%3N; }; last=$(now)
        while sleep 0.1; next=$(now); [ $((next - last)) -lt 200 ]; do last=$next; done; exit 1";
    if env::var_os("CHECKS").is_some() {
        let db = Group::executable("db", 1..=1, "/bin/sh").setup(move |_| Setup::new().args(["-c", script]));
        let (faults, time) = (Faults::none().with(FaultKind::Stop).with(FaultKind::Pause), Duration::from_secs(1));
        let program = cluster("s", [db.survival(AllReturn)]);
        return program.scenario(|it| it.faults(faults).safety(time..=time).keep_going(true)).check();
    }
    let (program, test) = (env::current_exe().unwrap(), thread::current().name().unwrap().to_owned());
    let line =
        format!("CHECKS=1 SIM_BASE=1 SIM_SEEDS=20 SIM_SHRINK=0 '{}' {test} --exact --nocapture", program.display());
    let ended = Folder::with("").run(&line);
    assert_eq!(ended.shows(101, "  also:   trigger: ").text.matches("sim: FAILED").count(), 1, "{ended:?}");
}

#[test]
fn interrupted_campaign_names_the_hosts() {
    // With the function `squall`, the signal would reach a subshell.
    let campaign = r#""$0" fuzz s.toml --base 1 --time 2m --keep-going > log 2>&1"#;
    let interrupt = "for _ in $(seq 1200); do grep -qs FOUND log && break; sleep 0.1; done; kill $!; wait $!";
    let ended = server(1).run(&format!("{campaign} & {interrupt}; cat log"));
    let failure = ended.shows(0, "interrupted").text.rsplit_once("sim: FAILED").unwrap().1;
    assert!(failure.contains("db1 stopped") && !failure.contains("n1"), "{ended:?}");
}

/// The report of an interrupted campaign has no further run either.
#[test]
fn report_without_a_further_run_has_the_error_of_the_server() {
    let folder = Folder::with(
        "duration = '3s'\nshare_boots = false\nfaults.only = ['stop', 'pause']\nnodes.db.command = ['bash', 'db.sh']",
    );
    let script = "now() { echo ${EPOCHREALTIME/./}; }
        [ -e booted ] || { : > booted; while last=$(now); sleep 0.2; (( $(now) - last < 300000 )); do :; done; }
        echo ERROR: lock is stale; exit 1";
    folder.write("db.sh", script);
    folder.run(&format!("{FUZZ} --shard 1/1 --json 1.json"));
    for command in [FUZZ, "squall merge s.toml 1.json"] {
        let ended = folder.run(&format!("rm -rf sim-seeds; {command}"));
        let case = ended.shows(1, "  also:   trigger: ").after("also:").rsplit(' ').next().unwrap();
        let report = folder.run(&format!("cat {}", case.replace(".json", ".txt")));
        assert!(!report.text.contains("events that led"), "{report:?}");
        assert!(report.after("then:").ends_with("with code 1, after the error \"ERROR: lock is stale\""), "{report:?}");
    }
}
