//! The implementation for Linux on x86-64 with glibc. Each layer uses only those below it.
//!
//! | layer | holds |
//! |---|---|
//! | `fork_server` | starts and ends the processes of nodes |
//! | `loader` | runs an executable in place of a linked program |
//! | `entry` | catches the calls that bypass libc |
//! | `calls` | the table of system calls, and their handlers |
//! | `node` | the real process of a node: the switches between its threads and the engine |
//! | `platform` | the threads and the memory of a linked program or an executable |
//! | `host` | the real machine |
//! | `kernel` | the state of the operating system, without `unsafe` |

mod calls;
mod entry;
mod fork_server;
mod host;
mod kernel;
mod loader;
mod node;
mod platform;

pub use calls::{Manual, manual, name as call_name};
pub use fork_server::nursery::{Nursery, Process, Snapshot};
pub use fork_server::server::serve;
pub use host::limits::host_limits;
pub use host::memory::Ended;
pub use host::real_files::describe_real;
pub use loader::{exec, host_level};
pub use node::captures::watch_captures;
pub use node::panics::watch_panics;
pub use node::startup::{arguments, copy_of_program, has_open, start_with, variables};
pub use node::{cannot_start, exit, has_disk_error, is_healed, is_inside, printed_by, tell, uptime};
pub use platform::probes::is_instrumented;
