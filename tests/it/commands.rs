//! The commands: exit codes, failure blocks and files.

use std::process::Stdio;

use serde_json::Value;

use crate::program::{Block, Desk, Ended, command};

#[test]
fn saved_runs_replay_with_the_same_result() {
    let desk = Desk::new("saved_run");
    let failed = Block::at_the_end_of(&desk.sim(&["fuzz", "canary", "--seeds", "200"]).stderr);
    for (seed, exit) in [("0x1", 0), (failed.seed(), 1)] {
        let saved = desk.sim(&["replay", "--scenario", "canary", "--seed", seed, "--save", "case.json"]);
        let replayed = desk.sim(&["replay", "case.json"]);
        assert_eq!((saved.exit, replayed.exit), (Some(exit), Some(exit)), "{saved:?} {replayed:?}");
        assert_eq!(saved.stdout, replayed.stdout);
        let is_heading = |line: &&str| line.starts_with("sim: FAILED ");
        let heading = |ended: &Ended| ended.stderr.lines().find(is_heading).map(str::to_owned);
        assert_eq!(heading(&saved), heading(&replayed));
    }
}

#[test]
fn bisection_judges_only_the_sought_failure_of_an_unchanged_case() {
    let desk = Desk::new("bisection");
    let judge = |arguments: &[&str]| desk.sim(&[&["replay", "--bisect", "case.json"], arguments].concat()).exit;
    let change = |path: &str, value: Value| {
        let mut case: Value = serde_json::from_str(&desk.read("case.json")).expect("a case is JSON");
        *case.pointer_mut(path).expect("the field exists") = value;
        desk.write("case.json", &case.to_string());
    };
    desk.sim(&["fuzz", "canary", "--seeds", "200", "--base", "1"]);
    desk.write("case.json", &desk.read(&desk.cases()[0]));
    assert_eq!(judge(&[]), Some(1));
    assert_eq!(judge(&["--signature", "sim::panic", "--identity", "a.rs: text"]), Some(125));
    change("/found/signature", "sim::panic".into());
    assert_eq!(judge(&[]), Some(125), "the recorded failure was another one");
    assert_eq!(judge(&["--signature", "canary::election_safety"]), Some(1));

    desk.sim(&["replay", "--scenario", "canary", "--seed", "0x1", "--save", "case.json"]);
    assert_eq!(judge(&[]), Some(0));
    change("/fired", serde_json::json!([1_000]));
    assert_eq!(judge(&[]), Some(125), "a recorded fault no longer strikes");
}

#[test]
fn canary_without_crashes_does_not_fail() {
    let ended = Desk::new("calm_canary").sim(&["fuzz", "canary", "--seeds", "200", "--without", "crash"]);
    assert_eq!((ended.exit, ended.stderr.as_str()), (Some(0), ""));
    let verdict = "PASS canary: one leader per term held\n  tested   200 random runs ";
    assert!(ended.stdout.starts_with(verdict), "{}", ended.stdout);
}

#[test]
fn twin_reports_the_first_different_event() {
    let desk = Desk::new("twin");
    let ended = desk.sim(&["twin", "nondeterministic"]);
    assert_eq!(ended.exit, Some(3), "{}", ended.stderr);
    let block = Block::at_the_end_of(&ended.stderr);
    let parts: Vec<&str> = block.heading.split("  ").collect();
    assert_eq!(parts[..2], ["sim: FAILED nondeterministic", "sim::divergence"]);
    let event = parts[4].strip_prefix("event ").and_then(|event| event.parse::<u64>().ok());
    assert!(event.is_some_and(|event| event > 0), "{}", block.heading);
    assert_eq!(desk.paste(&block.replay).exit, Some(3));

    let alike = desk.sim(&["twin", "canary", "--seeds", "10"]);
    assert_eq!(alike.exit, Some(0), "{}", alike.stderr);
    assert!(alike.stdout.starts_with("canary: 10 seeds, "), "{}", alike.stdout);
}

