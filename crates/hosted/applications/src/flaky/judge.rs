//! Gives each run the verdict on its tests.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use campaign::parts::{FailedParts, PartId};
use campaign::{JudgedRun, Reruns, Scenario, judged_by};
use sim::{Annex, Case, CaseError, End, Expansion, Hex, Outcome, Time};

use super::baseline::CalmTests;
use super::calm::{Calm, CalmRunError};
use super::command::TestRunner;
use super::context::TestContext;
use super::explanation::Explanation;
use super::failures::{TestFailure, early_exit, failures};
use super::mode::TestMode;
use super::record::{Ending, TestRecord};
use super::schedule::Schedule;
use super::summary::count_tests;
use super::suspects::Suspects;
use super::trail::{FailurePlace, TestTrail};
use crate::control::CaseCache;
use crate::runners::selection::Obedience;

const CALM_RUNS_MAX: usize = 8;

struct FlakyJudge {
    runner: Arc<TestRunner>,
    calm: Calm,
    /// The case of a run without delays, and its records with other tests than `calm` has.
    calm_case: Case,
    calm_runs: CaseCache<Arc<TestRecord>>,
}

/// Makes the run without delays, and lets it judge each further run of the scenario.
///
/// # Errors
/// Fails if that run has no test.
pub fn with_judge(scenario: Scenario, runner: Arc<TestRunner>, suspects: &Suspects) -> Result<Scenario, CalmRunError> {
    let (scenario, calm) = Calm::run(scenario, &runner, suspects)?;
    let calm_case = scenario.spec().expand(Hex(1), &Expansion::default());
    let judge = FlakyJudge { runner, calm, calm_case, calm_runs: CaseCache::new(CALM_RUNS_MAX) };
    Ok(judged_by(scenario, move |case, reruns, run| judge.run(case, reruns, run)))
}

impl FlakyJudge {
    fn run(&self, case: &Case, reruns: &Reruns<'_>, run: &mut JudgedRun<'_>) -> Result<Outcome, CaseError> {
        let calm = self.calm_of(case, reruns)?;
        let mut schedule = Schedule::of(case, Some(Arc::clone(&calm)), Arc::clone(&self.calm.set_aside));
        schedule.ends_at_failure = reruns.request().ends_at_result;
        let tests = TestContext::new(schedule);
        let mut outcome = run(&|context| tests.add_to(context))?;
        let (schedule, record) = (&tests.schedule, &tests.record.take());
        // A server has failed, or the run was cut short.
        if outcome.violation().is_some() || record.ending.is_none() {
            return Ok(outcome);
        }

        let mut all = failures(record, &calm, outcome.time);
        if record.may_be_refusal()
            && all.last().is_some_and(|it| it.ending.is_some())
            && self.without_delays(TestMode::of(case).tests, reruns)?.ending == record.ending
        {
            all.pop();
        }
        self.add_early_exit(case, record, &calm, outcome.time, &mut all, reruns)?;
        self.excuse_missing_predecessors(case, &mut all, reruns)?;
        self.count(record, &all, &mut outcome);
        let needs_delays = |it: &TestFailure| !self.calm.tests.has_failure(it.id, it.signature());
        let has_flaky_test = all.iter().any(needs_delays);
        let trail = self.trail(record, &all, schedule);
        all.retain(|it| schedule.test.is_none_or(|test| test == it.id));
        // The seed is known by a test that needs its delays, if it has one.
        let Some(first) = (!all.is_empty()).then(|| all.remove(all.iter().position(needs_delays).unwrap_or(0))) else {
            if self.calm.tests.lacks_test_of(case) {
                outcome.end = End::Undecided("the command does not run the test of this case".into());
            } else if has_flaky_test && !self.calm.tests.names_all {
                outcome.end = End::Undecided(CalmTests::REPLACED.into());
            }
            return Ok(outcome);
        };
        first.id.fail(first.violation(&outcome), &mut outcome);

        let delays = Vec::from_iter(record.delays.iter().filter(|(period, _)| *period <= first.period).copied());
        let story = reruns.request().is_for_report.then(|| {
            let case = &case.clone().with_learned(&outcome);
            let again = |question| rerun(case, schedule.asking(question), reruns).ok();
            let (calm, folder) = (&*self.calm.record, self.runner.folder.as_str());
            let tests = &trail.tests[..trail.failed[&first.id].position.map_or(0, |position| position + 1)];
            Explanation { failure: &first, record, calm, tests, folder, again: &again }.story(&delays)
        });
        if let Some(errors) = reruns.request().errors.as_deref() {
            errors.lock().failed_parts = Some(FailedParts {
                further: all.iter().map(|it| (it.id, it.violation(&outcome))).collect(),
                trail: Annex::new(trail),
                story: story.unwrap_or_default(),
            });
        }
        Ok(outcome)
    }

