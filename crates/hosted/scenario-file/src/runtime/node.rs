//! The stages of a node: it waits for the groups before it, runs `init` on a new disk, and then its server.

use os::message::{Exit, Stream};
use programs::context::{ProgramContext, version_position};
use programs::host::exit::ExitVerdict;
use programs::host::supervisor::{Supervisor, SupervisorAction};
use programs::launch::setup::Setup;
use programs::supervision::reported::state;
use programs::supervision::stages::{GroupMember, InitSupervisor, NOT_ADMITTED};
use programs::supervision::startup::{NodeStartState, READY};
use programs::vocabulary::Vocabulary;
use sim::{Io, Membership, Time};

use super::group::ServerGroup;
use super::operator::{NodeCheck, OperatorTasks};
use super::probe::ReadinessProbe;
use super::progress::{self, of_node};
use super::{localhost, output, server, view};
use crate::model::nodes::{ExitExpectation, MembershipCommands, NodeGroup};
use crate::model::readiness::ReadinessCheck;

impl ServerGroup {
    pub(crate) fn boot(&self, place: &ProgramContext, io: &Io<'_, Vocabulary>) -> (Setup, Option<Box<dyn Supervisor>>) {
        let (mut setup, supervisor) = self.clone().stage(place, io);
        localhost::open(&mut setup, self.nodes(), &self.description, io);
        (setup, supervisor)
    }

    fn stage(self, place: &ProgramContext, io: &Io<'_, Vocabulary>) -> (Setup, Option<Box<dyn Supervisor>>) {
        let (nodes, tasks) = (self.nodes(), OperatorTasks::new(&self.description, place));
        let (whole, place) = (place, &view::of_program(place, io));

        // Only a new disk gets files, so it gets those of all commands.
        let setup = self.commands().fold(Setup::new(), |setup, command| command.install(setup, place));
        let is_initialised = ServerGroup::is_initialised(io);
        let newcomer = of_node(io, |node| {
            node.started_versions.retain(|_| !io.has_new_disk());
            node.is_newcomer |= io.membership(io.id()) == Membership::Joining;
            nodes.members.as_ref().filter(|_| node.is_newcomer)
        });
        if nodes.service.is_some() && of_node(io, |node| node.has_completed()) {
            (setup, Some(Box::new(CompletedSupervisor { servers: self, is_stated: false })))
        } else if self.must_wait(io) {
            (setup, Some(self.wait(io)))
        } else if let Some(MembershipCommands { init: Some(init), timeout, .. }) = newcomer.filter(|_| !is_initialised)
        {
            // A later try keeps the setback of the one before.
            if io.has_new_disk() || !ServerGroup::start(io, |node| node.has_begun) {
                ServerGroup::start(io, |node| node.begin(Some(NOT_ADMITTED.into())));
            }
            let (setup, try_until) = (init.launch(setup, place), Some(Time::from_duration(*timeout)));
            (setup, Some(Box::new(InitSupervisor::new(self, try_until))))
        } else if let Some(init) = nodes.init.as_ref().filter(|_| !is_initialised) {
            (init.launch(setup, place), Some(self.initialise(io)))
        } else {
            let probe = nodes.ready.as_ref().and_then(ReadinessCheck::probe);
            let probe = probe.map(|(command, pace)| ReadinessProbe::new(command.words(place), pace.clone()));
            let check = NodeCheck::new(&self, whole, io);
            let versions = newcomer.map_or(&nodes.programs, |newcomer| &newcomer.programs);
            (
                versions[version_position(place)].launch(setup, place),
                Some(server::watch(self, version_position(place), probe, tasks, check, io)),
            )
        }
    }
}

impl GroupMember for ServerGroup {
    fn start<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut NodeStartState) -> T) -> T {
        progress::of_start(io, action)
    }

    fn has_command(io: &Io<'_, Vocabulary>) -> bool {
        progress::with(io, |it| it.turns.involves(io.id()) || it.operating.contains(&io.id()))
    }

    fn judge(&self, line: &str, io: &mut Io<'_, Vocabulary>) {
        output::judge(self.nodes(), line, io);
    }

    /// Some groups must have been ready before it starts, and others only must have started.
    fn must_wait(&self, io: &Io<'_, Vocabulary>) -> bool {
        let NodeGroup { after, service, .. } = self.nodes();
        let started = service.as_ref().map_or(&[][..], |service| &service.started);
        // The wait for a port can outlast a workload, which must not end before the faults.
        let is_workload = self.nodes().life() == ExitExpectation::MustComplete;
        let groups = self.description.nodes.iter().enumerate().filter(|(_, nodes)| is_workload && nodes.awaits_ports());
        let mut opening = groups.flat_map(|(group, _)| self.description.layout.members(group)).peekable();
        // Docker needs time for each start. Without the wait, the order of names would decide whether a dependency is ahead.
        let is_early =
            (!started.is_empty() || opening.peek().is_some()) && io.incarnation() == 1 && io.now() == Time::ZERO;
        is_early
            || progress::with(io, |progress| {
                self.description.members_of(after).any(|id| progress.startup.is_starting(id))
                    || self.description.members_of(started).any(|id| !progress.has_run(id))
                    || (!progress.has_run(io.id())
                        && opening.any(|id| progress.has_run(id) && progress.startup.is_starting(id)))
            })
    }
}

/// The supervisor of a machine whose service has done its work. It counts as ready.
struct CompletedSupervisor {
    servers: ServerGroup,
    is_stated: bool,
}

impl Supervisor for CompletedSupervisor {
    fn is_spared(&self) -> bool {
        true
    }

    fn on_mount(&self, io: &mut Io<'_, Vocabulary>) {
        if let Some(service) = self.servers.nodes().service.as_ref().filter(|it| it.life == ExitExpectation::OneShot) {
            let mut volumes = progress::with(io, |progress| std::mem::take(&mut progress.volumes));
            volumes.take(&service.volumes, io);
            progress::with(io, |progress| progress.volumes = volumes);
        }
    }

    fn on_line(&mut self, _: Stream, _: &str, _: &mut Io<'_, Vocabulary>) {}

    fn on_exit(&mut self, _: &Exit, _: &mut Io<'_, Vocabulary>) -> ExitVerdict {
        ExitVerdict::Failed
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        if !std::mem::replace(&mut self.is_stated, true) {
            state(READY, self.servers.group as u64, format_args!("has completed"), io);
        }
        None
    }
}
