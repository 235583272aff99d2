//! Gives a program the stages, the state and the properties of [`crate::supervision`], as a scenario file has them.
//!
//! A client in Rust paces itself, and learns its calls and the time of the heal at its boot. So it waits for the end of the warm-up, and
//! the seeds that share a boot still differ in their calls.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use campaign::{BoxedBuilder, Scenario, boxed};
use os::message::{Exit, Stream};
use sim::labels::RECOVERY;
use sim::{
    BoxedChecks, Case, Io, Liveness, LivenessProperty, NodeId, Observed, Plans, Property, Shared, Time, WarmUp,
    after_warm_up,
};

use super::start::{GroupStartup, StartupSettings};
use crate::context::ProgramContext;
use crate::host::Hosted;
use crate::host::blueprint::{Setups, SupervisedProcesses, take_calls};
use crate::host::context::HostContext;
use crate::host::event::ServerEvent;
use crate::host::exit::ExitVerdict;
use crate::host::supervisor::{Supervisor, SupervisorAction};
use crate::launch::fingerprints::CopiedFiles;
use crate::launch::layout::ClusterLayout;
use crate::launch::setup::Setup;
use crate::run_state::{RunState, StateSlot};
use crate::supervision::health::HealthReaction;
use crate::supervision::known::{self, KnownFailureRule};
use crate::supervision::policy::NodePolicy;
use crate::supervision::reported::INIT;
use crate::supervision::server::ServerMonitor;
use crate::supervision::stages::GroupMember;
use crate::supervision::startup::{NodeStartState, StartupProgress, state_ready};
use crate::vocabulary::Vocabulary;

/// The settings of a finished program.
pub(super) struct ClusterStartup {
    layout: ClusterLayout,
    groups: Vec<GroupStartup>,
    /// One for each group.
    policies: Vec<Arc<NodePolicy>>,
    known: Arc<[KnownFailureRule]>,
    recover_within: Duration,
    shares_boots: bool,
}

impl ClusterStartup {
    pub(super) fn new(settings: StartupSettings, layout: &ClusterLayout) -> Arc<ClusterStartup> {
        let StartupSettings { of_groups, of_other_nodes, known, recover_within, shares_boots, .. } = settings;
        let complete = |own: GroupStartup| GroupStartup {
            init: if own.init.is_empty() { of_other_nodes.init.clone() } else { own.init },
            ready: own.ready.or_else(|| of_other_nodes.ready.clone()),
            ..own
        };
        let groups = Vec::from_iter(of_groups.into_iter().map(complete));
        let policies = groups.iter().map(|start| Arc::new(start.policy(recover_within))).collect();
        let known = known.into_iter().map(|(name, failure)| KnownFailureRule { name, ..failure }).collect();
        Arc::new(ClusterStartup { layout: layout.clone(), groups, policies, known, recover_within, shares_boots })
    }

    /// Whether the test has told how its nodes get ready. Otherwise its runs have no further events.
    pub(super) fn has_warm_up(&self) -> bool {
        self.groups.iter().any(|GroupStartup { init, ready, after, restart_codes, .. }| {
            !init.is_empty() || ready.is_some() || !after.is_empty() || !restart_codes.is_empty()
        })
    }

    pub(super) fn plans(&self, plans: Plans) -> Plans {
        if !self.has_warm_up() {
            return plans;
        }
        let plans = after_warm_up(plans, self.recover_within).with_faults_at_answers(true);
        if self.shares_boots { plans.with_boot_seeds(&[]) } else { plans }
    }

    pub(super) fn add_checks(&self, mut builder: BoxedBuilder<Hosted, Hosted>) -> BoxedBuilder<Hosted, Hosted> {
        let has_init = self.executables().next().is_some();
        let recovered = NodeRecoveryProperty { groups: self.groups.len(), run: RunState::default() };
        let all = [
            has_init.then(|| BoxedChecks::new(Property::new(INIT.name, INIT))),
            (!self.known.is_empty()).then(|| BoxedChecks::new(known::listener(&self.known))),
            self.has_warm_up()
                .then(|| BoxedChecks::new(LivenessProperty::new(RECOVERY, self.recover_within, recovered))),
        ];
        for checks in all.into_iter().flatten() {
            builder = boxed(builder.checks(checks));
        }
        builder
    }

