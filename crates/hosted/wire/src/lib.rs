//! The framing that the decoders, the readers of databases and the built-in clients share. It has no state, and makes no I/O.
//!
//! **Use `squall-async`, not this crate.** It has no stable interface.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `resp` | the commands and the values of Redis |
//! | `postgres` | the messages of PostgreSQL |
//! | `tests` | both, split in each way |

pub mod postgres;
pub mod resp;
#[cfg(test)]
mod tests;

/// The bytes break the protocol, whatever follows them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Malformed;
