//! Small programs that call libc, each with its own assertions.
//!
//! | module | holds |
//! |---|---|
//! | `run` | the ways to run a program |
//! | `blocking` | calls that wait for another thread or a signal, on both kernels |
//! | `corners` | rare options and full queues, on both kernels |
//! | `files` | locks that wait, maps, boots, and a disk in trouble |
//! | `time` | clocks and deadlines |
//! | `threads` | what libc does for threads, and calls of an allocator |
//! | `machine` | the invented machine, and the real files |
//! | `endings` | signals and limits that end a program |
#![expect(clippy::undocumented_unsafe_blocks, reason = "each block is a plain call of libc")]

mod blocking;
mod corners;
mod endings;
mod files;
mod machine;
mod run;
mod threads;
mod time;
