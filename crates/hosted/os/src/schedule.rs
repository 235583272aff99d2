//! The part of the messages that concerns the order of threads.

use serde::{Deserialize, Serialize};

/// How a node chooses its next thread.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Schedule {
    /// The policy.
    pub policy: Policy,
    /// Whether threads also switch at the probes of an instrumented build.
    pub uses_probes: bool,
    /// Each byte sorts all switches into eight buckets. A switch does not happen if one of its buckets has its bit set.
    pub dropped: [u8; 6],
}

/// A policy for the choice of the next thread.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Policy {
    /// The running thread gives way to a random one, with a fixed chance.
    RandomWalk,
    /// The thread with the highest priority runs. At `depth - 1` points, it gets the lowest one.
    Pct {
        /// The number of ordering constraints in the bugs that it looks for.
        depth: u8,
    },
    /// A random walk that also holds a thread back while time passes.
    Starvation,
    /// The thread that has not run for the longest time comes next. Only a [delay](crate::delay) or the end of a time slice preempts one.
    RoundRobin,
}

/// A thread, as reports name it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ThreadName {
    /// Its id.
    pub id: u32,
    /// What it has called itself, up to the first zero.
    #[serde(with = "serde_bytes")]
    pub name: [u8; 16],
}

impl std::fmt::Display for ThreadName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.name.split(|byte| *byte == 0).next().unwrap_or_default() {
            [] => write!(f, "thread {}", self.id),
            name => write!(f, "thread {} `{}`", self.id, String::from_utf8_lossy(name).escape_debug()),
        }
    }
}

/// A place at which threads can switch.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Point {
    /// Before the system call with this number.
    Call(i64),
    /// Before an atomic operation.
    Atomic,
    /// Before a basic block that has seldom run.
    Block,
    /// In a loop without calls.
    Loop,
    /// At a breakpoint in an executable.
    Site(crate::code::Location),
}

/// The innermost return addresses of a thread, as in the file of its program, up to the first zero.
pub type Frames = [u32; 24];

/// A thread stops although it could go on.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Switch {
    /// The thread.
    pub from: ThreadName,
    /// What happens in its place.
    pub to: Successor,
    /// Where it stops.
    pub point: Point,
    /// The same in its source, unless the point is a call.
    pub frames: Option<Frames>,
    /// The number of outputs of its step before it.
    pub position: usize,
}

/// What happens in place of a thread.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Successor {
    /// Another thread runs.
    Thread(ThreadName),
    /// So many nanoseconds pass.
    Time(u64),
}

/// A thread at the end of a run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Waiter {
    /// A sentence with the thread, and the thing that it waits for.
    pub wait: String,
    /// Its backtrace, if it belongs to a linked program and waits.
    pub backtrace: String,
}
