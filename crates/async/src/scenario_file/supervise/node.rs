//! The stages of a node: it waits for the groups before it, runs `init` on a new disk, and then its server.
//!
//! A process runs one executable, so each stage is a boot of its own.

use os::message::{Exit, Stream};
use sim::{Io, Membership, Time};

use super::group::Servers;
use super::operator::Tasks;
use super::probe::Probe;
use super::progress::{self, NodeStage, POLL, READY, of_node, state};
use super::properties::INIT;
use super::{known, output, server, view};
use crate::diagnostics::ending::after_line;
use crate::host::choices::has_verdict_rules;
use crate::host::exit::Ending;
use crate::host::supervisor::{Order, Supervisor};
use crate::launch::setup::Setup;
use crate::place::Place;
use crate::scenario_file::model::nodes::{Life, Members, Nodes};
use crate::scenario_file::model::readiness::Ready;
use crate::vocabulary::Vocabulary;

const NOT_ADMITTED: &str = "did not finish its `members.init`";

impl Servers {
    pub(crate) fn boot(self, place: &Place, io: &Io<'_, Vocabulary>) -> (Setup, Option<Box<dyn Supervisor>>) {
        let (nodes, tasks) = (self.nodes(), Tasks::new(&self.description, place));
        let place = &view::of_program(place, io);

        // Only a new disk gets files, so it gets those of all commands.
        let setup = self.commands().fold(Setup::new(), |setup, command| command.install(setup, place));
        let (is_initialised, newcomer) = of_node(io, |node| {
            node.is_initialised &= !io.has_new_disk();
            node.is_newcomer |= io.membership(io.id()) == Membership::Joining;
            (node.is_initialised, nodes.members.as_ref().filter(|_| node.is_newcomer))
        });
        if nodes.service.is_some() && of_node(io, |node| node.has_completed()) {
            (setup, Some(Box::new(Completed { servers: self, is_stated: false })))
        } else if self.must_wait(io) {
            of_node(io, |node| node.missing = Some("waited for the groups of `after`".into()));
            (setup, Some(Box::new(Waiting { servers: self, deadline: Time::ZERO })))
        } else if let Some(Members { init: Some(init), timeout, .. }) = newcomer.filter(|_| !is_initialised) {
            // A later try keeps the setback of the one before.
            if io.has_new_disk() || of_node(io, |node| node.stage == NodeStage::Waiting) {
                of_node(io, |node| node.initialise(NOT_ADMITTED));
            }
            let (setup, try_until) = (init.launch(setup, place, io), Some(Time::from_duration(*timeout)));
            (setup, Some(Box::new(Initialising { servers: self, last_line: None, try_until })))
        } else if let Some(init) = nodes.init.as_ref().filter(|_| !is_initialised) {
            of_node(io, |node| node.initialise("did not finish its `init`"));
            (
                init.launch(setup, place, io),
                Some(Box::new(Initialising { servers: self, last_line: None, try_until: None })),
            )
        } else {
            let probe = nodes.ready.as_ref().and_then(Ready::probe);
            let probe = probe.map(|(command, pace)| Probe::new(command.words(place, io), pace.clone()));
            let versions = newcomer.map_or(&nodes.programs, |newcomer| &newcomer.programs);
            (versions[place.version_position()].launch(setup, place, io), Some(server::watch(self, probe, tasks, io)))
        }
    }

    /// Some groups must have been ready before it starts, and others only must have started.
    fn must_wait(&self, io: &Io<'_, Vocabulary>) -> bool {
        let Nodes { after, service, .. } = self.nodes();
        let started = service.as_ref().map_or(&[][..], |service| &service.started);
        // The wait for a port can outlast a workload, which must not end before the faults.
        let is_workload = self.nodes().life() == Life::MustComplete && has_verdict_rules(io);
        let groups = self.description.nodes.iter().enumerate().filter(|(_, nodes)| is_workload && nodes.awaits_ports());
        let mut opening = groups.flat_map(|(group, _)| self.description.layout.members(group)).peekable();
        // Docker needs time for each start. Without the wait, the order of names would decide whether a dependency is ahead.
        let is_early =
            (!started.is_empty() || opening.peek().is_some()) && io.incarnation() == 1 && io.now() == Time::ZERO;
        is_early
            || progress::with(io, |progress| {
                self.description.members_of(after).any(|id| progress.is_starting(id))
                    || self.description.members_of(started).any(|id| !progress.has_run(id))
                    || (!progress.has_run(io.id())
                        && opening.any(|id| progress.has_run(id) && progress.is_starting(id)))
            })
    }
}

