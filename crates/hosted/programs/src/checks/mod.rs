//! Judges what programs record.
//!
//! | module | holds |
//! |---|---|
//! | `linearizability` | the operations of clients against a model |
//! | `transactions` | the operations as transactions, or on a bank |
//! | `messages` | the operations as those on a broker |
//! | `replicated` | the operations as those on a replicated store |
//! | `assertions` | the assertions of the Antithesis SDK |
//! | `records` | the output of that SDK, as valid JSON |
//! | `malformed` | refuses a run with a malformed record |
//! | `answers` | counts the operations without an answer, and looks for answers with data |
//! | `activity` | the traffic and the writes of a run |

pub mod activity;
pub(crate) mod answers;
pub mod assertions;
pub mod linearizability;
pub(crate) mod malformed;
mod messages;
mod records;
mod replicated;
mod transactions;
