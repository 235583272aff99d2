//! Makes the run without delays, and gives each other run the verdict on its tests.

use std::collections::BTreeSet;
use std::sync::Arc;

use campaign::{
    CalmFailure, CalmTests, EndsAtResult, ErrorLog, ForReport, JudgedRun, Reruns, Scenario, TestId, TestNews,
    count_tests, first_run, judged_by,
};
use programs::host::delays::short_time;
use sim::{Case, CaseError, End, Expansion, Hex, Outcome};

use super::command::TestRunner;
use super::explanation::{self, Explanation, quoted};
use super::failures::{TestFailure, failures};
use super::record::{Ending, SharedRecord, TestRecord};
use super::schedule::Schedule;
use crate::control::ControlRun;

struct FlakyJudge {
    runner: Arc<TestRunner>,
    calm: Arc<TestRecord>,
    calm_tests: Arc<CalmTests>,
}

/// Why no seed could test anything.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{reason}{}", String::from_iter(.output.iter().map(|line| format!("\n{line}"))))]
pub struct CalmRunError {
    reason: Refusal,
    /// The last lines of the command, quoted.
    output: Vec<String>,
}

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
enum Refusal {
    #[error("the command has not ended, even without delays: {0}")]
    Unfinished(String),
    #[error("the command runs no test: it finds none, or skips all")]
    NoTest,
    #[error("the command runs no test: it {0}")]
    Exit(String),
    #[error("the command runs no test: it prints nothing, and starts no thread")]
    Idle,
}

/// Makes the run without delays, and lets it judge each further run of the scenario.
///
/// # Errors
/// Fails if that run has no test.
pub fn with_judge(scenario: Scenario, runner: Arc<TestRunner>) -> Result<Scenario, CalmRunError> {
    let case = scenario.spec().expand(Hex(1), &Expansion::default());
    let first = Arc::<SharedRecord>::default();
    // Each later run replaces both by its own.
    let scenario = scenario.with_constant(Arc::new(Schedule::of(&case, None))).with_constant(Arc::clone(&first));
    let progress = || format!("{}: running without delays; {} tests so far", case.scenario, first.lock().periods.len());
    let outcome = first_run(&scenario, &case, progress);
    let calm = Arc::new(first.take());
    if let Some(reason) = refusal(&calm, &outcome) {
        return Err(CalmRunError { reason, output: quoted(&calm.lines, true) });
    }

    let failures = failures(&calm, &calm, outcome.time);
    // `pytest -x` says so.
    let has_stopped = calm.lines.iter().any(|line| line.contains("! stopping after "));
    let of_calm = |failure: &TestFailure| CalmFailure {
        signature: failure.signature(),
        name: if failure.id == TestId::COMMAND { runner.name.clone() } else { failure.name.clone() },
        sentence: explanation::of_calm_failure(failure, &calm, &runner.folder),
        ends_command: has_stopped || failure.has_hung() || (failure.ending.is_some() && calm.running.is_some()),
    };
    let rare = if runner.has_rare { ", and writes can be split" } else { "" };
    let stall = short_time(runner.max_stall.as_nanos() as u64);
    let calm_tests = Arc::new(CalmTests {
        tests: calm
            .ended
            .difference(&calm.skipped)
            .copied()
            .chain([TestId::COMMAND])
            .chain(failures.iter().map(|it| it.id))
            .collect(),
        names_all: calm.names_passes && !matches!(calm.ending, Some(Ending::Hung(_))),
        failures: failures.iter().map(|it| (it.id, of_calm(it))).collect(),
        command: runner.name.clone(),
        bound: format!("the delays of a test add up to at most {stall} (--max-stall){rare}"),
    });
    let (scenario, judge) = (scenario.with_constant(Arc::clone(&calm_tests)), FlakyJudge { runner, calm, calm_tests });
    Ok(judged_by(scenario, move |case, reruns, run| judge.run(case, reruns, run)))
}

