//! Checkers for families of protocols, independent of the implementation.
//!
//! An adapter reports facts about a node: a vote, an entry on its disk, an applied entry. The checkers read only these
//! facts. They know neither the messages nor the state of an implementation, so they judge all implementations of a
//! protocol alike.
//!
//! A node's own conclusion, such as its commit index, is a claim. The checkers verify claims and never rely on them. Their
//! evidence is applied entries, and data reported as durable by the engine.
//!
//! ```
//! use oracle::consensus::{Acknowledged, ElectionSafety, LogFact, Replicated};
//! use sim::{Checks, Property, Protocol};
//!
//! // A protocol whose only facts are those of a replicated log.
//! #[derive(Clone, Debug, Hash)]
//! struct Message;
//! impl sim::Payload for Message {}
//!
//! struct Log;
//! impl Protocol for Log {
//!     type Message = Message;
//!     type Fact = LogFact;
//!     type Operation = ();
//!     type Reply = Acknowledged;
//! }
//!
//! impl Replicated for Log {
//!     fn log_fact(fact: &LogFact) -> Option<&LogFact> {
//!         Some(fact)
//!     }
//!     fn acknowledged(reply: &Acknowledged) -> Option<Acknowledged> {
//!         Some(*reply)
//!     }
//! }
//!
//! // A scenario adds this by `.checks(checks())`.
//! fn checks() -> impl Checks<Log> {
//!     Property::new("election_safety", ElectionSafety::default())
//! }
//! ```
//!
//! # Map
//!
//! | module | content |
//! |---|---|
//! | [`bank`] | transfers between accounts: the total stays the same |
//! | `calls` | [`Calls`]: the operations of actors that are clients, for the checkers of histories |
//! | [`consensus`] | replicated logs with terms and leaders: Raft and similar protocols |
//! | [`isolation`] | transactions: read committed, snapshot isolation, serializable and strict serializable |
//! | [`linearizability`] | the answers that clients see, for any system |
//! | [`membership`] | groups with failure detection: SWIM and similar protocols |
//! | [`messages`] | brokers, streams and job queues: lost, repeated, reordered and invented messages |
//! | [`replicated`] | replicated stores: after the heal, all replicas have each acknowledged write, and agree |
//! | [`ring`] | keys distributed over nodes by a hash ring, with one copy each and numbered epochs |
//! | [`versions`] | weaker promises, such as monotonic reads, for replies with version numbers |
//!
//! The families share these private modules: `by_node` stores a value for each node, `draw` is the input of a workload, `pending`
//! tracks the open operations of a client, `unread` counts the writes that no read has checked, and `story` runs checkers on
//! handwritten histories in tests.

pub mod bank;
mod by_node;
mod calls;
pub mod consensus;
mod draw;
pub mod isolation;
pub mod linearizability;
pub mod membership;
pub mod messages;
mod pending;
pub mod replicated;
pub mod ring;
#[cfg(test)]
mod story;
mod unread;
pub mod versions;

pub use calls::Calls;
pub use draw::Draw;
