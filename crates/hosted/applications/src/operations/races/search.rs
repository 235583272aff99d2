//! Tries the moments of one pair, until one shows a race.

use std::iter::once;

use campaign::{Reruns, ServerError};
use fault_sweep::LoadRequest;
use fault_sweep::tally::{Doubt, PairReport, PairResult};
use programs::host::transcript::Protocol;
use sim::NodeId;

use super::moments::{self, Moment};
use super::report::{Finding, Reporter};
use super::stage::{Calm, Stage};
use super::verdict::{Bug, Judge, Progress};
use super::work::{Routine, Work, effects};
use super::{RaceJudge, pairs};
use crate::operations::operation::has_committed;

/// A request with more moments is a batch, whose later ones are much like the first.
const MOMENTS_MAX: usize = 64;

/// The result of one pair.
#[derive(Default)]
pub(super) struct Examined {
    /// None if the load no longer has its requests.
    pub(super) report: Option<PairReport>,
    pub(super) finding: Option<Finding>,
    /// A node that could serve the second request, if no moment has let that one run.
    pub(super) copy: Option<NodeId>,
}

#[derive(Clone, Copy)]
pub(super) struct Search<'a> {
    pub(super) judge: &'a RaceJudge,
    pub(super) reruns: &'a Reruns<'a>,
    pub(super) calm: &'a Calm,
}

/// What the moments have shown so far.
struct Tally {
    result: PairResult,
    moments: u32,
    skipped: u32,
    finding: Option<Finding>,
    /// Whether further moments would mostly show the same race again.
    has_failed: bool,
    /// Whether a request has run during a hold of the other one, and whether one has only waited.
    has_overtaken: bool,
    has_waited: bool,
}

/// The moments of one request of a stage.
struct Side<'a> {
    search: Search<'a>,
    judge: Judge<'a>,
    reporter: Reporter<'a>,
    routine: &'a Routine,
}

impl Examined {
    /// Says why the lack of a finding shows no fix.
    pub(super) fn lack_of_proof(&self) -> Option<&'static str> {
        match self.report.as_ref().map(|it| it.result) {
            None | Some(PairResult::Unfit) => Some("the load no longer has its two requests, or they no longer write"),
            Some(PairResult::NotJudged(
                Doubt::Unreadable | Doubt::TooLarge | Doubt::Undecoded | Doubt::NoReference,
            )) => Some("Squall could not judge the data after its two requests"),
            Some(_) => None,
        }
    }
}

impl<'a> Search<'a> {
    /// A new test may have moved the requests of a stored case, so the pair of the same routes stands in for a missing one.
    pub(super) fn examine_stored(self, requests: &[LoadRequest; 2]) -> Examined {
        let own = self.examine(requests);
        if own.report.as_ref().is_some_and(|it| it.result != PairResult::Unfit) {
            return own;
        }
        let shape = |[one, other]: &[LoadRequest; 2]| (one.route.clone(), other.route.clone(), one == other);
        let mut all = pairs::of_load(&self.calm.calls).into_iter().map(|it| it.requests);
        all.find(|it| it != requests && shape(it) == shape(requests)).map_or(own, |it| self.examine(&it))
    }

    pub(super) fn examine(self, requests: &[LoadRequest; 2]) -> Examined {
        let calls = &self.calm.calls;
        let [Some(first), Some(second)] = requests.each_ref().map(|it| pairs::locate(calls, it)) else {
            return Examined::default();
        };
        let (usual, application) = ([first, second].map(|at| Work::at(calls, at, at)), &self.judge.application);
        let copy = self.copy_for(&usual[1]);
        let mut tally = Tally::new();
        for server in self.servers(usual[1].request.callee, copy) {
            // The later request may need an id that the load creates in between, and the earlier one a token that it uses up.
            let starts = once(first).chain((second != first).then_some(second));
            let mut stages = starts.map(|at| Stage::new(self.judge, self.reruns, self.calm, at, &usual, server));
            let found = stages.find_map(|stage| Some(fitting(&stage, &usual).transpose()?.map(|alone| (stage, alone))));
            let tried = found.map(|it| {
                let (stage, alone) = it?;
                self.try_stage(&stage, &alone, first == second, copy == Some(server), &mut tally)
            });
            if let Some(Err(doubt)) = tried {
                // A server need not work beside a copy of itself.
                tally.take(if copy == Some(server) { PairResult::Unfit } else { PairResult::NotJudged(doubt) });
            }
        }
        let (result, Tally { moments, skipped, finding, .. }) = (tally.result(), tally);
        let service = application.service_name(usual[0].request.callee);
        Examined {
            report: Some(PairReport { service, requests: requests.clone(), result, moments, skipped }),
            finding,
            copy: copy.filter(|it| result == PairResult::NotOverlapped && !self.calm.case.nodes.contains(it)),
        }
    }

