//! The liveness property of a scenario file. It owns the progress of a run, and keeps it up to date with the events.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use campaign::{ErrorLog, RunRequest};
use fault_sweep::RequestTimings;
use programs::host::context::HostContext;
use programs::host::periodic::RESUMED;
use programs::host::shared::SharedVolumes;
use programs::record::is_sentence;
use programs::run_state::RunState;
use programs::supervision::startup::StartupProgress;
use programs::vocabulary::Vocabulary;
use sim::{Case, Event, Fact, Liveness, OPERATOR_FACT, Observed, Operator, PlanEvent, ProcessEvent, Shared, WarmUp};

use super::{ClientStage, ClientState, FinalReadTracker, NodeStage, NodeState, RunProgress, TURN_ENDED};
use crate::model::ScenarioDescription;
use crate::runtime::properties::{CHECK, CHECK_PASSED};
use crate::runtime::turns::TestCommandScheduler;

/// The load and the check cause requests too, and so does their backlog for at most this long.
const BACKLOG_MAX: Duration = Duration::from_secs(30);

/// Demands that the healed nodes are ready, and that each client comes to its end.
#[derive(Clone)]
pub(crate) struct RecoveryProperty {
    description: Arc<ScenarioDescription>,
    ledger: Option<FinalReadTracker>,
    operator: Operator,
    progress: RunState<RunProgress>,
    volumes: RunState<SharedVolumes>,
    errors: RunState<Option<Arc<ErrorLog>>>,
    /// Only a case that waits for a periodic request has it.
    wait: Option<PeriodicRequestWait>,
}

#[derive(Clone, Copy, Default)]
struct PeriodicRequestWait {
    /// Whether all else has recovered at some time. What happens during the rest of the wait is no failure of the recovery.
    has_recovered: bool,
    has_request: bool,
}

impl RecoveryProperty {
    pub(crate) fn new(
        description: Arc<ScenarioDescription>,
        ledger: Option<FinalReadTracker>,
        operator: Operator,
    ) -> RecoveryProperty {
        RecoveryProperty {
            description,
            operator,
            ledger,
            progress: RunState::default(),
            volumes: RunState::default(),
            errors: RunState::default(),
            wait: None,
        }
    }

    fn has_recovered(&self) -> bool {
        let progress = self.progress.lock();
        progress.has_recovered()
            && progress.startup.unrecovered(progress.healed()).is_none()
            && progress.startup.spinning().is_none()
            && progress.turns.open().next().is_none()
    }

    fn observe_wait(&mut self, observed: &Observed<'_, Vocabulary>) {
        let Some(mut wait) = self.wait else { return };
        wait.has_request |= matches!(observed.what, Event::Fact(fact) if is_sentence(fact, RESUMED));
        if !wait.has_recovered && self.has_recovered() {
            wait.has_recovered = true;
            let late_from = observed.time + (self.description.recover_within / 4).min(BACKLOG_MAX);
            self.errors.lock().iter().for_each(|log| RequestTimings::of(&mut log.lock()).late_from = Some(late_from));
        }
        self.wait = Some(wait);
    }
}

impl Liveness<Vocabulary> for RecoveryProperty {
    fn begin(&mut self, case: &Case) {
        self.wait = case.mode.awaited_request.map(|_| PeriodicRequestWait::default());
        let machine = |load| ClientState::new(case, load);
        let ScenarioDescription { nodes, setup, turn_rules, .. } = &*self.description;
        *self.progress.lock() = RunProgress {
            startup: StartupProgress::new(case, nodes.len(), &self.operator.spares(&case.nodes)),
            has_warm_up: case.warm_up().is_some(),
            time_to_heal: self.description.time_to_heal(case),
            is_set_up: setup.is_none() && self.description.built_in().is_none(),
            awaits_setup: turn_rules.awaits_setup,
            turns: TestCommandScheduler::new(case, &self.operator, turn_rules.is_rehearsal),
            ledger: self.ledger.clone(),
            clients: BTreeMap::from_iter(case.workload.clients.iter().map(|load| (load.id, machine(load)))),
            ..RunProgress::default()
        };
    }

