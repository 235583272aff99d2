//! Coverage goals and health checks, tested with artificial scenarios. Most of them have one defect each.

use serde_json::{Value, json};

use crate::program::{Desk, Ended, command};

/// The program with the artificial scenarios.
const SHAMS: &str = "shams";

/// The scenarios with a defect: name, failed health check, part of the finding, and whether that is a gap.
const DEFECTIVE: [(&str, &str, &str, bool); 11] = [
    ("short", "nothing_happened", "100 of 100 runs ended within 20 events", true),
    ("mute", "nothing_happened", "no message was sent in 100 runs", true),
    ("faultless", "no_fault_fired", "no fault was injected in 100 runs, although 1 kinds were possible", true),
    ("unanswered", "all_operations_failed", " operations and received no answer", true),
    ("in_turns", "no_operation_overlapped", "none of 2000 operations overlapped with one of another client", false),
    ("blind", "property_never_evaluated", "`looks` was never evaluated in 100 seeds", true),
    ("overwhelmed", "unjudged", "a checker gave up in 100 of 100 runs", true),
    ("hopeless", "all_stuck", "of 100 runs, 100 were unrecoverable and 0 undecided", true),
    ("torn", "beyond_help", " runs were unrecoverable, although faults were withheld; the first is 0x", false),
    ("luckless", "beyond_help", " of 100 runs were unrecoverable; the first is 0x", false),
    ("strict", "too_much_withheld", "due faults were withheld, mostly crash (", false),
];

#[test]
fn each_defect_fails_exactly_its_health_check() {
    let desk = Desk::new("defective");
    for (scenario, check, seen, is_gap) in DEFECTIVE {
        let ended = fuzz(&desk, scenario, 100, "--deny-miss");
        assert_eq!(ended.exit, Some(4), "{scenario}: {ended:?}");
        let lines: Vec<&str> = ended.stdout.lines().filter(|line| line.starts_with("  health: ")).collect();
        assert_eq!(lines.len(), 1, "{scenario}: {lines:?}");
        assert!(lines[0].starts_with(&format!("  health: {check}: ")) && lines[0].contains(seen), "{lines:?}");
        let report = &report(&desk)["health"];
        assert_eq!((report.as_array().map(Vec::len), &report[0]["check"]), (Some(1), &json!(check)));
        let (seen, advice) = (report[0]["seen"].as_str(), report[0]["advice"].as_str());
        assert_eq!(lines[0], format!("  health: {check}: {}; {}", seen.expect("a text"), advice.expect("a text")));

        // Both of these scenarios turn their faults off.
        let exit = if is_gap && check != "nothing_happened" { 4 } else { 0 };
        assert_eq!(fuzz(&desk, scenario, 100, "").exit, Some(exit), "{scenario} without --deny-miss");
        let few = fuzz(&desk, scenario, too_few(check), "--deny-miss");
        // Only seeds without any answer or verdict have certainly tested nothing.
        let exit = if ["all_operations_failed", "unjudged"].contains(&check) { 4 } else { 0 };
        assert_eq!((few.exit, few.stdout.contains("health: ")), (Some(exit), false), "{scenario}: too few seeds");
        let allowed = fuzz(&desk, scenario, 100, &format!("--deny-miss --allow {check}"));
        assert_eq!((allowed.exit, allowed.stdout.contains("health: ")), (Some(0), false), "{scenario}: {allowed:?}");
    }
}

#[test]
fn good_campaign_passes_all_health_checks_and_reaches_all_goals() {
    let desk = Desk::new("sound");
    let ended = fuzz(&desk, "sound", 200, "--deny-miss");
    assert_eq!(ended.exit, Some(0), "{ended:?}");
    let report = report(&desk);
    assert_eq!(report["health"], json!([]));
    let reach = report["reach"].as_object().expect("an object");
    let labels: Vec<&str> = reach.keys().map(String::as_str).collect();
    assert_eq!(labels, ["fault:crash", "fault:loss", "fault:partition", "served"]);
    for (label, goal) in reach {
        assert_eq!((&goal["state"], &goal["needs_seeds"]), (&json!("hit"), &json!(1000)), "{label}");
        assert!(goal["hits"].as_u64() >= goal["seeds"].as_u64() && goal["seeds"].as_u64() > Some(0), "{goal}");
    }
    let seed = campaign::Base::parse("1").expect("a number").seed(0).to_string();
    let closest = json!({ "took_ns": 0, "bound_ns": 1_000_000_000, "seed": seed });
    let recovery = json!({ "progress": { "seeds": 200, "median_ns": 0, "p99_ns": 0, "closest": closest } });
    assert_eq!(report["recovery"], recovery);
    let line = line_of(&ended, "  progress ");
    assert!(line.ends_with(&format!(" 0 ms      0 ms     100 %  0 ms of 1.0 s, seed {seed}")), "{line}");
    assert!(ended.stdout.contains("\n  4 of 4 goals were reached, including fault kinds\n"), "{}", ended.stdout);
}

