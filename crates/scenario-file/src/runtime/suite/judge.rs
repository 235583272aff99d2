//! Decides after a run why its tests have failed. The verdict depends on the case alone, so a replay reaches the same one.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use campaign::Scenario;
use campaign::internal::{
    AwaitedIncident, ErrorLog, Excuse, JudgedRun, NEEDS_WHOLE_RUN, Reruns, TestTally, first_fault, judged_by,
};
use sim::internal::labels::RECOVERY;
use sim::internal::{Revision, property_of};
use sim::{Case, CaseError, End, Outcome, RunContext, Spec, Time, content_hash};

use super::controls::{ControlRunner, Original};
use super::incident::{Finding, Incident, may_be_of_suite};
use super::log::{BaselineOfRun, EarlyEnd, Log, SharedLog};
use super::recovery::{self, Recovery};
use super::trial::Baselines;
use crate::model::ScenarioDescription;
use crate::model::suite::baseline::{Baseline, flaky_note};
use crate::model::suite::evidence::{Evidence, Suspect};
use crate::model::suite::pass::{Pass, Test, TestResult};
use crate::model::suite::verdict::{self, Circumstances, Control, ControlResult, Proof};

/// The most control runs for the tests of one run.
const CONTROLS_MAX: usize = 8;

/// A report runs its case many times.
const REMEMBERED_MAX: usize = 64;

/// The last words of the failure `recovery`, if a control run has shown this.
const AFTER_RESTART: &str = "; the service works again only after a restart";

#[derive(Clone, Default)]
struct RunVerdict {
    tally: TestTally,
    incident: Option<Incident>,
    recovery: Recovery,
}

struct Judge {
    description: Arc<ScenarioDescription>,
    spec: Spec,
    baselines: Baselines,
    verdicts: Mutex<BTreeMap<u64, RunVerdict>>,
}

/// Judges the tests of one run.
struct RunJudge<'a> {
    original: Original<'a>,
    controls: ControlRunner<'a>,
    /// Returns the baseline with further passes, which only a suspect is worth.
    repeated: &'a dyn Fn() -> Option<Arc<Baseline>>,
    first_fault: Time,
    /// The only incident that matters.
    awaited: Option<u64>,
    verdict: RunVerdict,
}

/// Lets control runs judge each run of a scenario with a suite.
pub(crate) fn with_judge(scenario: Scenario, description: Arc<ScenarioDescription>, baselines: Baselines) -> Scenario {
    let scenario = scenario.with_constant(baselines.memo());
    let judge = Judge { description, spec: scenario.spec().clone(), baselines, verdicts: Mutex::default() };
    judged_by(scenario, move |case, reruns, run| judge.run(case, reruns, run))
}

impl Judge {
    fn run(&self, case: &Case, reruns: &Reruns<'_>, run: &mut JudgedRun<'_>) -> Result<Outcome, CaseError> {
        let has_own_code = self.description.has_any_own_code();
        let baseline = match self.baselines.of_case(case, has_own_code, reruns) {
            Ok(baseline) if Revision::of(case).judges_by_controls() => Arc::new(BaselineOfRun(baseline)),
            Ok(_) => return run(&|_| {}),
            Err(abandoned) => return Ok(*abandoned),
        };
        let awaited = AwaitedIncident::of_case(case).map(|it| it.key).filter(|it| may_be_of_suite(*it));
        let (log, known) = (Arc::<SharedLog>::default(), self.verdicts().get(&content_hash(case)).cloned());
        let add_constants = |context: &mut RunContext| {
            context.insert(Arc::clone(&log));
            context.insert(Arc::clone(&baseline));
        };
        let judge = |outcome: &Outcome| self.judge(case, outcome, &log.lock(), &baseline, awaited, reruns);
        let (mut outcome, verdict) = if awaited.is_some() {
            // The run must end at its incident, so the verdict comes first.
            let verdict = match known {
                Some(verdict) => verdict,
                None => judge(&reruns.run(case, &add_constants)?),
            };
            let incident = verdict.incident.clone().map(Arc::new);
            let outcome = run(&|context| {
                add_constants(context);
                incident.iter().for_each(|it| context.insert(Arc::clone(it)));
            });
            (outcome?, verdict)
        } else {
            let mut outcome = run(&add_constants)?;
            let Log { early_end, healed_at, .. } = *log.lock();
            outcome.reached.extend((early_end == Some(EarlyEnd::Doubtful)).then_some((NEEDS_WHOLE_RUN, 1)));
            // A run that its observer has cut short says nothing about its case.
            let has_ended = early_end.is_some() || (healed_at.is_some() && !reruns.ends_at_heal());
            if !has_ended || (outcome.violation().is_some() && !misses_recovery(&outcome)) {
                return Ok(outcome);
            }
            let verdict = known.unwrap_or_else(|| judge(&outcome));
            (outcome, verdict)
        };
        self.remember(case, &verdict);
        verdict.apply(&mut outcome, reruns.constant::<ErrorLog>().as_deref());
        Ok(outcome)
    }

