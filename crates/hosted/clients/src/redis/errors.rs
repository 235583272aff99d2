//! What an error of Redis says about the effect of its command.

use crate::{Failure, Server};

/// `processCommand` in `server.c` sends these in place of a command's execution, and `execCommand` in `multi.c` in place of a transaction's.
const REFUSALS: [&str; 11] = [
    "BUSY",
    "CLUSTERDOWN",
    "CROSSSLOT",
    "EXECABORT",
    "LOADING",
    "MASTERDOWN",
    "MISCONF",
    "NOREPLICAS",
    "OOM",
    "READONLY",
    "TRYAGAIN",
];

/// Redis sends it to a new connection, and closes that without a read.
const FULL: &str = "ERR max number of clients";

/// Why one try of an operation has no result. Only a failure can have had an effect.
#[derive(Debug)]
pub(super) enum Setback {
    /// The key belongs to the node at this `HOST:PORT`.
    Moved(String),
    /// The key is on its way to this node, which serves it only on request.
    Ask(String),
    /// Another client has changed a watched key.
    Conflict,
    Failed(Failure),
}

impl From<Failure> for Setback {
    fn from(failure: Failure) -> Setback {
        Setback::Failed(failure)
    }
}

impl Setback {
    pub(super) fn of_error(server: &Server, error: &str) -> Setback {
        match Vec::from_iter(error.splitn(3, ' '))[..] {
            ["MOVED", _, endpoint] => Setback::Moved(endpoint.into()),
            ["ASK", _, endpoint] => Setback::Ask(endpoint.into()),
            _ => Setback::Failed(failure(server, error)),
        }
    }

    /// For commands that are known to have changed nothing.
    pub(super) fn without_effect(self) -> Setback {
        match self {
            Setback::Failed(failure) => Setback::Failed(failure.before_sending()),
            other => other,
        }
    }
}

pub(super) fn failure(server: &Server, error: &str) -> Failure {
    let text = answered(server, error);
    match code(error) {
        "DENIED" => Failure::Denied(format!(
            "{server} is in protected mode: expected a server with a password, or with `--protected-mode no`"
        )),
        "NOAUTH" => Failure::Denied(format!("{server} demands a password: expected `:PASSWORD@` before the host")),
        "NOPERM" | "WRONGPASS" => Failure::Denied(text),
        // Each key has one type for the whole run.
        "WRONGTYPE" => Failure::Garbage(text),
        code if REFUSALS.contains(&code) || error.starts_with(FULL) => Failure::Rejected(text),
        _ => Failure::Unknown(text),
    }
}

/// Whether a server lacks the command, or dislikes its arguments. Another try would not help.
pub(super) fn is_generic(error: &str) -> bool {
    code(error) == "ERR" && !error.starts_with(FULL)
}

pub(super) fn code(error: &str) -> &str {
    error.split_once(' ').map_or(error, |(code, _)| code)
}

pub(super) fn answered(server: &Server, error: &str) -> String {
    // The error for an unknown command repeats its arguments, which can be a password.
    format!("{server} answered {}", error.split_once(", with args").map_or(error, |(start, _)| start))
}
