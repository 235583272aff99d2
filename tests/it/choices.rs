//! Choices of the operating system and absent calls, in reports and in the blocks of failures.

use serde_json::{Value, json};

use crate::program::{Block, Desk};

const ABSENT: &str = "io_uring_setup, pidfd_open\n";

fn scenario(desk: &Desk, file: &str) -> Value {
    serde_json::from_str::<Value>(&desk.read(file)).expect("a report is JSON")["scenarios"][0].take()
}

#[test]
fn every_report_has_the_same_counts() {
    let desk = Desk::new("choices/counts");
    let campaign = "choices fuzz --seeds 200 --base 1";
    let summary = desk.paste(&format!("{campaign} --json whole.json")).stdout;
    let whole = scenario(&desk, "whole.json");
    let [sigcont, sigterm, split] =
        ["sigcont", "sigterm", "split"].map(|name| &whole["choices"][format!("sim.os.{name}_ppm")]);
    assert!([sigcont, sigterm, split].iter().all(|total| total.as_u64() > Some(50)), "{whole}");
    assert_eq!(whole["absent_calls"], json!(["io_uring_setup", "pidfd_open"]));
    assert!(!whole["reach"].to_string().contains("sim."), "a count is no goal");

    let counts = format!("sigcont {sigcont}, sigterm {sigterm}, split {split}\n");
    assert!(summary.contains(&format!("absent calls in choices: {ABSENT}")), "{summary}");
    assert!(!summary.contains(&counts), "{summary}");
    for line in [&format!("{campaign} --verbose"), "SIM_BASE=1 SIM_SEEDS=200 SIM_VERBOSE=1 choices"] {
        let text = desk.paste(line).stdout;
        assert!(text.contains(&format!("\n  choices: {counts}  absent calls: {ABSENT}")), "{text}");
        assert!(!text.contains("sim.os") && !text.contains("sim.absent") && !text.contains("health"), "{text}");
    }

    desk.paste(&format!("{campaign} --shard 1/2 --json 1.json; {campaign} --shard 2/2 --json 2.json"));
    desk.paste("choices merge 1.json 2.json --json merged.json");
    let merged = scenario(&desk, "merged.json");
    assert_eq!((&merged["choices"], &merged["absent_calls"]), (&whole["choices"], &whole["absent_calls"]));
}

#[test]
fn program_that_ignores_sigterm_passes_the_health_checks() {
    let ended = Desk::new("choices/deaf").paste("DEAF=1 choices fuzz --seeds 200 --base 1 --deny-miss --verbose");
    assert!(
        ended.exit == Some(0) && ended.stdout.contains("sim.killed") && !ended.stdout.contains("health"),
        "{ended:?}"
    );
}

#[test]
fn failure_names_its_choices_and_replays_after_one_is_turned_off() {
    let desk = Desk::new("choices/failure");
    let found = desk.paste("BUG=1 choices fuzz --seeds 200 --base 1");
    let stored: Value = serde_json::from_str(&desk.read(&desk.cases()[0])).expect("a case is JSON");
    let choices = "a stop begins with SIGTERM, once · TCP splits a write, 3 times";
    let lines = format!("\n  choices: {choices}\n  needs:  a stop by SIGTERM\n");
    assert!(found.stderr.contains(&lines), "{}", found.stderr);
    assert!(found.stderr.contains("gets SIGTERM"), "{}", found.stderr);
    assert!(!stored["reached"].to_string().contains("sim."), "{stored}");

    let off = "BUG=1 OFF=sim.os.split_ppm";
    let replayed = desk.paste(&format!("{off} {}", Block::at_the_end_of(&found.stderr).replay));
    assert!(replayed.exit == Some(1) && replayed.stderr.contains("half a request"), "{replayed:?}");
    let fresh = desk.paste(&format!("rm -r sim-seeds; {off} choices fuzz --seeds 200 --base 1 --verbose"));
    assert!(fresh.exit == Some(0) && !fresh.stdout.contains("split"), "{fresh:?}");
    let list = desk.paste(&format!("{off} choices list")).stdout;
    assert!(
        list.contains("  choices:    sim.os.sigterm_ppm, sim.os.sigcont_ppm\n") && !list.contains("knobs"),
        "{list}"
    );
}
