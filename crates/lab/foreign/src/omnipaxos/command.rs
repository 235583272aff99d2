//! The entries of the log, and snapshots of them.

use std::fmt;
use std::marker::PhantomData;

use serde::{Deserialize, Serialize};
use sim::content_hash;

use super::usage::Usage;

/// A command for the log. It is the name of its operation, so no two commands are equal.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Command<U>(#[serde(with = "postcard::fixint::le")] pub u64, PhantomData<fn() -> U>);

/// The decided commands, in order. This state machine forgets nothing, so checkers detect a snapshot made of wrong
/// parts.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Snapshot<U>(pub Vec<u64>, PhantomData<fn() -> U>);

impl<U> Command<U> {
    /// Returns the command with this name.
    pub fn new(name: u64) -> Command<U> {
        Command(name, PhantomData)
    }
}

impl<U> Snapshot<U> {
    /// Returns the snapshot of commands with these names.
    pub fn new(names: Vec<u64>) -> Snapshot<U> {
        Snapshot(names, PhantomData)
    }
}

impl<U: Usage> omnipaxos::storage::Entry for Command<U> {
    type Snapshot = Snapshot<U>;
}

impl<U: Usage> omnipaxos::storage::Snapshot<Command<U>> for Snapshot<U> {
    fn create(entries: &[Command<U>]) -> Snapshot<U> {
        Snapshot::new(entries.iter().map(|command| command.0).collect())
    }

    fn merge(&mut self, delta: Snapshot<U>) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        U::COMPACTION.is_by_snapshot()
    }
}

/// Formats the command as its operation, such as `c2#7`.
impl<U> fmt::Debug for Command<U> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "c{}#{}", self.0 >> 32, self.0 & u64::from(u32::MAX))
    }
}

/// Prints the number of commands, and a hash of them. Messages of the crate are hashed by their printed form, so
/// different snapshots must print differently.
impl<U> fmt::Debug for Snapshot<U> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} commands ({:016x})", self.0.len(), content_hash(&self.0))
    }
}
