//! Commands that look into one failure: `why`, `view`, changes of its plan, and the trace in columns.

use tests::program::{Block, Desk};

/// Returns a directory with a stored case of the canary, whose only fault is a crash, and the path of the case.
fn canary(name: &str) -> (Desk, String) {
    let desk = Desk::new(name);
    assert_eq!(desk.sim(&["fuzz", "canary", "--base=1", "--seeds=200"]).exit, Some(1));
    let case = desk.cases().remove(0);
    (desk, case)
}

#[test]
fn crash_that_loses_a_vote_makes_the_failure_likely() {
    let (desk, case) = canary("inspection/why");
    let why = desk.sim(&["why", &case, "--branches=100"]);
    assert_eq!(why.exit, Some(0), "{why:?}");
    let (_, decisive) = why.stdout.split_once("became likely after ").unwrap_or_else(|| panic!("{why:?}"));
    assert!(decisive.contains("n3   crashes; unsynced writes: "), "{decisive}");
    // The result does not depend on the number of threads.
    assert_eq!(desk.sim(&["why", &case, "--branches=100", "--jobs=1"]).stdout, why.stdout);

    let passes = desk.sim(&["why", "--scenario=canary", "--seed=1"]);
    assert_eq!((passes.exit, passes.stderr.lines().count()), (Some(64), 1), "{passes:?}");
}

#[test]
fn plan_of_a_case_can_be_changed_in_its_own_words() {
    let (desk, case) = canary("inspection/changes");
    let plan = Block::within(&desk.sim(&["replay", &case]).stderr);
    let without = desk.sim(&["replay", &case, "--without-item=6"]);
    assert_eq!(without.exit, Some(0), "{without:?}");
    assert!(without.stdout.ends_with("  all properties hold\n"), "{without:?}");

    let item = "at 0.400s crash n3 for an instant";
    let again = desk.sim(&["replay", &case, "--without-item=6", "--with", item]);
    let block = Block::within(&again.stderr);
    assert_eq!((again.exit, block.seed()), (Some(1), plan.seed()));
    assert_eq!(desk.paste(&block.replay).exit, Some(1), "{}", block.replay);

    let unknown = desk.sim(&["replay", &case, "--without-item=7"]);
    assert_eq!(unknown.stderr, "sim: --without-item 7: the case has no such item; its items are: 6\n");
}

#[test]
fn trace_in_columns_has_one_for_each_process() {
    let (desk, case) = canary("inspection/columns");
    let traced = desk.sim(&["replay", &case, "--trace=columns"]);
    let mut lines = traced.stdout.lines();
    assert_eq!(lines.next(), Some("           n1  n2  n3  "));
    let crash = lines.find(|line| line.contains("crashes;")).expect("the trace has the crash");
    assert!(crash.starts_with("           │   │   ●    crashes;"), "{crash}");
}

#[test]
fn campaign_writes_a_page_for_each_failure() {
    let desk = Desk::new("inspection/html");
    desk.sim(&["fuzz", "canary", "--base=1", "--seeds=200", "--html=report"]);
    let report = desk.read("report/canary.html");
    assert!(desk.read("report/index.html").contains("<a href=\"canary.html\">canary: 1 failed, 1 new</a>"));
    let page = report.split("<a href=\"").nth(1).and_then(|rest| rest.split('"').next()).expect("a link");
    assert!(desk.read(&format!("report/{page}")).contains("both lead term 2"), "{page}");
}

#[test]
fn no_page_says_that_a_run_without_a_verdict_has_passed() {
    let desk = Desk::new("inspection/verdicts");
    for (scenario, word, headline) in
        [("sound", "PASS", ">PASS</span>"), ("hopeless", "UNRECOVERABLE", ">UNTESTED</span>")]
    {
        desk.paste(&format!("shams view --scenario {scenario} --seed 1 --no-open --out run.html"));
        assert!(desk.read("run.html").contains(&format!("\"verdict\":[\"{word}\",")), "{scenario}");
        // Each page of one campaign has the verdict of its own scenario.
        desk.paste("shams fuzz sound hopeless --base 1 --seeds 100 --html report");
        assert!(desk.read(&format!("report/{scenario}.html")).contains(headline), "{scenario}");
    }
}
