//! The entries of the log, and snapshots of them.

use std::fmt;

use serde::{Deserialize, Serialize};
use sim::content_hash;

/// A command for the log. It is the name of its operation, so no two commands are equal.
///
/// `S` says whether the log has snapshots.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Command<const S: bool>(#[serde(with = "postcard::fixint::le")] pub u64);

/// The decided commands, in order. This state machine forgets nothing, so checkers detect a snapshot made of wrong
/// parts.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Snapshot<const S: bool>(pub Vec<u64>);

impl<const S: bool> Command<S> {
    /// Returns the command with this name.
    pub fn new(name: u64) -> Command<S> {
        Command(name)
    }
}

impl<const S: bool> Snapshot<S> {
    /// Returns the snapshot of commands with these names.
    pub fn new(names: Vec<u64>) -> Snapshot<S> {
        Snapshot(names)
    }
}

impl<const S: bool> omnipaxos::storage::Entry for Command<S> {
    type Snapshot = Snapshot<S>;
}

impl<const S: bool> omnipaxos::storage::Snapshot<Command<S>> for Snapshot<S> {
    fn create(entries: &[Command<S>]) -> Snapshot<S> {
        Snapshot::new(entries.iter().map(|command| command.0).collect())
    }

    fn merge(&mut self, delta: Snapshot<S>) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        S
    }
}

/// Formats the command as its operation, such as `c2#7`.
impl<const S: bool> fmt::Debug for Command<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "c{}#{}", self.0 >> 32, self.0 & u64::from(u32::MAX))
    }
}

/// Prints the number of commands, and a hash of them. Messages of the crate are hashed by their printed form, so
/// different snapshots must print differently.
impl<const S: bool> fmt::Debug for Snapshot<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} commands ({:016x})", self.0.len(), content_hash(&self.0))
    }
}