    /// Adds the failure of a command that has succeeded without some of its tests.
    fn add_early_exit(
        &self,
        case: &Case,
        record: &TestRecord,
        calm: &TestRecord,
        end: Time,
        failures: &mut Vec<TestFailure>,
        reruns: &Reruns<'_>,
    ) -> Result<(), CaseError> {
        // A runner may stop at a failure, and a script around it may still exit with 0.
        let may_stop = |it: &TestFailure| {
            !self.calm.tests.has_failure(it.id, it.signature()) || calm.ending == Some(Ending::Succeeded)
        };
        if record.ending != Some(Ending::Succeeded) || failures.iter().any(may_stop) {
            return Ok(());
        }
        let compare = |usual: &TestRecord| early_exit(record, usual, PartId::of_case(case), end);
        // For a selection, `calm` is only an estimate: a runner may be unable to select a test, or the test may be gone.
        let is_complete = || self.calm.record.names_passes && calm.unended_in(record).next().is_none();
        failures.extend(match &TestMode::of(case).tests {
            Some(tests) if !is_complete() => compare(&*self.without_delays(Some(tests.clone()), reruns)?),
            Some(_) => compare(record),
            None => compare(calm),
        });
        Ok(())
    }

    /// Drops the failures that the case's subset of tests also has without delays. The runners of JavaScript and Java keep to their own
    /// order, so a test may rely on an earlier one that the subset lacks.
    fn excuse_missing_predecessors(
        &self,
        case: &Case,
        failures: &mut Vec<TestFailure>,
        reruns: &Reruns<'_>,
    ) -> Result<(), CaseError> {
        let is_new = |it: &TestFailure| !self.calm.tests.has_failure(it.id, it.signature());
        let tests = TestMode::of(case).tests;
        let is_part = tests.is_some() && self.calm.record.obedience == Obedience::Listener;
        if is_part && failures.iter().any(is_new) {
            let part = self.without_delays(tests, reruns)?;
            failures.retain(|it| !(is_new(it) && it.is_in(&part)));
        }
        Ok(())
    }

    /// Returns what the tests of a case do without delays.
    fn calm_of(&self, case: &Case, reruns: &Reruns<'_>) -> Result<Arc<TestRecord>, CaseError> {
        let record = &self.calm.record;
        match &TestMode::of(case).tests {
            Some(tests) => Ok(Arc::new(record.only(tests))),
            // A stored case may need the tests that this campaign leaves out.
            None if record.is_partial && self.runner.can_select(record) => self.without_delays(None, reruns),
            None => Ok(Arc::clone(record)),
        }
    }

    /// Runs some tests, or all of them.
    fn without_delays(&self, tests: Option<Vec<String>>, reruns: &Reruns<'_>) -> Result<Arc<TestRecord>, CaseError> {
        let mut case = self.calm_case.clone();
        TestMode::edit(&mut case, |mode| mode.tests = tests);
        self.calm_runs.get_or_find(&case, reruns, || {
            rerun(&case, Schedule::of(&case, None, Arc::clone(&self.calm.set_aside)), reruns).map(Arc::new)
        })
    }

    fn trail(&self, record: &TestRecord, failures: &[TestFailure], schedule: &Schedule) -> TestTrail {
        if failures.is_empty() {
            return TestTrail::default();
        }
        let can_select = self.runner.can_select(record);
        let mut tests = record.units(|_| can_select && self.calm.record.names_passes);
        let mut positions = BTreeMap::from_iter(tests.iter().cloned().zip(0..));
        let mut place = |failure: &TestFailure| {
            // A test that hangs has no period, and neither has one whose runner names only failures.
            let position = (can_select && failure.id != PartId::WHOLE).then(|| {
                *positions.entry(record.unit_of(&failure.name).to_owned()).or_insert_with_key(|unit| {
                    tests.push(unit.clone());
                    tests.len() - 1
                })
            });
            let is_new = !self.calm.tests.has_failure(failure.id, failure.signature());
            (failure.id, FailurePlace { position, period: failure.period, is_new })
        };
        let failed = failures.iter().map(&mut place).collect();
        let delays = record.delays.iter().map(|(period, delayed)| schedule.list(*period, delayed.delay)).collect();
        TestTrail { tests, delays, failed }
    }

    fn count(&self, record: &TestRecord, failures: &[TestFailure], outcome: &mut Outcome) {
        let (failed, has_succeeded) =
            (BTreeSet::from_iter(failures.iter().map(|it| it.id)), record.ending == Some(Ending::Succeeded));
        // A runner that names only its failures has passed all others, if it has come to its end.
        let is_complete = !record.names_passes && failures.iter().all(|it| it.ending.is_none());
        let has_all = !record.is_partial && self.calm.set_aside.is_empty();
        let has_ended =
            |id: &PartId| record.has_run(*id) || (has_all && (has_succeeded || (is_complete && *id != PartId::WHOLE)));
        let recovered = self.calm.tests.failures.keys().copied().filter(|id| has_ended(id) && !failed.contains(id));
        count_tests(record.passed.max(has_succeeded.into()), record.delays.len(), recovered, outcome);
    }
}

fn rerun(case: &Case, schedule: Schedule, reruns: &Reruns<'_>) -> Result<TestRecord, CaseError> {
    let tests = TestContext::new(schedule);
    reruns.run(case, &|context| tests.add_to(context)).map(|_| tests.record.take())
}
