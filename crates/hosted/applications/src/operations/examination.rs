//! Decides what a fault has done to its operation. A further run without a result proves nothing, so the operation is then not judged.

use fault_sweep::Examination;
use fault_sweep::tally::{Doubt, Reaction};
use programs::host::experiment::{Experiment, Step};
use programs::host::transcript::Transcript;

use super::experiments::{Experiments, HANG};
use super::incident::{Finding, IncidentBuilder, OperationBug, Verdict};
use super::leaks;
use super::retry::Retry;
use super::trials::Trials;
use super::verdict::DataJudge;
use crate::Application;

pub(super) fn examine(experiments: Experiments<'_>, examination: Examination, application: &Application) -> Verdict {
    let builder = IncidentBuilder { application, run: experiments.run };
    let verdict = match (examination, experiments.run.request) {
        (Examination::Operation, Some(position)) => experiments.calm().and_then(|calm| {
            DataJudge { trials: Trials::new(experiments, &calm, position), position, builder }.verdict()
        }),
        (Examination::Operation, None) => without_request(experiments, builder),
        (Examination::Leak, request) => {
            let leak = request.and_then(|position| leaks::search(experiments, position));
            let report = |(bug, calm, disturbed)| builder.verdict(Finding::new(bug, &calm, &disturbed));
            leak.map(report).ok_or(Doubt::NoReference)
        }
    };
    let verdict = if experiments.reruns.are_void() { Err(Doubt::OutOfTime) } else { verdict };
    verdict.unwrap_or_else(|doubt| Verdict::Cleared(Reaction::NotJudged(doubt)))
}

fn without_request(experiments: Experiments<'_>, builder: IncidentBuilder<'_>) -> Result<Verdict, Doubt> {
    let (run, calm) = (experiments.run, experiments.calm()?);
    if let Some(retry) = Retry::find(&run.transcript.calls, run.fault)
        && let Some((write, differences)) = retry.prove(experiments, &calm)?
    {
        let finding = Finding::new(OperationBug::Repeated(write), &calm, &run.transcript);
        return Ok(builder.verdict(Finding { differences: &differences, ..finding }));
    }
    let has_stalled = |transcript: &Transcript| !transcript.has_gone_on(run.struck().caller, run.fault.time);
    if run.has_stalled() && !has_stalled(&calm) {
        let wait = experiments.plan(run.after_fault(), |_| vec![Step::AwaitSign(HANG)]);
        let (_, waited) = experiments.with_fault(&run.case, Experiment { stops_load: false, ..wait })?;
        if has_stalled(&waited) {
            return Ok(builder.verdict(Finding::new(OperationBug::Hang, &calm, &waited)));
        }
    }
    Err(Doubt::Background)
}
