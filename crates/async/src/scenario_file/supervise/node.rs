//! The stages of a node: it waits for the groups before it, runs `init` on a new disk, and then its server.
//!
//! A process runs one executable, so each stage is a boot of its own.

use std::sync::Arc;

use os::message::{Exit, Stream};
use sim::{Io, Membership, NodeId, Time};

use super::operator::{Runbook, Tasks, TestCommands};
use super::probe::Probe;
use super::progress::{self, NodeStage, POLL, READY, of_node, state};
use super::properties::INIT;
use super::server::Rules;
use super::view;
use crate::diagnostics::ending::after_line;
use crate::host::exit::Ending;
use crate::host::supervisor::{Order, Supervisor};
use crate::launch::setup::Setup;
use crate::place::Place;
use crate::scenario_file::model::Description;
use crate::scenario_file::model::command::Command;
use crate::scenario_file::model::nodes::{Life, Members, Nodes, Service};
use crate::scenario_file::model::readiness::{Pace, Ready};
use crate::vocabulary::Vocabulary;

const NOT_ADMITTED: &str = "did not finish its `members.init`";

/// The programs of one group.
pub(crate) struct Servers {
    /// One for each version, or the only one.
    versions: Vec<Command>,
    init: Option<Command>,
    probe: Option<(Arc<Command>, Pace)>,
    awaited: Awaited,
    rules: Rules,
    members: Option<Members>,
    runbook: Arc<Runbook>,
}

/// The nodes that must have been ready before a group starts, and those that only must have started.
#[derive(Clone)]
struct Awaited {
    ready: Vec<NodeId>,
    started: Vec<NodeId>,
}

impl Servers {
    pub(crate) fn new(nodes: &Nodes, description: &Description, runbook: &Arc<Runbook>) -> Servers {
        let members = |names: &[String]| {
            let groups = description.nodes.iter().enumerate().filter(|(_, other)| names.contains(&other.name));
            groups.flat_map(|(group, _)| description.layout.members(group)).collect()
        };
        Servers {
            versions: nodes.programs.clone(),
            init: nodes.init.clone(),
            probe: if let Some(Ready::Command(command, pace)) = nodes.ready.clone() {
                Some((command, pace))
            } else {
                None
            },
            awaited: Awaited {
                ready: members(&nodes.after),
                started: members(nodes.service.as_ref().map_or(&[], |it| &it.started)),
            },
            rules: Rules::of(nodes, description),
            members: nodes.members.clone(),
            runbook: Arc::clone(runbook),
        }
    }

    pub(crate) fn commands(&self, group: usize) -> impl Iterator<Item = &Command> {
        let of_operator =
            self.members.iter().flat_map(|newcomer| &newcomer.init).chain(self.runbook.commands(Some(group)));
        self.versions
            .iter()
            .chain(&self.init)
            .chain(self.probe.iter().map(|(command, _)| &**command))
            .chain(of_operator)
    }

    pub(crate) fn boot(
        &self,
        group: usize,
        place: &Place,
        io: &Io<'_, Vocabulary>,
    ) -> (Setup, Option<Box<dyn Supervisor>>) {
        let (tasks, place) = (Tasks::new(&self.runbook, place), &view::of_program(place, io));

        // Only a new disk gets files, so it gets those of all commands.
        let setup = self.commands(group).fold(Setup::new(), |setup, command| command.install(setup, place));
        let (is_initialised, newcomer) = of_node(io, |node| {
            node.is_initialised &= !io.has_new_disk();
            node.is_newcomer |= io.membership(io.id()) == Membership::Joining;
            (node.is_initialised, self.members.as_ref().filter(|_| node.is_newcomer))
        });
        if let Some(service) = self.rules.service.clone().filter(|_| of_node(io, |node| node.has_completed())) {
            (setup, Some(Box::new(Completed { group, service, is_stated: false })))
        } else if must_wait(&self.awaited, io) {
            of_node(io, |node| node.missing = Some("waited for the groups of `after`".into()));
            (setup, Some(Box::new(Waiting { awaited: self.awaited.clone(), deadline: Time::ZERO })))
        } else if let Some(Members { init: Some(init), timeout, .. }) = newcomer.filter(|_| !is_initialised) {
            // A later try keeps the setback of the one before.
            if io.has_new_disk() || of_node(io, |node| node.stage == NodeStage::Waiting) {
                of_node(io, |node| node.initialise(NOT_ADMITTED));
            }
            (
                init.launch(setup, place, io),
                Some(Box::new(Initialising {
                    rules: self.rules.clone(),
                    last_line: None,
                    try_until: Some(Time::from_duration(*timeout)),
                })),
            )
        } else if let Some(init) = self.init.as_ref().filter(|_| !is_initialised) {
            of_node(io, |node| node.initialise("did not finish its `init`"));
            (
                init.launch(setup, place, io),
                Some(Box::new(Initialising { rules: self.rules.clone(), last_line: None, try_until: None })),
            )
        } else {
            let probe = self.probe.as_ref().map(|(command, pace)| Probe::new(command.words(place, io), pace.clone()));
            let versions = newcomer.map_or(&self.versions, |newcomer| &newcomer.programs);
            (
                versions[place.version_position()].launch(setup, place, io),
                Some(self.rules.watch(group, probe, tasks, TestCommands::new(&self.runbook), io)),
            )
        }
    }
}

fn must_wait(Awaited { ready, started }: &Awaited, io: &Io<'_, Vocabulary>) -> bool {
    // Docker needs time for each start. Without the wait, the order of names would decide whether a dependency is ahead.
    let is_early = !started.is_empty() && io.incarnation() == 1 && io.now() == Time::ZERO;
    is_early
        || progress::with(io, |progress| {
            ready.iter().any(|id| progress.is_starting(*id)) || started.iter().any(|id| !progress.has_run(*id))
        })
}

/// The supervisor of a machine without a program.
struct Waiting {
    awaited: Awaited,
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
        (!must_wait(&self.awaited, io)).then(|| Order::Restart("its turn to start has come".into()))
    }

    fn deadline(&self) -> Option<Time> {
        Some(self.deadline)
    }
}

/// The supervisor of a machine whose service has done its work. It counts as ready.
struct Completed {
    group: usize,
    service: Arc<Service>,
    is_stated: bool,
}

impl Supervisor for Completed {
    fn is_spared(&self) -> bool {
        true
    }

    fn on_mount(&self, io: &mut Io<'_, Vocabulary>) {
        if self.service.life == Life::OneShot {
            let mut volumes = progress::with(io, |progress| std::mem::take(&mut progress.volumes));
            volumes.take(&self.service.volumes, io);
            progress::with(io, |progress| progress.volumes = volumes);
        }
    }

    fn on_line(&mut self, _: Stream, _: &str, _: &mut Io<'_, Vocabulary>) {}

    fn on_exit(&mut self, _: &Exit, _: &mut Io<'_, Vocabulary>) -> Ending {
        Ending::Failed
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<Order> {
        if !std::mem::replace(&mut self.is_stated, true) {
            state(READY, self.group as u64, format_args!("has completed"), io);
        }
        None
    }
}

/// The supervisor of `init`. No operator would start a server on the remains of a crashed `initdb`, so no fault strikes its machine.
struct Initialising {
    rules: Rules,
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

    fn on_line(&mut self, _: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        self.rules.judge(line, io);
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