    fn is_known(self, incident: &ServerError) -> bool {
        let rules = self.reruns.request().incident_rules.as_ref();
        rules.is_some_and(|rules| (rules.is_known)(incident, &self.calm.outcome))
    }

    /// Returns the further node that could serve a request. It would have a database of SQLite for itself.
    fn copy_for(self, work: &Work) -> Option<NodeId> {
        let (application, server) = (&self.judge.application, work.request.callee);
        let is_shared = work.calls().all(|call| call.protocol != Protocol::Sqlite);
        let is_possible = is_shared && application.service_of(server)?.has_own_code;
        application.layout.copy_of(application.layout.group_of(server)?).filter(|_| is_possible)
    }

    /// Returns the nodes that get the second request in turn. A lock within one process protects nothing from another node.
    fn servers(self, own: NodeId, copy: Option<NodeId>) -> Vec<NodeId> {
        let (layout, nodes) = (&self.judge.application.layout, &self.calm.case.nodes);
        let other = nodes.iter().copied().find(|it| *it != own && layout.group_of(*it) == layout.group_of(own));
        match copy.filter(|it| nodes.contains(it)) {
            Some(copy) => vec![copy],
            None => once(own).chain(other).collect(),
        }
    }

    fn try_stage(
        self,
        stage: &Stage<'_>,
        alone: &[Work; 2],
        is_twice: bool,
        needs_copy: bool,
        tally: &mut Tally,
    ) -> Result<(), Doubt> {
        if alone.iter().flat_map(Work::calls).any(|call| call.protocol == Protocol::Undecoded) {
            return Err(Doubt::Undecoded);
        }
        let routine = &stage.routine()?;
        for held in 0..if is_twice { 1 } else { 2 } {
            let reporter = Reporter { application: &self.judge.application, routine, needs_copy };
            let side = Side { search: self, judge: Judge { stage, alone, held }, reporter, routine };
            if is_twice && !needs_copy {
                side.try_jobs(tally);
            }
            side.try_moments(tally);
        }
        Ok(())
    }
}

/// Returns the work for each request if it comes first, unless one of them then fails or has nothing to do.
fn fitting(stage: &Stage<'_>, usual: &[Work; 2]) -> Result<Option<[Work; 2]>, Doubt> {
    let fit = |number: usize| {
        let (work, usual) = (stage.alone(number)?, &usual[number]);
        let (own, expected) = (effects(work.calls()), effects(usual.calls()));
        let has_effect = expected.is_empty() || expected.keys().any(|(name, _)| own.keys().any(|it| it.0 == *name));
        let fits = work.request.status() == usual.request.status() && work.has_committed() && has_effect;
        Ok(fits.then(|| work.clone()))
    };
    let Some(second) = fit(1)? else { return Ok(None) };
    Ok(fit(0)?.map(|first| [first, second]))
}

