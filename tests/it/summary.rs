//! The summary that `fuzz` and `merge` print.

use serde_json::Value;

use crate::program::{Block, Desk, Ended};

#[test]
fn green_campaign_of_all_scenarios_fits_into_40_lines() {
    let desk = Desk::new("summary/registry");
    desk.paste("sim-tests fuzz --seeds 2 --base 7 --shard 1/1 --json shard.json");
    for command in ["fuzz --seeds 2 --base 7", "fuzz --time 1s --base 7", "merge shard.json"] {
        let ended = desk.paste(&format!("sim-tests {command}"));
        assert!(ended.exit == Some(0) && line_count(&ended) <= 40, "{ended:?}");
        for scenario in scenarios::registry().iter().filter(|scenario| scenario.expected.must_fail.is_none()) {
            assert_eq!(row(&ended, scenario.name())[0], scenario.name());
        }
        // Within the time, a fast machine runs enough seeds of `raft/requests`.
        let scenarios = if command.contains("--time") { "" } else { "all scenarios; " };
        assert!(ended.stdout.contains(&format!("\nwarning: few_seeds in {scenarios}")), "{}", ended.stdout);
        assert!(ended.stdout.contains("\npassed; base 0x0000000000000007; --verbose "), "{}", ended.stdout);
    }
}

#[test]
fn rows_and_total_have_the_figures_of_the_report() {
    let desk = Desk::new("summary/figures");
    let ended = desk.paste("shams fuzz sound goals --seeds 5 --base 1 --json report.json");
    let report: Value = serde_json::from_str(&desk.read("report.json")).expect("a report is JSON");
    let mut events = 0;
    for scenario in report["scenarios"].as_array().expect("a list") {
        let [faults, goals] = ["faults", "reach"].map(|name| scenario[name].as_object().expect("an object"));
        let fired: u64 = faults.values().filter_map(|kind| kind["fired"].as_u64()).sum();
        let count = |state: &str| goals.values().filter(|goal| goal["state"] == state).count();
        let (hit, sought) = (count("hit"), goals.len() - count("exempt"));
        let row = row(&ended, scenario["name"].as_str().expect("a name"));
        assert_eq!(
            row[1..8].join(" "),
            format!("0 5 {} {} {fired} {hit}/{sought} 0", scenario["events"], scenario["answered"])
        );
        assert_eq!(row.last().copied(), scenario["digest"].as_str());
        events += scenario["events"].as_u64().expect("a number");
    }
    assert_eq!(row(&ended, "total")[2..4].join(" "), format!("10 {events}"));
}

#[test]
fn green_campaign_shows_each_warning() {
    let ended = Desk::new("summary/warnings").paste("shams fuzz goals exempt torn overwhelmed --seeds 150 --base 1");
    assert!(ended.exit == Some(0) && line_count(&ended) <= 40, "{ended:?}");
    for warning in [
        "missed_goal in goals: goal `never` was missed after 150 or more seeds; ",
        "outdated_exemption in exempt: goal `served` was reached ",
        "beyond_help in torn: ",
        "unrecoverable in torn: ",
        "unjudged in overwhelmed: a checker gave up in 150 of 150 runs; report the order of effects",
    ] {
        assert!(ended.stdout.contains(&format!("\nwarning: {warning}")), "{warning}: {}", ended.stdout);
    }
}

#[test]
fn expected_unrecoverable_seeds_and_undetermined_goals_are_counted_without_a_warning() {
    let (desk, command) = (Desk::new("summary/expected"), "sim-tests fuzz raft/partial wal --seeds 100 --base 1");
    let ended = desk.paste(&format!("{command} --json report.json"));
    assert!(ended.exit == Some(0) && !ended.stdout.contains("warning"), "{ended:?}");
    let report = desk.read("report.json");
    assert_eq!(report.matches(r#""beyond_help": {"#).count(), 2, "{report}");
    assert_eq!(desk.paste(&format!("{command} --verbose")).stdout.matches(" seeds were unrecoverable").count(), 2);

    let ended = desk.paste("shams fuzz goals --seeds 100 --base 1 --json report.json");
    assert!(!ended.stdout.contains("warning") && desk.read("report.json").contains(r#""undetermined""#), "{ended:?}");
}

#[test]
fn shard_leaves_the_warnings_to_the_merge() {
    let desk = Desk::new("summary/shard");
    let shard = desk.paste("shams fuzz goals --seeds 300 --base 1 --shard 1/2 --json 1.json");
    assert!(shard.exit == Some(0) && !shard.stdout.contains("warning"), "{shard:?}");
    assert!(desk.paste("shams merge 1.json").stdout.contains("\nwarning: missed_goal in goals: "));
}

#[test]
fn red_campaign_has_its_reason_and_no_tables() {
    let desk = Desk::new("summary/red");
    let missed = desk.paste("shams fuzz sound goals --seeds 150 --base 1 --deny-miss").stdout;
    assert!(missed.contains("\nfailed with exit code 4; ") && missed.contains("goal `never` was missed"), "{missed}");
    assert!(!missed.contains(", base "), "{missed}");

    let failed = desk.paste("sim-tests fuzz canary --seeds 200 --base 1");
    assert!(!failed.stdout.contains("withheld"), "{failed:?}");
    assert!(Block::at_the_end_of(&failed.stderr).heading.contains("canary::election_safety"));
    assert_eq!(row(&failed, "canary")[1], "0");
    let again = desk.paste("sim-tests fuzz canary --seeds 1 --base 1");
    assert_eq!(row(&again, "canary")[1], "1", "the stored case ran");
}

fn line_count(ended: &Ended) -> usize {
    ended.stdout.lines().count() + ended.stderr.lines().count()
}

fn row<'a>(ended: &'a Ended, name: &str) -> Vec<&'a str> {
    let line = ended.stdout.lines().find(|line| line.starts_with(&format!("{name} ")));
    line.unwrap_or_else(|| panic!("no row for {name}: {}", ended.stdout)).split_whitespace().collect()
}
