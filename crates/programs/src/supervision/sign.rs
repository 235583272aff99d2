//! The line or the port that shows that a node is ready.

use std::net::SocketAddr;

use super::pattern::Pattern;
use crate::host::event::Verdict;

#[derive(Clone)]
pub enum Sign {
    Line(Pattern),
    Port(u16),
}

impl Sign {
    pub(crate) fn is_line(&self, line: &str) -> bool {
        matches!(self, Sign::Line(pattern) if pattern.is_match(line))
    }

    /// Judges a port that the node has opened, if this sign is one.
    pub(crate) fn judge_port(&self, address: SocketAddr) -> Option<Verdict> {
        let Sign::Port(wanted) = *self else { return None };
        Some(match address.port() {
            port if port != wanted => Verdict::Failed(format!("opened port {port}")),
            // Some start scripts first run a private server there.
            _ if address.ip().is_loopback() => Verdict::Failed("opened it only on loopback".into()),
            _ => Verdict::Passed,
        })
    }

    /// Says that it is missing, as a sentence without its subject.
    pub(crate) fn missing(&self) -> String {
        match self {
            Sign::Line(_) => "printed no line that matches `ready`".into(),
            Sign::Port(port) => format!("did not listen on port {port}"),
        }
    }
}
