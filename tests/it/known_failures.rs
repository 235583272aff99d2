//! Known failures of third-party code. A campaign counts them, and still fails for every other failure.

use effort::effort;
use serde_json::{Value, json};

use crate::program::{Desk, Ended};

const FINDING: &str = "docs/findings/two-leaders.md";

/// Creates a desk with a stored case whose failure is documented as known. `change` edits the case. Also returns the
/// path of the case.
fn desk(name: &str, change: impl FnOnce(&mut Value)) -> (Desk, String) {
    let desk = Desk::new(name);
    let ended = theirs(&desk, &["--seeds", "200", "--base", "1"]);
    assert_eq!(ended.exit, Some(1), "the failure is not known yet: {ended:?}");
    let file = desk.cases().pop().expect("a case is stored");
    let mut case = parse(&desk.read(&file));
    assert_eq!((&case["expect"], case["shrunk"].is_object()), (&json!("pass"), true));
    case["expect"] = json!({"known": "canary::election_safety", "finding": FINDING});
    change(&mut case);
    desk.write(&file, &case.to_string());
    (desk, file)
}

fn theirs(desk: &Desk, arguments: &[&str]) -> Ended {
    let fuzz = ["theirs", "fuzz", "canary", "--jobs", "1", "--json", "report.json"];
    desk.run("variants", &[&fuzz, arguments].concat())
}

/// Runs several campaigns, and returns those without a new failure, with their bases. A new failure is stored in another
/// folder. Otherwise the next campaign would stop at its case.
fn green(desk: &Desk) -> Vec<(String, Ended)> {
    let mut green = Vec::new();
    for base in (2..=effort(4, 9)).map(|base| base.to_string()) {
        let before = cases(desk);
        let ended = theirs(desk, &["--seeds", "400", "--out", "elsewhere", "--base", &base]);
        let report = parse(&desk.read("report.json"));
        let scenario = &report["scenarios"][0];
        let failures = scenario["failures"].as_array().expect("failures");
        assert!(!failures.is_empty(), "expected a failure in 400 seeds: {report}");
        let is_known = failures.iter().all(|failure| failure["known"] == json!(true));
        let exit = if is_known { 0 } else { 1 };
        assert_eq!((ended.exit, &report["exit"]), (Some(exit), &json!(exit)), "{ended:?}");
        if is_known {
            assert_eq!(scenario["seeds"], json!(400), "a known failure must not end the campaign");
            assert_eq!(cases(desk), before, "a known failure must not be stored again");
            green.push((base, ended));
        }
    }
    green
}

fn cases(desk: &Desk) -> Vec<String> {
    let mut files = desk.files();
    files.retain(|file| file.contains("canary/"));
    files
}

#[test]
fn known_failures_are_counted_and_new_failures_fail_the_campaign() {
    let (desk, file) = desk("known", |_| ());
    let green = green(&desk);
    assert!(!green.is_empty(), "expected a campaign with only known failures");
    for (base, elsewhere) in &green {
        assert!(elsewhere.stdout.contains("  note     see 1 known failure"), "{}", elsewhere.stdout);
        let files = cases(&desk);
        let ended = theirs(&desk, &["--seeds", "400", "--base", base, "--verbose"]);
        assert_eq!(
            (ended.exit, &ended.stderr),
            (Some(0), &elsewhere.stderr),
            "the folder for new cases has no influence"
        );
        assert_eq!(cases(&desk), files, "no case is stored");
        assert!(!ended.stderr.contains("sim: FAILED"), "{ended:?}");
        let line = ended.stderr.lines().find(|line| line.starts_with("sim: KNOWN ")).expect("a line");
        let start = format!("sim: KNOWN canary  canary::election_safety  {FINDING}  seed ");
        let end = format!("; same failure as {file}");
        assert!(line.starts_with(&start) && line.contains(" of 400 seeds") && line.ends_with(&end), "{line}");
        let counted = |line: &str| {
            line.starts_with("  canary::election_safety failed ") && line.ends_with(&format!(", known: {FINDING}"))
        };
        assert!(ended.stdout.lines().any(counted), "{}", ended.stdout);
    }
}

/// The stored case passes today, so it documents no failure.
#[test]
fn stored_case_without_a_failure_makes_no_failure_known() {
    let (desk, _) = desk("known_and_gone", |case| case["plan"]["items"] = json!([]));
    assert!(green(&desk).is_empty());
}

#[test]
fn known_failures_do_not_fail_a_test() {
    let (desk, _) = desk("known_and_checked", |_| ());
    let check = |base: u32| {
        let variables = format!("SIM_BASE={base} SIM_SEEDS=400 SIM_PERSIST=0 variants check");
        desk.paste(&variables)
    };
    let checked: Vec<Ended> = (2..=9).map(check).collect();
    let green: Vec<&Ended> = checked.iter().filter(|ended| ended.exit == Some(0)).collect();
    assert!(!green.is_empty(), "{checked:?}");
    for ended in green {
        let counted =
            ended.stdout.contains(&format!(" known failures ({FINDING})\nPASS canary: there was no new failure"));
        assert!(
            counted && ended.stdout.contains("  400 random runs") && ended.stdout.contains("1 stored case"),
            "{ended:?}"
        );
    }
}

fn parse(text: &str) -> Value {
    serde_json::from_str(text).expect("the text is JSON")
}
