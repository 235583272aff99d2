//! The state machines on top of a log.

use std::fmt;
use std::hash::Hash;
use std::sync::Arc;

/// A command for the log.
pub type Command = Arc<[u8]>;

/// The state machine of a node. It applies the committed commands, in their order.
pub trait Machine: Clone + Default + 'static {
    /// The result of a command.
    type Output: Output;

    /// Applies the command at an index of the log.
    fn apply(&mut self, index: u64, command: &Command) -> Self::Output;

    /// Returns the result of a command that changes nothing, and `None` for other commands.
    fn read(&self, _: &Command) -> Option<Self::Output> {
        None
    }

    /// Returns the number of the client's operation that took effect with this result, if the machine knows it.
    fn effect(_: &Command, _: &Self::Output) -> Option<u64> {
        None
    }

    /// Returns the whole state as bytes.
    fn save(&self) -> Vec<u8>;

    /// Returns the machine with a saved state.
    fn restore(state: &[u8]) -> Self;
}

/// The result of a command, as a part of messages.
pub trait Output: Clone + fmt::Debug + Hash + Send + 'static {}

impl<O: Clone + fmt::Debug + Hash + Send + 'static> Output for O {}

/// Keeps nothing. The result of a command is its index.
#[derive(Clone, Default)]
pub struct Indices;

impl Machine for Indices {
    type Output = u64;

    fn apply(&mut self, index: u64, _: &Command) -> u64 {
        index
    }

    fn save(&self) -> Vec<u8> {
        Vec::new()
    }

    fn restore(_: &[u8]) -> Indices {
        Indices
    }
}
