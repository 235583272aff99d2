//! The calls that the loader carries out for an executable.

use std::ffi::{c_int, c_long};

use super::{frames, processes, sharing, space, threads};
use crate::linux::calls::Loader;
use crate::linux::kernel::error::Error;
use crate::linux::node::{Prelude, begin_call, give_up_at, handle_signals, kill, with};
use crate::linux::platform::coroutines::{self, Entry};
use crate::linux::platform::platform;

pub struct Handlers {
    /// The way back to the guest, with which a new thread begins.
    pub leave: Entry,
}

impl Loader for Handlers {
    fn map(&self, arguments: [usize; 6]) -> Result<usize, Error> {
        space::map(arguments)
    }

    fn change_map(&self, number: c_long, arguments: [usize; 6]) -> Result<usize, Error> {
        space::change(number, arguments)
    }

    fn move_break(&self, end: usize) -> usize {
        space::move_break(end)
    }

    fn share(&self, number: c_long, arguments: [usize; 6]) -> Result<usize, Error> {
        sharing::call(number, arguments)
    }

    fn spawn(&self, arguments: [usize; 6]) -> Result<usize, Error> {
        if arguments[0] as c_int & threads::SHARES_ALL == threads::SHARES_ALL {
            return threads::start(arguments, self.leave);
        }
        begin_change(libc::SYS_clone).and_then(|()| processes::start(arguments, self.leave))
    }

    fn exec(&self, arguments: [usize; 6]) -> Result<usize, Error> {
        begin_change(libc::SYS_execve)?;
        let program = processes::read_program(arguments)?;
        with(|kernel| coroutines::outlive(kernel.process.threads.alive.keys().copied(), kernel.process.ties.id));
        let guest = program.start().unwrap_or_else(|error| match error {
            Error::Refused(limit) => give_up_at(limit),
            _ => kill(libc::SIGSEGV),
        });
        coroutines::own(|own| *own = guest);
        Ok(0)
    }

    fn end_thread(&self, code: c_int) {
        threads::end(code)
    }

    fn clear_at_end(&self, word: usize) -> usize {
        threads::clear_at_end(word)
    }

    fn control_thread(&self, operation: usize, address: usize) -> Result<usize, Error> {
        threads::control(operation, address)
    }

    fn change_signal_stack(&self, new: usize, old: usize) -> Result<usize, Error> {
        frames::change_signal_stack(new, old)
    }

    fn end_handler(&self) -> usize {
        frames::pop().unwrap_or_else(|_| kill(libc::SIGSEGV));
        coroutines::own(|guest| guest.registers[libc::REG_RAX])
    }
}

/// Lets the time of `fork` or `execve` pass. Signals come first: otherwise a child could be born after the kill of its group.
fn begin_change(number: c_long) -> Result<(), Error> {
    begin_call(number, Prelude::All);
    handle_signals();
    if platform().has_due_handlers() { Err(Error::Restart) } else { Ok(()) }
}
