//! Finds races between two requests of the load, without a written check.
//!
//! The calm run proposes pairs. For each one, further runs hold one request before an access to a store while the other one runs, and the
//! data must be those of a serial order. A case names only the pair. So its replay tries all moments again, and verifies a fix.
//!
//! | module | holds |
//! |---|---|
//! | here | makes the calm run and the run of a pair, and adds the verdict to their errors |
//! | `pairs` | the pairs of a load |
//! | `search` | tries the moments of one pair |
//! | `moments` | the accesses before which a hold can matter |
//! | `stage` | the runs of one pair from one start, serial or overlapped |
//! | `work` | what a service does for one request |
//! | `verdict` | the verdict on one overlapped run |
//! | `interleaving` | the calls of that run by their request, and the read that became stale |
//! | `report` | the key, the sentence and the columns of a finding |

mod interleaving;
mod moments;
mod pairs;
mod report;
mod search;
mod stage;
#[cfg(test)]
mod tests;
mod verdict;
mod work;

use std::sync::Arc;

use campaign::{JudgedRun, Reruns, without_faults};
use fault_sweep::LoadRequest;
use fault_sweep::tally::{Doubt, OperationNews, PairReport, PairResult, PairTally, PairToOverlap};
use programs::host::context::HostContext;
use programs::host::transcript::Transcript;
use sim::{Case, CaseError, End, Outcome, Spec};

use self::search::{Examined, Search};
use self::stage::{Calm, Trial};
use super::{VERDICTS_MAX, without_learned};
use crate::Application;
use crate::control::{CaseCache, ControlRun, decode_requests, transcribe};
use crate::incident::KeyMark;

/// The runs that are kept. The pairs with one start share some, and the moments of one pair most.
const TRIALS_MAX: usize = 512;

/// The calm runs that are kept: the usual one, and those with a second copy of a server.
const CALM_RUNS_MAX: usize = 4;

pub(super) struct RaceJudge {
    application: Arc<Application>,
    spec: Spec,
    chunks: Arc<databases::Cache>,
    calm: CaseCache<Arc<Calm>>,
    trials: CaseCache<Result<Arc<Trial>, Doubt>>,
    examined: CaseCache<Arc<Examined>>,
}

impl RaceJudge {
    pub(super) fn new(application: Arc<Application>, spec: Spec, chunks: Arc<databases::Cache>) -> RaceJudge {
        RaceJudge {
            application,
            spec,
            chunks,
            calm: CaseCache::new(CALM_RUNS_MAX),
            trials: CaseCache::new(TRIALS_MAX),
            examined: CaseCache::new(VERDICTS_MAX),
        }
    }

    /// Whether a run is that of a pair, or the calm run of a sweep.
    pub(super) fn is_concerned(&self, case: &Case, reruns: &Reruns<'_>) -> bool {
        let is_calm =
            || case.mode.is_calm && case.mode.awaited_request.is_none() && *case == without_faults(&self.spec, case);
        case.mode.overlap.is_some() || (self.application.has_http_load && reruns.is_for_search() && is_calm())
    }

    pub(super) fn run(&self, case: &Case, reruns: &Reruns<'_>, run: &mut JudgedRun<'_>) -> Result<Outcome, CaseError> {
        let Some(requests) = &LoadRequest::overlapped_in(case) else { return self.propose(reruns, run) };
        let (calm, examined) = reruns.share(false, |reruns| self.examine(case, requests, reruns))?;
        match (case.learned.incident, reruns.request().errors.as_deref()) {
            (Some(awaited), errors) => {
                let outcome = show(case, awaited, &examined, run)?;
                // After a fix, the replay shows only the calm run. The pair's result is its evidence for the fix.
                if let Some((errors, report)) =
                    errors.zip(examined.report.clone()).filter(|_| outcome.end == End::Passed)
                {
                    let (mut errors, pairs) = (errors.lock(), PairTally::from(vec![report]));
                    errors.verdicts.evidence = pairs.line();
                    OperationNews { pairs, ..OperationNews::default() }.report(&mut errors);
                }
                Ok(outcome)
            }
            (None, Some(errors)) if reruns.is_for_search() => {
                let (mut errors, mut news) = (errors.lock(), OperationNews::default());
                news.to_overlap
                    .extend(examined.copy.map(|it| PairToOverlap { requests: requests.clone(), copy: Some(it) }));
                examined.report.iter().for_each(|report| news.pairs.add(report.clone()));
                news.report(&mut errors);
                examined.finding.iter().for_each(|finding| errors.add(finding.incident.clone()));
                // The calm run has had its own verdict, and a server need not start beside a copy of itself.
                let mut outcome = calm.outcome.clone();
                outcome.end = End::Passed;
                Ok(outcome)
            }
            (None, _) => run(&|_| {}),
        }
    }