#[test]
fn report_does_not_depend_on_the_number_of_threads() {
    let desk = Desk::new("jobs");
    for arguments in ["--without crash", "--keep-going", "--keep-going --events 2000", ""] {
        let [one, two] = ["1", "2"].map(|jobs| {
            let mut report = fuzz_report(&desk, &format!("{arguments} --jobs {jobs}"));
            assert_eq!(report["jobs"].to_string(), jobs);
            report["jobs"] = Value::Null;
            report["scenarios"][0]["wall_ns"] = Value::Null;
            // The first campaign can store a case.
            report["scenarios"][0]["cases"] = Value::Null;
            report["scenarios"][0]["extent"]["stored_cases"] = Value::Null;
            if let Some(shrunk) = report.pointer_mut("/scenarios/0/failures/0/shrunk") {
                shrunk["wall_ns"] = Value::Null;
            }
            report
        });
        assert_eq!(one, two, "{arguments}");
        assert!(one["scenarios"][0]["events"].as_u64() > Some(0), "{one}");
    }
}

#[test]
fn last_seed_of_an_event_limit_is_the_first_that_reaches_it() {
    let desk = Desk::new("events");
    let report = |arguments: &str| fuzz_report(&desk, &format!("--without crash {arguments}"))["scenarios"][0].clone();
    let number = |report: &Value, name: &str| report[name].as_u64().expect("a number");
    let limited = report("--events 2000");
    let before = report(&format!("--seeds {}", number(&limited, "seeds") - 1));
    assert!(number(&before, "events") < 2000 && number(&limited, "events") >= 2000, "{before} {limited}");
}

#[test]
fn watchdog_reports_the_seed_of_an_endless_step() {
    let output = command("hangs").output().expect("the program starts");
    let ended = Ended::from(output);
    assert_eq!(ended.exit, Some(70), "{ended:?}");
    let seed = campaign::Base::parse("7").expect("a base in decimal").seed(0);
    assert!(ended.stderr.starts_with(&format!("sim: WATCHDOG stuck  seed {seed}  ")), "{}", ended.stderr);
}

#[test]
fn replay_to_an_event_prints_a_command_for_a_debugger() {
    let desk = Desk::new("break_without_debugger");
    let replay = |event| desk.sim(&["replay", "--scenario", "canary", "--seed", "0x1", "--break", event]);
    let ended = replay("9");
    assert_eq!(ended.exit, Some(0), "{ended:?}");
    assert!(ended.stderr.contains("sim_break") && ended.stderr.contains("--break 9\n"), "{}", ended.stderr);
    assert!(replay("1000000").stderr.contains("the run has no event 1000000: it ended with event "));
}

/// The corpus contains a pipe instead of a case. When the campaign opens the pipe, its signal handler is installed, so
/// the test can interrupt it.
#[test]
#[cfg(target_os = "linux")]
fn interrupted_campaign_prints_its_verdict() {
    let desk = Desk::new("interrupted");
    let saved = desk.sim(&["replay", "--scenario", "canary", "--seed", "0x1", "--save", "case.json"]);
    assert_eq!(saved.exit, Some(0), "{saved:?}");
    let made = desk.paste("mkdir -p sim-seeds/canary && mkfifo sim-seeds/canary/case.json");
    assert_eq!(made.exit, Some(0), "{made:?}");

    let mut campaign = command(env!("CARGO_BIN_EXE_sim-tests"));
    campaign.args(["fuzz", "canary", "--without", "crash", "--time", "60s"]).current_dir(&desk.path);
    let campaign = campaign.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the command line starts");
    // Opening a pipe waits for the other side. The timeout ends the test if there is none.
    let interrupt = format!("exec 3>sim-seeds/canary/case.json; kill -INT {}; cat case.json >&3", campaign.id());
    let interrupted = desk.paste(&format!("timeout 30 sh -c '{interrupt}'"));
    assert_eq!(interrupted.exit, Some(0), "{interrupted:?}");

    let ended = Ended::from(campaign.wait_with_output().expect("the campaign ends"));
    assert_eq!((ended.exit, ended.stderr.lines().count()), (Some(130), 1));
    assert!(ended.stderr.starts_with("sim: interrupted: "), "{}", ended.stderr);
    assert!(ended.stdout.starts_with("INTERRUPTED: "), "{}", ended.stdout);
}

/// Returns the JSON report of `fuzz canary` for 200 fixed seeds.
fn fuzz_report(desk: &Desk, arguments: &str) -> Value {
    let seeds = if arguments.contains("--seeds") { "" } else { "--seeds 200" };
    let arguments = format!("fuzz canary {seeds} --base 2 --json report.json {arguments}");
    let ended = desk.sim(&arguments.split_whitespace().collect::<Vec<&str>>());
    assert!(matches!(ended.exit, Some(0 | 1)), "{ended:?}");
    serde_json::from_str(&desk.read("report.json")).expect("a report is JSON")
}
