//! The watch over a node's output.

use os::message::{Exit, Stream};
use sim::Io;

use super::format::Nodes;
use super::goals::Goals;
use super::known;
use super::progress::{READY, is_in_service, state, with};
use super::properties::OUTPUT;
use super::values::Pattern;
use crate::diagnostics::ending::shortened;
use crate::host::exit::Ending;
use crate::host::supervisor::{Order, Supervisor};
use crate::vocabulary::Vocabulary;

/// What matters in the output and the end of a node.
#[derive(Clone)]
pub(super) struct Patterns {
    ready: Option<Pattern>,
    fail_on: Option<Pattern>,
    goals: Goals,
    sigterm_code: u8,
    restart_codes: Vec<u8>,
}

impl Patterns {
    pub(super) fn of(nodes: &Nodes, goals: &Goals) -> Patterns {
        Patterns {
            ready: nodes.ready.clone(),
            fail_on: nodes.fail_on.clone(),
            goals: goals.clone(),
            sigterm_code: nodes.sigterm_code,
            restart_codes: nodes.restart_codes.clone(),
        }
    }

    /// Returns the supervisor for one boot of a node.
    pub(super) fn watch(&self, group: usize) -> Box<dyn Supervisor> {
        Box::new(Watch { patterns: self.clone(), group, is_ready: false })
    }
}

struct Watch {
    patterns: Patterns,
    group: usize,
    is_ready: bool,
}

impl Watch {
    fn become_ready(&mut self, io: &mut Io<'_, Vocabulary>) {
        self.is_ready = true;
        state(READY, self.group as u64, format_args!("is ready"), io);
    }
}

impl Supervisor for Watch {
    fn on_line(&mut self, _: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        // The first election would reach a goal such as "a new leader" in each seed.
        if is_in_service(io) {
            self.patterns.goals.hear(line, io);
        }
        known::hear(line, io);
        let matches = |pattern: &Option<Pattern>| pattern.as_ref().is_some_and(|pattern| pattern.0.is_match(line));
        if matches(&self.patterns.fail_on) {
            state(OUTPUT.broken, 0, format_args!("printed {:?}", shortened(line.to_owned())), io);
        }
        if !self.is_ready && matches(&self.patterns.ready) {
            self.become_ready(io);
        }
    }

    fn on_spin(&mut self, place: Option<String>, io: &Io<'_, Vocabulary>) {
        with(io, |progress| match place {
            Some(place) => progress.spinning.insert(io.id(), place),
            None => progress.spinning.remove(&io.id()),
        });
    }

    fn on_exit(&mut self, exit: &Exit, _: &mut Io<'_, Vocabulary>) -> Ending {
        if self.patterns.restart_codes.contains(&exit.code) {
            Ending::Planned
        } else if exit.code == self.patterns.sigterm_code || exit.is_clean() {
            Ending::Clean
        } else {
            Ending::Undeclared
        }
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<Order> {
        if !self.is_ready && self.patterns.ready.is_none() {
            self.become_ready(io);
        }
        None
    }
}
