//! The stages of a node: it waits for the groups before it, runs `init` on a new disk, and then its server.
//!
//! A process runs one executable, so each stage is a boot of its own.

use std::sync::Arc;
use std::time::Duration;

use os::message::{Exit, Stream};
use sim::{Io, Membership, NodeId, Time};

use super::command::Command;
use super::format::{Description, Nodes, Program};
use super::operator::{Runbook, Tasks};
use super::progress::{self, POLL, of_node, state};
use super::properties::INIT;
use super::readiness::{Probe, Ready};
use super::server::Rules;
use super::view;
use crate::diagnostics::ending::after_line;
use crate::host::exit::Ending;
use crate::host::supervisor::{Order, Supervisor};
use crate::launch::layout::Layout;
use crate::launch::setup::Setup;
use crate::place::Place;
use crate::vocabulary::Vocabulary;

const NOT_ADMITTED: &str = "did not finish its `members.init`";

/// The programs of one group.
pub(super) struct Servers {
    /// One for each version, or the only one.
    versions: Vec<Command>,
    init: Option<Command>,
    probe: Option<Command>,
    /// All nodes that the groups of `after` can have.
    awaited: Vec<NodeId>,
    rules: Rules,
    newcomer: Option<Newcomer>,
    runbook: Arc<Runbook>,
}

/// The programs of a node that has come by a change of members.
struct Newcomer {
    versions: Vec<Command>,
    init: Option<Command>,
    timeout: Duration,
}

impl Servers {
    /// `command` checks the program of a key below the group.
    pub(super) fn new(
        nodes: &Nodes,
        description: &Description,
        layout: &Layout,
        runbook: &Arc<Runbook>,
        mut command: impl FnMut(&str, Program) -> Result<Command, String>,
    ) -> Result<Servers, String> {
        let probe = if let Some(Ready::Command(words)) = &nodes.ready { Some(words) } else { None };
        let earlier = description.nodes.keys().enumerate().filter(|(_, name)| nodes.after.contains(name));
        Ok(Servers {
            versions: nodes.programs().into_iter().map(|program| command("", program)).collect::<Result<_, _>>()?,
            init: nodes.init.clone().map(|words| command(".init", nodes.program(words))).transpose()?,
            probe: probe.map(|words| command(".ready.command", nodes.program(words.clone()))).transpose()?,
            awaited: earlier.flat_map(|(group, _)| layout.members(group)).collect(),
            rules: Rules::of(nodes, &description.goals),
            newcomer: Newcomer::of(nodes, command)?,
            runbook: Arc::clone(runbook),
        })
    }

    pub(super) fn commands(&self, group: usize) -> impl Iterator<Item = &Command> {
        let of_operator =
            self.newcomer.iter().flat_map(|newcomer| &newcomer.init).chain(self.runbook.commands(Some(group)));
        self.versions.iter().chain(&self.init).chain(&self.probe).chain(of_operator)
    }

    pub(super) fn boot(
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
            (node.is_initialised, self.newcomer.as_ref().filter(|_| node.is_newcomer))
        });
        if must_wait(&self.awaited, io) {
            of_node(io, |node| {
                (node.is_waiting, node.missing) = (true, Some("waited for the groups of `after`".into()))
            });
            (setup, Some(Box::new(Waiting { awaited: self.awaited.clone(), deadline: Time::ZERO })))
        } else if let Some(Newcomer { init: Some(init), timeout, .. }) = newcomer.filter(|_| !is_initialised) {
            if io.has_new_disk() {
                of_node(io, |node| (node.is_waiting, node.missing) = (false, Some(NOT_ADMITTED.into())));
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
            of_node(io, |node| (node.is_waiting, node.missing) = (false, Some("did not finish its `init`".into())));
            (
                init.launch(setup, place, io),
                Some(Box::new(Initialising { rules: self.rules.clone(), last_line: None, try_until: None })),
            )
        } else {
            let probe = self.probe.as_ref().map(|command| Probe::new(command.words(place, io)));
            let versions = newcomer.map_or(&self.versions, |newcomer| &newcomer.versions);
            (
                versions[place.version_position()].launch(setup, place, io),
                Some(self.rules.watch(group, probe, tasks, io)),
            )
        }
    }
}

impl Newcomer {
    fn of(
        nodes: &Nodes,
        mut command: impl FnMut(&str, Program) -> Result<Command, String>,
    ) -> Result<Option<Newcomer>, String> {
        let Some(members) = &nodes.members else { return Ok(None) };
        let mut with_env = |key, mut program: Program| {
            program.env.extend(members.env.clone());
            command(key, program)
        };
        Ok(Some(Newcomer {
            versions: nodes
                .programs()
                .into_iter()
                .map(|program| with_env(".members.env", program))
                .collect::<Result<_, _>>()?,
            init: members
                .init
                .clone()
                .or_else(|| nodes.init.clone())
                .map(|words| with_env(".members.init", nodes.program(words)))
                .transpose()?,
            timeout: members.timeout.0,
        }))
    }
}

fn must_wait(awaited: &[NodeId], io: &Io<'_, Vocabulary>) -> bool {
    progress::with(io, |progress| awaited.iter().any(|id| progress.is_starting(*id)))
}

/// The supervisor of a machine without a program.
struct Waiting {
    awaited: Vec<NodeId>,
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
