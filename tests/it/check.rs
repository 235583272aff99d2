//! The output of a failing `check()`.

use crate::program::Desk;

#[test]
fn older_case_says_that_the_scenario_now_excludes_its_fault() {
    let desk = Desk::new("excluded-fault");
    let check = |mode: &str| desk.paste(&format!("SIM_BASE=1 checks {mode}"));
    let note = "note:   the scenario excludes `crash`";
    let [found, excluded] = ["", "without-restarts"].map(|mode| check(mode).stderr);
    assert!(found.contains("sim: FAILED ") && !found.contains("note:"), "{found}");
    assert!(excluded.contains(note), "{excluded}");
}

#[test]
fn one_variable_prints_the_trace_of_the_reported_run_and_the_report_names_it() {
    let desk = Desk::new("sim-trace");
    let check = |value: &str| desk.paste(&format!("SIM_BASE=1 SIM_VERBOSE=1 SIM_TRACE={value} checks"));
    let [plain, traced, wrong] = ["0", "1", "yes"].map(check);
    assert!(plain.stderr.contains("replay with SIM_TRACE=1") && !plain.stdout.contains("the trace of"), "{plain:?}");
    let event = traced.stderr.split("  event ").nth(1).and_then(|rest| rest.split(' ').next()).expect("a heading");
    let mut numbers =
        traced.stdout.lines().filter(|line| line.starts_with('0')).filter_map(|line| line.split_whitespace().nth(1));
    assert_eq!(numbers.next_back(), Some(event), "{traced:?}");
    assert!(wrong.stderr.starts_with("sim: SIM_TRACE: expected 0 or 1; received `yes`\n"), "{wrong:?}");
}
