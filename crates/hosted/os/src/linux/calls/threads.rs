//! Futexes, on which all locks wait, and the names of threads.

use std::ffi::c_int;

use libc::{FUTEX_TID_MASK, FUTEX_WAIT, FUTEX_WAIT_BITSET, FUTEX_WAKE, FUTEX_WAKE_BITSET};

use super::memory::{Argument, Pointer};
use super::processes::{check_thread, thread_id};
use crate::choice::Choice;
use crate::linux::kernel::base::Deadline;
use crate::linux::kernel::error::{EAGAIN, EDEADLK, EINTR, EINVAL, ENOSYS, EPERM, ESRCH, ETIMEDOUT, Error};
use crate::linux::kernel::futexes::ALL_BITS;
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
    let bits = if matches!(command, FUTEX_WAIT_BITSET | FUTEX_WAKE_BITSET) { last } else { ALL_BITS };
    if clock == Clock::Wall && command != FUTEX_WAIT_BITSET && command < libc::FUTEX_LOCK_PI {
        return Err(ENOSYS);
    }
    if bits == 0 {
        return Err(EINVAL);
    }
    let is_shared = operation & libc::FUTEX_PRIVATE_FLAG == 0;
    // Only for a shared futex does Linux look for the page.
    let check = |word: Pointer| match word.number().is_multiple_of(4) {
        true if is_shared => word.read::<u32>().map(drop),
        true => Ok(()),
        false => Err(EINVAL),
    };
    check(word)?;
    let wake = |word: Pointer, count: usize| {
        with(|kernel| {
            kernel.process.threads.note_wake(word.number(), word.read().ok());
            kernel.wake_futex(word.number(), is_shared, bits, count)
        })
    };
    // Linux wakes one thread even for a count of 0.
    let at_least_one = |count: c_int| count.max(1) as usize;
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
            match queue(word, is_shared, bits, until) {
                Ending::Woken => Ok(0),
                Ending::TimedOut => Err(ETIMEDOUT),
                Ending::Interrupted => Err(if until.is_some() { EINTR } else { Error::Restart }),
            }
        }
        FUTEX_WAKE | FUTEX_WAKE_BITSET => Ok(wake(word, at_least_one(value as c_int))),
        libc::FUTEX_WAKE_OP => {
            let is_met = check(other).and_then(|()| change(other, last))?;
            let woken = wake(word, at_least_one(value as c_int));
            Ok(woken + if is_met { wake(other, at_least_one(extra.int())) } else { 0 })
        }
        libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => {
            let [woken, moved] = [value as c_int, extra.int()].map(|count| usize::try_from(count).or(Err(EINVAL)));
            let (woken, moved) = (woken?, moved?);
            check(other)?;
            if command == libc::FUTEX_CMP_REQUEUE && word.read::<u32>()? != last {
                return Err(EAGAIN);
            }
            Ok(wake(word, woken) + with(|kernel| kernel.requeue_futex(word.number(), other.number(), is_shared, moved)))
        }
        libc::FUTEX_LOCK_PI | libc::FUTEX_LOCK_PI2 => {
            let clock = if command == libc::FUTEX_LOCK_PI { Clock::Wall } else { clock };
            lock(word, is_shared, true, extra.timeout_ns()?.map(|time_ns| clock.deadline(time_ns, true)))
        }
        libc::FUTEX_TRYLOCK_PI => lock(word, is_shared, false, None),
        libc::FUTEX_UNLOCK_PI if word.read::<u32>()? & FUTEX_TID_MASK != thread_id() => Err(EPERM),
        libc::FUTEX_UNLOCK_PI => word.write(0u32).inspect(|()| _ = wake(word, usize::MAX)).and(Ok(0)),
        libc::FUTEX_WAIT_REQUEUE_PI | libc::FUTEX_CMP_REQUEUE_PI => Err(Limit::FutexOperation.into()),
        _ => Err(ENOSYS),
    }
}

fn queue(word: Pointer, is_shared: bool, bits: u32, until: Option<Deadline>) -> Ending {
    let futex = with(|kernel| kernel.queue_at_futex(word.number(), is_shared, bits));
    wait(Wait { on: Awaited::Futex(futex), until, breaks: Breaks::ForHandlers })
}

/// Changes a word for `FUTEX_WAKE_OP`. Returns whether its old value meets the condition.
fn change(word: Pointer, encoded: u32) -> Result<bool, Error> {
    // Both numbers have twelve bits and a sign.
    let [operand, bound] = [8, 20].map(|shift| (encoded << shift) as i32 >> 20);
    let operation = (encoded >> 28) as c_int;
    let operand = if operation & libc::FUTEX_OP_OPARG_SHIFT == 0 { operand } else { 1 << (operand & 31) };
    let old: i32 = word.read()?;
    word.write(match operation & !libc::FUTEX_OP_OPARG_SHIFT {
        libc::FUTEX_OP_SET => operand,
        libc::FUTEX_OP_ADD => old.wrapping_add(operand),
        libc::FUTEX_OP_OR => old | operand,
        libc::FUTEX_OP_ANDN => old & !operand,
        libc::FUTEX_OP_XOR => old ^ operand,
        _ => return Err(ENOSYS),
    })?;
    match (encoded >> 24 & 15) as c_int {
        libc::FUTEX_OP_CMP_EQ => Ok(old == bound),
        libc::FUTEX_OP_CMP_NE => Ok(old != bound),
        libc::FUTEX_OP_CMP_LT => Ok(old < bound),
        libc::FUTEX_OP_CMP_LE => Ok(old <= bound),
        libc::FUTEX_OP_CMP_GT => Ok(old > bound),
        libc::FUTEX_OP_CMP_GE => Ok(old >= bound),
        _ => Err(ENOSYS),
    }
}

/// Takes a futex with priority inheritance. All waiters wake at an unlock, and the seed decides who gets it.
fn lock(word: Pointer, is_shared: bool, waits: bool, until: Option<Deadline>) -> Result<usize, Error> {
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
        match queue(word, is_shared, ALL_BITS, until) {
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
