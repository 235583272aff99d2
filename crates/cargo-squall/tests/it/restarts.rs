//! The stops and restarts of servers, and the empty commands of a Compose file.

use serde_json::{Value, json};

use crate::archives::{SQUALL, image};
use crate::compose::{project, squall};
use crate::folder::{Ended, Folder, service};

/// Returns the times of the lines with this part, in tenths of a second.
fn times(ended: &Ended, part: &str) -> Vec<u64> {
    let tenths = |line: &str| {
        let (seconds, fraction) =
            line.split_whitespace().find_map(|word| word.strip_suffix('s')?.split_once('.')).unwrap();
        format!("{seconds}{}", &fraction[..1]).parse().unwrap()
    };
    ended.text.lines().filter(|line| line.contains(part)).map(tenths).collect()
}

#[test]
fn restarts_have_the_count_and_the_delay_of_their_policy() {
    let folder = project("");
    for (keys, sleep, starts) in [
        ("restart: 'on-failure:4'", ":", &[0, 1, 3, 7, 15][..]),
        ("restart: always, deploy: { restart_policy: { max_attempts: 2, delay: 2s } }", ":", &[0, 20, 40]),
        // The second try outlasts the window.
        (
            "deploy: { restart_policy: { condition: on-failure, max_attempts: 1, window: 1s } }",
            "mkdir /1 || { mkdir /2 && sleep 2; }",
            &[0, 1, 23],
        ),
    ] {
        let service = format!("image: db, ports: [80], command: ['echo start; {sleep}; exit 1'], {keys}");
        folder.write("c.yaml", format!("services: {{ a: {{ {service} }} }}"));
        let ended = squall(&folder, "run");
        ended.shows(1, "sim::stopped").shows(1, "has used up the restarts");
        assert_eq!(times(&ended, "| start"), starts, "{}", ended.text);
    }
}

#[test]
fn start_after_a_fault_begins_the_count_anew() {
    let folder = project(
        r#"
services: { a: { image: db, restart: 'on-failure:1', command: ["rm /failed || { : > /failed; exit 1; }; echo up; exec sleep 999"] } }
x-squall: { duration: 9s, faults: { only: [stop], max_restarts: 0 }, knobs: { sim.os.kill_child_ppm: 0 } }"#,
    );
    let ended = squall(&folder, "replay --seed 1 --with 'at 1s stop n1 for 1s' --trace text");
    assert_eq!(ended.shows(0, "").text.matches("called exit(1)").count(), 2, "{}", ended.text);
}

#[test]
fn disk_errors_and_exits_with_0_use_up_no_restart() {
    let folder = project("");
    let write = |service: &str| {
        let settings = "x-squall: { duration: 9s, faults: { only: [], styles: { storm: 1 } } }";
        folder.write("c.yaml", format!("services: {{ a: {{ image: db, {service} }} }}\n{settings}"));
    };
    write("command: [sleep 2], deploy: { restart_policy: { max_attempts: 1 } }");
    assert!(times(squall(&folder, "run").shows(0, ""), "called exit(0)").len() > 2);

    // The first exit follows the failed sync, and the second one has no excuse.
    write(
        "restart: 'on-failure:1', command: ['mkdir /1 && { sleep 2; sync /1; exit 1; }; mkdir /2 && exit 1; exec sleep 99']",
    );
    let ended = squall(&folder, "replay --seed 1 --with 'at 0.5s fail the syncs of n1 for 1s' --trace text");
    assert_eq!(ended.shows(0, "").text.matches("called exit(1)").count(), 2, "{}", ended.text);
}

#[test]
fn wait_that_has_grown_during_the_faults_ends_at_the_heal() {
    // From 2 s on it fails 11 times, as if another service were down. The last two fall after the heal.
    let folder = project(
        r#"
services:
  a:
    image: db
    restart: on-failure:20
    command: ["mkdir /0 && sleep 2 && exit 1; for n in 1 2 3 4 5 6 7 8 9 10; do mkdir /$$n && exit 1; done; exec sleep 999"]
x-squall: { duration: 40s, faults: { only: [] } }"#,
    );
    let ended = squall(&folder, "replay --seed 1 --trace text");
    assert_eq!(ended.shows(0, "").text.matches("called exit(1)").count(), 11, "{}", ended.text);
}

