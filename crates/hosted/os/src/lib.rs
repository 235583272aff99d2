//! A simulated operating system for one node of a cluster.
//!
//! An ordinary program makes system calls for sockets, clocks, files and threads. In the process of a node, this crate answers
//! them. Its kernel exists only there, and the clock, network and disk belong to an engine in another process. Outside of the
//! simulation the calls act as always.
//!
//! **Use `squall-async`, not this crate.** It connects this one to the engine, and its interface
//! is stable. The interface here may change in any release. `squall-async` exposes none of its types, only the behaviour of
//! the simulated system calls.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | [`message`] | the messages between the engine and a node |
//! | [`disk`] | the part of them that concerns files |
//! | [`shared`] | the part that concerns the volumes of several nodes |
//! | [`inputs`] | the part that concerns real files |
//! | [`image`] | the form of an unpacked container image |
//! | [`packet`] | the packets between two hosts |
//! | [`zone`] | the names that a container finds in DNS |
//! | [`choice`] | the behaviours among which Linux may choose |
//! | [`schedule`] | the part of the messages that concerns the order of threads |
//! | [`delay`] | the part that concerns the delays of a machine under load |
//! | [`code`] | the part that concerns the machine code of executables |
//! | `linux` | the implementation for Linux on x86-64 with glibc |
//! | `elsewhere` | the same interface for other platforms, where no process can be started |

pub mod choice;
pub mod code;
pub mod delay;
pub mod disk;
pub mod image;
pub mod inputs;
pub mod message;
pub mod packet;
pub mod schedule;
pub mod shared;
pub mod zone;

#[cfg(not(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu")))]
mod elsewhere;
#[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod linux;

#[cfg(not(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu")))]
use elsewhere as platform;
#[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
use linux as platform;

#[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
pub use linux::{Manual, manual};
pub use platform::{
    Ended, Nursery, Process, Snapshot, exit, host_level, is_healed, is_inside, printed_by, serve, tell, uptime,
    watch_panics,
};
pub use platform::{
    arguments, call_name, cannot_start, copy_of_program, describe_real, exec, has_disk_error, has_open, host_limits,
    is_instrumented, start_with, variables, watch_captures,
};

/// The most arguments of a node, without the name of its program.
pub const ARGUMENTS_MAX: usize = 1_000;

/// Whether this platform can run the process of a node.
pub const IS_SUPPORTED: bool = cfg!(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"));

/// The advice in each refusal of a machine.
pub const OTHER_MACHINES: &str =
    "on a Mac or on Arm, run campaigns in CI, and replay cases in an x86-64 virtual machine with Linux";
