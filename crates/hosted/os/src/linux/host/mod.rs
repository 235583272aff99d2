//! The real machine.
//!
//! | module | holds |
//! |---|---|
//! | `pinning` | keeps a thread of the engine and its processes on one processor |
//! | `tuning` | the settings of the real kernel that make a handover cheap |
//! | `heap` | huge pages for the heap of a node |
//! | `memory` | the memory that a process shares with the engine |
//! | `limits` | the resource limits of this process |
//! | `debugger` | the script for gdb, and what it reads |
//! | `real`, `real_files` | the real operating system, and what a node may read of it |

pub mod debugger;
pub mod heap;
pub mod limits;
pub mod memory;
pub mod pinning;
pub mod real;
pub mod real_files;
pub mod tuning;
