//! The simulated Linux, compared with the real one and kept apart from it.
// Elsewhere no program can be hosted.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#![expect(clippy::disallowed_methods, reason = "the tests use the real machine")]

mod engine;
mod generated;
mod interfaces;
mod isolation;
mod manual;
mod node;
mod programs;
