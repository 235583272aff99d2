//! The line or the port that shows that a node is ready.

use std::net::SocketAddr;

use super::pattern::TextPattern;
use crate::host::event::ReadinessResult;

#[derive(Clone)]
pub enum ReadySignal {
    Line(TextPattern),
    Port(u16),
}

impl ReadySignal {
    pub(crate) fn is_line(&self, line: &str) -> bool {
        matches!(self, ReadySignal::Line(pattern) if pattern.is_match(line))
    }

    /// Judges a port that the node has opened, if this signal is a port.
    pub(crate) fn judge_port(&self, address: SocketAddr) -> Option<ReadinessResult> {
        let ReadySignal::Port(wanted) = *self else { return None };
        Some(match address.port() {
            port if port != wanted => ReadinessResult::Failed(format!("opened port {port}")),
            // Some start scripts first run a private server there.
            _ if address.ip().is_loopback() => ReadinessResult::Failed("opened it only on loopback".into()),
            _ => ReadinessResult::Passed,
        })
    }

    /// Says that the signal is missing, as a sentence without its subject. Messages contain these words, so they must not change.
    pub(crate) fn missing(&self) -> String {
        match self {
            ReadySignal::Line(_) => "printed no line that matches `ready`".into(),
            ReadySignal::Port(port) => format!("did not listen on port {port}"),
        }
    }
}
