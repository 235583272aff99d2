//! The request to open a run at one moment.

use std::time::Duration;

use crate::vocabulary::{NodeId, Time};

/// The signature of a run that a [`Halt`] or [`halt`](crate::halt()) has ended. It is no failure.
pub const HALTED: &str = "sim::halted";

/// Ends a run before the events of a moment. The run then shows the disks of this
/// moment, and not those of its restarts.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Halt {
    /// The moment.
    pub at: Time,
    /// A process that gets [`Signal::Visit`](crate::Signal::Visit), and the time in which it must [end the run](crate::halt()). Meanwhile
    /// all processes go on, but no fault begins or ends, and no checker judges.
    pub visit: Option<(NodeId, Duration)>,
}

impl Halt {
    /// Creates a halt at a moment, with or without a visit.
    pub fn new(at: Time, visit: Option<(NodeId, Duration)>) -> Halt {
        Halt { at, visit }
    }
}
