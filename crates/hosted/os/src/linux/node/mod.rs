//! The real process of a node. Each module uses only those below it.
//!
//! | module | holds |
//! |---|---|
//! | `boot` | the start of a node |
//! | `startup` | the arguments and variables of a node |
//! | `panics` | reports the panics of a program, or lets it catch them |
//! | `threads` | the start and the end of a thread of a linked program |
//! | `signals` | the delivery of signals to their handlers |
//! | `exit` | the end of a process, by its own call or by a signal |
//! | `scheduling` | the points at which another thread can run: calls, probes and waits |
//! | `failure` | the end of a program by a mistake of its own, or at a limit of the harness |
//! | `handover` | the exchange with the engine |
//! | `captures` | notices a program that changes a value which its closure has captured |
//! | `stacks` | the stacks of an executable's threads, for a report |
//! | `questions` | the questions about machine code, in the middle of a step |
//! | `forks` | the copies of the process for snapshots |
//! | `state` | the kernel, and the role of each thread |

mod boot;
pub mod captures;
mod exit;
mod failure;
pub mod forks;
mod handover;
pub mod panics;
pub mod questions;
mod scheduling;
mod signals;
mod stacks;
pub mod startup;
mod state;
mod threads;

pub use self::boot::run;
pub use self::exit::{end, exit, kill};
pub use self::failure::{cannot_start, end_with_backtrace, fail, give_up, give_up_at, refuse};
pub use self::handover::watched;
pub use self::scheduling::{Prelude, begin_call, give_way, go_on, next_thread, rest, spin, wait};
pub use self::signals::{Handler, handle_signals, handle_signals_and_block};
pub use self::stacks::show_threads;
pub use self::state::{
    Role, abort, has_disk_error, is_executable, is_healed, is_in_kernel, is_inside, lack, printed_by, role, tell,
    uptime, with,
};
pub use self::threads::{Function, Start, begin_thread};