#[test]
fn goal_is_missed_only_after_enough_seeds() {
    let desk = Desk::new("goals");
    for (seeds, never, exit) in [(149, "undetermined", 0), (150, "missed", 4)] {
        let ended = fuzz(&desk, "goals", seeds, "--deny-miss");
        assert_eq!(ended.exit, Some(exit), "{ended:?}");
        let reach = &report(&desk)["reach"];
        assert_eq!(reach["never"], json!({ "hits": 0, "seeds": 0, "state": never, "needs_seeds": 150 }));
        let exempt = json!({
            "hits": 0, "seeds": 0, "state": "exempt", "needs_seeds": 1000, "exempt": "the scenario cannot reach it",
        });
        assert_eq!((&reach["served"]["state"], &reach["nowhere"]), (&json!("hit"), &exempt));
        let line = line_of(&ended, "  never ");
        assert_eq!(line.split_whitespace().collect::<Vec<_>>(), ["0", "-", "150", never]);
        assert!(line_of(&ended, "  nowhere ").ends_with("  exempt: the scenario cannot reach it"), "{}", ended.stdout);
    }
    assert_eq!(fuzz(&desk, "goals", 150, "").exit, Some(4), "a declared goal needs no --deny-miss");
}

#[test]
fn reached_exemption_counts_as_a_miss() {
    let desk = Desk::new("exempt");
    let ended = fuzz(&desk, "exempt", 1, "--deny-miss");
    assert_eq!(ended.exit, Some(4), "{ended:?}");
    assert_eq!(report(&desk)["reach"]["served"]["state"], json!("exempt_hit"));
    assert!(line_of(&ended, "  served ").ends_with("  exempt_hit: the scenario cannot reach it"), "{}", ended.stdout);
    assert_eq!(fuzz(&desk, "exempt", 1, "").exit, Some(0), "only --deny-miss changes the exit code");
}

#[test]
fn fault_kind_that_never_strikes_is_missed_unless_disabled() {
    let desk = Desk::new("withheld");
    let ended = fuzz(&desk, "withheld", 150, "--deny-miss");
    assert_eq!((ended.exit, &report(&desk)["reach"]["fault:crash"]["state"]), (Some(4), &json!("missed")));
    let left_out = fuzz(&desk, "withheld", 150, "--deny-miss --without crash");
    assert_eq!((left_out.exit, &report(&desk)["reach"]["fault:crash"]), (Some(0), &Value::Null));
}

#[test]
fn check_fails_or_warns_after_a_failed_health_check() {
    let desk = Desk::new("defective_check");
    for (scenario, check, _, is_vacuous) in DEFECTIVE {
        let ended = check_of(&desk, scenario, 100);
        let (vacuous, green) =
            (format!("sim: UNTESTED {scenario}, 100 seeds of base "), "\n  tested   100 random runs".to_owned());
        if is_vacuous {
            let verdict = ended.stderr.lines().find(|line| !line.starts_with("sim: warning: "));
            assert!(ended.exit != Some(0) && verdict.is_some_and(|line| line.starts_with(&vacuous)), "{ended:?}");
            let gap = if check == "unjudged" { "never_judged" } else { check };
            assert!(ended.stderr.contains(&format!(": {gap}: ")), "{ended:?}");
        } else {
            assert!(ended.exit == Some(0) && ended.stdout.contains(&green), "{ended:?}");
            assert!(ended.stdout.contains(&format!("  health: {check}: ")), "{ended:?}");
        }
        let is_certain = ["all_operations_failed", "unjudged"].contains(&check);
        assert_eq!(check_of(&desk, scenario, too_few(check)).exit == Some(0), !is_certain, "{scenario}: too few seeds");
    }
    for scenario in ["sound", "allowed", "unlucky"] {
        let ended = check_of(&desk, scenario, 100);
        assert_eq!((ended.exit, ended.stdout.lines().count()), (Some(0), 4), "{ended:?}");
    }
}

#[test]
fn check_fails_after_a_missed_goal() {
    let desk = Desk::new("missed_check");
    for (scenario, seeds, expected) in [
        ("goals", 150, "goal `never` was missed after 150 or more seeds\n"),
        ("exempt", 1, "times although it is exempt: the scenario cannot reach it\n"),
        ("withheld", 150, "always withheld: allow it in a `Survival`, or exclude it\n"),
    ] {
        let ended = check_of(&desk, scenario, seeds);
        assert!(ended.exit != Some(0) && ended.stderr.starts_with("sim: UNTESTED "), "{ended:?}");
        assert!(ended.stderr.contains(expected), "{ended:?}");
    }
    assert_eq!(check_of(&desk, "goals", 149).exit, Some(0));
}

#[test]
fn ten_seeds_without_an_answer_fail() {
    let desk = Desk::new("unanswered");
    assert_eq!(fuzz(&desk, "unanswered", 10, "").exit, Some(4));
    assert!(check_of(&desk, "unanswered", 10).stderr.starts_with("sim: UNTESTED unanswered, 10 seeds "));
}

#[test]
fn test_with_one_seed_without_an_answer_fails_and_names_the_way_out() {
    let ended = check_of(&Desk::new("one_unanswered"), "unanswered", 1);
    assert!(ended.exit != Some(0) && ended.stderr.starts_with("sim: UNTESTED unanswered, 1 seeds "), "{ended:?}");
    assert!(ended.stderr.contains("add `.allow(HealthCheck::AllOperationsFailed)`"), "{ended:?}");
}

