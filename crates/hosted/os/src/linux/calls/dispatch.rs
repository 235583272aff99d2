//! The way of a call: its prelude, its handler, and the signals after it.

use std::ffi::c_long;
use std::fmt;

use super::memory::{self, Argument, raw};
use super::row::{Loader, Support};
use super::table::find;
use super::tracing::{describe, name, traced};
use super::{opening, polling, signals};
use crate::linux::host::real;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::error::{EFAULT, EFBIG, EINTR, ENOSYS, Error};
use crate::linux::kernel::identity::UPTIME_NS;
use crate::linux::kernel::unsupported::{Answer, LIMITS, Limit};
use crate::linux::node::{Prelude, begin_call, give_up, handle_signals, is_executable, lack, refuse, with};
use crate::linux::platform::{platform, probes, stubs};

/// Simulates a system call of a linked program, or one that the loader makes for its guest.
///
/// # Safety
/// The program must allow what this call does to its memory on Linux.
pub unsafe fn simulate(number: c_long, raw: [usize; 6]) -> Result<usize, Error> {
    // SAFETY: the caller vouches for the arguments.
    Call { number, arguments: unsafe { Argument::all(raw) } }.make(find(number).map_or(UNKNOWN, |(_, row)| row.linked))
}

/// Simulates a system call of an executable. Returns [`Error::Restart`] if the call begins again after a handler.
///
/// # Safety
/// As for [`simulate`].
pub unsafe fn simulate_loaded(loader: &dyn Loader, number: c_long, raw: [usize; 6]) -> Result<usize, Error> {
    // SAFETY: the caller vouches for the arguments.
    let call = Call { number, arguments: unsafe { Argument::all(raw) } };
    let make = || match find(number).map_or(UNKNOWN, |(_, row)| row.loaded) {
        Support::Loaded(handler) => call.attempt(|arguments| handler(loader, arguments)),
        support => call.make(support),
    };
    if with(|kernel| kernel.traces_calls) { traced(number, call.arguments, &make) } else { make() }
}

/// Makes a call for the allocator of the kernel, or for a thread that has left.
///
/// An allocator reads clocks and random numbers, and real ones would change its later calls. So these are constant.
///
/// # Safety
/// As for [`simulate`].
pub unsafe fn pass(number: c_long, raw: [usize; 6]) -> Result<usize, Error> {
    // SAFETY: the caller vouches for the arguments.
    unsafe {
        let put = |at: usize, bytes: &[u8]| real::copy(at, bytes.as_ptr() as usize, bytes.len()).then_some(());
        match number {
            libc::SYS_clock_gettime => {
                let time = memory::duration(UPTIME_NS, 1).map(u64::to_ne_bytes);
                put(raw[1], time.as_flattened()).map(|()| 0).ok_or(EFAULT)
            }
            libc::SYS_getrandom => {
                (0..raw[1]).try_for_each(|at| put(raw[0] + at, &[at as u8])).map(|()| raw[1]).ok_or(EFAULT)
            }
            _ => real::result(real::call(number, raw)),
        }
    }
}

/// The support of a number without a row.
const UNKNOWN: Support = Support::Absent(ENOSYS);

struct Call {
    number: c_long,
    arguments: [Argument; 6],
}

impl Call {
    fn make(&self, support: Support) -> Result<usize, Error> {
        let _unprobed = probes::Unprobed::begin();
        match if let Support::ByArguments(choose) = support { choose(self.arguments) } else { support } {
            Support::Simulated(prelude, handler) => self.simulate(prelude, handler),
            Support::Immediate(handler) => self.attempt(handler),
            // SAFETY: the program has offered the arguments.
            Support::Passed => unsafe { stubs::call(self.number, raw(self.arguments)) },

            Support::Declined => Err(ENOSYS),
            Support::Absent(error) => self.simulate(Prelude::All, |_| {
                let name =
                    find(self.number).map_or_else(|| format!("syscall_{}", self.number), |(name, _)| name.into());
                Err(lack(&name, error))
            }),
            Support::Refused(advice) => self.simulate(Prelude::All, |_| refuse(&self.to_string(), advice)),
            Support::Loaded(_) | Support::ByArguments(_) => {
                unreachable!("the row of {self} has this support in a wrong place")
            }
        }
    }

    fn simulate(
        &self,
        prelude: Prelude,
        handler: impl Fn([Argument; 6]) -> Result<usize, Error>,
    ) -> Result<usize, Error> {
        begin_call(self.number, prelude);
        loop {
            let result = self.attempt(&handler);
            if prelude == Prelude::All && with(Kernel::may_poll) {
                polling::examine(self.number, self.arguments, result);
            }
            match (result, handle_signals()) {
                (Err(Error::Restart), true) | (Err(Error::Resume), _) => {
                    if platform().has_due_handlers() {
                        return Err(Error::Restart);
                    }
                }
                (Err(Error::Restart), false) => return Err(EINTR),
                (result, _) => return result,
            }
        }
    }

    /// Runs a handler, and again for each inherited descriptor that it meets.
    fn attempt(&self, handler: impl Fn([Argument; 6]) -> Result<usize, Error>) -> Result<usize, Error> {
        let mut result = handler(self.arguments);
        while let Err(Error::Inherited(descriptor)) = result {
            result = opening::adopt(descriptor).and_then(|()| handler(self.arguments));
        }
        result.map_err(|error| match error {
            Error::Refused(limit) => self.answer(limit),
            Error::FileSize => {
                signals::raise(libc::SIGXFSZ);
                EFBIG
            }
            error => error,
        })
    }

    /// Returns the error for a use that the model lacks, or ends the run.
    fn answer(&self, limit: Limit) -> Error {
        let (limit, advice, answer) = LIMITS[limit as usize];
        match answer {
            Answer::Named(feature, error) if is_executable() => lack(feature, Error::Errno(error)),
            Answer::Numbered(positions, error) if is_executable() => {
                let append = |name, position: &usize| format!("{name}_{}", self.arguments[*position].int() as u32);
                lack(&positions.iter().fold(name(self.number), append), Error::Errno(error))
            }
            _ => give_up(format!("called {self} with {limit}, which is not simulated"), advice),
        }
    }
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&describe(self.number, self.arguments))
    }
}
