//! The ports that a server has opened, and must open again.
//!
//! A first process tells little: the reloader of Django or nodemon lives on when its server has died.

use std::collections::BTreeSet;
use std::time::Duration;

use os::message::Port;
use sim::Time;

use super::moment::{EventContext, UPTIME};
use super::policy::NodePolicy;

/// The time for the next declared port to open. Some never do, such as that of a debugger.
const NEXT_PORT: Duration = Duration::from_secs(5);

/// The ports of one boot. The methods call those of all boots `earlier`.
#[derive(Default)]
pub(super) struct ListeningPorts {
    /// The open ports that are declared, or that the server itself listens on.
    open: BTreeSet<Port>,
    /// Those that this boot has opened first, and that nobody has declared. They may serve only a set-up, or one request.
    transient: BTreeSet<Port>,
    /// The time at which a declared port has last opened.
    opened_at: Time,
}

impl ListeningPorts {
    /// Leaves out each undeclared port that may belong to a command of the operator, or to a single DNS query.
    pub(super) fn of_server(
        open: Vec<Port>,
        has_command: bool,
        policy: &NodePolicy,
        earlier: &BTreeSet<Port>,
    ) -> BTreeSet<Port> {
        let is_new_listener = |port: &Port| port.is_tcp && policy.ports.is_some() && !has_command;
        open.into_iter()
            .filter(|port| policy.declares(port) || earlier.contains(port) || is_new_listener(port))
            .collect()
    }

    /// Takes the ports that are open now. `is_signalled` tells whether a fault may have closed the others.
    pub(super) fn update(
        &mut self,
        open: BTreeSet<Port>,
        is_signalled: bool,
        policy: &NodePolicy,
        earlier: &mut BTreeSet<Port>,
        now: Time,
    ) {
        for port in open.difference(&self.open) {
            let is_new = earlier.insert(*port);
            if policy.declares(port) {
                self.opened_at = now;
            } else if is_new {
                self.transient.insert(*port);
            }
        }
        for port in self.open.difference(&open) {
            if !is_signalled && self.transient.remove(port) {
                earlier.remove(port);
            }
        }
        self.open = open;
    }

    /// Names the earlier ports of the server, unless one of them is open. If any of them is declared, the others do not count.
    pub(super) fn closed(&self, policy: &NodePolicy, earlier: &BTreeSet<Port>) -> Option<String> {
        let has_declared = earlier.iter().any(|port| policy.declares(port));
        let mut awaited = earlier.iter().filter(|port| !has_declared || policy.declares(port));
        (!earlier.is_empty() && !awaited.clone().any(|port| self.open.contains(port))).then(|| name(&mut awaited))
    }

    /// Returns the time at which a service has had long enough to open its declared ports for the first time. The run waits for none of
    /// them beyond `recover_within`: a worker often inherits the `EXPOSE` of a web server.
    pub(super) fn awaited_until(&self, policy: &NodePolicy, at: EventContext) -> Time {
        let Some(declared) = policy.ports.as_ref().filter(|ports| !ports.is_empty()) else { return Time::ZERO };
        match declared.intersection(&self.open).count() {
            0 => at.now + policy.recover_within.saturating_sub(at.run_time.as_duration()),
            // An entrypoint can run a first server only to set it up.
            count if count == declared.len() => self.opened_at + UPTIME,
            _ => self.opened_at + NEXT_PORT,
        }
    }

    /// Names the declared ports, if the server has never opened any of them.
    pub(super) fn unused(policy: &NodePolicy, earlier: &BTreeSet<Port>) -> Option<String> {
        let declared = policy.ports.as_ref().filter(|ports| !ports.is_empty())?;
        earlier.is_disjoint(declared).then(|| name(&mut declared.iter()))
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
