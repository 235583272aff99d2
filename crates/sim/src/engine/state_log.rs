//! The `Debug` texts of the nodes along a run. They are no records, so traces and digests do not depend on them.

use std::any::Any;
use std::fmt::{self, Debug, Write};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::panics;
use crate::vocabulary::NodeId;

/// A report shows the state of each node if there are at most so many.
pub const SMALL_CLUSTER_MAX: usize = 9;

/// The number of bytes that the states of one run share. A state that grows with each step would otherwise take quadratic time.
const RUN_BYTES: u64 = 1 << 27;

/// The bounds for the share of one state.
const STATE_BYTES_MIN: u64 = 1 << 9;
const STATE_BYTES_MAX: u64 = 1 << 20;

/// Prints the state of a node. The scenario brings it, because a process need not have `Debug`.
#[derive(Clone, Copy)]
pub struct Describer(fn(&dyn Any) -> Option<&dyn Debug>);

impl Describer {
    /// Creates the describer for nodes of type `N`.
    pub fn of<N: Any + Debug>() -> Describer {
        Describer(|state| Some(state.downcast_ref::<N>()?))
    }
}

/// The state of a node after a call.
pub struct NodeState {
    /// The node.
    pub node: NodeId,
    /// The event of the call.
    pub event: u64,
    /// Its `Debug` text, or the beginning of a very long one.
    pub text: String,
}

/// With a [`Describer`], it receives the states of the nodes that have no status, in one traced run.
pub struct StateLog {
    bytes_max: usize,
    states: Mutex<Vec<NodeState>>,
}

impl StateLog {
    /// Creates the log for a run with this number of events.
    pub fn new(events: u64) -> StateLog {
        let bytes_max = (RUN_BYTES / events.max(1)).clamp(STATE_BYTES_MIN, STATE_BYTES_MAX) as usize;
        StateLog { bytes_max, states: Mutex::default() }
    }

    /// Removes and returns the states up to this event. The reader of the trace calls it for each record, so the log stays short.
    pub fn take(&self, event: u64) -> Vec<NodeState> {
        self.states().extract_if(.., |state| state.event <= event).collect()
    }

    pub(crate) fn add(&self, node: NodeId, event: u64, state: &dyn Any, describer: Describer) {
        let Some(state) = describer.0(state) else { return };
        let mut bounded = Bounded { text: String::new(), bytes_max: self.bytes_max };
        // After the panic of a node, its state can be too broken to print.
        let is_whole = matches!(panics::catch(|| write!(bounded, "{state:?}")), Ok(Ok(())));
        self.states().push(NodeState { node, event, text: bounded.text + if is_whole { "" } else { "…" } });
    }

    fn states(&self) -> MutexGuard<'_, Vec<NodeState>> {
        self.states.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Ends the printing of a long text by an error.
struct Bounded {
    text: String,
    bytes_max: usize,
}

impl Write for Bounded {
    fn write_str(&mut self, piece: &str) -> fmt::Result {
        let end = piece.floor_char_boundary(self.bytes_max - self.text.len());
        self.text += &piece[..end];
        if end == piece.len() { Ok(()) } else { Err(fmt::Error) }
    }
}