    fn verdicts(&self) -> MutexGuard<'_, BTreeMap<u64, RunVerdict>> {
        self.verdicts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn remember(&self, case: &Case, verdict: &RunVerdict) {
        let mut verdicts = self.verdicts();
        if verdicts.len() == REMEMBERED_MAX {
            verdicts.clear();
        }
        verdicts.insert(content_hash(case), verdict.clone());
    }

    fn judge(
        &self,
        case: &Case,
        outcome: &Outcome,
        log: &Log,
        of_run: &Arc<BaselineOfRun>,
        awaited: Option<u64>,
        reruns: &Reruns<'_>,
    ) -> RunVerdict {
        let Some(baseline) = of_run.0.passed() else { return RunVerdict::default() };
        let (case, revision) = (&case.clone().with_learned(outcome), Revision::of(case));
        let mut judge = RunJudge {
            original: Original { description: &self.description, spec: &self.spec, case, log, baseline: &baseline },
            controls: ControlRunner::new(reruns, Arc::clone(of_run)),
            repeated: &|| self.baselines.repeated(revision, reruns).ok()?.passed(),
            first_fault: first_fault(&self.spec, case, outcome),
            awaited,
            verdict: RunVerdict::default(),
        };
        baseline.limits_of_repetition().into_iter().for_each(|note| judge.verdict.tally.note(note));
        (0..log.passes.len()).filter(|at| !log.passes[*at].is_final).for_each(|at| judge.judge_pass(at));
        if log.early_end == Some(EarlyEnd::Noticed) {
            judge.verdict.tally.count(Some(Excuse::Noticed));
        }
        if misses_recovery(outcome) && log.is_suite_missing {
            judge.judge_recovery();
        }
        judge.verdict
    }
}

fn misses_recovery(outcome: &Outcome) -> bool {
    outcome.violation().is_some_and(|it| property_of(&it.signature) == RECOVERY)
}

impl RunVerdict {
    fn apply(self, outcome: &mut Outcome, errors: Option<&ErrorLog>) {
        // A server that is not ready fails the run, whatever the suite did.
        if misses_recovery(outcome) && errors.is_none_or(|log| log.lock().shortfall.is_none()) {
            match (&mut outcome.end, self.recovery) {
                (end, Recovery::Excused(_) | Recovery::Unexplained { .. }) => *end = End::Passed,
                (End::Failed(violation), Recovery::NeedsRestart) => violation.explanation += AFTER_RESTART,
                _ => {}
            }
        }
        if let Some(mut errors) = errors.map(ErrorLog::lock) {
            errors.tests = self.tally;
            self.incident.into_iter().for_each(|incident| errors.add(incident.error));
        }
    }
}

