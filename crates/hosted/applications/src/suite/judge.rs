//! Makes each run of a scenario with a suite, and corrects its outcome by the verdict on its tests.
//!
//! The verdict depends on the case alone, so a replay reaches the same one.

use std::sync::Arc;

use campaign::{ErrorLog, JudgedRun, Reruns, Scenario, first_fault, judged_by, with_baseline_memo};
use fault_sweep::tally::RunVerdicts;
use sim::labels::RECOVERY;
use sim::{Case, CaseError, End, Outcome, RunContext, Spec, property_of};

use super::SuiteContext;
use super::controls::{Controls, Original};
use super::examination::{Examiner, SuiteVerdict};
use super::log::{EarlyEnd, SharedLog, SuiteLog};
use super::recovery::Recovery;
use super::trial::{Baselines, SharedTrial};
use crate::Application;
use crate::control::{CaseCache, ControlRun};
use crate::incident::KeyMark;

/// A report runs its case many times.
const REMEMBERED_MAX: usize = 64;

struct SuiteJudge {
    application: Arc<Application>,
    spec: Spec,
    baselines: Baselines,
    verdicts: CaseCache<SuiteVerdict>,
}

/// Lets control runs judge each run of a scenario with a suite.
pub fn with_judge(scenario: Scenario, application: Arc<Application>, baselines: Baselines) -> Scenario {
    let scenario = with_baseline_memo(scenario, baselines.memo());
    let judge =
        SuiteJudge { application, spec: scenario.spec().clone(), baselines, verdicts: CaseCache::new(REMEMBERED_MAX) };
    judged_by(scenario, move |case, reruns, run| judge.run(case, reruns, run))
}

impl SuiteJudge {
    fn run(&self, case: &Case, reruns: &Reruns<'_>, run: &mut JudgedRun<'_>) -> Result<Outcome, CaseError> {
        let has_own_code = self.application.has_own_code();
        let baseline = match self.baselines.of_case(case, has_own_code, reruns) {
            Ok(baseline) => baseline,
            Err(abandoned) => return Ok(*abandoned),
        };
        let awaited = case.learned.incident.filter(|it| KeyMark::Suite.is_in(*it));
        let (log, known) = (Arc::<SharedLog>::default(), self.verdicts.get(case));
        let edit = |context: &mut RunContext| {
            let suite = SuiteContext::edit(&mut context.shared);
            (suite.log, suite.baseline) = (Some(Arc::clone(&log)), baseline.clone());
        };
        let judge = |outcome: &Outcome| self.judge(case, outcome, &log.lock(), &baseline, awaited, reruns);
        let (mut outcome, verdict) = if awaited.is_some() {
            // The run must end at its incident, so the verdict comes first.
            let verdict = match known {
                Some(verdict) => verdict,
                None => judge(&ControlRun::new(case).with(edit).run(reruns)?),
            };
            let incident = verdict.incident.clone().map(Arc::new);
            let outcome = run(&|context| {
                edit(context);
                SuiteContext::edit(&mut context.shared).incident.clone_from(&incident);
            });
            (outcome?, verdict)
        } else {
            let mut outcome = run(&edit)?;
            let SuiteLog { early_end, healed_at, .. } = *log.lock();
            outcome.caveats.needs_whole_run = early_end == Some(EarlyEnd::Doubtful);
            // A run that its observer has cut short says nothing about its case.
            let has_ended = early_end.is_some() || (healed_at.is_some() && !reruns.ends_at_heal());
            if !has_ended || (outcome.violation().is_some() && !misses_recovery(&outcome)) {
                return Ok(outcome);
            }
            let verdict = known.unwrap_or_else(|| judge(&outcome));
            (outcome, verdict)
        };
        self.verdicts.insert(case, verdict.clone(), reruns.memo());
        verdict.apply(&mut outcome, reruns.request().errors.as_deref());
        Ok(outcome)
    }

    fn judge(
        &self,
        case: &Case,
        outcome: &Outcome,
        log: &SuiteLog,
        of_run: &SharedTrial,
        awaited: Option<u64>,
        reruns: &Reruns<'_>,
    ) -> SuiteVerdict {
        let Some(baseline) = of_run.passed() else { return SuiteVerdict::default() };
        let case = &case.clone().with_learned(outcome);
        let judge = Examiner {
            original: Original {
                application: &self.application,
                suite: self.baselines.suite.machine,
                spec: &self.spec,
                case,
                log,
                baseline: &baseline,
            },
            controls: Controls::new(reruns, of_run.clone()),
            repeated: &|| self.baselines.repeated(reruns).ok()?.passed(),
            first_fault: first_fault(&self.spec, case, outcome),
            awaited,
            verdict: SuiteVerdict::default(),
        };
        judge.judge(misses_recovery(outcome))
    }
}

fn misses_recovery(outcome: &Outcome) -> bool {
    outcome.violation().is_some_and(|it| property_of(&it.signature) == RECOVERY)
}

impl SuiteVerdict {
    fn apply(self, outcome: &mut Outcome, errors: Option<&ErrorLog>) {
        // A server that is not ready fails the run, whatever the suite did.
        if misses_recovery(outcome) && outcome.violation().is_some_and(|it| it.shortfall().is_none()) {
            match (&mut outcome.end, self.recovery) {
                (end, Recovery::Excused(_) | Recovery::Unexplained { .. }) => *end = End::Passed,
                (End::Failed(violation), Recovery::NeedsRestart) => {
                    violation.claim = sim::Claim::NeedsRestart(Box::new(violation.claim.clone()));
                }
                _ => {}
            }
        }
        if let Some(mut errors) = errors.map(ErrorLog::lock) {
            RunVerdicts::of(&mut errors).tests = self.tally;
            self.incident.into_iter().for_each(|incident| errors.add(incident.error));
        }
    }
}
