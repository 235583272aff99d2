//! What a test expects of the servers of one group, in the same terms for each form of test.

use std::collections::BTreeSet;
use std::time::Duration;

use os::message::Port;

use super::restarts::RestartLimits;
use super::sign::ReadySignal;

pub struct NodePolicy {
    /// None if the server is ready at its boot.
    pub ready: Option<Readiness>,
    /// The ports that a service declares. None if only the port of `ready` tells anything about the server.
    pub ports: Option<BTreeSet<Port>>,
    /// Whether the file gives the service ports, or runs an image with `EXPOSE` as it is. Such a service is no periodic job.
    pub has_ports: bool,
    pub restart_codes: Vec<u8>,
    pub restart_limits: Option<RestartLimits>,
    /// Whether the server must stay up for a while after a failure, before it counts as ready. Docker restarts a service after most
    /// exit codes, so the services that depend on it would otherwise start during its crash loop.
    pub has_probation: bool,
    pub recover_within: Duration,
}

/// The sign that a server is ready.
pub enum Readiness {
    Sign(ReadySignal),
    /// The command of this key succeeds.
    Probe(&'static str),
    /// The server has opened its ports, and has run for a second.
    Uptime,
    Completion,
}

impl NodePolicy {
    pub(super) fn declares(&self, port: &Port) -> bool {
        matches!(self.ready, Some(Readiness::Sign(ReadySignal::Port(number))) if number == port.number)
            || self.ports.as_ref().is_some_and(|ports| ports.contains(port))
    }

    pub(super) fn is_ready_by_uptime(&self) -> bool {
        matches!(self.ready, Some(Readiness::Uptime))
    }

    /// Says that the sign of readiness is missing, as a sentence without its subject. `setback` is the last thing that went wrong.
    pub(super) fn missing(&self, setback: Option<&str>) -> Option<String> {
        let missing = match self.ready.as_ref()? {
            Readiness::Sign(sign) => sign.missing(),
            Readiness::Probe(key) => format!("did not pass its `{key}`"),
            Readiness::Uptime => "did not stay up".into(),
            Readiness::Completion => "did not complete".into(),
        };
        Some(missing + &setback.map_or(String::new(), |setback| format!(" (it last {setback})")))
    }
}