#[test]
fn kill_follows_the_stop_signal_after_the_grace_period() {
    let folder = project("");
    for (keys, tenths) in [("", 100), ("stop_grace_period: 1.5s", 15), ("stop_grace_period: 12s", 120)] {
        folder.write(
            "c.yaml",
            format!(
                r#"
services:
  a: {{ image: db, stop_signal: SIGRTMIN+3, command: ["trap 'echo asked' 37; while :; do sleep 999 & wait; done"], {keys} }}
x-squall:
  duration: 20s
  faults: {{ only: [stop], max_restarts: 0 }}
  knobs: {{ sim.os.sigterm_ppm: 1000000, sim.os.kill_child_ppm: 0 }}"#
            ),
        );
        let ended = squall(&folder, "replay --seed 1 --with 'at 1s stop n1 for 1s' --trace text");
        let [asked, killed] = ["gets SIGTERM", "is killed"].map(|part| times(ended.shows(0, "| asked"), part)[0]);
        assert_eq!(killed - asked, tenths, "{}", ended.text);
    }
}

/// Returns a scenario with only graceful stops, whose server is sound only if this handler of SIGTERM has removed `unsaved`.
fn saving(keys: &str, handler: &str) -> Folder {
    let folder = Folder::with(format!(
        "{keys}
        knobs.'sim.os.sigterm_ppm' = 1000000
        nodes.db = {{ command = ['sh', 'db.sh'], fail_on = 'has lost data' }}"
    ));
    let serve = "while :; do sleep 99 & wait; done";
    folder.write("db.sh", format!("[ -e unsaved ] && echo has lost data; trap '{handler}' TERM; : > unsaved; {serve}"));
    folder
}

const SAVE: &str = "sleep 1.5; rm unsaved; exit 0";

#[test]
fn scenario_with_only_graceful_stops_blames_a_server_only_until_it_saves() {
    let folder = saving("duration = '2s'\nfaults.only = ['stop']", "exit 0");
    let found = folder.run("squall fuzz s.toml --base 1 --seeds 8");
    assert_eq!(found.shows(1, "has lost data").after("needs:"), "a stop by SIGTERM");
    folder.run(&format!("sed -i 's/exit 0/{SAVE}/' db.sh"));
    folder.run(found.after("replay:")).shows(0, "");
    folder.fuzz(30).shows(0, "");
}

#[test]
fn graceful_stop_never_becomes_a_kill() {
    let folder = saving("duration = '2s'\nfaults.only = []", SAVE);
    for (items, text) in [
        ("--with 'at 1.9s stop db1 for 10ms'", "gets SIGTERM"),
        ("--with 'at 1s pause db1 for 1s' --with 'at 1.1s stop db1 for 10ms'", "could not stop gracefully"),
    ] {
        folder.run(&format!("squall replay s.toml --seed 1 {items} --trace text --save case.json")).shows(0, text);
        let case: Value = serde_json::from_str(&folder.run("cat case.json").text).unwrap();
        assert_eq!(case["knobs"]["sim.os.kill_child_ppm"], 0);
    }
}

#[test]
fn no_fault_outlasts_the_duration_while_the_heal_waits_for_shutdowns() {
    let folder = saving("duration = '2s'\nfaults.only = []", SAVE);
    let replay = |item: &str| folder.run(&format!("squall replay s.toml --seed 1 --with '{item}' --trace text"));
    let paused = replay("at 1s pause db1 for 9s");
    let [began, ended] = ["plan: at", "the faults end"].map(|part| times(paused.shows(0, ""), part)[0]);
    assert_eq!(ended - began, 10, "{}", paused.text);
    assert!(paused.text.find("resumes").expect("an end of the pause") < paused.text.find("healed").expect("a heal"));
    replay("at 3s crash db1 for 10ms").shows(0, "never fired");
    // The branches of `why` need these.
    assert!(!replay("at 3s reseed loss").shows(0, "").text.contains("never fired"));
}