    fn further_time(&self, _: &Case) -> Duration {
        self.description.time_for_suite()
    }

    fn share_state(&self, shared: &mut Shared) {
        let states = &mut HostContext::edit(shared).states;
        states.share_progress(&self.progress);
        states.volumes = self.volumes.share();
        self.errors.lock().clone_from(&RunRequest::of(shared).errors);
    }

    /// Lets the faults wait for all nodes, for the set-up, and for a first answer.
    fn readiness(&self) -> WarmUp {
        let progress = self.progress.lock();
        progress.startup.excuse(progress.readiness())
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        let mut progress = self.progress.lock();
        progress.ledger.iter_mut().for_each(|ledger| ledger.observe(observed));
        progress.changes.observe(observed);
        progress.startup.observe(observed);
        match observed.what {
            Event::Fact(fact) if fact.label() == OPERATOR_FACT && fact.subject() > TURN_ENDED => {
                progress.turns.end((fact.subject() - TURN_ENDED) as u32)
            }
            // A crash can drop the actions of a node's last step.
            Event::Fact(fact) if is_sentence(fact, CHECK_PASSED) || is_sentence(fact, CHECK.broken) => {
                progress.nodes.get_mut(&observed.node).into_iter().for_each(|node| node.is_checked = true);
            }
            Event::Process(ProcessEvent::Died(_) | ProcessEvent::Stopped { .. }) => {
                progress.operating.remove(&observed.node);
                progress.turns.lose(observed.node);
            }
            Event::Plan(PlanEvent::Healed { .. }) => {
                progress.turns.heal();
                let RunProgress { startup, nodes, .. } = &mut *progress;
                let is_checked_again =
                    |node: &NodeState| matches!(node.stage, NodeStage::Started { is_checked_again: true, .. });
                startup.ready.retain(|id| !nodes.get(id).is_some_and(is_checked_again));
            }
            _ => {}
        }
        drop(progress);
        self.observe_wait(observed);
    }

    fn met(&self) -> bool {
        self.wait.map_or_else(|| self.has_recovered(), |wait| wait.has_recovered && wait.has_request)
    }

    fn missing(&self) -> String {
        if self.wait.is_some_and(|wait| wait.has_recovered) {
            self.errors.lock().iter().for_each(|log| RequestTimings::of(&mut log.lock()).has_waited_in_vain = true);
            return "a periodic request did not come".into();
        }
        let progress = self.progress.lock();
        progress
            .missing_of_clients()
            .or_else(|| progress.missing_of_operator())
            .or_else(|| Some(format!("the check on {} did not end", progress.unchecked().next()?)))
            .or_else(|| Some(progress.turns.open().next()?.missing().1))
            .unwrap_or_else(|| "the clients did not begin".into())
    }

    /// A node that is not ready comes before a busy client, and a spin loop after it.
    fn shortfall(&self) -> Option<sim::Shortfall> {
        if self.wait.is_some_and(|wait| wait.has_recovered) {
            return None;
        }
        let progress = self.progress.lock();
        let spinning = || progress.startup.spinning().filter(|_| progress.missing_of_clients().is_none());
        progress.startup.shortfall(progress.healed()).or_else(spinning)
    }
}

impl RunProgress {
    fn missing_of_clients(&self) -> Option<String> {
        // Those that wait or rest depend on the others.
        let is_busy = |stage| {
            [ClientStage::SettingUp, ClientStage::Preparing, ClientStage::Working, ClientStage::Checking]
                .contains(&stage)
        };
        let busy = self.clients.iter().filter(|(_, it)| is_busy(it.stage));
        let (id, machine) = busy.min_by_key(|(_, it)| it.stage == ClientStage::Working && it.has_read)?;
        Some(self.missing_of_replicas(*id).unwrap_or_else(|| machine.missing(*id)))
    }
}