fn refusal(calm: &TestRecord, outcome: &Outcome) -> Option<Refusal> {
    if let Some(violation) = outcome.violation() {
        return Some(Refusal::Unfinished(violation.message()));
    }
    match &calm.ending {
        _ if !calm.failed.is_empty() => None,
        _ if calm.has_counted_none => Some(Refusal::NoTest),
        _ if calm.passed > 0 || calm.is_concurrent => None,
        Some(Ending::Failed(reason)) => Some(Refusal::Exit(reason.clone())),
        _ => calm.lines.is_empty().then_some(Refusal::Idle),
    }
}

impl FlakyJudge {
    fn run(&self, case: &Case, reruns: &Reruns<'_>, run: &mut JudgedRun<'_>) -> Result<Outcome, CaseError> {
        let mut schedule = Schedule::of(case, Some(Arc::clone(&self.calm)));
        schedule.ends_at_failure = reruns.constant::<EndsAtResult>().is_some();
        let (schedule, record) = (Arc::new(schedule), Arc::<SharedRecord>::default());
        let mut outcome = run(&|context| {
            context.insert(Arc::clone(&schedule));
            context.insert(Arc::clone(&record));
        })?;
        let record = &record.take();
        // A server has failed, or the run was cut short.
        if outcome.violation().is_some() || record.ending.is_none() {
            return Ok(outcome);
        }

        let mut all = failures(record, &self.calm, outcome.time);
        self.count(record, &all, &mut outcome);
        let needs_delays = |it: &TestFailure| !self.calm_tests.has_failure(it.id, it.signature());
        let has_flaky_test = all.iter().any(needs_delays);
        all.retain(|it| schedule.test.is_none_or(|test| test == it.id));
        // The seed is known by a test that needs its delays, if it has one.
        let Some(first) = (!all.is_empty()).then(|| all.remove(all.iter().position(needs_delays).unwrap_or(0))) else {
            if self.calm_tests.lacks_test_of(case) {
                outcome.end = End::Undecided("the command does not run the test of this case".into());
            } else if has_flaky_test && !self.calm_tests.names_all {
                outcome.end = End::Undecided(CalmTests::REPLACED.into());
            }
            return Ok(outcome);
        };
        first.id.fail(first.violation(&outcome), &mut outcome);

        let delays = Vec::from_iter(record.delays.iter().filter(|(period, _)| *period <= first.period).copied());
        let story = reruns.constant::<ForReport>().map(|_| {
            let case = &case.clone().with_learned(&outcome);
            let again = |question| {
                let run = ControlRun::new(case).with(Arc::new(schedule.asking(question)));
                Some(run.record::<SharedRecord>(reruns).ok()?.1.take())
            };
            let (calm, folder) = (&*self.calm, self.runner.folder.as_str());
            Explanation { failure: &first, record, calm, folder, again: &again }.story(&delays)
        });
        if let Some(errors) = reruns.constant::<ErrorLog>() {
            errors.lock().test_news = TestNews {
                has_failed: true,
                further: all.iter().map(|it| (it.id, it.violation(&outcome))).collect(),
                delays: delays.iter().map(|(period, delayed)| schedule.list(*period, delayed.delay)).collect(),
                story: story.unwrap_or_default(),
            };
        }
        Ok(outcome)
    }

    fn count(&self, record: &TestRecord, failures: &[TestFailure], outcome: &mut Outcome) {
        let (failed, has_succeeded) =
            (BTreeSet::from_iter(failures.iter().map(|it| it.id)), record.ending == Some(Ending::Succeeded));
        // A runner that names only its failures has passed all others, if it has come to its end.
        let is_complete = !record.names_passes && failures.iter().all(|it| it.ending.is_none());
        let has_ended = |id: &TestId| has_succeeded || record.has_run(*id) || (is_complete && *id != TestId::COMMAND);
        let recovered = self.calm_tests.failures.keys().copied().filter(|id| has_ended(id) && !failed.contains(id));
        count_tests(record.passed.max(has_succeeded.into()), record.delays.len(), recovered, outcome);
    }
}
