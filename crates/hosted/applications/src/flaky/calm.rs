//! The run without delays, from which a campaign learns the tests.

use std::collections::BTreeMap;
use std::sync::Arc;

use campaign::parts::PartId;
use campaign::{Scenario, first_run, with_search};
use programs::host::delays::short_time;
use sim::{Expansion, Hex, Outcome};

use super::baseline::{CalmFailure, CalmTests, TEST_FAILED};
use super::choice::TestChoice;
use super::command::TestRunner;
use super::context::TestContext;
use super::explanation::{self, quoted};
use super::failures::{TestFailure, calm_failures};
use super::mode::TestMode;
use super::record::{Ending, TestRecord};
use super::schedule::Schedule;
use super::search::FlakySearch;
use super::suspects::Suspects;
use crate::runners::selection::Obedience;

/// The most tests that are set aside. The suite begins again after each one.
const SET_ASIDE_MAX: usize = 8;

/// A list with more bytes may not fit into one argument.
const LIST_BYTES_MAX: usize = 64 << 10;

/// The cost of a test is the number of its system calls, plus this overhead of the runner.
const CALLS_PER_TEST: u64 = 1_000;

/// Seeds run a subset only if that saves at least this cost, because the runner must start anyway.
const SAVED_CALLS_MIN: u64 = 20 * CALLS_PER_TEST;

/// A test is heavy if it costs more than `HEAVY_CALLS`, and more than 1 / `HEAVY_SHARE` of its suite. It would take the time of many
/// other tests, so only the seeds with the whole suite run it.
const HEAVY_CALLS: u64 = 20 * CALLS_PER_TEST;
const HEAVY_SHARE: u64 = 20;

/// Heavy tests are left out only if at least this many active tests remain. Otherwise the heavy ones may be all that can race.
const LIGHT_TESTS_MIN: usize = 20;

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

pub(super) struct Calm {
    pub(super) record: Arc<TestRecord>,
    pub(super) tests: Arc<CalmTests>,
    /// The tests that would end the command. No further run has them.
    pub(super) set_aside: Arc<[String]>,
}

impl Calm {
    /// Runs the tests until none of them ends the command. Also returns the scenario with a context that each run replaces.
    pub(super) fn run(
        mut scenario: Scenario,
        runner: &TestRunner,
        suspects: &Suspects,
    ) -> Result<(Scenario, Calm), CalmRunError> {
        let mut case = scenario.spec().expand(Hex(1), &Expansion::default());
        let mut set_aside = Vec::<CalmFailure>::new();
        loop {
            let names = Arc::<[String]>::from_iter(set_aside.iter().map(|it| it.name.clone()));
            let selected = suspects.names().map(|all| all.iter().filter(|it| !names.contains(it)).cloned().collect());
            TestMode::edit(&mut case, |mode| mode.tests = selected);
            let tests = TestContext::new(Schedule::of(&case, None, Arc::clone(&names)));
            scenario = scenario.with_context(|context| tests.add_to(context));
            let progress = || {
                format!("{}: running without delays; {} tests so far", case.scenario, tests.record.lock().periods.len())
            };
            let outcome = first_run(&scenario, &case, None, progress);
            let record = tests.record.take();
            let obstacle = obstacle(&record, &outcome, runner).filter(|it| !names.contains(&it.name));
            if let Some(obstacle) = obstacle.filter(|_| set_aside.len() < SET_ASIDE_MAX) {
                set_aside.push(obstacle);
            } else if suspects.names().is_some() && names.is_empty() && needs_others(&record, &outcome) {
                return Calm::run(scenario, runner, &Suspects::Named(Vec::new()));
            } else if let Some(reason) = refusal(&record, &outcome).filter(|it| names.is_empty() || it.is_unfinished())
            {
                return Err(CalmRunError { reason, output: quoted(&record.lines, true) });
            } else {
                let (tests, choice) = describe(&record, &outcome, runner, suspects, set_aside);
                let calm = Calm { record: Arc::new(record), tests: Arc::new(tests), set_aside: names };
                return Ok((with_search(scenario, FlakySearch { choice, calm: Arc::clone(&calm.tests) }), calm));
            }
        }
    }
}

impl Refusal {
    fn is_unfinished(&self) -> bool {
        matches!(self, Refusal::Unfinished(_))
    }
}

