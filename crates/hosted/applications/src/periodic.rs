//! The incident `periodic`: a node no longer makes a request that it makes regularly without faults.
//!
//! A case that [awaits a request](sim::Mode::awaited_request) counts as recovered only once that request has come again. If it never does, a control run
//! without the faults decides between an incident and nothing.

use std::mem;
use std::sync::Arc;

use campaign::{ErrorLog, IncidentKind, JudgedRun, Reruns, RunRequest, Scenario, judged_by, without_faults};
use fault_sweep::RequestTimings;
use fault_sweep::demands_periodic_requests;
use sim::{Case, CaseError, End, Outcome, Spec, content_hash};

use crate::Application;
use crate::control::{CaseCache, ControlRun};

/// The shrinker tries many cases with one control run.
const REMEMBERED_MAX: usize = 16;

struct PeriodicRequestJudge {
    application: Arc<Application>,
    spec: Spec,
    controls: CaseCache<Arc<RequestTimings>>,
}

/// Lets a control run judge each case that waits in vain for a periodic request.
pub fn with_judge(scenario: Scenario, application: Arc<Application>) -> Scenario {
    let judge =
        PeriodicRequestJudge { application, spec: scenario.spec().clone(), controls: CaseCache::new(REMEMBERED_MAX) };
    judged_by(scenario, move |case, reruns, run| judge.run(case, reruns, run))
}

impl PeriodicRequestJudge {
    fn run(&self, case: &Case, reruns: &Reruns<'_>, run: &mut JudgedRun<'_>) -> Result<Outcome, CaseError> {
        let Some(id) = case.mode.awaited_request else { return run(&|_| {}) };
        let log = reruns.request().errors.clone().unwrap_or_default();
        let mut outcome = run(&|context| RunRequest::edit(&mut context.shared).errors = Some(Arc::clone(&log)))?;
        let Some(mut violation) =
            outcome.violation().filter(|_| RequestTimings::of(&mut log.lock()).has_waited_in_vain).cloned()
        else {
            return Ok(outcome);
        };
        outcome.end = End::Passed;
        if !demands_periodic_requests(&self.spec, case) {
            return Ok(outcome);
        }
        let control = self.control(&case.clone().with_learned(&outcome), reruns)?;
        let mut errors = log.lock();
        let rhythms = RequestTimings::of(&mut errors);
        (rhythms.end, rhythms.control) = (outcome.time, Some(Arc::clone(&control)));
        let Some(words) = rhythms.stopped(id, &control) else { return Ok(outcome) };

        let (node, kind) = (id.node(), IncidentKind::Periodic);
        let group = self.application.layout.group_of(node);
        let within = self.application.recover_within;
        let key = (content_hash(&(kind.name(), group, words)) >> 32).max(1);
        let sentence = format!(
            "stopped its periodic {words}: it made none within {within:?} of the heal, although it goes on without the faults"
        );
        let error = self.application.incident(kind, key, node, violation.time, sentence);
        if case.learned.incident == Some(error.key.id) {
            violation.signature = kind.signature(error.severity(&self.application.fail_on_incidents)).to_owned();
            violation.node = Some(node);
            violation.claim = sim::Claim::Incident { kind: kind.name(), sentence: error.sentence.clone() };
            outcome.end = End::Failed(Box::new(violation));
        }
        errors.add(error);
        Ok(outcome)
    }

    fn control(&self, case: &Case, reruns: &Reruns<'_>) -> Result<Arc<RequestTimings>, CaseError> {
        let control = without_faults(&self.spec, case);
        self.controls.get_or_find(&control, reruns, || {
            let log = Arc::<ErrorLog>::default();
            let outcome = ControlRun::new(&control)
                .with(|context| RunRequest::edit(&mut context.shared).errors = Some(Arc::clone(&log)))
                .with_hosts(|hosts| hosts.recording.measures_pace = true)
                .run(reruns)?;
            let mut rhythms = mem::take(RequestTimings::of(&mut log.take()));
            rhythms.end = outcome.time;
            Ok(Arc::new(rhythms))
        })
    }
}
