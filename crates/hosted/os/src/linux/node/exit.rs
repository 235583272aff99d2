//! The end of a process, by its own call or by a signal.

use std::ffi::c_int;
use std::io;

use super::failure::{end_with_backtrace, give_up_at};
use super::handover::pause_for_ever;
use super::scheduling::next_thread;
use super::state::{is_executable, output, with};
use crate::linux::host::limits;
use crate::linux::kernel::family::Death;
use crate::linux::kernel::identity::PROCESS_ID;
use crate::linux::kernel::unsupported::Limit;
use crate::linux::platform::{coroutines, robust, spaces};
use crate::message::{Exit, ExitKind, Output};

/// Ends the program for the engine.
pub fn exit(exit: Exit) -> ! {
    output(Output::Exited(exit));
    pause_for_ever()
}

/// Carries out `exit_group`.
pub fn end(code: c_int) {
    // Linux keeps only the lowest byte of the code.
    end_child(Death::Exited(code as u8));
    exit(Exit { reason: format!("called exit({code})"), code: code as u8, kind: ExitKind::Call })
}

/// Ends the running process by a signal.
pub fn kill(signal: c_int) -> ! {
    // An allocator aborts if it gets no memory.
    let lacks_memory =
        signal == libc::SIGABRT && !is_executable() && io::Error::last_os_error().kind() == io::ErrorKind::OutOfMemory;
    if lacks_memory && limits::limits_memory() {
        give_up_at(Limit::HostMemory);
    }
    end_child(Death::Killed(signal));
    end_with_backtrace(Output::Killed { signal })
}

/// Ends the running process. Returns for the first one, whose end is that of the node.
fn end_child(death: Death) {
    let is_child = with(|kernel| {
        let id = kernel.process.ties.id;
        robust::abandon_all(kernel);
        if id != PROCESS_ID {
            kernel.tell_of(death);
            coroutines::outlive(kernel.process.threads.alive.keys().copied(), id);
            spaces::leave(kernel);
            kernel.exit(death);
            kernel.end_job(death);
        }
        id != PROCESS_ID
    });
    if is_child {
        coroutines::end(next_thread());
    }
}