/// Returns the test in which the command has hung, crashed or met a limit of the simulation, if the runner can leave it out.
fn obstacle(calm: &TestRecord, outcome: &Outcome, runner: &TestRunner) -> Option<CalmFailure> {
    let name = calm.unit_of(calm.running.as_ref().filter(|_| runner.can_select(calm))?).to_owned();
    let (signature, sentence) = match outcome.violation() {
        Some(violation) => (TEST_FAILED, format!("test `{name}` does not end: {}", violation.message())),
        None => {
            let last = calm_failures(calm, outcome.time).pop().filter(|it| it.ending.is_some())?;
            (last.signature(), explanation::of_calm_failure(&last, calm, &runner.folder))
        }
    };
    Some(CalmFailure { signature, name, sentence: sentence + "; the other tests run without it", ends_command: false })
}

/// Whether the suspects are no tests of this command, or may rely on earlier ones in their files.
fn needs_others(calm: &TestRecord, outcome: &Outcome) -> bool {
    refusal(calm, outcome).is_some() || (calm.obedience == Obedience::Listener && !calm.failed.is_empty())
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
        _ => (calm.lines.is_empty() && !calm.has_written).then_some(Refusal::Idle),
    }
}

fn describe(
    calm: &TestRecord,
    outcome: &Outcome,
    runner: &TestRunner,
    suspects: &Suspects,
    set_aside: Vec<CalmFailure>,
) -> (CalmTests, TestChoice) {
    let failures = calm_failures(calm, outcome.time);
    calm.periods.iter().flatten().for_each(|name| campaign::note_test(name));
    // `pytest -x` says so.
    let has_stopped = calm.lines.iter().any(|line| line.contains("! stopping after "));
    let of_calm = |failure: &TestFailure| CalmFailure {
        signature: failure.signature(),
        name: if failure.id == PartId::WHOLE { runner.name.clone() } else { failure.name.clone() },
        sentence: explanation::of_calm_failure(failure, calm, &runner.folder),
        ends_command: has_stopped || failure.has_hung() || (failure.ending.is_some() && calm.running.is_some()),
    };
    let rare = if runner.has_rare { ", and writes can be split" } else { "" };
    let stall = short_time(runner.max_stall.as_nanos() as u64);
    let set_aside = set_aside.into_iter().map(|it| (PartId::of_name(&it.name), it));
    let run = calm.ended.difference(&calm.skipped).copied();
    let choice = if runner.can_select(calm) { choice(calm, suspects) } else { TestChoice::default() };
    let tests = CalmTests {
        tests: run.chain([PartId::WHOLE]).chain(failures.iter().map(|it| it.id)).collect(),
        names_all: calm.names_passes && !calm.is_partial && !matches!(calm.ending, Some(Ending::Hung(_))),
        failures: failures.iter().map(|it| (it.id, of_calm(it))).chain(set_aside).collect(),
        command: runner.name.clone(),
        bound: format!("the delays of a test add up to at most {stall} (--max-stall){rare}"),
        scope: suspects.scope(&choice),
    };
    (tests, choice)
}

fn choice(calm: &TestRecord, suspects: &Suspects) -> TestChoice {
    if !calm.names_passes {
        let all = suspects.names().unwrap_or_default().to_vec();
        return TestChoice { is_partial: !all.is_empty(), all, ..TestChoice::default() };
    }
    let (units, can_order) = (calm.units(|_| true), calm.obedience == Obedience::Plugin);
    let changed = suspects.changed_among(&units);
    let is_partial = calm.is_partial || !changed.is_empty();
    let mut costs = BTreeMap::<&str, u64>::new();
    for (name, calls) in calm.periods.iter().zip(&calm.calls) {
        name.iter().for_each(|name| *costs.entry(calm.unit_of(name)).or_insert(CALLS_PER_TEST) += calls);
    }
    let cost_of = |tests: &[String]| tests.iter().map(|name| costs[name.as_str()]).sum::<u64>();
    let cost_of_all = cost_of(&units);
    // Each suspect deserves each seed.
    let mut active = calm.units(|period| !is_partial && calm.active.contains(&period));
    let is_light = |name: &String| costs[name.as_str()] <= HEAVY_CALLS.max(cost_of_all / HEAVY_SHARE);
    if active.iter().filter(|name| is_light(name)).count() >= LIGHT_TESTS_MIN {
        active.retain(is_light);
    }
    if !can_order && active.iter().map(String::len).sum::<usize>() > LIST_BYTES_MAX {
        active.clear();
    }
    let cost_of_active = cost_of(&active);
    let is_worth_it = !active.is_empty() && cost_of_all - cost_of_active >= SAVED_CALLS_MIN;
    let active_per_all = if is_worth_it { cost_of_all / cost_of_active } else { 0 };
    TestChoice { all: if changed.is_empty() { units } else { changed }, active, active_per_all, is_partial, can_order }
}
