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
        for scenario in all_scenarios::registry().iter().filter(|scenario| scenario.expected.must_fail.is_none()) {
            assert!(ended.stdout.contains(&format!("  ok     {}: ", scenario.name())), "{}", ended.stdout);
        }
        assert!(ended.stdout.contains(" properties held\n  tested   "), "{}", ended.stdout);
        assert!(ended.stdout.contains("--base=0x0000000000000007"), "{}", ended.stdout);
    }
}

#[test]
fn verdict_has_the_figures_of_the_report() {
    let desk = Desk::new("summary/figures");
    let ended = desk.paste("shams fuzz sound goals --seeds 5 --base 1 --json report.json");
    let report: Value = serde_json::from_str(&desk.read("report.json")).expect("a report is JSON");
    let scenarios = report["scenarios"].as_array().expect("a list");
    let kinds = scenarios.iter().flat_map(|it| it["faults"].as_object().expect("an object").values());
    let fired: u64 = kinds.filter_map(|kind| kind["fired"].as_u64()).sum();
    let answered: u64 = scenarios.iter().filter_map(|it| it["answered"].as_u64()).sum();
    let tested = format!("\n  tested   10 random runs with {fired} faults and {answered} operations, ");
    assert!(ended.stdout.contains(&tested), "{tested}: {}", ended.stdout);
}

#[test]
fn verdict_has_a_command_that_repeats_the_campaign() {
    let desk = Desk::new("summary/repeat");
    let digest = |line: &str| {
        let ended = desk.paste(&format!("{line} --json report.json"));
        let report: Value = serde_json::from_str(&desk.read("report.json")).expect("a report is JSON");
        (ended, report["scenarios"][0]["digest"].as_str().expect("a digest").to_owned())
    };
    let (first, expected) = digest("sim-tests fuzz wal --seeds 5 --without crash");
    // Some bases get a warning above the verdict.
    let verdict = first.stdout.lines().skip_while(|line| line.is_empty() || line.starts_with("warning: "));
    assert!(verdict.count() <= 6, "{first:?}");
    assert_eq!(digest(first.stdout.split("  repeat   ").nth(1).expect("a command").trim()).1, expected);
}

#[test]
fn only_a_request_colors_a_log_and_never_a_file() {
    let desk = Desk::new("summary/color");
    let fuzz = |option: &str| desk.paste(&format!("sim-tests fuzz canary --seeds 200 --base 1 -j 1 {option}"));
    let colored = fuzz("--color always --markdown report.md");
    assert!(colored.stdout.starts_with('\x1b') && colored.stderr.contains("sim: FAILED\x1b[0m canary"), "{colored:?}");
    assert!(desk.files().iter().all(|file| !desk.read(file).contains('\x1b')));
    for plain in ["", "--color never"].map(fuzz) {
        assert!(!plain.stdout.contains('\x1b') && !plain.stderr.contains('\x1b'), "{plain:?}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn failure_keeps_its_exit_code_on_a_full_disk() {
    let desk = Desk::new("summary/full");
    desk.write("file", "");
    let ended = desk.paste("sim-tests fuzz canary --seeds 200 --base 1 --out file/below --json /dev/full");
    assert!(ended.exit == Some(1) && ended.stderr.contains("sim: FAILED canary"), "{ended:?}");
}

#[test]
fn green_campaign_shows_each_warning() {
    let ended = Desk::new("summary/warnings").paste("shams fuzz exempt torn strict --seeds 150 --base 1");
    assert!(ended.exit == Some(0) && line_count(&ended) <= 40, "{ended:?}");
    for warning in [
        "outdated_exemption in exempt: goal `served` was reached ",
        "beyond_help in torn: ",
        "unrecoverable in torn: ",
        "too_much_withheld in strict: ",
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
    assert!(desk.paste("shams merge 1.json").stdout.contains("goal `never` was missed"));
}

#[test]
fn red_campaign_has_its_reason_and_no_tables() {
    let desk = Desk::new("summary/red");
    let missed = desk.paste("shams fuzz sound goals --seeds 150 --base 1 --deny-miss").stdout;
    assert!(missed.contains("\nUNTESTED goals: ") && missed.contains("goal `never` was missed"), "{missed}");
    assert!(!missed.contains(", base "), "{missed}");

    let failed = desk.paste("sim-tests fuzz canary --seeds 200 --base 1");
    assert!(!failed.stdout.contains("withheld"), "{failed:?}");
    assert!(Block::at_the_end_of(&failed.stderr).heading.contains("canary::election_safety"));
    assert!(!failed.stdout.contains("stored case"), "{failed:?}");
    let again = desk.paste("sim-tests fuzz canary --seeds 1 --base 1");
    assert!(again.stdout.contains(", 1 stored case, "), "{again:?}");
}

fn line_count(ended: &Ended) -> usize {
    ended.stdout.lines().count() + ended.stderr.lines().count()
}
