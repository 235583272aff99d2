//! Published async systems under the harness: unmodified, from the registry, and run as by their users.
//!
//! `docs/results/hosted-programs.md` has the results. The stored cases are in `sim-seeds/foreign-async` of the repository.
//! Tests find them through the link `crates/lab/sim-seeds`, beside the lock file.
//!
//! # Map
//!
//! | module | content |
//! |---|---|
//! | [`chitchat`](mod@chitchat) | cluster membership by gossip over UDP |
//! | [`openraft`](mod@openraft) | a replicated store with `openraft` |
//! | [`sqlite`] | web services with `axum`, and SQLite behind them: texts, lists and a bank |
//! | [`hyper`](mod@hyper), [`tonic`](mod@tonic), [`rustls`], [`quinn`](mod@quinn), [`smol`](mod@smol) | one service over the transport of each library |
//! | `service` | this service: its texts, messages and clients |
//! | `operations` | the operations of clients that save texts |

#![forbid(unsafe_code)]

pub mod chitchat;
pub mod hyper;
pub mod openraft;
mod operations;
pub mod quinn;
pub mod rustls;
mod service;
pub mod smol;
pub mod sqlite;
pub mod tonic;
