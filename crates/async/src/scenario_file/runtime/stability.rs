//! Whether a server has recovered for good. One in a crash loop is ready for a moment after each start.
//!
//! A *try* lasts while the server runs and listens. If one ends without a fault, the next one must last twice as long as the longest such
//! try. This also finds a loop within a wrapper script, but only if the server closes a port that `ports` tracks.

use std::time::Duration;

use os::message::Port;
use sim::{Io, OPERATOR_FACT, Time};

use super::group::Servers;
use super::ports::Ports;
use super::progress::of_node;
use crate::scenario_file::model::readiness::Ready;
use crate::supervision::reported::state;
use crate::supervision::startup::next_trial;
use crate::vocabulary::Vocabulary;

/// The watch over one boot.
pub(super) struct Stability {
    servers: Servers,
    ports: Ports,
    /// The start of the present try.
    since: Option<Time>,
    /// The time at which this try has lasted long enough, until it has.
    pub(super) deadline: Option<Time>,
    /// The time from which its ports let a service be ready.
    pub(super) ready_from: Option<Time>,
}

impl Stability {
    pub(super) fn new(servers: Servers, io: &Io<'_, Vocabulary>) -> Stability {
        let mut stability =
            Stability { servers, ports: Ports::default(), since: None, deadline: None, ready_from: None };
        stability.follow_ports(io);
        stability
    }

    pub(super) fn on_open_ports(&mut self, open: Vec<Port>, is_signalled: bool, io: &mut Io<'_, Vocabulary>) {
        self.ports.update(self.servers.nodes(), open, is_signalled, io);
        if let Some(closed) = self.ports.closed(self.servers.nodes(), io).filter(|_| self.since.is_some()) {
            state(OPERATOR_FACT, 0, format_args!("no longer listens on {closed}"), io);
            if !is_signalled {
                self.end_try(&format!("closed {closed}"), io);
            }
        }
        self.follow_ports(io);
    }

    /// Takes an exit that no fault has caused. `ending` is a sentence without its subject.
    pub(super) fn on_exit(&mut self, code: u8, ending: &str, io: &Io<'_, Vocabulary>) {
        // With `restart: always`, a job that sleeps and exits is the usual way to repeat it.
        let is_job = matches!(self.servers.nodes().ready, Some(Ready::Uptime)) && of_node(io, |it| it.ports.is_empty());
        if code != 0 || !is_job {
            self.end_try(ending, io);
        }
    }

    pub(super) fn act(&mut self, io: &mut Io<'_, Vocabulary>) {
        if self.deadline.take_if(|deadline| *deadline <= io.now()).is_none() {
            return;
        }
        // The engine evaluates a liveness property only at an event, so this fact lets the run end.
        if of_node(io, |node| (node.relapse.take(), node.unstable.take()).1.is_some()) && io.is_healed() {
            state(OPERATOR_FACT, 0, format_args!("has recovered"), io);
        }
    }

    fn end_try(&mut self, ending: &str, io: &Io<'_, Vocabulary>) {
        let Some(since) = self.since.take() else { return };
        of_node(io, |node| {
            let trial = next_trial(node.trial, io.now() - since, self.servers.description.recover_within);
            node.relapse = trial.map(|_| format!("did not stay up (it last {ending})"));
            node.trial = trial.unwrap_or(node.trial);
        });
    }

    /// Begins or ends a try, and tells the run what is missing.
    fn follow_ports(&mut self, io: &Io<'_, Vocabulary>) {
        let (nodes, patience) = (self.servers.nodes(), self.servers.description.recover_within);
        let closed = self.ports.closed(nodes, io);
        self.ready_from = match of_node(io, |node| node.has_been_ready) {
            _ if closed.is_some() && nodes.ports().is_some() => None,
            true => Some(Time::ZERO),
            false => Some(self.ports.awaited_until(nodes, patience, io)),
        };
        if let Some(closed) = closed {
            (self.since, self.deadline) = (None, None);
            of_node(io, |node| node.unstable = Some(format!("did not listen on {closed} again")));
        } else if self.since.is_none() {
            let trial = of_node(io, |node| {
                node.unstable = node.relapse.clone().or(node.unstable.take());
                if node.relapse.is_some() { node.trial } else { Duration::ZERO }
            });
            (self.since, self.deadline) = (Some(io.now()), Some(io.now() + trial));
        }
    }
}