    /// Lets a scenario accept the known failures. An error is one line.
    pub(super) fn accept(&self, scenario: Scenario) -> Result<Scenario, String> {
        for failure in self.known.iter() {
            if let Some(mistake) = failure.mistake(scenario.signatures()) {
                return Err(format!("scenario `{}`: known failure {:?}: {mistake}", scenario.name(), failure.name));
            }
        }
        Ok(if self.known.is_empty() { scenario } else { known::accept(scenario, &self.known, Vec::new()) })
    }

    /// Returns the supervisors, unless they would have nothing to do.
    pub(super) fn supervised(self: &Arc<ClusterStartup>) -> Option<SupervisedProcesses> {
        let starts = Arc::clone(self);
        let start = move |place: &mut ProgramContext, setups: &Setups, io: &mut Io<'_, Vocabulary>| {
            let group = (!place.is_client).then(|| place.group.unwrap_or(0));
            ProgramMachine { starts: Arc::clone(&starts), group }.boot(place, setups, io)
        };
        (self.has_warm_up() || !self.known.is_empty()).then(|| SupervisedProcesses {
            start: Box::new(start),
            executables: self.executables().map(PathBuf::from).collect(),
            from_path: Vec::new(),
            copies: CopiedFiles::new(),
            folders: None,
            local_data: Vec::new(),
        })
    }

    fn executables(&self) -> impl Iterator<Item = &OsString> {
        self.groups.iter().filter_map(|group| group.init.first())
    }
}

/// What the supervisors of a run share.
#[derive(Clone, Default)]
struct SharedStartupState {
    startup: StartupProgress,
    has_warm_up: bool,
    /// The boots in which a machine has waited, or has run `init`.
    preparations: BTreeMap<NodeId, u32>,
}

fn with_run<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut SharedStartupState) -> T) -> T {
    match HostContext::of(io.shared()).states.progress().and_then(StateSlot::lock) {
        Some(mut run) => action(&mut run),
        // A program without a warm-up has nothing to wait for.
        None => action(&mut SharedStartupState::default()),
    }
}

/// A node of the group with this position, or else a client.
struct ProgramMachine {
    starts: Arc<ClusterStartup>,
    group: Option<usize>,
}

impl ProgramMachine {
    fn boot(
        self,
        place: &mut ProgramContext,
        setups: &Setups,
        io: &mut Io<'_, Vocabulary>,
    ) -> (Setup, Option<Box<dyn Supervisor>>) {
        let (is_initialised, must_wait) = (ProgramMachine::is_initialised(io), self.must_wait(io));
        let init = self.group.filter(|_| !is_initialised).map_or(&[][..], |group| &self.starts.groups[group].init);
        // A program counts only its own starts.
        place.boot -= with_run(io, |run| {
            let count = run.preparations.entry(io.id()).or_default();
            std::mem::replace(count, *count + u32::from(must_wait || !init.is_empty()))
        });
        if must_wait {
            (setups.of(place, io.shared()).running(&[]), Some(self.wait(io)))
        } else if !init.is_empty() {
            (setups.of(place, io.shared()).running(init), Some(self.initialise(io)))
        } else {
            take_calls(place, io);
            (setups.of(place, io.shared()), self.group.map(|group| self.watch(group, io)))
        }
    }

    fn watch(&self, group: usize, io: &Io<'_, Vocabulary>) -> Box<dyn Supervisor> {
        let server = || ServerMonitor::boot(Arc::clone(&self.starts.policies[group]), io);
        Box::new(NodeSupervisor { group, server: self.starts.has_warm_up().then(server) })
    }
}

