//! A campaign notices a periodic request that has stopped, without any check.

use crate::dependencies::shop;
use crate::sweep::FUZZ;

const KEYS: &str = "faults.only = ['session_reset']\nfaults.without = ['repetition', 'silent_connection']";

const SENTENCE: &str =
    r#"app1 stopped its periodic request to db:8000 "GET /due": it made none within 60s of the heal"#;

#[test]
fn task_that_ends_at_its_first_error_is_an_incident_that_replays_and_shrinks() {
    let folder = shop(KEYS, "while ask 'GET /due'; do sleep 10; done");
    let ended = folder.run(&format!("{FUZZ} --seeds 1 --sweep"));
    ended.shows(0, " (1 incident)\n").shows(0, SENTENCE);
    let replay = ended.after("to see it:");
    folder.run(replay).shows(0, "sim: INCIDENT s  sim::incident::periodic").shows(0, "stopped its periodic request");
    folder.run(&replay.replace("replay", "shrink")).shows(0, "\"GET /due\"");

    folder.run("sed -i \"1i fail_on_incidents = ['periodic']\" s.toml");
    folder
        .run(&format!("{FUZZ} --seeds 1 --sweep"))
        .shows(2, "FAILED s  sim::periodic")
        .shows(2, "FAIL s: a periodic task stopped");
}

#[test]
fn task_that_goes_on_is_none() {
    let ended = shop(KEYS, "while :; do ask 'GET /due'; sleep 10; done").run(&format!("{FUZZ} --seeds 1 --sweep"));
    assert!(!ended.shows(0, "PASS").text.contains("incident"), "{ended:?}");
}

#[test]
fn role_that_has_moved_is_none() {
    // The first replica resigns at its first error, and the second takes over once the first no longer responds.
    let lead = "while :; do ask 'GET /due' || [ $1 = last ] || break; sleep 5; done";
    let script = format!(
        "lead() {{ {lead}; }}
        if [ $HOSTNAME = app1 ]; then ./till & lead first; kill $!; else while ask 'GET /alive' app1 && misses=0 || ((++misses < 4)); do sleep 1; done; lead last; fi"
    );
    let folder = shop(&format!("copy = ['till']\nnodes.app.count = 2\n{KEYS}"), &script);
    let ended = folder.run(&format!("{FUZZ} --seeds 1 --sweep --verbose"));
    assert!(!ended.shows(0, "\"GET /due\": ").text.contains("its periodic request"), "{ended:?}");
}