impl Side<'_> {
    fn works(&self) -> [&Work; 2] {
        [self.judge.held, 1 - self.judge.held].map(|it| &self.judge.alone[it])
    }

    /// Holds the request alone, once it has committed something that may start a job.
    fn try_jobs(&self, tally: &mut Tally) {
        let [work, _] = self.works();
        if work.jobs(self.routine).next().is_none() {
            return;
        }
        let has_told =
            |moment: &Moment<'_>| work.own.iter().any(|(at, call)| *at < moment.position && has_committed(call));
        let all = moments::that_matter(work, work, self.routine);
        // The job sees least at the first such moment of each transaction.
        let mut all = Vec::from_iter(all.into_iter().filter(|it| it.job.is_none() && has_told(it)));
        all.dedup_by_key(|it| it.transaction.unwrap_or(it.position));
        for moment in all.into_iter().take(MOMENTS_MAX) {
            if !tally.has_failed {
                let bug = self.judge.overtaken_by_job(moment.hold(work.duration(Some(self.routine))));
                self.record(bug, moment, tally);
            }
        }
    }

    fn try_moments(&self, tally: &mut Tally) {
        let [work, rival] = self.works();
        let (all, mut left) = (moments::all_of(work, self.routine), moments::that_matter(work, rival, self.routine));
        let (before, has_any) = (tally.moments, !left.is_empty());
        if left.len() > MOMENTS_MAX {
            left.truncate(MOMENTS_MAX);
            tally.take(PairResult::NotJudged(Doubt::TooLarge));
        }
        let (mut has_run, mut blocked) = (false, 0);
        while !left.is_empty() && !tally.has_failed && (has_run || blocked < 2) {
            // If a request waits at the first moment and at the last one, its server has one worker.
            let moment = left.remove(if has_run || blocked == 0 { 0 } else { left.len() - 1 });
            match self.try_moment(moment, tally) {
                Progress::None | Progress::Interleaved => blocked += 1,
                Progress::Whole => has_run = true,
                Progress::UntilLock => {
                    has_run = true;
                    left.retain(|it| {
                        it.transaction.is_none()
                            || it.transaction != moment.transaction
                            || it.position < moment.position
                    });
                }
            }
        }
        // Requests that share one connection wait for each other. From their first access on, they go on in step.
        if let Some(first) = all.first().filter(|_| has_any && !has_run && !tally.has_failed) {
            self.try_moment(*first, tally);
        }
        tally.take(PairResult::NoMoment);
        if has_run || !has_any {
            let unreached = if tally.has_failed { left.len() } else { 0 };
            tally.skipped += (all.len() - unreached).saturating_sub((tally.moments - before) as usize) as u32;
        }
    }

    fn try_moment(&self, moment: Moment<'_>, tally: &mut Tally) -> Progress {
        let [work, rival] = self.works();
        let time = rival.duration(moment.job.map(|_| self.routine));
        let of_job = moments::all_of(work, self.routine)
            .into_iter()
            .find(|it| moment.job.is_some_and(|job| job.0 == it.position));
        let hold = moment.hold(time);
        let progress = match self.judge.progress(hold, self.routine) {
            Ok(progress) => progress,
            Err(doubt) => {
                tally.take(PairResult::NotJudged(doubt));
                return Progress::Whole;
            }
        };
        if moment.job.is_none() {
            tally.has_overtaken |= progress >= Progress::UntilLock;
            tally.has_waited |= progress < Progress::UntilLock;
        }
        match progress {
            Progress::None => tally.take(PairResult::NotOverlapped),
            _ => self.record(self.judge.overlap(hold, of_job.map(|it| it.hold(time))), moment, tally),
        }
        progress
    }

    fn record(&self, verdict: Result<Option<Bug>, Doubt>, moment: Moment<'_>, tally: &mut Tally) {
        tally.moments += 1;
        match verdict {
            Ok(None) => tally.take(PairResult::Serial),
            Err(doubt) => tally.take(PairResult::NotJudged(doubt)),
            Ok(Some(bug)) => {
                let (result, finding) = self.reporter.finding(&self.judge, moment, bug);
                // An accepted count of views must not hide a later race of the same request.
                tally.has_failed = !finding.is_harmless && !self.search.is_known(&finding.incident);
                if tally.has_failed || result > tally.result || tally.finding.is_none() {
                    tally.finding = Some(finding);
                }
                tally.take(result);
            }
        }
    }
}

impl Tally {
    fn new() -> Tally {
        let (result, finding) = (PairResult::Unfit, None);
        Tally { result, moments: 0, skipped: 0, finding, has_failed: false, has_overtaken: false, has_waited: false }
    }

    fn take(&mut self, result: PairResult) {
        self.result = self.result.max(result);
    }

    /// Serial data prove nothing if the server has kept the requests apart.
    fn result(&self) -> PairResult {
        let is_vacuous = self.result == PairResult::Serial && self.has_waited && !self.has_overtaken;
        if is_vacuous { PairResult::NotOverlapped } else { self.result }
    }
}
