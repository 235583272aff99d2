//! Promises weaker than linearizability, for systems that number the versions of their objects.
//!
//! A reply names the version that it returned or wrote, such as the revision of a key or the index of a log entry. The
//! checkers compare these numbers. They need no search, and judge runs of any length in constant time for each reply.
//!
//! # Map
//!
//! | module | promise | does not see |
//! |---|---|---|
//! | `sequential` | clients agree on one order of versions for each object | old values, and orders across objects |
//! | `own_writes` | a client sees its own writes | old values written by others |
//! | `monotonic` | a client never sees an older version than before | old values at a client's first read |
//! | `staleness` | a read is at most some time behind the newest acknowledged write | writes without an answer |
//!
//! All of them trust the numbers. A system that returns old content under a new number is only found by `sequential`, and
//! only if another reply has the right content.

mod monotonic;
mod own_writes;
mod sequential;
mod staleness;
#[cfg(test)]
mod story;

use sim::{Event, Observed, OperationId, Protocol};

pub use monotonic::MonotonicReads;
pub use own_writes::ReadYourWrites;
pub use sequential::SequentialConsistency;
pub use staleness::BoundedStaleness;

/// A protocol whose replies name versions.
pub trait Versioned: Protocol {
    /// Returns the version in a reply, if it has one.
    fn version(reply: &Self::Reply) -> Option<Version>;
}

/// A version of an object, returned by a read or created by a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Version {
    /// The object, such as the [`content_hash`](sim::content_hash) of its key.
    pub object: u64,
    /// The number. Later versions have higher numbers.
    pub number: u64,
    /// The [`content_hash`](sim::content_hash) of the value.
    pub content: u64,
    /// Whether the operation created this version.
    pub is_new: bool,
}

/// Returns the version in an observed reply.
fn replied<P: Versioned>(observed: &Observed<'_, P>) -> Option<(OperationId, Version)> {
    let Event::Responded { id, reply } = observed.what else { return None };
    P::version(reply).map(|version| (*id, version))
}
