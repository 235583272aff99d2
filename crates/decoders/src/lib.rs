//! Finds the requests and responses of HTTP, Redis and PostgreSQL in the bytes of a connection.
//!
//! **Use `squall-async`, not this crate.** It has no stable interface.
//!
//! # Map
//!
//! The module `internal` holds everything.

#[doc(hidden)]
pub mod internal;
