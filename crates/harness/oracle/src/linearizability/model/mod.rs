//! Sequential specifications: the behaviour of an object that serves one client at a time.

pub mod counter;
pub mod lock;
pub mod map;
pub mod queue;
pub mod register;
pub mod set;

use std::fmt::{self, Debug};
use std::hash::Hash;

use serde::{Deserialize, Serialize};

/// A sequential specification as a state machine. The value is the state, and the default value is the initial state.
///
/// A model describes one object, such as one key of a map. Objects are judged apart, which is much faster.
pub trait Model: Clone + Default + Eq + Debug + Send + Sync + 'static {
    /// An operation. Its `Debug` text stands in explanations, such as `put x 4`.
    type Operation: Clone + Eq + Hash + Debug + Send + Sync + 'static;
    /// The answer to an operation.
    type Output: Clone + Eq + Hash + Debug + Send + Sync + 'static;
    /// The name of an object; `()` if there is only one.
    type Key: Clone + Ord + Debug + Send + Sync + 'static;

    /// Returns the object of an operation.
    fn key(operation: &Self::Operation) -> Self::Key;

    /// Carries out an operation.
    fn apply(&mut self, operation: &Self::Operation) -> Self::Output;

    /// Whether an operation can change the state. `output` is `None` while the answer is unknown.
    ///
    /// `true` is always correct. `false` for reads makes the search faster.
    fn writes(operation: &Self::Operation, output: Option<&Self::Output>) -> bool {
        let _ = (operation, output);
        true
    }

    /// Whether the output of an operation can depend on the state.
    ///
    /// `true` is always correct. `false` for plain writes makes the search faster.
    fn reads(operation: &Self::Operation) -> bool {
        let _ = operation;
        true
    }

    /// Whether `operation` may have this output because of this state. Before it, some of the operations `between` may take
    /// effect. Those that replace the state do not count.
    ///
    /// `output` is `None` for an operation without an answer: can this state lead to one that decides about its effect?
    ///
    /// `true` is always correct. `false` spares the search operations without an answer that explain nothing. For example, the
    /// text "ab" leads to "abc", but not to "a".
    fn leads_to(
        &self,
        operation: &Self::Operation,
        output: Option<&Self::Output>,
        between: &[&Self::Operation],
    ) -> bool {
        let _ = (operation, output, between);
        true
    }

    /// Whether an operation may as well take effect after any other one that has this output without it. `output` is `None`
    /// to ask for any such output.
    ///
    /// `false` is always correct. `true` spares the search all orders of concurrent pushes to a queue: a push may wait until
    /// its element is popped.
    fn yields(operation: &Self::Operation, output: Option<&Self::Output>) -> bool {
        let _ = (operation, output);
        false
    }
}

/// A value that operations write and read.
pub trait Value: Clone + Ord + Hash + Debug + Send + Sync + 'static {}

impl<V: Clone + Ord + Hash + Debug + Send + Sync + 'static> Value for V {}

/// The answer to an operation of a ready-made model.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Output<V> {
    /// The operation was carried out.
    Done,
    /// The operation found this value, or none.
    Found(Option<V>),
    /// Whether the condition of the operation held.
    Held(bool),
}

/// Formats the answer as in a trace: `ok`, `3`, `nothing`, `yes`, `no`.
impl<V: Debug> Debug for Output<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Output::Done => f.write_str("ok"),
            Output::Found(Some(value)) => value.fmt(f),
            Output::Found(None) => f.write_str("nothing"),
            Output::Held(true) => f.write_str("yes"),
            Output::Held(false) => f.write_str("no"),
        }
    }
}
