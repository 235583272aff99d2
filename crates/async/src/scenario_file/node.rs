//! The stages of a node: it waits for the groups before it, runs `init` on a new disk, and then its server.
//!
//! A process runs one executable, so each stage is a boot of its own.

use os::message::{Exit, Stream};
use sim::{Io, NodeId, Time};

use super::command::Command;
use super::format::{Description, Nodes, Program};
use super::progress::{self, POLL, of_node, state};
use super::properties::INIT;
use super::readiness::{Probe, Ready};
use super::server::Rules;
use crate::diagnostics::ending::after_line;
use crate::host::exit::Ending;
use crate::host::supervisor::{Order, Supervisor};
use crate::launch::layout::Layout;
use crate::launch::setup::Setup;
use crate::place::Place;
use crate::vocabulary::Vocabulary;

/// The programs of one group.
pub(super) struct Servers {
    /// One for each version, or the only one.
    versions: Vec<Command>,
    init: Option<Command>,
    probe: Option<Command>,
    /// All nodes that the groups of `after` can have.
    awaited: Vec<NodeId>,
    rules: Rules,
}

impl Servers {
    /// `command` checks the program of a key below the group.
    pub(super) fn new(
        nodes: &Nodes,
        description: &Description,
        layout: &Layout,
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
        })
    }

    pub(super) fn commands(&self) -> impl Iterator<Item = &Command> {
        self.versions.iter().chain(&self.init).chain(&self.probe)
    }

    pub(super) fn boot(
        &self,
        group: usize,
        place: &Place,
        io: &Io<'_, Vocabulary>,
    ) -> (Setup, Option<Box<dyn Supervisor>>) {
        // Only a new disk gets files, so it gets those of all commands.
        let setup = self.commands().fold(Setup::new(), |setup, command| command.install(setup, place));
        let is_initialised = of_node(io, |node| {
            node.is_initialised &= !io.has_new_disk();
            node.is_initialised
        });
        if must_wait(&self.awaited, io) {
            of_node(io, |node| {
                (node.is_waiting, node.missing) = (true, Some("waited for the groups of `after`".into()))
            });
            (setup, Some(Box::new(Waiting { awaited: self.awaited.clone(), deadline: Time::ZERO })))
        } else if let Some(init) = self.init.as_ref().filter(|_| !is_initialised) {
            of_node(io, |node| (node.is_waiting, node.missing) = (false, Some("did not finish its `init`".into())));
            (init.launch(setup, place, io), Some(Box::new(Initialising { rules: self.rules.clone(), last_line: None })))
        } else {
            let probe = self.probe.as_ref().map(|command| Probe::new(command.words(place, io)));
            (self.versions[place.version_position()].launch(setup, place, io), Some(self.rules.watch(group, probe, io)))
        }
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
        } else {
            let printed = after_line(self.last_line.take());
            state(INIT.broken, 0, format_args!("ran its `init`, which {}{printed}", exit.reason), io);
        }
        Ending::Planned
    }

    fn act(&mut self, _: &mut Io<'_, Vocabulary>) -> Option<Order> {
        None
    }
}