impl GroupMember for ProgramMachine {
    fn start<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut NodeStartState) -> T) -> T {
        with_run(io, |run| action(run.startup.node(io.id())))
    }

    fn must_wait(&self, io: &Io<'_, Vocabulary>) -> bool {
        let ClusterStartup { layout, groups, .. } = &*self.starts;
        with_run(io, |run| match self.group {
            Some(group) => {
                let before =
                    layout.names().enumerate().filter(|(_, name)| groups[group].after.iter().any(|it| it == name));
                before.flat_map(|(other, _)| layout.members(other)).any(|id| run.startup.is_starting(id))
            }
            None if run.has_warm_up => io.is_warming_up(),
            None => !run.startup.has_started(),
        })
    }

    fn judge(&self, line: &str, io: &mut Io<'_, Vocabulary>) {
        known::hear(line, io);
    }
}

/// The supervisor of a node's own program.
struct NodeSupervisor {
    group: usize,
    /// A program that has only known failures has none, because its runs must have no further events.
    server: Option<ServerMonitor<ProgramMachine>>,
}

impl NodeSupervisor {
    fn drive(
        &mut self,
        io: &mut Io<'_, Vocabulary>,
        step: impl FnOnce(&mut ServerMonitor<ProgramMachine>, &mut Io<'_, Vocabulary>) -> HealthReaction,
    ) -> HealthReaction {
        let reaction = self.server.as_mut().map(|server| step(server, io)).unwrap_or_default();
        if reaction.became_ready {
            state_ready(self.group, io);
        }
        reaction
    }
}

impl Supervisor for NodeSupervisor {
    fn runs_main(&self) -> bool {
        true
    }

    fn is_server(&self) -> bool {
        true
    }

    fn is_ready(&self) -> bool {
        self.server.as_ref().is_none_or(ServerMonitor::is_ready)
    }

    fn on_report(&self, lines: &[String], io: &Io<'_, Vocabulary>) {
        lines.iter().for_each(|line| known::hear(line, io));
    }

    fn on_line(&mut self, _: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        known::hear(line, io);
        self.on_event(ServerEvent::Line(line), io);
    }

    fn on_event(&mut self, event: ServerEvent<'_>, io: &mut Io<'_, Vocabulary>) {
        self.drive(io, |server, io| server.on(event, io));
    }

    fn on_exit(&mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> ExitVerdict {
        let event = ServerEvent::Exit { code: exit.code, ending: &exit.reason };
        if self.drive(io, |server, io| server.on(event, io)).restarts {
            ExitVerdict::Planned
        } else {
            ExitVerdict::of(exit)
        }
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        self.drive(io, ServerMonitor::act);
        None
    }

    fn deadline(&self) -> Option<Time> {
        self.server.as_ref()?.deadline()
    }
}

/// Lets the faults wait for all nodes, and demands that the healed ones recover. A client in Rust has its own part of `recovery`.
#[derive(Clone)]
struct NodeRecoveryProperty {
    groups: usize,
    run: RunState<SharedStartupState>,
}

impl Liveness<Vocabulary> for NodeRecoveryProperty {
    fn begin(&mut self, case: &Case) {
        let startup = StartupProgress::new(case, self.groups, &[]);
        *self.run.lock() =
            SharedStartupState { startup, has_warm_up: case.warm_up().is_some(), ..SharedStartupState::default() };
    }

    fn share_state(&self, shared: &mut Shared) {
        HostContext::edit(shared).states.share_progress(&self.run);
    }

    fn readiness(&self) -> WarmUp {
        let startup = &self.run.lock().startup;
        startup.excuse(startup.awaited().map_or(WarmUp::Complete, |id| WarmUp::Starting(id, startup.missing(id))))
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        self.run.lock().startup.observe(observed);
    }

    fn met(&self) -> bool {
        let startup = &self.run.lock().startup;
        startup.core.as_ref().is_some_and(|core| startup.unrecovered(core.iter()).is_none())
            && startup.spinning().is_none()
    }

    fn missing(&self) -> String {
        self.shortfall().map(|shortfall| shortfall.to_string()).unwrap_or_default()
    }

    fn shortfall(&self) -> Option<sim::Shortfall> {
        let startup = &self.run.lock().startup;
        startup.shortfall(startup.core.iter().flatten()).or_else(|| startup.spinning())
    }
}
