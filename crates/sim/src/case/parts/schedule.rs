//! The policies by which a hosted program switches between its threads.

use std::fmt;

/// The value of [`DROPPED_SWITCHES`](crate::DROPPED_SWITCHES) that removes all switches.
pub(crate) const ALL_SWITCHES: u64 = (1 << 48) - 1;

/// A policy for the choice of the next thread.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum ThreadSchedule {
    /// The running thread gives way to a random one, with a fixed chance.
    RandomWalk,
    /// Probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010): random priorities, and one change of them.
    Pct2,
    /// The same with two changes.
    Pct3,
    /// A random walk that also holds a thread back while virtual time passes. It needs the fault `pause`.
    Starvation,
}

impl ThreadSchedule {
    /// Returns the policy for a value of [`THREAD_SCHEDULE`](crate::THREAD_SCHEDULE). There is none for 0, and for an unknown value.
    pub const fn from_knob(value: u64) -> Option<ThreadSchedule> {
        match value {
            1 => Some(ThreadSchedule::RandomWalk),
            2 => Some(ThreadSchedule::Pct2),
            3 => Some(ThreadSchedule::Pct3),
            4 => Some(ThreadSchedule::Starvation),
            _ => None,
        }
    }

    /// Returns the value of [`THREAD_SCHEDULE`](crate::THREAD_SCHEDULE) that selects this policy.
    pub const fn to_knob(self) -> u64 {
        self as u64 + 1
    }
}

impl fmt::Display for ThreadSchedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            ThreadSchedule::RandomWalk => "random walk",
            ThreadSchedule::Pct2 => "PCT with depth 2",
            ThreadSchedule::Pct3 => "PCT with depth 3",
            ThreadSchedule::Starvation => "starvation",
        })
    }
}