#[test]
fn clients_keep_their_pace_if_the_heal_waits_for_shutdowns() {
    let starts = |ppm| {
        let knob = format!("faults.only = []\nknobs.'sim.os.sigterm_ppm' = {ppm}");
        let folder = Folder::with(format!("{knob}\n{}", service("counter", "sound")));
        let ended = folder.run("squall replay s.toml --seed 1 --trace text");
        times(ended.shows(0, ""), "deadline").into_iter().filter(|tenths| *tenths < 20).collect::<Vec<_>>()
    };
    let usual = starts(999_999);
    assert!(usual.len() > 10);
    assert_eq!(starts(1_000_000), usual);
}

#[test]
fn end_of_the_faults_mends_what_a_heal_without_a_wait_would() {
    let folder = Folder::with("");
    let mended = |ppm, item: &str, seed| {
        let nodes = "nodes.db = { count = 3, command = ['sleep', '999'], survival = 'majority-returns' }";
        folder
            .write("s.toml", format!("duration = '2s'\nfaults.only = []\nknobs.'sim.os.sigterm_ppm' = {ppm}\n{nodes}"));
        let ended = folder.run(&format!("squall replay s.toml --seed {seed} --with '{item}' --trace text"));
        let core = ended.shows(0, "").text.split_once("healed: ").unwrap().1.split_once(']').unwrap().0.to_owned();
        let (_, step) = ended.text.split_once("\n2.100000000s").unwrap();
        let effects = step.lines().skip(1).take_while(|line| line.starts_with(' ')).map(String::from);
        (core, effects.collect::<Vec<_>>())
    };
    for item in ["at 1s crash db2+db3 for 2s", "at 1s stop the clock of db3 for 2s"] {
        let usual = [1, 2, 3, 4].map(|seed| mended(999_999, item, seed));
        assert!(usual.iter().all(|(_, effects)| !effects.is_empty()), "{usual:?}");
        assert!(usual.iter().any(|(core, _)| !core.contains("n3")), "{usual:?}");
        assert_eq!([1, 2, 3, 4].map(|seed| mended(1_000_000, item, seed)), usual);
    }
}

#[test]
fn why_finds_a_graceful_stop_shortly_before_its_violation() {
    let folder = saving("duration = '2s'\nfaults.only = []", "exit 0");
    let why = "squall why s.toml --seed 1 --with 'at 1s stop db1 for 10ms' --branches";
    folder.run(&format!("{why} 16")).shows(0, "became likely after 0.100000000s, by 1.100000000s");
    folder.run(&format!("{why} 4")).shows(0, "these runs are too few");
}

#[test]
fn heal_leaves_a_service_its_grace_period_after_the_last_graceful_stop() {
    for (keys, drain_s) in [("", 9), ("stop_grace_period: 30s", 29)] {
        let folder = project(&format!(
            r#"
services:
  a: {{ image: db, command: ["trap 'sleep {drain_s}; echo saved; exit 0' TERM; sleep 999 & wait"], {keys} }}
x-squall: {{ duration: 2s, faults: {{ only: [] }}, knobs: {{ sim.os.sigterm_ppm: 1000000 }} }}"#
        ));
        squall(&folder, "replay --seed 1 --with 'at 1.9s stop n1 for 1s' --trace text").shows(0, "| saved");
    }
}

#[test]
fn shrunk_case_keeps_the_grace_period() {
    let folder = project("services: { a: { image: db, command: [exit 1] } }");
    folder.run(&format!("SIM_DIR=found {SQUALL} fuzz c.yaml --seeds 1 -v")).shows(1, "shrunk:");
    folder.run("cat found/c/*.json").shows(0, "\"sim.grace_ns\": 10000000000");
}

#[test]
fn empty_command_removes_that_of_the_image_if_an_entrypoint_is_left() {
    let folder = project("");
    let script = "echo words: $0; exec sleep 99";
    folder.write("both.tar", image(json!({"Entrypoint": ["sh", "-c", script], "Cmd": ["own"]}), &[]));
    folder.write("command.tar", image(json!({"Cmd": ["sh", "-c", script, "own"]}), &[]));
    for (name, command, word) in
        [("both", "null", "own"), ("both", "[]", "/bin/sh"), ("both", "''", "/bin/sh"), ("command", "[]", "own")]
    {
        folder.write("c.yaml", format!("services: {{ a: {{ image: ./{name}.tar, command: {command} }} }}"));
        squall(&folder, "run").shows(0, &format!("| words: {word}\n"));
    }
}
