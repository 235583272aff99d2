//! The implementation for Linux on x86-64 with glibc.
//!
//! | module | holds |
//! |---|---|
//! | `nursery` | starts and ends the processes of nodes |
//! | `startup` | the arguments and variables of a node |
//! | `pinning` | keeps a thread of the engine and its processes on one processor |
//! | `patience` | detects processes that never wait, or wait for the real kernel |
//! | `calls` | the simulated system calls |
//! | `traps` | catches the calls that bypass libc |
//! | `panics` | reports the panics of a program, or lets it catch them |
//! | `process` | the process of a node: the switches between its threads and the engine |
//! | `kernel` | the state of the operating system, without `unsafe` |
//! | `memory` | the memory that a process shares with the engine |
//! | `real` | the real operating system |

mod calls;
mod kernel;
mod memory;
mod nursery;
mod panics;
mod patience;
mod pinning;
mod process;
mod real;
mod startup;
mod traps;

pub use memory::Ended;
pub use nursery::{Nursery, Process, serve};
pub use panics::watch_panics;
pub use process::{exit, is_inside, printed_by, tell, uptime};
pub use startup::{arguments, copy_of_program, start_with, variables};
