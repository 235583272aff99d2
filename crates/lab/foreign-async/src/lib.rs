//! Published async systems under the harness: unmodified, from the registry, and run as by their users.
//!
//! # Map
//!
//! | module | content |
//! |---|---|
//! | [`chitchat`](mod@chitchat) | cluster membership by gossip over UDP |
//! | [`openraft`](mod@openraft) | a replicated store with `openraft` |
//! | [`sqlite`] | a web service with `axum`, and SQLite behind it |
//! | `operations` | the operations of clients that save texts |

pub mod chitchat;
pub mod openraft;
mod operations;
pub mod sqlite;
