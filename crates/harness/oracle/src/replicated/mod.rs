//! The workload for replicated stores: clients add unique elements, and after the heal read what each replica itself holds.
//!
//! It demands eventual consistency, and no order. So it suits asynchronous replication and several leaders, and needs no search.
//!
//! ```
//! use std::time::Duration;
//!
//! use oracle::replicated::Replicas;
//!
//! // A scenario adds this by `.checker("replicated", checker)`.
//! let checker = Replicas::converge_within(Duration::from_secs(10));
//! ```

mod checker;
#[cfg(test)]
mod examples;

use std::fmt;

use serde::{Deserialize, Serialize};
use sim::{NodeId, Protocol};

pub use self::checker::Replicas;
use crate::draw::Draw;
use crate::linearizability::Answer;

/// A trace shows this many elements of a read.
const SHOWN_MAX: usize = 6;

/// An operation on a replicated store.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Operation {
    /// Writes an [`element`] through any node. Returns [`Output::Added`].
    Add(u64),
    /// Returns the [`Output::Elements`] that this replica itself holds. It must not ask another one.
    Read(NodeId),
}

/// The result of an [`Operation`].
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Output {
    /// The acknowledgement of a write.
    Added,
    /// All elements of a replica. Their order does not count, and a repetition gets a warning.
    Elements(Vec<u64>),
}

/// The end of an [`Operation`].
pub type Reply = Answer<Output>;

/// A protocol whose clients use a replicated store.
pub trait Replicating: Protocol {
    /// Returns the operation on the store, or `None` if this one does not concern it.
    fn operation(operation: &Self::Operation) -> Option<Operation>;

    /// Returns the end of such an operation.
    fn reply(reply: &Self::Reply) -> Reply;
}

/// Returns an element that no other operation of the run adds. Its last five digits name the client.
pub fn element(draw: Draw) -> u64 {
    u64::from(draw.id().ordinal) * 100_000 + u64::from(draw.id().client.number())
}

impl fmt::Debug for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Operation::Add(element) => write!(f, "add {element}"),
            Operation::Read(replica) => write!(f, "read {replica}"),
        }
    }
}

impl fmt::Debug for Output {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Output::Added => f.write_str("ok"),
            Output::Elements(all) if all.len() > SHOWN_MAX => write!(f, "{} elements", all.len()),
            Output::Elements(all) => all.fmt(f),
        }
    }
}
