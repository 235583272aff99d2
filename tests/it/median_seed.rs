//! The line about the median seed, and the labels behind it.

use serde_json::{Value, json};

use crate::program::Desk;

const FUZZ: &str = "figures fuzz --seeds 200 --base 1";

#[test]
fn detailed_output_has_one_line_for_hosted_programs_and_none_for_state_machines() {
    let desk = Desk::new("median_seed/line");
    for (figures, words) in [
        (
            "OPERATIONS=9 UNANSWERED=2 RESTARTS=3 OUTAGE=8290000000",
            Some("7 answers, 3 restarts and a longest outage of 8.2 s"),
        ),
        ("OPERATIONS=1 RESTARTS=1 OUTAGE=14500000", Some("1 answer, 1 restart and a longest outage of 14 ms")),
        ("RESTARTS=0 OUTAGE=0", Some("0 restarts and no outage")),
        ("OPERATIONS=9", None),
    ] {
        let expected = words.map(|words| format!("figures: the median seed had {words}"));
        for command in [&format!("{FUZZ} --verbose"), "SIM_VERBOSE=1 figures"] {
            let ended = desk.paste(&format!("{figures} {command}"));
            assert_eq!(ended.exit, Some(0), "{ended:?}");
            assert_eq!(median_lines(&ended.stdout), expected.as_slice(), "{figures} {command}");
        }
    }
}

#[test]
fn medians_do_not_depend_on_jobs_or_shards() {
    let desk = Desk::new("median_seed/shards");
    let figures = "OPERATIONS=100 UNANSWERED=0-99 RESTARTS=0-100 OUTAGE=0-60000000000";
    let medians = |command: &str| {
        let (text, mut scenario) = report(&desk, &format!("{figures} {command} --verbose"));
        (median_lines(&text).concat(), scenario["median_seed"].take())
    };
    let whole = medians(&format!("{FUZZ} --jobs 1"));
    for (field, highest) in [("answered", 100), ("restarts", 100), ("longest_outage_ns", 60_000_000_000)] {
        assert!(whole.1[field].as_u64().is_some_and(|it| (highest / 4..highest * 3 / 4).contains(&it)), "{whole:?}");
    }
    assert_eq!(medians(&format!("{FUZZ} --jobs 3")), whole);
    for shard in 1..=3 {
        desk.paste(&format!("{figures} {FUZZ} --shard {shard}/3 --json {shard}.json"));
    }
    assert_eq!(medians("figures merge 3.json 1.json 2.json"), whole);
}

#[test]
fn choice_with_the_unit_of_a_time_is_counted() {
    let line = format!("RESTARTS=0 OUTAGE=100 SLACK=2 {FUZZ}");
    let (_, scenario) = report(&Desk::new("median_seed/times"), &line);
    assert_eq!(scenario["median_seed"], json!({ "restarts": 0, "longest_outage_ns": 100 }));
    assert_eq!(scenario["choices"], json!({ "sim.os.timer_slack_ns": 400 }));
}

#[test]
fn figures_of_the_harness_are_no_behaviours() {
    let desk = Desk::new("median_seed/behaviours");
    let behaviours =
        |figures: &str| report(&desk, &format!("{figures} {FUZZ} --shard 1/1")).1["part"]["behaviours"].take();
    assert_eq!(behaviours("RESTARTS=1 OUTAGE=1 ATTEMPTS=1 CONTACTS=1"), behaviours(""));
    assert_ne!(behaviours("UNANSWERED=1"), behaviours(""));
}

/// Returns the output of a campaign that passes, and its scenario in the JSON.
fn report(desk: &Desk, line: &str) -> (String, Value) {
    let ended = desk.paste(&format!("{line} --json report.json"));
    assert_eq!(ended.exit, Some(0), "{ended:?}");
    let mut report: Value = serde_json::from_str(&desk.read("report.json")).expect("a report is JSON");
    (ended.stdout, report["scenarios"][0].take())
}

fn median_lines(text: &str) -> Vec<&str> {
    text.lines().filter(|line| line.contains("median seed")).collect()
}
