//! Calls that wait, and the signals that end them.

use std::ffi::c_int;

use super::memory::Pointer;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::{Deadline, Id};
use crate::linux::kernel::error::{EAGAIN, EBADF, EINTR, EINVAL, Error};
use crate::linux::kernel::process::signals::FIXED;
use crate::linux::kernel::process::threads::{Awaited, Breaks, Ending, Wait};
use crate::linux::node::{handle_signals_and_block, spin, wait, with};
use crate::linux::platform::platform;

/// Returns the object of a descriptor, unless it only names a file.
pub fn object(kernel: &mut Kernel, descriptor: c_int) -> Result<Id, Error> {
    Some(kernel.adopted_object(descriptor)?).filter(|object| !kernel.machine.object(*object).is_path()).ok_or(EBADF)
}

/// Runs a call on the object of a descriptor. The object stays open meanwhile, even if another thread closes the descriptor.
pub fn holding<T>(descriptor: c_int, call: impl FnOnce(Id) -> Result<T, Error>) -> Result<T, Error> {
    let object = with(|kernel| object(kernel, descriptor).inspect(|object| kernel.hold(*object)))?;
    let result = call(object);
    with(|kernel| kernel.release(object));
    result
}

/// How long a call on an object may wait.
#[derive(Clone, Copy)]
pub struct Patience {
    object: Id,
    pub waits: bool,
    until: Option<Deadline>,
}

impl Patience {
    pub fn new(object: Id, waits: bool) -> Patience {
        Patience { object, waits, until: None }
    }

    /// By the flags of the object and of the call, and by the timeout of a socket for this direction.
    pub fn of(kernel: &mut Kernel, object: Id, flags: c_int, sends: bool) -> Patience {
        let options = kernel.machine.socket(object).ok().map(|socket| &socket.options);
        let timeout_ns = options.and_then(|it| if sends { it.send_timeout_ns } else { it.receive_timeout_ns });
        let waits =
            kernel.machine.object(object).is_blocking() && flags & libc::MSG_DONTWAIT == 0 && timeout_ns != Some(0);
        Patience { object, waits, until: timeout_ns.map(|timeout_ns| kernel.machine.base.after(timeout_ns)) }
    }

    /// The flags of a call, as the kernel needs them.
    pub fn flags(&self, flags: c_int) -> c_int {
        if self.waits { flags } else { flags | libc::MSG_DONTWAIT }
    }

    /// Repeats an attempt until it no longer fails with `EAGAIN`.
    pub fn retry<T>(&self, mut attempt: impl FnMut(&mut Kernel) -> Result<T, Error>) -> Result<T, Error> {
        loop {
            match with(&mut attempt) {
                Err(EAGAIN) => self.wait()?,
                result => return result,
            }
        }
    }

    /// Waits for a change of the object, or returns the error of the call.
    pub fn wait(&self) -> Result<(), Error> {
        let breaks = if self.until.is_some() { Breaks::ForStops } else { Breaks::ForHandlers };
        match self.waits.then(|| wait(Wait { on: Awaited::Object(self.object), until: self.until, breaks })) {
            Some(Ending::Woken) => Ok(()),
            Some(Ending::TimedOut) | None => Err(EAGAIN),
            Some(Ending::Interrupted) => Err(if self.until.is_some() { EINTR } else { Error::Restart }),
        }
    }
}

/// Repeats a look for events until it finds some, or the time is over. Such calls never restart.
pub fn poll(
    on: Awaited,
    timeout_ns: Option<u64>,
    breaks: Breaks,
    mut look: impl FnMut(&mut Kernel) -> Result<usize, Error>,
) -> Result<usize, Error> {
    let until = timeout_ns.map(|timeout_ns| with(|kernel| kernel.machine.base.after(timeout_ns)));
    loop {
        match with(&mut look)? {
            // Only `epoll_wait` and `sigtimedwait` return without a look at the signals.
            0 if timeout_ns == Some(0) && (breaks == Breaks::ForStops || !is_signalled()) => return Ok(spin()),
            0 => {}
            found => return Ok(found),
        }
        match wait(Wait { on, until, breaks }) {
            Ending::Woken => {}
            Ending::TimedOut => return with(look),
            Ending::Interrupted if breaks == Breaks::ForStops || is_signalled() => return Err(EINTR),
            Ending::Interrupted => {}
        }
    }
}

/// Whether a handler is about to run.
fn is_signalled() -> bool {
    with(|kernel| {
        kernel.process.signals.drop_ignored(&kernel.process.threads);
        kernel.process.signals.due(&kernel.process.threads) != 0
    })
}

/// Blocks a set of signals. Returns the set before.
pub fn set_mask(kernel: &mut Kernel, mask: u64) -> u64 {
    let process = &mut kernel.process;
    let before = std::mem::replace(&mut process.threads.own().mask, mask & !FIXED);
    process.signals.interrupt_receivers(&mut process.threads);
    before
}

/// Reads a set of signals, with the length that the program gives.
pub fn read_mask(mask: Pointer, len: usize) -> Result<u64, Error> {
    if len == size_of::<u64>() { mask.read() } else { Err(EINVAL) }
}

/// Reads the address and the length of a mask. `pselect6` and `io_pgetevents` pass both behind one pointer.
pub fn follow_mask(pair: Option<Pointer>) -> Result<(Pointer, usize), Error> {
    match pair.filter(|pair| !pair.is_null()) {
        Some(pair) => Ok((pair.follow()?, pair.at(8).read()?)),
        None => Ok((Pointer::NULL, 0)),
    }
}

/// Runs a call with another mask, if there is one. The handlers that have interrupted it still run under this mask.
pub fn masked<T>(mask: Pointer, len: usize, call: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
    if mask.is_null() {
        return call();
    }
    let mask = read_mask(mask, len)?;
    let before = with(|kernel| set_mask(kernel, mask));
    let result = call();
    if matches!(result, Err(EINTR)) {
        handle_signals_and_block(Some(before));
    }
    // Otherwise the end of the first handler restores the mask.
    if !platform().has_due_handlers() {
        with(|kernel| set_mask(kernel, before));
    }
    result
}
