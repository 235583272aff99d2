//! The passes without faults, which tell what a suite can judge.
//!
//! They have a run of their own. In the warm-up, they would spoil a suite that works only on fresh data.

use std::collections::BTreeSet;

use crate::model::suite::Pace;
use crate::model::suite::norm::{Norm, is_hollow};
use crate::model::suite::pass::{Pass, TestResult};

/// What follows a pass of the trial.
pub(super) enum Step {
    Repeat,
    /// The runner may have remembered its results.
    RepeatOnNewDisk,
    /// The first pass shows why.
    Refuse,
    Accept(Box<Norm>),
}

/// Decides after each pass. A third pass tells a flaky test from one that cannot run twice, and a cache from a first-time set-up.
pub(super) fn step(passes: &[Pass]) -> Step {
    let first = &passes[0];
    if first.failed_tests().any(|(_, test)| test.name.is_none()) {
        return Step::Refuse;
    }
    let Some(second) = passes.get(1) else { return Step::Repeat };
    let has_less = is_hollow(second, first) || (!second.has_failed() && second.variety() < first.variety());
    let differs = passes.iter().any(|pass| pass.failed_tests().next().is_some());
    match passes.get(2) {
        None if has_less => return Step::RepeatOnNewDisk,
        None if differs => return Step::Repeat,
        _ => {}
    }
    let is_cached = has_less && passes[2].variety() > second.variety();
    let has_passed = |name: &String, passes: &[Pass]| {
        passes.iter().any(|pass| pass.test_named(Some(name)).is_some_and(|test| test.result == TestResult::Passed))
    };
    let mut flaky = BTreeSet::new();
    for (position, pass) in passes.iter().enumerate() {
        for name in pass.failed_tests().filter_map(|(_, test)| test.name.as_ref()) {
            let recovers = has_passed(name, &passes[position + 1..]);
            if position == 0 && !recovers && first.has_failed() {
                return Step::Refuse;
            }
            let is_once_only = position > 0 && !has_passed(name, &passes[1..]);
            flaky.extend((!is_once_only).then(|| name.clone()));
        }
    }
    let end = first.end.as_ref().expect("the pass has ended");
    let (pace, second) = (Pace { duration: end.took, silence: end.silence }, &passes[1 + usize::from(is_cached)]);
    Step::Accept(Box::new(Norm { pace, first: first.clone(), second: second.clone(), flaky, is_cached }))
}

/// Describes the passes for `squall run`.
pub(super) fn describe(norm: &Norm) -> Vec<String> {
    let counted = |count: usize, noun: &str| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
    let (ms, requests) = (norm.pace.duration.as_millis(), counted(norm.first.exchanges.len(), "request"));
    let tests = match norm.first.tests.iter().filter(|test| test.name.is_some()).count() {
        0 => String::new(),
        count => format!(" of {}", counted(count, "test")),
    };
    let again = if norm.second.has_failed() { "" } else { ", and can run again" };
    [format!("passed in {ms} ms with {requests}{tests}{again}")].into_iter().chain(norm.limits()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::suite::pass::tests::pass;

    #[test]
    fn trial_tells_flaky_tests_from_those_that_cannot_run_twice() {
        for (passes, expected) in [
            ("ok ok", "repeat"),
            ("ok ok | ok ok", "flaky {}"),
            ("ok ok | ok FAIL", "repeat"),
            ("ok ok | ok FAIL | ok FAIL", "flaky {}"),
            ("ok ok | ok FAIL | ok ok", r#"flaky {"1"}"#),
            ("FAIL ok | ok ok | ok ok", r#"flaky {"0"}"#),
            ("FAIL ok | FAIL ok | FAIL ok", "refuse"),
            ("GET/a=200 ok | ok", "new disk"),
            ("GET/a=200 ok | ok | GET/a=200 ok", "cached"),
            ("PUT/a=200 GET/a=200 ok | GET/a=200 ok | GET/a=200 ok", "flaky {}"),
        ] {
            let found = match step(&Vec::from_iter(passes.split('|').map(pass))) {
                Step::Repeat => "repeat".into(),
                Step::RepeatOnNewDisk => "new disk".into(),
                Step::Refuse => "refuse".into(),
                Step::Accept(norm) if norm.is_cached => "cached".into(),
                Step::Accept(norm) => format!("flaky {:?}", norm.flaky),
            };
            assert_eq!(found, expected, "{passes}");
        }
    }
}