/// The supervisor of a machine without a program.
struct Waiting {
    servers: Servers,
    deadline: Time,
}

impl Supervisor for Waiting {
    fn is_spared(&self) -> bool {
        true
    }

    fn on_line(&mut self, _: Stream, _: &str, _: &mut Io<'_, Vocabulary>) {}

    fn on_exit(&mut self, _: &Exit, _: &mut Io<'_, Vocabulary>) -> Ending {
        Ending::Failed
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<Order> {
        self.deadline = io.now() + POLL;
        (!self.servers.must_wait(io)).then(|| Order::Restart("its turn to start has come".into()))
    }

    fn deadline(&self) -> Option<Time> {
        Some(self.deadline)
    }
}

/// The supervisor of a machine whose service has done its work. It counts as ready.
struct Completed {
    servers: Servers,
    is_stated: bool,
}

impl Supervisor for Completed {
    fn is_spared(&self) -> bool {
        true
    }

    fn on_mount(&self, io: &mut Io<'_, Vocabulary>) {
        if let Some(service) = self.servers.nodes().service.as_ref().filter(|it| it.life == Life::OneShot) {
            let mut volumes = progress::with(io, |progress| std::mem::take(&mut progress.volumes));
            volumes.take(&service.volumes, io);
            progress::with(io, |progress| progress.volumes = volumes);
        }
    }

    fn on_line(&mut self, _: Stream, _: &str, _: &mut Io<'_, Vocabulary>) {}

    fn on_exit(&mut self, _: &Exit, _: &mut Io<'_, Vocabulary>) -> Ending {
        Ending::Failed
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<Order> {
        if !std::mem::replace(&mut self.is_stated, true) {
            state(READY, self.servers.group as u64, format_args!("has completed"), io);
        }
        None
    }
}

/// The supervisor of `init`. No operator would start a server on the remains of a crashed `initdb`, so no fault strikes its machine.
struct Initialising {
    servers: Servers,
    last_line: Option<String>,
    /// The timeout of `members.init`. That command meets the faults of the other nodes, so it starts again until it succeeds.
    try_until: Option<Time>,
}

impl Initialising {
    fn note_setback(&mut self, ending: &str, io: &Io<'_, Vocabulary>) {
        let printed = after_line(self.last_line.take());
        of_node(io, |node| node.missing = Some(format!("{NOT_ADMITTED} (it last {ending}{printed})")));
    }
}

impl Supervisor for Initialising {
    fn is_spared(&self) -> bool {
        true
    }

    fn on_report(&self, lines: &[String], io: &Io<'_, Vocabulary>) {
        lines.iter().for_each(|line| known::hear(line, io));
    }

    fn on_line(&mut self, _: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        output::judge(self.servers.nodes(), line, io);
        if !line.trim().is_empty() {
            self.last_line = Some(line.to_owned());
        }
    }

    fn on_exit(&mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> Ending {
        if exit.code == 0 {
            of_node(io, |node| node.is_initialised = true);
        } else if self.try_until.is_some() {
            self.note_setback(&exit.reason, io);
        } else {
            let printed = after_line(self.last_line.take());
            state(INIT.broken, 0, format_args!("ran its `init`, which {}{printed}", exit.reason), io);
        }
        Ending::Planned
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<Order> {
        (self.try_until? <= io.now()).then(|| {
            self.note_setback("ran for its whole `timeout`", io);
            Order::Restart("`members.init` ran for its whole `timeout`".into())
        })
    }

    fn deadline(&self) -> Option<Time> {
        self.try_until
    }
}
