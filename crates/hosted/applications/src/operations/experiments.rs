//! Makes the further runs of a disturbed run. Each one is the same up to some moment, and answers one question.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use campaign::{Reruns, without_faults};
use decoders::Session;
use fault_sweep::make_calm;
use fault_sweep::tally::Doubt;
use programs::host::experiment::{Experiment, Step};
use programs::host::transcript::{Store, Transcript};
use sim::knobs::FIXED_LOAD_MS;
use sim::{Case, NodeId, Outcome, Spec, Time};

use super::disturbed::{DisturbedRun, locate};
use super::snapshot::{Readers, Snapshot};
use crate::control::{CaseCache, ControlRun};

/// An operation hangs after this time, and no later work excuses a finding. It exceeds the usual timeouts, and Go's keepalive.
pub(super) const HANG: Duration = Duration::from_secs(310);

/// No experiment reaches its heal, after which the run would wait for its stopped load.
const LONGEST: Duration = Duration::from_secs(3_600);

/// The reference runs that are kept. One request has up to ten, and most of their data are shared.
const REFERENCES_MAX: usize = 512;

/// A script has the same number of steps whenever it is asked, so this stands for one that it leaves out.
pub(super) const NOTHING: Step = Step::Wait(Duration::ZERO);

/// What the examinations of one campaign share.
pub(super) struct Memory {
    /// The last run without faults. All variants of a suite have the same one.
    calm: CaseCache<Arc<Transcript>>,
    pub(super) references: CaseCache<Result<Arc<Snapshot>, Doubt>>,
    pub(super) chunks: Arc<databases::Cache>,
}

#[derive(Clone, Copy)]
pub(super) struct Experiments<'a> {
    pub(super) spec: &'a Spec,
    pub(super) run: &'a DisturbedRun,
    pub(super) reruns: &'a Reruns<'a>,
    pub(super) memory: &'a Memory,
}

impl Default for Memory {
    fn default() -> Memory {
        Memory { calm: CaseCache::new(1), references: CaseCache::new(REFERENCES_MAX), chunks: Arc::default() }
    }
}

/// Returns an experiment that stops the load at a time. Its script returns all steps, as far as the transcript tells them.
pub(super) fn plan(
    driver: NodeId,
    start: Time,
    steps: impl Fn(&Transcript) -> Vec<Step> + Send + Sync + 'static,
) -> Experiment {
    let script = Box::new(move |transcript: &Transcript, step| steps(transcript).into_iter().nth(step));
    Experiment { start, driver, stops_load: true, reseeds: false, counted: None, hold: None, reader: None, script }
}

/// Fails unless the experiment has taken all its steps. A server that exits meanwhile ends the run.
pub(super) fn carry_out(
    reruns: &Reruns<'_>,
    case: &Case,
    experiment: Experiment,
    restarts: &BTreeMap<NodeId, Time>,
) -> Result<(Outcome, Transcript), Doubt> {
    if reruns.are_void() {
        return Err(Doubt::OutOfTime);
    }
    let mut case = case.clone();
    case.plan.heal.at_ns = case.plan.heal.at_ns + LONGEST;
    let experiment = Arc::new(experiment);
    let run = ControlRun::new(&case)
        .with_hosts(|hosts| (hosts.experiment, hosts.restarts) = (Some(Arc::clone(&experiment)), restarts.clone()))
        .with_requests();
    let (outcome, transcript) = run.transcribe(reruns).or(Err(Doubt::NoReference))?;
    transcript.is_complete.then_some((outcome, transcript)).ok_or(Doubt::NoReference)
}

impl Experiments<'_> {
    pub(super) fn calm_case(&self) -> Case {
        let mut case = without_faults(self.spec, &self.run.case);
        if case.mode.is_calm && case.knobs.contains_key(FIXED_LOAD_MS) {
            make_calm(self.spec, &mut case);
            case.mode.is_brief = true;
        }
        case
    }

    /// What happens without the fault?
    pub(super) fn calm(&self) -> Result<Arc<Transcript>, Doubt> {
        let case = self.calm_case();
        let calm = self.memory.calm.get_or_find(&case, self.reruns, || {
            let (_, transcript) = ControlRun::new(&case).with_requests().transcribe(self.reruns)?;
            Ok(Arc::new(transcript))
        });
        calm.ok().filter(|calm| self.begins_alike(calm, Time::MAX)).ok_or(Doubt::NoReference)
    }

    pub(super) fn plan(
        &self,
        start: Time,
        steps: impl Fn(&Transcript) -> Vec<Step> + Send + Sync + 'static,
    ) -> Experiment {
        plan(self.driver(), start, steps)
    }

    pub(super) fn readers(&self, stores: BTreeMap<Store, Option<Session>>) -> Arc<Readers> {
        Arc::new(Readers::new(stores, Arc::clone(&self.memory.chunks)))
    }

    /// Makes an experiment in a case that has the fault, and perhaps further ones.
    pub(super) fn with_fault(&self, case: &Case, experiment: Experiment) -> Result<(Outcome, Transcript), Doubt> {
        let (outcome, transcript) = self.carry_out(case, experiment, &BTreeMap::new())?;
        let fault = locate(&self.run.case, self.run.item, &outcome, &transcript.calls);
        fault.filter(|it| it.call == self.run.fault.call).map(|_| (outcome, transcript)).ok_or(Doubt::NoReference)
    }

    /// Fails unless the experiment has begun like the disturbed run, and has taken all its steps.
    pub(super) fn carry_out(
        &self,
        case: &Case,
        experiment: Experiment,
        restarts: &BTreeMap<NodeId, Time>,
    ) -> Result<(Outcome, Transcript), Doubt> {
        let start = experiment.start;
        let (outcome, transcript) = carry_out(self.reruns, case, experiment, restarts)?;
        self.begins_alike(&transcript, start).then_some((outcome, transcript)).ok_or(Doubt::NoReference)
    }

    fn driver(&self) -> NodeId {
        self.run.transcript.calls[self.run.request.unwrap_or(self.run.fault.call)].caller
    }

    /// Whether a run has the same requests before a time, at most up to the fault. Each one then has the same position.
    fn begins_alike(&self, other: &Transcript, until: Time) -> bool {
        let own = &self.run.transcript.calls[..=self.run.fault.call];
        let own = &own[..own.partition_point(|call| call.time < until)];
        own.len() <= other.calls.len()
            && own.iter().zip(&other.calls).all(|(own, other)| (own.caller, &own.name) == (other.caller, &other.name))
    }
}