#[test]
fn check_runs_more_seeds_for_a_label_and_fails_at_1000() {
    let desk = Desk::new("more_seeds");
    let check = |scenario: &str, base: u64, jobs: &str| -> Ended {
        let variables = [("SIM_BASE", base.to_string()), ("SIM_JOBS", jobs.to_owned())];
        let output = command(SHAMS).current_dir(&desk.path).envs(variables).args(["check", scenario]).output();
        output.expect("the program starts").into()
    };
    let ended = check("unreached", 1, "1");
    assert!(ended.exit != Some(0) && ended.stderr.starts_with("sim: UNTESTED unreached, 1000 seeds "), "{ended:?}");
    assert!(ended.stderr.contains("goal `never` was missed"), "{ended:?}");
    assert_eq!(check_of(&desk, "unreached", 200).exit, Some(0), "SIM_SEEDS=200 means 200 seeds");

    // One seed in 300 has the label. The rare goal and the fault kind never occur, and are not due.
    let seeds = |base, jobs| {
        let ended = check("seldom", base, jobs);
        assert_eq!(ended.exit, Some(0), "{ended:?}");
        let tested = ended.stdout.split_whitespace().skip_while(|word| *word != "tested").nth(1);
        tested.and_then(|seeds| seeds.parse::<u64>().ok()).expect("a verdict")
    };
    let all = [1, 2, 3, 4].map(|base| seeds(base, "1"));
    assert!(all.contains(&200) && all.iter().any(|seeds| *seeds > 201), "{all:?}");
    assert_eq!([1, 2, 3, 4].map(|base| seeds(base, "3")), all);
}

#[test]
fn verdict_counts_answers_and_faults() {
    let desk = Desk::new("green_line");
    assert_eq!(fuzz(&desk, "sound", 5, "").exit, Some(0));
    let report = report(&desk);
    let fired = report["faults"].as_object().expect("an object").values().filter_map(|kind| kind["fired"].as_u64());
    let (answered, faults) = (&report["answered"], fired.sum::<u64>());
    let line = format!("  tested   5 random runs with {faults} faults and {answered} operations, ");
    let ended = check_of(&desk, "sound", 5);
    assert!(ended.stdout.contains(&line) && faults > 0 && answered.as_u64() >= Some(200), "{line}: {ended:?}");
}

#[test]
fn list_shows_goals_exemptions_and_accepted_findings() {
    let desk = Desk::new("list_goals");
    let entries: Value = serde_json::from_str(&desk.run(SHAMS, &["list", "--json"]).stdout).expect("JSON");
    let entry = |name: &str| entries.as_array().and_then(|all| all.iter().find(|entry| entry["name"] == name));
    let (goals, allowed) =
        (entry("goals").expect("the scenario is listed"), entry("allowed").expect("the scenario is listed"));
    let needs = json!([{ "label": "served", "needs_seeds": 1000 }, { "label": "never", "needs_seeds": 150 }]);
    assert_eq!((&goals["goals"], &goals["exempt"][0]["label"]), (&needs, &json!("nowhere")));
    assert_eq!(allowed["allow"], json!(["all_operations_failed"]));
    let text = desk.run(SHAMS, &["list"]).stdout;
    for line in [
        "never (in 150 seeds)",
        "served (in 1000 seeds)",
        "nowhere: the scenario cannot reach it",
        "all_operations_failed",
    ] {
        assert!(text.contains(line), "{line} is not in {text}");
    }
}

/// Returns the most seeds for which a health check decides nothing.
fn too_few(check: &str) -> u64 {
    if check == "all_operations_failed" { 9 } else { 99 }
}

fn fuzz(desk: &Desk, scenario: &str, seeds: u64, arguments: &str) -> Ended {
    let all = format!("fuzz {scenario} --seeds {seeds} --base 1 --jobs 1 --json report.json --verbose {arguments}");
    desk.run(SHAMS, &all.split_whitespace().collect::<Vec<&str>>())
}

/// Returns the report of the last `fuzz` about its scenario.
fn report(desk: &Desk) -> Value {
    let report: Value = serde_json::from_str(&desk.read("report.json")).expect("a report is JSON");
    report["scenarios"][0].clone()
}

fn check_of(desk: &Desk, scenario: &str, seeds: u64) -> Ended {
    let variables = [("SIM_SEEDS", seeds.to_string()), ("SIM_BASE", "1".to_owned())];
    let output = command(SHAMS).current_dir(&desk.path).envs(variables).args(["check", scenario]).output();
    output.expect("the program starts").into()
}

/// Returns the rest of the last line with this start. A goal also occurs in an earlier line, among the counts.
fn line_of<'a>(ended: &'a Ended, start: &str) -> &'a str {
    let line = ended.stdout.lines().rev().find_map(|line| line.strip_prefix(start));
    line.unwrap_or_else(|| panic!("no line starts with `{start}`: {}", ended.stdout))
}
