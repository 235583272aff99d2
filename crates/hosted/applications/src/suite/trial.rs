//! The passes without faults, which tell what a suite can judge.
//!
//! They have a run of their own. In the warm-up, they would spoil a suite that works only on fresh data. The first pass is also the calm
//! run of the sweep, which replays its recording. Further passes wait until a run needs them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use campaign::{Memo, Reruns, Scenario, first_run, plain};
use programs::host::context::HostContext;
use sim::{Case, HALTED, Outcome, RunContext, Time};

use super::baseline::{Baseline, Repetition, skips_most_requests};
use super::pass::SuitePass;
use super::{Suite, SuiteContext};
use crate::control::{ControlRun, Record, decode_requests};
use crate::runners::result::TestResult;

/// Each one stays open until a run needs it.
#[derive(Clone, Default)]
pub(crate) struct Trials {
    /// The pass of the calm run. It has further passes only if a test has failed in it.
    pub(crate) calm: SharedTrial,
    /// The same pass, and those after it. A scenario without a calm run has the passes of `squall run` in both.
    pub(crate) repeated: SharedTrial,
}

#[derive(Clone, Default)]
pub(crate) struct SharedTrial(Arc<Record<Trial>>);

/// The result of a run without faults.
#[derive(Clone, Default)]
pub(crate) enum Trial {
    #[default]
    Open,
    /// The end of a sentence about the suite, and the last lines of its output.
    Failed(String, Vec<String>),
    Passed(Arc<Baseline>),
}

impl SharedTrial {
    pub(crate) fn get(&self) -> Trial {
        self.0.lock().clone()
    }

    pub(crate) fn passed(&self) -> Option<Arc<Baseline>> {
        if let Trial::Passed(baseline) = self.get() { Some(baseline) } else { None }
    }

    pub(crate) fn is_open(&self) -> bool {
        matches!(self.get(), Trial::Open)
    }

    pub(crate) fn set(&self, trial: Trial) {
        *self.0.lock() = trial;
    }
}

/// The settings and the progress of a trial.
#[derive(Default)]
pub(super) struct TrialRun {
    pub(super) result: SharedTrial,
    /// Whether it ends after one pass if all tests have passed.
    pub(super) is_short: bool,
    /// The tests and the requests so far.
    pub(super) tests: AtomicUsize,
    pub(super) requests: AtomicUsize,
}

/// Makes the trials of a suite as the runs need them.
pub struct Baselines {
    pub(super) suite: Suite,
    /// The calm run without its heal.
    calm: Option<Case>,
    memo: Memo,
}

/// The outcome of a trial that the watchdog has abandoned, together with the run that needs it.
type Abandoned = Box<Outcome>;

/// What follows a pass of the trial.
pub(super) enum TrialStep {
    Repeat,
    /// The runner may have remembered its results.
    RepeatOnNewDisk,
    /// The first pass shows why.
    Refuse,
    Accept(Option<Box<Repetition>>),
}

impl Baselines {
    /// Makes the passes of `squall run`, for a scenario without a calm run.
    pub fn of_rehearsal(suite: &Suite, scenario: &Scenario, case: &Case) -> Baselines {
        let trials = &suite.trial;
        let outcome =
            first_run(scenario, case, None, || format!("{}: running the suite without faults", case.scenario));
        conclude(&trials.repeated, &outcome);
        trials.calm.set(trials.repeated.get());
        Baselines { suite: suite.clone(), calm: None, memo: Memo::default() }
    }

    /// Makes the pass of the calm run, which may take the suite's `timeout`.
    pub fn of_calm_run(suite: &Suite, scenario: Scenario, mut calm: Case) -> Baselines {
        let (trials, memo) = (&suite.trial, Memo::default());
        calm.plan.heal.at_ns = Time::from_duration(suite.time_for_trial());
        let trial = Arc::new(TrialRun { result: trials.calm.clone(), is_short: true, ..TrialRun::default() });
        let scenario = scenario.with_context(|context| {
            decode_requests(&calm, context);
            HostContext::edit(&mut context.shared).snapshot_requests = Some(Arc::default());
            SuiteContext::edit(&mut context.shared).trial = Some(Arc::clone(&trial));
        });
        let progress = || {
            let [tests, requests] = [&trial.tests, &trial.requests].map(|count| count.load(Ordering::Relaxed));
            format!("{}: running the suite without faults; {tests} tests and {requests} requests so far", calm.scenario)
        };
        conclude(&trials.calm, &memo.run(|memo| first_run(&scenario, &calm, memo, progress)));
        if trials.calm.passed().is_none_or(|baseline| baseline.repetition.is_some()) {
            trials.repeated.set(trials.calm.get());
        }
        Baselines { suite: suite.clone(), calm: Some(calm), memo }
    }

    pub(super) fn memo(&self) -> Memo {
        self.memo.clone()
    }

    /// Returns the baseline for a case.
    pub(super) fn of_case(
        &self,
        case: &Case,
        has_own_code: bool,
        reruns: &Reruns<'_>,
    ) -> Result<SharedTrial, Abandoned> {
        let has_one_pass = case.mode.is_calm
            && case.workload.clients.last().is_some_and(|suite| suite.operations == 1)
            && (!has_own_code || case.mode.is_brief);
        if has_one_pass { Ok(self.suite.trial.calm.clone()) } else { self.repeated(reruns) }
    }

