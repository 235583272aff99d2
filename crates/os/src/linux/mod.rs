//! The implementation for Linux on x86-64 with glibc.
//!
//! | module | holds |
//! |---|---|
//! | `nursery` | starts and ends the processes of nodes |
//! | `relaunch` | gives their memory the same addresses in each run |
//! | `loader` | runs an executable in place of a linked program |
//! | `startup` | the arguments and variables of a node |
//! | `pinning` | keeps a thread of the engine and its processes on one processor |
//! | `patience` | detects processes that never wait, or wait for the real kernel |
//! | `calls` | the simulated system calls |
//! | `traps`, `filter` | catch the calls that bypass libc |
//! | `panics` | reports the panics of a program, or lets it catch them |
//! | `process` | the process of a node: the switches between its threads and the engine |
//! | `forks` | the copies of that process for snapshots |
//! | `probes` | the runtime of an instrumented build |
//! | `turns` | the threads of a linked program, on one real thread |
//! | `coroutines` | the threads of an executable, likewise |
//! | `spaces` | the address spaces of its processes |
//! | `segments` | the shared memory of System V |
//! | `mappings` | the memory that shows files, and the stores to it |
//! | `stubs` | the real processes that hold all of them but the first |
//! | `kernel` | the state of the operating system, without `unsafe` |
//! | `heap` | huge pages for the heap of a node |
//! | `signal_stack` | the stack on which a thread handles a fault |
//! | `memory` | the memory that a process shares with the engine |
//! | `debugger` | the script for gdb, and what it reads |
//! | `tuning` | the settings of the real kernel that make a handover cheap |
//! | `real`, `real_files` | the real operating system, and what a node may read of it |

mod calls;
mod coroutines;
mod debugger;
mod filter;
mod forks;
mod heap;
mod kernel;
mod loader;
mod mappings;
mod memory;
mod nursery;
mod panics;
mod patience;
mod pinning;
mod probes;
mod process;
mod real;
mod real_files;
mod relaunch;
mod segments;
mod signal_stack;
mod spaces;
mod startup;
mod stubs;
mod traps;
mod tuning;
mod turns;

pub use calls::{Limits, limits, name as call_name};
pub use loader::exec;
pub use memory::Ended;
pub use nursery::{Nursery, Process, Snapshot, serve};
pub use panics::watch_panics;
pub use probes::is_instrumented;
pub use process::{exit, has_disk_error, is_inside, printed_by, tell, uptime};
pub use startup::{arguments, copy_of_program, start_with, variables};
