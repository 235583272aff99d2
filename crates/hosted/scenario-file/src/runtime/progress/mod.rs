//! How far a run has come. The supervisors of its processes share this, as the control node of a real test would know it.

mod client;
mod node;
mod recovered;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use programs::host::context::HostContext;
use programs::run_state::StateSlot;
use programs::supervision::stages::POLL;
use programs::supervision::startup::{NodeStartState, StartupProgress};
use programs::vocabulary::Vocabulary;
use sim::{Io, NodeId, Time, WarmUp};

pub(crate) use self::client::{ClientStage, ClientState, PollingStage};
pub(crate) use self::node::{NodeStage, NodeState};
pub(crate) use self::recovered::RecoveryProperty;
use super::changes::MembershipChanges;
use super::turns::{ServicePhase, TestCommandRun, TestCommandScheduler};
use super::volumes::ChangedVolumeFiles;
use crate::model::nodes::ExitExpectation;
use crate::workload::agenda::NextOperation;
use crate::workload::convergence::ReplicaConvergence;
use crate::workload::{FinalReadTracker, SharedWorkloadState};

/// The subject of an operator's fact that a test command has ended, without the number of its turn.
pub(crate) const TURN_ENDED: u64 = 1 << 32;

const NO_SETUP: &str =
    "no service reported `setup_complete`; if none will, set `setup_complete: false` under `x-squall`";

#[derive(Clone, Default)]
pub(crate) struct RunProgress {
    pub(crate) startup: StartupProgress,
    /// The machines on which a command of the operator runs.
    pub(crate) operating: BTreeSet<NodeId>,
    /// How often any server has started.
    pub(crate) starts: u32,
    /// The TCP ports on which each node has listened so far.
    pub(crate) opened_ports: BTreeSet<(NodeId, u16)>,
    pub(crate) changes: MembershipChanges,
    pub(crate) turns: TestCommandScheduler,
    /// Whether the faults still wait for `setup_complete`.
    pub(crate) awaits_setup: bool,
    pub(crate) volumes: ChangedVolumeFiles,
    time_to_heal: Duration,
    pub(crate) is_set_up: bool,
    pub(crate) has_warm_up: bool,
    /// Whether an operation has had a result, or a node has sent data to a script.
    pub(crate) has_answer: bool,
    /// Whether a write has succeeded after the heal.
    pub(crate) has_final_write: bool,
    /// Whether the preparation of a built-in client has found shards.
    pub(crate) is_sharded: bool,
    /// The bulk data of all clients so far.
    pub(crate) bulk_bytes: u64,
    /// The highest ordinal that has been due.
    furthest_ordinal: u32,
    ledger: Option<FinalReadTracker>,
    nodes: BTreeMap<NodeId, NodeState>,
    pub(crate) clients: BTreeMap<NodeId, ClientState>,
}

/// Reads or changes the progress of this run. The action must not call this again.
pub(crate) fn with<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut RunProgress) -> T) -> T {
    match HostContext::of(io.shared()).states.progress().and_then(StateSlot::lock) {
        Some(mut progress) => action(&mut progress),
        // A plain scenario can run the nodes of a file by its name, without its checks.
        None => action(&mut RunProgress::default()),
    }
}

pub(crate) fn of_node<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut NodeState) -> T) -> T {
    with(io, |progress| action(progress.nodes.entry(io.id()).or_default()))
}

pub(crate) fn of_start<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut NodeStartState) -> T) -> T {
    with(io, |progress| action(progress.startup.node(io.id())))
}

pub(crate) fn of_client<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut ClientState) -> T) -> T {
    with(io, |progress| action(progress.clients.get_mut(&io.id()).expect("the case has this client")))
}

/// Lends the workload what it must know of this run.
pub(crate) fn with_course<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&SharedWorkloadState<'_>) -> T) -> T {
    with(io, |progress| {
        action(&SharedWorkloadState {
            duration: progress.time_to_heal,
            furthest_ordinal: progress.has_warm_up.then_some(progress.furthest_ordinal),
            ledger: progress.ledger.as_ref(),
        })
    })
}

/// Lends what the clients know of the replicas, if the model has any.
pub(crate) fn with_convergence<T>(
    io: &Io<'_, Vocabulary>,
    action: impl FnOnce(&mut ReplicaConvergence) -> T,
) -> Option<T> {
    with(
        io,
        |progress| {
            if let Some(FinalReadTracker::Replicas(it)) = &mut progress.ledger { Some(action(it)) } else { None }
        },
    )
}

/// Returns the time for which a supervisor can sleep without missing the end of the warm-up, or the heal.
pub(crate) fn until_next_phase(io: &Io<'_, Vocabulary>) -> Duration {
    if io.is_warming_up() { POLL } else { io.until_heal().max(Duration::from_nanos(1)) }
}

/// Returns the time at which a node looks for the heal. Its clock can be wrong, so one deadline would not do.
pub(crate) fn next_look(io: &Io<'_, Vocabulary>) -> Time {
    io.now() + io.until_heal().clamp(POLL, Duration::from_secs(1))
}

/// Whether the warm-up is over, or a cold start has come as far.
pub(crate) fn is_in_service(io: &Io<'_, Vocabulary>) -> bool {
    with(io, |progress| match progress.has_warm_up {
        true => !io.is_warming_up(),
        false => progress.readiness() == WarmUp::Complete,
    })
}