impl RunJudge<'_> {
    /// Judges the tests of a pass that has begun before the heal.
    fn judge_pass(&mut self, at: usize) {
        let Original { log, baseline, .. } = self.original;
        let (pass, evidence) = (&log.passes[at], Evidence::new(&log.passes, at, baseline));
        let stuck = evidence.stuck_after();
        for (position, test) in pass.tests.iter().enumerate() {
            let (start, end) = (pass.began + test.time.start, pass.began + test.time.end);
            let is_struck = log.strikes.iter().any(|it| it.item.point().is_some() && (start..end).contains(&it.time));
            let excuse = match (&test.result, &stuck) {
                (TestResult::Passed, _) if is_struck || evidence.is_disturbed(test) => None,
                (TestResult::Passed | TestResult::Skipped, _) => continue,
                // The whole run of this variant will judge the tests that have not even tried.
                _ if log.early_end == Some(EarlyEnd::Doubtful)
                    && stuck.is_none()
                    && pass.requests_of(test).is_empty() =>
                {
                    continue;
                }
                (_, Some((broken, later))) if later[0] == position => {
                    let suspect = Suspect { pass: at, test: position, breakage: None, has_leftovers: false };
                    self.examine(&suspect, |_| Finding::Stuck { broken: *broken, tests: later.len() })
                }
                _ => match evidence.read(position) {
                    Err(Excuse::Leftovers) if end < self.first_fault => continue,
                    _ if end < self.first_fault => Some(Excuse::Flaky),
                    Err(excuse) => Some(excuse),
                    Ok(suspect) => self.examine(&suspect, |proof| Finding::WrongResult(suspect.breakage, proof)),
                },
            };
            self.count(excuse);
            if excuse == Some(Excuse::Flaky) {
                self.verdict.tally.note(flaky_note(test.name.as_deref()));
            }
        }
    }

    fn judge_recovery(&mut self) {
        self.verdict.recovery = recovery::decide(&self.original, &mut self.controls);
        match (self.verdict.recovery, self.original.log.final_passes().next_back()) {
            (Recovery::Excused(excuse), _) => self.count(Some(excuse)),
            (Recovery::Unexplained { test }, Some((last, _))) => {
                self.verdict.incident = self.incident(Finding::NoRecovery, last, test).or(self.verdict.incident.take());
            }
            _ => {}
        }
    }

    fn count(&mut self, excuse: Option<Excuse>) {
        self.verdict.tally.count(excuse);
        if excuse == Some(Excuse::Loss) {
            self.original.lossy_databases().into_values().for_each(|note| self.verdict.tally.note(note));
        }
    }

    /// Returns the incident for a test, unless the run has one or waits for another.
    fn incident(&self, finding: Finding, at: usize, position: usize) -> Option<Incident> {
        let Original { description, log, baseline, .. } = self.original;
        let node = description.suite.as_ref()?.machine;
        let incident = Incident::new(finding, (at, position), &log.passes[at], node, baseline);
        (self.verdict.incident.is_none() && self.awaited.is_none_or(|key| key == incident.error.key))
            .then_some(incident)
    }

    /// Makes the control runs for a suspect. Without an excuse, it is the incident of the run.
    fn examine(&mut self, suspect: &Suspect, finding: impl Fn(Proof) -> Finding) -> Option<Excuse> {
        // The key of an incident does not depend on its proof.
        let is_awaited = || self.incident(finding(Proof::HiddenByServer), suspect.pass, suspect.test).is_some();
        if self.verdict.incident.is_some() || (self.awaited.is_some() && !is_awaited()) {
            return Some(Excuse::Unexamined);
        }
        let is_stuck = matches!(finding(Proof::HiddenByServer), Finding::Stuck { .. });
        let has_service = self.original.description.has_any_own_code() || self.original.restarts().next().is_some();
        let at_suite = self.original.log.strike_at_suite();
        let circumstances = Circumstances {
            loss: at_suite.filter(|(strike, _)| strike.item.lasts_ns.is_none()).map(|(strike, _)| strike.loss),
            has_leftovers: suspect.has_leftovers,
            breakage: suspect.breakage,
            may_lose_data: !is_stuck && !self.original.lossy_databases().is_empty(),
            may_hide_fault: is_stuck || (has_service && at_suite.is_none()),
            has_moved_time: self.original.has_moved_time(suspect),
        };
        let mut is_over_limit = false;
        let verdict = verdict::decide(circumstances, &mut |control| {
            self.result_of(control, suspect).unwrap_or_else(|| {
                is_over_limit = true;
                ControlResult::Missing
            })
        });
        match verdict {
            Ok(proof) => self.verdict.incident = self.incident(finding(proof), suspect.pass, suspect.test),
            Err(_) if is_over_limit => return Some(Excuse::Unexamined),
            Err(excuse) => return Some(excuse),
        }
        None
    }

    /// Returns what a suspect does in a control run, or none if its run has had too many.
    fn result_of(&mut self, control: Control, suspect: &Suspect) -> Option<ControlResult> {
        let original = &self.original;
        let (pass, test) = (&original.log.passes[suspect.pass], &original.log.passes[suspect.pass].tests[suspect.test]);
        let run = match control {
            Control::EarlierBreaks(loss) => original.breaks_of(suspect, false, loss),
            Control::SameBreaks(loss) => original.breaks_of(suspect, true, loss),
            Control::Outage => original.outage(suspect, suspect.breakage?.last),
            Control::KeptData => original.kept_data(Some(suspect)),
            Control::OnlyTime => original.only_time(suspect),
            Control::Repetition => {
                let result = |it: Arc<Baseline>| {
                    if it.is_flaky(test) { ControlResult::FailedAlike } else { ControlResult::Passed }
                };
                return Some((self.repeated)().map_or(ControlResult::Missing, result));
            }
        };
        if self.controls.count() >= CONTROLS_MAX && !self.controls.has_made(&run) {
            return None;
        }
        let copies = self.controls.run(run);
        let Some(copy) = copies.get(suspect.pass) else { return Some(ControlResult::Missing) };
        let passes = Vec::from_iter(0..=suspect.pass);
        // With a break of its own, the suspect may be the test that has failed first among those that share it.
        let earlier = if suspect.breakage.is_some() { test.first_overlapping } else { suspect.test };
        let mut group = pass.tests[test.first_overlapping..=pass.last_overlapping(suspect.test)].iter();
        let still_fails = |other: &Test| other.error().is_some() && result_in(copy, other) != ControlResult::Passed;
        Some(match (control, result_in(copy, test)) {
            (_, ControlResult::Missing) => ControlResult::Missing,
            (Control::EarlierBreaks(_), _) if original.baseline.repeats_failure(copy, pass, test) => {
                ControlResult::FailedAlike
            }
            (Control::EarlierBreaks(_), ControlResult::FailedAlike) => ControlResult::FailedOtherwise,
            (Control::EarlierBreaks(_), _) if !original.has_same_failures(&passes, earlier, &copies) => {
                ControlResult::Unrepeated
            }
            // Another test has reported the error, and the suspect has only missed its write or met its leftovers.
            (Control::SameBreaks(_), ControlResult::Passed) if group.any(still_fails) => ControlResult::FailedOtherwise,
            (_, result) => result,
        })
    }
}

/// Returns what a failed test does in another pass. A failed hook of Mocha has a name that no passing run prints.
fn result_in(pass: &Pass, test: &Test) -> ControlResult {
    let end = pass.end.as_ref().filter(|end| !end.is_killed && !end.is_cut_short);
    match pass.test_named(test.name.as_deref()).map(|same| &same.result) {
        _ if test.name.is_none() && end.is_none() => ControlResult::Missing,
        _ if pass.fails_like(test) => ControlResult::FailedAlike,
        Some(TestResult::Failed(_)) => ControlResult::FailedOtherwise,
        Some(TestResult::Passed) => ControlResult::Passed,
        None if end.is_some_and(|end| end.failure.is_none()) => ControlResult::Passed,
        Some(TestResult::Skipped) | None => ControlResult::Missing,
    }
}
