//! The system calls of a program under test.
//!
//! | module | holds |
//! |---|---|
//! | `functions` | the functions of libc that this crate replaces |
//! | `dispatch` | the way of a call |
//! | `polling` | which calls only poll |
//! | `tracing` | calls as text |
//! | `manual` | the lists for the manual |
//! | `table`, `row` | each call with its support |
//! | `memory`, `waiting` | what many calls need |
//! | others | the calls by subject |

mod aio;
mod ancillary;
mod attributes;
mod children;
mod controls;
mod descriptors;
mod dispatch;
mod files;
mod folders;
mod functions;
mod interfaces;
mod locks;
mod manual;
mod maps;
mod memory;
mod messages;
mod notices;
mod opening;
mod polling;
mod polls;
mod processes;
mod programs;
mod resources;
mod row;
mod semaphores;
mod signals;
mod sockets;
mod splices;
mod status;
mod table;
mod threads;
mod time;
mod timers;
mod tracing;
mod transfers;
mod users;
mod waiting;
mod watches;

use std::time::Instant;

pub use self::controls::PASSED_CONTROLS;
pub use self::dispatch::{pass, simulate, simulate_loaded};
pub use self::manual::{Manual, manual};
pub use self::maps::{CHANGES as MAP_CHANGES, move_in_parts};
pub use self::memory::Pointer;
pub use self::programs::ProgramFile;
pub use self::row::{Loader, Support};
pub use self::table::AREAS;
pub use self::tracing::name;
pub use self::waiting::set_mask;
use crate::linux::node::{is_inside, uptime};

/// Makes the linker include the replaced functions, and checks that it preferred them to those of libc.
///
/// # Panics
/// If the program would see the real clock.
#[expect(clippy::disallowed_methods, reason = "the clock is the subject of the check")]
pub fn check() {
    std::hint::black_box(functions::KEEP);
    assert!(is_inside(), "the check runs in the process of a node");
    let before = uptime();
    std::hint::black_box(Instant::now());
    assert!(uptime() > before, "`Instant::now` shows real time: the linker has not replaced `clock_gettime`");
}
