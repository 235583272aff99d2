//! The built-in clients of scenario files.
//!
//! **Use the key `clients.url` of a scenario file, not this crate.** It has no stable interface.

#[doc(hidden)]
pub mod internal;