/// Takes the next operation of a client, if it is due.
pub(crate) fn next_operation(io: &Io<'_, Vocabulary>) -> NextOperation {
    let (now, has_answer) = (with_course(io, |course| course.elapsed(io)), with(io, |progress| progress.has_answer));
    let next = of_client(io, |machine| match io.is_warming_up() {
        true if has_answer => NextOperation::Nothing,
        true => {
            let next = machine.agenda.next_of_warm_up();
            machine.has_given_up = next.is_none();
            next.map_or(NextOperation::Nothing, NextOperation::Due)
        }
        false => machine.agenda.next(now, io),
    });
    if let NextOperation::Due(ordinal) = next {
        with(io, |progress| progress.furthest_ordinal = progress.furthest_ordinal.max(ordinal));
    }
    next
}

impl RunProgress {
    /// Whether the healed nodes are ready, and the operator and all clients have done their work.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.startup.core.is_some()
            && self.unready().is_none()
            && self.clients.values().all(|it| it.stage > ClientStage::Working)
            && self.missing_of_operator().is_none()
    }

    fn missing_of_operator(&self) -> Option<String> {
        let busy = self
            .operating
            .iter()
            .find(|id| id.is_client() || self.startup.core.iter().flatten().any(|healed| healed == *id));
        let test = || Some(self.turns.open().find(|turn| !turn.prefix.is_last())?.missing().1);
        let workload = || {
            self.nodes
                .iter()
                .find(|(_, node)| matches!(node.stage, NodeStage::Started { life: ExitExpectation::MustComplete, .. }))
                .map(|(id, _)| format!("{id} did not complete"))
        };
        self.changes
            .missing()
            .or_else(test)
            .or_else(workload)
            .or_else(|| busy.map(|id| format!("an action on {id} did not end")))
    }

    /// Says why a client of the model `replicated` is still at work.
    fn missing_of_replicas(&self, client: NodeId) -> Option<String> {
        let Some(FinalReadTracker::Replicas(convergence)) = &self.ledger else { return None };
        let reader = self.clients.keys().next().filter(|_| self.clients[&client].stage == ClientStage::Working)?;
        self.changes.missing().or_else(|| convergence.missing(*reader, self.has_final_write))
    }

    /// Returns the test command that a node must start now.
    pub(crate) fn start_turn(&mut self, node: NodeId) -> Option<TestCommandRun> {
        let phase = if self.has_recovered() {
            ServicePhase::Recovered
        } else if self.is_set_up_for_work() {
            ServicePhase::SetUp
        } else {
            ServicePhase::Starting
        };
        self.turns.start(node, phase)
    }

    /// Whether the nodes are ready, `setup` has succeeded, and nobody waits for `setup_complete`.
    pub(crate) fn is_set_up_for_work(&self) -> bool {
        self.startup.awaited().is_none() && self.is_set_up && !self.awaits_setup
    }

    fn has_recovered(&self) -> bool {
        self.is_at_rest()
            && self.clients.values().all(|it| it.stage == ClientStage::Done)
            && self.unchecked().next().is_none()
    }

    /// Returns the healed nodes in which the check has not ended. A service that has completed has no container for it.
    pub(crate) fn unchecked(&self) -> impl Iterator<Item = NodeId> {
        let is_unchecked = |node: &NodeState| node.has_check && !node.is_checked && !node.has_completed();
        self.healed().copied().filter(move |id| self.nodes.get(id).is_some_and(is_unchecked))
    }

    pub(crate) fn has_run(&self, id: NodeId) -> bool {
        self.nodes.get(&id).is_some_and(NodeState::has_started)
    }

    fn readiness(&self) -> WarmUp {
        let may_get_answer = |machine: &ClientState| machine.stage <= ClientStage::Working && !machine.has_given_up;
        match (self.startup.awaited(), self.clients.first_key_value()) {
            (Some(node), _) => WarmUp::Starting(node, self.startup.missing(node)),
            (_, Some((id, machine))) if !self.is_set_up => WarmUp::Starting(*id, machine.missing(*id)),
            _ if self.awaits_setup => WarmUp::Starting(NodeId::node(1), NO_SETUP.into()),
            _ if let Some((node, missing)) = self.turns.first().map(TestCommandRun::missing) => {
                WarmUp::Starting(node, missing + "; `recover_within` allows more time")
            }
            _ if let Some((id, _)) = self
                .nodes
                .iter()
                .find(|(_, node)| node.stage == NodeStage::Completed(ExitExpectation::MustComplete)) =>
            {
                WarmUp::Starting(*id, format!("{id} completed before the faults began; let it repeat its work"))
            }
            _ if self.nodes.values().all(NodeState::has_completed) && !self.nodes.is_empty() => WarmUp::Starting(
                NodeId::node(1),
                "all services have exited; a server must stay in the foreground".into(),
            ),
            _ if let Some((id, machine)) =
                self.clients.iter().find(|(_, it)| it.polling == Some(PollingStage::Learning)) =>
            {
                WarmUp::Starting(*id, machine.missing(*id))
            }
            _ if !self.has_answer && self.clients.values().any(may_get_answer) => WarmUp::Unanswered,
            _ => WarmUp::Complete,
        }
    }

    /// The nodes that must recover.
    fn healed(&self) -> impl Iterator<Item = &NodeId> + Clone {
        self.startup.core.iter().flatten().filter(|id| !self.changes.is_leaving(**id) && !self.changes.has_left(**id))
    }

    pub(crate) fn are_nodes_ready(&self) -> bool {
        self.unready().is_none()
    }

    fn unready(&self) -> Option<NodeId> {
        self.startup.unready(self.healed())
    }

    /// Whether all clients have read their data after the heal.
    pub(crate) fn has_final_reads(&self) -> bool {
        self.clients.values().all(|it| it.has_read || it.stage > ClientStage::Working)
    }
}
