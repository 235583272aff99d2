//! The built-in clients of scenario files.
//!
//! **Use the key `clients.url` of a scenario file, not this crate.** It has no stable interface.
//!
//! # Map
//!
//! The module `internal` holds everything.

#[doc(hidden)]
pub mod internal;
