//! The ports that a server has opened, and must open again.
//!
//! A first process tells little: the reloader of Django or nodemon lives on when its server has died.

use std::collections::BTreeSet;
use std::time::Duration;

use os::message::Port;
use sim::{Io, Time};

use super::progress::{of_node, with};
use crate::scenario_file::model::nodes::Nodes;
use crate::scenario_file::model::readiness::Ready;
use crate::supervision::sign::Sign;
use crate::supervision::startup::UPTIME;
use crate::vocabulary::Vocabulary;

/// The time for the next declared port to open. Some never do, such as that of a debugger.
const NEXT_PORT: Duration = Duration::from_secs(5);

/// The ports of one boot.
#[derive(Default)]
pub(super) struct Ports {
    /// The open ports that are declared, or that the server itself listens on.
    open: BTreeSet<Port>,
    /// Those that this boot has opened first, and that nobody has declared. They may serve only a set-up, or one request.
    transient: BTreeSet<Port>,
    /// The time at which a declared port has last opened.
    opened_at: Time,
}

fn is_declared(nodes: &Nodes, port: &Port) -> bool {
    matches!(nodes.ready, Some(Ready::Sign(Sign::Port(number))) if number == port.number)
        || nodes.ports().is_some_and(|ports| ports.contains(port))
}

impl Ports {
    /// Takes the ports that are open now. `is_signalled` tells whether a fault may have closed the others.
    pub(super) fn update(&mut self, nodes: &Nodes, open: Vec<Port>, is_signalled: bool, io: &Io<'_, Vocabulary>) {
        // An undeclared port may belong to a test command or an action. One of UDP may belong to a single DNS query.
        let has_command = with(io, |it| it.turns.involves(io.id()) || it.operating.contains(&io.id()));
        of_node(io, |node| {
            let is_new_listener = |port: &Port| port.is_tcp && nodes.ports().is_some() && !has_command;
            let counts = |port: &Port| is_declared(nodes, port) || node.ports.contains(port) || is_new_listener(port);
            let open: BTreeSet<Port> = open.into_iter().filter(counts).collect();
            for port in open.difference(&self.open) {
                let is_new = node.ports.insert(*port);
                if is_declared(nodes, port) {
                    self.opened_at = io.now();
                } else if is_new {
                    self.transient.insert(*port);
                }
            }
            for port in self.open.difference(&open) {
                if !is_signalled && self.transient.remove(port) {
                    node.ports.remove(port);
                }
            }
            self.open = open;
        });
    }

    /// Names the earlier ports of the server, unless one of them is open. If any of them is declared, the others do not count.
    pub(super) fn closed(&self, nodes: &Nodes, io: &Io<'_, Vocabulary>) -> Option<String> {
        of_node(io, |node| {
            let has_declared = node.ports.iter().any(|port| is_declared(nodes, port));
            let mut awaited = node.ports.iter().filter(|port| !has_declared || is_declared(nodes, port));
            (!node.ports.is_empty() && !awaited.clone().any(|port| self.open.contains(port)))
                .then(|| name(&mut awaited))
        })
    }

    /// Returns the time at which a service has had long enough to open its declared ports for the first time. `patience` is the time of the run
    /// for which it waits for one of them: a worker often inherits the `EXPOSE` of a web server.
    pub(super) fn awaited_until(&self, nodes: &Nodes, patience: Duration, io: &Io<'_, Vocabulary>) -> Time {
        let Some(declared) = nodes.ports().filter(|ports| !ports.is_empty()) else { return Time::ZERO };
        match declared.intersection(&self.open).count() {
            0 => io.now() + patience.saturating_sub(io.run_time().as_duration()),
            // An entrypoint can run a first server only to set it up.
            count if count == declared.len() => self.opened_at + UPTIME,
            _ => self.opened_at + NEXT_PORT,
        }
    }

    /// Names the declared ports, if the server has never opened any of them.
    pub(super) fn unused(nodes: &Nodes, io: &Io<'_, Vocabulary>) -> Option<String> {
        let declared = nodes.ports().filter(|ports| !ports.is_empty())?;
        of_node(io, |node| node.ports.is_disjoint(declared)).then(|| name(&mut declared.iter()))
    }
}

/// Returns a text such as `port 80 or 53/udp`.
fn name(ports: &mut dyn Iterator<Item = &Port>) -> String {
    const SHOWN_MAX: usize = 4;
    let text = |port: &Port| format!("{}{}", port.number, if port.is_tcp { "" } else { "/udp" });
    let mut shown: Vec<String> = ports.take(SHOWN_MAX).map(text).collect();
    shown.extend(ports.next().map(|_| "a later one".into()));
    format!("port {}", shown.join(" or "))
}