    /// Returns the baseline with further passes.
    pub(super) fn repeated(&self, reruns: &Reruns<'_>) -> Result<SharedTrial, Abandoned> {
        let result = self.suite.trial.repeated.clone();
        // A job that waited for another one would look like a hang, so each one that comes too early makes the run itself.
        let Some(calm) = self.calm.as_ref().filter(|_| result.is_open()) else { return Ok(result) };
        let trial = Arc::new(TrialRun { result: result.clone(), ..TrialRun::default() });
        let edit = |context: &mut RunContext| SuiteContext::edit(&mut context.shared).trial = Some(Arc::clone(&trial));
        let outcome =
            reruns.with_memo(&self.memo, |reruns| ControlRun::new(calm).with(edit).with_requests().run(reruns));
        let outcome = outcome.expect("the case of a trial fits its scenario");
        // A trial on the calm run halts by itself, too.
        if outcome.violation().is_some_and(|it| it.signature == HALTED) && result.is_open() {
            return Err(Box::new(outcome));
        }
        conclude(&result, &outcome);
        Ok(result)
    }
}

/// Takes the outcome of a trial, and prints the end of the suite's output if it has failed.
fn conclude(trial: &SharedTrial, outcome: &Outcome) {
    match trial.get() {
        Trial::Passed(_) => {}
        Trial::Failed(_, output) => {
            eprintln!("sim: the suite fails without faults, and its output ends with these lines:");
            for line in output {
                eprintln!("  | {}", campaign::inert(&plain(&line)));
            }
        }
        Trial::Open => {
            let reason = outcome.violation().map_or("the run has ended".into(), sim::Finding::message);
            trial.set(Trial::Failed(format!("did not end (`squall run` shows why): {reason}"), Vec::new()));
        }
    }
}

/// Decides after each pass. A third pass tells a flaky test from one that cannot run twice, and a cache from a first-time set-up.
pub(super) fn step(passes: &[SuitePass], is_short: bool) -> TrialStep {
    let first = &passes[0];
    if first.failed_tests().any(|(_, test)| test.name.is_none()) {
        return TrialStep::Refuse;
    } else if is_short && first.failed_tests().next().is_none() {
        return TrialStep::Accept(None);
    }
    let Some(second) = passes.get(1) else { return TrialStep::Repeat };
    let has_less = skips_most_requests(second, first) || (!second.has_failed() && second.variety() < first.variety());
    let differs = passes.iter().any(|pass| pass.failed_tests().next().is_some());
    match passes.get(2) {
        None if has_less => return TrialStep::RepeatOnNewDisk,
        None if differs => return TrialStep::Repeat,
        _ => {}
    }
    let is_cached = has_less && passes[2].variety() > second.variety();
    let has_passed = |name: &String, passes: &[SuitePass]| {
        passes.iter().any(|pass| pass.test_named(Some(name)).is_some_and(|test| test.result == TestResult::Passed))
    };
    let mut flaky = BTreeSet::new();
    for (position, pass) in passes.iter().enumerate() {
        for name in pass.failed_tests().filter_map(|(_, test)| test.name.as_ref()) {
            let recovers = has_passed(name, &passes[position + 1..]);
            if position == 0 && !recovers && first.has_failed() {
                return TrialStep::Refuse;
            }
            let is_once_only = position > 0 && !has_passed(name, &passes[1..]);
            flaky.extend((!is_once_only).then(|| name.clone()));
        }
    }
    let second = passes[1 + usize::from(is_cached)].clone();
    TrialStep::Accept(Some(Box::new(Repetition { second, flaky, is_cached })))
}

/// Describes the passes for `squall run`.
pub(super) fn describe(baseline: &Baseline) -> Vec<String> {
    let counted = |count: usize, noun: &str| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
    let (ms, requests) = (baseline.pace.duration.as_millis(), counted(baseline.first.exchanges.len(), "request"));
    let tests = match baseline.first.tests.iter().filter(|test| test.name.is_some()).count() {
        0 => String::new(),
        count => format!(" of {}", counted(count, "test")),
    };
    let again = if baseline.second().has_failed() { "" } else { ", and can run again" };
    let passed = format!("passed in {ms} ms with {requests}{tests}{again}");
    [vec![passed], baseline.limits_of_repetition(), baseline.limits()].concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::suite::pass::tests::pass;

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
            let found = match step(&Vec::from_iter(passes.split('|').map(pass)), false) {
                TrialStep::Repeat => "repeat".into(),
                TrialStep::RepeatOnNewDisk => "new disk".into(),
                TrialStep::Refuse => "refuse".into(),
                TrialStep::Accept(None) => "one pass".into(),
                TrialStep::Accept(Some(repetition)) if repetition.is_cached => "cached".into(),
                TrialStep::Accept(Some(repetition)) => format!("flaky {:?}", repetition.flaky),
            };
            assert_eq!(found, expected, "{passes}");
        }
    }

    #[test]
    fn short_trial_has_further_passes_only_after_a_failed_test() {
        assert!(matches!(step(&[pass("ok ok")], true), TrialStep::Accept(None)));
        assert!(matches!(step(&[pass("ok FAIL")], true), TrialStep::Repeat));
    }
}
