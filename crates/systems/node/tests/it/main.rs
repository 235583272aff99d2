//! The node as real processes, and under the simulator.

#![cfg(unix)]

mod bad_input;
mod commands;
mod faults;
#[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod hosted;
#[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod journal;
mod operations;
mod preconditions;
mod processes;
mod proxy;
mod released;
mod restarts;
