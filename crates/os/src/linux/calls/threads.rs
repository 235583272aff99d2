//! Futexes, on which all locks wait, and the names of threads.

use std::ffi::c_int;

use libc::{FUTEX_TID_MASK, FUTEX_WAIT, FUTEX_WAIT_BITSET, FUTEX_WAKE, FUTEX_WAKE_BITSET};

use super::memory::{Argument, Pointer};
use super::processes::{check_thread, thread_id};
use crate::choice::Choice;
use crate::linux::kernel::base::Deadline;
use crate::linux::kernel::error::{EAGAIN, EDEADLK, EINTR, EINVAL, ENOSYS, EPERM, ESRCH, ETIMEDOUT, Error};
use crate::linux::kernel::process::threads::{Awaited, Breaks, CONTENDED, Ending, Wait, thread_name};
use crate::linux::kernel::process::timers::Clock;
use crate::linux::kernel::unsupported::Limit;
use crate::linux::node::{spin, wait, with};

/// Waits on a word, or wakes the threads that do. `extra` is a timeout or a second count.
pub fn futex(
    word: Pointer,
    operation: c_int,
    value: u32,
    extra: Argument,
    other: Pointer,
    last: u32,
) -> Result<usize, Error> {
    let command = operation & !(libc::FUTEX_PRIVATE_FLAG | libc::FUTEX_CLOCK_REALTIME);
    let clock = if operation & libc::FUTEX_CLOCK_REALTIME == 0 { Clock::Monotonic } else { Clock::Wall };
    let bits = if matches!(command, FUTEX_WAIT_BITSET | FUTEX_WAKE_BITSET) { last } else { u32::MAX };
    if clock == Clock::Wall && command != FUTEX_WAIT_BITSET && command < libc::FUTEX_LOCK_PI {
        return Err(ENOSYS);
    }
    if bits == 0 || !word.number().is_multiple_of(4) {
        return Err(EINVAL);
    }
    let wake = |count: usize| {
        with(|kernel| {
            kernel.process.threads.note_wake(word.number(), word.read().ok());
            kernel.wake_futex(word.number(), bits, count, operation & libc::FUTEX_PRIVATE_FLAG == 0)
        })
    };
    match command {
        FUTEX_WAIT | FUTEX_WAIT_BITSET => {
            // The first one waits for a duration, as in parking_lot. The second one waits until a time, as in std.
            let until = extra.timeout_ns()?.map(|time_ns| clock.deadline(time_ns, command == FUTEX_WAIT_BITSET));
            if word.read::<u32>()? != value {
                return Err(EAGAIN);
            }
            let is_spurious = with(|kernel| {
                // An executable waits with the same value for the end of thread 2. A mutex of glibc has its owner behind its word.
                let is_owned = || word.at(8).read().is_ok_and(|id: u32| kernel.process.threads.alive.contains_key(&id));
                let is_clear =
                    value != CONTENDED || kernel.process.command.is_none() || (command == FUTEX_WAIT && is_owned());
                kernel.process.threads.own().expected = if is_clear { value } else { 0 };
                kernel.machine.base.choices.strikes(Choice::SpuriousWake).is_some()
            });
            if is_spurious {
                return Ok(spin());
            }
            match wait(Wait { on: Awaited::Futex(word.number(), bits), until, breaks: Breaks::ForHandlers }) {
                Ending::Woken => Ok(0),
                Ending::TimedOut => Err(ETIMEDOUT),
                Ending::Interrupted => Err(if until.is_some() { EINTR } else { Error::Restart }),
            }
        }
        // Linux wakes one thread even for a count of 0.
        FUTEX_WAKE | FUTEX_WAKE_BITSET => Ok(wake((value as c_int).max(1) as usize)),
        libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => {
            let [woken, moved] = [value as c_int, extra.int()].map(|count| usize::try_from(count).or(Err(EINVAL)));
            let (woken, moved) = (woken?, moved?);
            if command == libc::FUTEX_CMP_REQUEUE && word.read::<u32>()? != last {
                return Err(EAGAIN);
            }
            Ok(wake(woken) + with(|kernel| kernel.process.threads.requeue(word.number(), other.number(), moved)))
        }
        libc::FUTEX_LOCK_PI | libc::FUTEX_LOCK_PI2 => {
            let clock = if command == libc::FUTEX_LOCK_PI { Clock::Wall } else { clock };
            lock(word, true, extra.timeout_ns()?.map(|time_ns| clock.deadline(time_ns, true)))
        }
        libc::FUTEX_TRYLOCK_PI => lock(word, false, None),
        libc::FUTEX_UNLOCK_PI if word.read::<u32>()? & FUTEX_TID_MASK != thread_id() => Err(EPERM),
        libc::FUTEX_UNLOCK_PI => word.write(0u32).inspect(|()| _ = wake(usize::MAX)).and(Ok(0)),
        libc::FUTEX_WAKE_OP | libc::FUTEX_WAIT_REQUEUE_PI | libc::FUTEX_CMP_REQUEUE_PI => {
            Err(Limit::FutexOperation.into())
        }
        _ => Err(ENOSYS),
    }
}

/// Takes a futex with priority inheritance. All waiters wake at an unlock, and the seed decides who gets it.
fn lock(word: Pointer, waits: bool, until: Option<Deadline>) -> Result<usize, Error> {
    loop {
        let value: u32 = word.read()?;
        match value & FUTEX_TID_MASK {
            0 => return word.write(value | thread_id()).and(Ok(0)),
            owner if owner == thread_id() => return Err(EDEADLK),
            owner => check_thread(owner as c_int).and(if waits {
                word.write(value | libc::FUTEX_WAITERS)
            } else {
                Err(EAGAIN)
            })?,
        }
        with(|kernel| kernel.process.threads.own().expected = CONTENDED);
        match wait(Wait { on: Awaited::Futex(word.number(), u32::MAX), until, breaks: Breaks::ForHandlers }) {
            Ending::Woken => {}
            Ending::TimedOut => return Err(ETIMEDOUT),
            // glibc would take `EINTR` for a success.
            Ending::Interrupted => return Err(Error::Resume),
        }
    }
}

/// The length of a `robust_list_head`.
const ROBUST_HEAD_LEN: usize = 24;

pub fn set_robust_list(head: usize, len: usize) -> Result<(), Error> {
    (len == ROBUST_HEAD_LEN).then(|| with(|kernel| kernel.process.threads.own().robust_list = head)).ok_or(EINVAL)
}

/// Carries out `get_robust_list`. musl asks it whether there are robust mutexes.
pub fn robust_list(thread: c_int, head: Pointer, len: Pointer) -> Result<(), Error> {
    let id = if thread == 0 { thread_id() } else { thread as u32 };
    let list = with(|kernel| kernel.relative(thread)?.threads.alive.get(&id).map(|it| it.robust_list).ok_or(ESRCH))?;
    len.write(ROBUST_HEAD_LEN).and(head.write(list))
}

/// Notes the name that the real kernel has just accepted for the running thread.
pub fn note_name(text: Pointer) {
    let name = thread_name((0..).map_while(|at| text.at(at).read().ok()));
    with(|kernel| kernel.name_thread(name));
}
