//! Linearizability: each operation of a client takes effect at one moment between its invocation and its answer (Herlihy
//! and Wing 1990).
//!
//! [`Linearizability`] judges the clients of any system during a run. It reports the first answer that no order of
//! operations explains. [`History`] judges recorded operations.
//!
//! # Map
//!
//! | module | content |
//! |---|---|
//! | [`model`] | the sequential specification of an object: [`Register`], [`Map`], [`Counter`], [`Set`], [`Queue`], [`Lock`] |
//! | `checker` | the property, for a protocol whose clients use a model |
//! | `final_answers` | after the heal, clients get answers |
//! | `history` | the operations of one object |
//! | `recording` | a fast proof for a history whose answers are all known |
//! | `answer` | the end of an operation |
//! | `order` | the order of effects, if the system reports it |
//! | `search` | the search for an order |
//! | `trail` | the order that a search found |
//! | `contradiction` | the few operations that contradict each other |
//!
//! # Limits
//!
//! A search visits at most 200,000 states, and ten more for each operation. Beyond that the run remains unjudged.
//! If the system reports the [order of effects](Modelled::effect), a correct run needs no search.
//!
//! After 4,096 operations on an object, the history replaces the older half by at most 64 possible states. If there are more,
//! a later wrong answer remains unjudged. So does a late answer to a forgotten operation.

mod answer;
mod checker;
mod contradiction;
#[cfg(test)]
mod exhaustive;
mod final_answers;
mod history;
pub mod model;
mod order;
mod recording;
mod search;
#[cfg(test)]
mod timeouts;
mod trail;

pub use answer::Answer;
pub use checker::{Linearizability, Modelled};
pub use contradiction::{Call, Contradiction};
pub use final_answers::FinalAnswers;
pub use history::{History, Verdict};
pub use model::counter::Counter;
pub use model::lock::Lock;
pub use model::map::Map;
pub use model::queue::Queue;
pub use model::register::Register;
pub use model::set::Set;
pub use model::{Model, Output};
pub use recording::Recording;