    /// Makes the calm run, and tells the sweep its pairs.
    fn propose(&self, reruns: &Reruns<'_>, run: &mut JudgedRun<'_>) -> Result<Outcome, CaseError> {
        let (outcome, transcript) = transcribe(run)?;
        if let Some(errors) = reruns.request().errors.as_deref().filter(|_| outcome.violation().is_none()) {
            self.pairs_of(&transcript).report(&mut errors.lock());
        }
        Ok(outcome)
    }

    fn pairs_of(&self, Transcript { calls, .. }: &Transcript) -> OperationNews {
        let mut news = OperationNews::default();
        for pairs::Pair { server, requests } in pairs::of_load(calls) {
            let (service, result) = (self.application.service_name(server), PairResult::Waiting);
            news.pairs.add(PairReport { service, requests: requests.clone(), result, moments: 0, skipped: 0 });
            news.to_overlap.push(PairToOverlap { requests, copy: None });
        }
        news
    }

    fn examine(
        &self,
        case: &Case,
        requests: &[LoadRequest; 2],
        reruns: &Reruns<'_>,
    ) -> Result<(Arc<Calm>, Arc<Examined>), CaseError> {
        let (key, plain) = (without_learned(case), without_learned(&without_faults(&self.spec, case)));
        let calm = self.calm.get_or_find(&plain, reruns, || {
            let run = |reruns: &Reruns<'_>| ControlRun::new(&plain).with_requests().transcribe(reruns);
            let (outcome, transcript) = reruns.share(true, run)?;
            Ok(Arc::new(Calm::new(plain.clone(), outcome, transcript)))
        })?;
        let search = Search { judge: self, reruns, calm: &calm };
        let find = if case.learned.incident.is_some() { Search::examine_stored } else { Search::examine };
        // A pair that the end of the campaign has cut short is still waiting.
        let find = || Some(find(search, requests)).filter(|_| !reruns.are_void()).unwrap_or_default();
        let examined = self.examined.get_or_find(&key, reruns, || Ok(Arc::new(find())))?;
        Ok((calm, examined))
    }
}

/// Makes the overlapped run that shows a finding. Without any, the case ends as its calm run.
fn show(case: &Case, awaited: u64, examined: &Examined, run: &mut JudgedRun<'_>) -> Result<Outcome, CaseError> {
    let Some(finding) = &examined.finding else {
        let mut outcome = run(&|_| {})?;
        if let Some(reason) = examined.lack_of_proof().filter(|_| outcome.end == End::Passed) {
            outcome.end = End::Undecided(reason.to_owned());
        }
        return Ok(outcome);
    };
    // A fix that fails changes the statements, and with them the key.
    let is_same =
        [KeyMark::Race, KeyMark::Conflict].iter().any(|it| it.is_in(awaited) && it.is_in(finding.incident.key.id));
    if !is_same {
        return run(&|_| {});
    }
    let mut incident = finding.incident.clone();
    incident.key.id = awaited;
    run(&|context| {
        decode_requests(case, context);
        let hosts = HostContext::edit(&mut context.shared);
        hosts.incident = Some(Arc::new(incident.clone()));
        hosts.experiment = Some(Arc::new(finding.schedule.clone().into_replay()));
        hosts.recording.transcript = Some(Arc::default());
    })
}
