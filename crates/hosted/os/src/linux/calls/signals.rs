//! Signals. None of them reaches the real kernel, so a program can block or handle each.

use std::ffi::c_int;

use super::children::{PIDFD_THREAD, Selection, process_behind};
use super::descriptors::check_flags;
use super::memory::Pointer;
use super::waiting::{self, masked, object, read_mask, set_mask};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::Buffer;
use crate::linux::kernel::error::{EAGAIN, EINVAL, EPERM, ESRCH, Error};
use crate::linux::kernel::identity::PROCESS_ID;
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::ProcessId;
use crate::linux::kernel::process::signals::{
    Action, BY_KERNEL, BY_KILL, BY_TGKILL, BY_TIMER, FIXED, SIGNAL_MAX, Signal, bit,
};
use crate::linux::kernel::process::threads::{Awaited, Breaks, ThreadId};
use crate::linux::node::with;

/// The flags of an action that Linux keeps.
const KNOWN_FLAGS: usize = 0xdc00_0807;

pub fn change_action(signal: c_int, action: Pointer, before: Pointer, mask_len: usize) -> Result<(), Error> {
    if mask_len != size_of::<u64>() {
        return Err(EINVAL);
    }
    let action = action.read_optional::<[usize; 4]>()?;
    if !(1..=SIGNAL_MAX).contains(&signal) || (action.is_some() && FIXED & bit(signal) != 0) {
        return Err(EINVAL);
    }
    with(|kernel| {
        let old = kernel.process.signals.action(signal);
        if let Some([handler, flags, restorer, mask]) = action {
            kernel
                .process
                .signals
                .set_action(signal, Action { handler, flags: flags & KNOWN_FLAGS, restorer, mask: mask as u64 });
        }
        before.write_optional([old.handler, old.flags, old.restorer, old.mask as usize])
    })
}

pub fn change_mask(how: c_int, set: Pointer, before: Pointer, len: usize) -> Result<(), Error> {
    if len != size_of::<u64>() {
        return Err(EINVAL);
    }
    let set = set.read_optional::<u64>()?;
    with(|kernel| {
        let old = kernel.process.threads.own().mask;
        let mask = match (set, how) {
            (None, _) => old,
            (Some(set), libc::SIG_BLOCK) => old | set,
            (Some(set), libc::SIG_UNBLOCK) => old & !set,
            (Some(set), libc::SIG_SETMASK) => set,
            _ => return Err(EINVAL),
        };
        before.write_optional(set_mask(kernel, mask))
    })
}

pub fn pending(out: Pointer, len: usize) -> Result<(), Error> {
    let set = with(|kernel| {
        kernel.process.signals.pending(kernel.process.threads.running()) & kernel.process.threads.own().mask
    });
    out.write_bytes(set.to_ne_bytes().get(..len).ok_or(EINVAL)?)
}

/// Returns a signal of the running process, with the details of a `siginfo_t` if there is one.
fn compose(
    kernel: &Kernel,
    number: c_int,
    receiver: ProcessId,
    thread: Option<ThreadId>,
    info: Option<[u32; 12]>,
) -> Result<Signal, Error> {
    let plain = Signal { thread, ..kernel.process.signal(number, thread.map_or(BY_KILL, |_| BY_TGKILL)) };
    let Some([_, _, code, _, sender, user, low, high, ..]) = info else { return Ok(plain) };
    match code as c_int {
        // Only its own signals may look like those of `kill` or of the kernel.
        0.. | BY_TGKILL if thread.unwrap_or(receiver) != kernel.process.threads.running() => Err(EPERM),
        code => Ok(Signal { code, sender, user, value: u64::from(high) << 32 | u64::from(low), ..plain }),
    }
}

/// Carries out `rt_sigqueueinfo`.
pub fn queue(process: c_int, number: c_int, info: [u32; 12]) -> Result<(), Error> {
    with(|kernel| kernel.send_signal(process as u32, compose(kernel, number, process as u32, None, Some(info))?))
}

/// Carries out `pidfd_send_signal`.
pub fn kill_open(descriptor: c_int, number: c_int, info: Pointer, flags: c_int) -> Result<(), Error> {
    // The values of `PIDFD_SIGNAL_…`.
    const THREAD: c_int = 1;
    const THREAD_GROUP: c_int = 2;
    const PROCESS_GROUP: c_int = 4;
    if ![0, THREAD, THREAD_GROUP, PROCESS_GROUP].contains(&flags) {
        return Err(EINVAL);
    }
    with(|kernel| {
        let (id, info) = (process_behind(kernel, descriptor)?, info.read_optional::<[u32; 12]>()?);
        if info.is_some_and(|info| info[0] != number as u32) {
            return Err(EINVAL);
        }
        let is_of_thread = kernel.object(descriptor).map(|it| kernel.machine.object(it).flags & PIDFD_THREAD != 0)?;
        let thread = (flags == THREAD || (flags == 0 && is_of_thread)).then_some(id);
        let signal = compose(kernel, number, id, thread, info)?;
        let receivers = match flags {
            PROCESS_GROUP => kernel.relatives().filter(|it| it.ties.group == id).map(|it| it.ties.id).collect(),
            _ => vec![kernel.relative(id as c_int)?.ties.id],
        };
        send_to_all(kernel, receivers, signal)
    })
}

pub fn kill(process: c_int, signal: c_int) -> Result<(), Error> {
    with(|kernel| {
        let caller = kernel.process.ties;
        let is_spared = |id| process == -1 && (id == PROCESS_ID || id == caller.id);
        let selection =
            if process > 0 { Selection::One(kernel.relative(process)?.ties.id) } else { Selection::of(process) };
        let meant =
            kernel.relatives().map(|it| it.ties).filter(|it| selection.contains(*it, caller) && !is_spared(it.id));
        let meant: Vec<ProcessId> = meant.map(|ties| ties.id).collect();
        let signal = kernel.process.signal(signal, BY_KILL);
        send_to_all(kernel, meant, signal)
    })
}

fn send_to_all(kernel: &mut Kernel, receivers: Vec<ProcessId>, signal: Signal) -> Result<(), Error> {
    // One receiver is enough, but a refusal must not get lost.
    let merge = |one, other| if let (Err(Error::Refused(_)), _) | (_, Err(EPERM)) = (one, other) { one } else { other };
    receivers.into_iter().map(|receiver| kernel.send_signal(receiver, signal)).reduce(merge).unwrap_or(Err(ESRCH))
}

/// Carries out `tgkill`, `tkill` without a process, or `rt_tgsigqueueinfo` with details.
pub fn kill_thread(process: Option<c_int>, thread: c_int, signal: c_int, info: Option<[u32; 12]>) -> Result<(), Error> {
    if thread <= 0 || process.is_some_and(|process| process <= 0) {
        return Err(EINVAL);
    }
    with(|kernel| {
        let signal = compose(kernel, signal, 0, Some(thread as ThreadId), info)?;
        let owner = kernel.processes().find(|it| it.threads.alive.contains_key(&(thread as u32))).map(|it| it.ties.id);
        let owner = owner.filter(|owner| process.is_none_or(|process| process as u32 == *owner)).ok_or(ESRCH)?;
        kernel.send_signal(owner, signal)
    })
}

/// Sends the signal for a failed call to the running thread.
pub fn raise(number: c_int) {
    with(|kernel| {
        let (own, thread) = (kernel.process.ties.id, Some(kernel.process.threads.running()));
        kernel.signal(own, Signal { thread, ..kernel.process.signal(number, BY_KILL) });
    });
}

/// Waits until a handler has run.
pub fn pause() -> Result<usize, Error> {
    waiting::poll(Awaited::Time, None, Breaks::ForHandlers, |_| Ok(0))
}

pub fn suspend(mask: Pointer, len: usize) -> Result<usize, Error> {
    read_mask(mask, len).and_then(|_| masked(mask, len, pause))
}

/// Takes a signal of a set, in place of its handler.
pub fn wait_for(set: Pointer, info: Pointer, timeout: Pointer, len: usize) -> Result<usize, Error> {
    let set = read_mask(set, len)? & !FIXED;
    let take = |kernel: &mut Kernel| match kernel.process.signals.take(set, kernel.process.threads.running()) {
        Some(signal) => info.write_optional(signal.info()).and(Ok(signal.number as usize)),
        None => Ok(0),
    };
    Some(waiting::poll(Awaited::Signal, timeout.timeout_ns()?, Breaks::ForStops, take)?)
        .filter(|it| *it > 0)
        .ok_or(EAGAIN)
}

/// Opens a `signalfd`, or changes its set.
pub fn open(descriptor: c_int, set: Pointer, len: usize, flags: c_int) -> Result<c_int, Error> {
    let set = read_mask(set, len)? & !FIXED;
    check_flags(flags, libc::O_CLOEXEC | libc::O_NONBLOCK)?;
    with(|kernel| {
        if descriptor == -1 {
            return kernel.open(Kind::Signals(set), libc::O_RDWR | flags);
        }
        let id = object(kernel, descriptor)?;
        let Kind::Signals(mask) = &mut kernel.machine.object_mut(id).kind else { return Err(EINVAL) };
        *mask = set;
        kernel.machine.announce_signal();
        Ok(descriptor)
    })
}

/// Reads from a `signalfd`.
pub fn read(kernel: &mut Kernel, set: u64, into: &mut dyn Buffer) -> Result<usize, Error> {
    let room = into.left();
    if room < size_of::<Record>() {
        return Err(EINVAL);
    }
    while into.left() >= size_of::<Record>()
        && let Some(signal) = kernel.process.signals.take(set, kernel.process.threads.running())
    {
        into.put(record(signal).map(u32::to_ne_bytes).as_flattened())?;
    }
    Some(room - into.left()).filter(|len| *len > 0).ok_or(EAGAIN)
}

/// A `signalfd_siginfo`.
type Record = [u32; 32];

fn record(Signal { number, code, sender, user, value, .. }: Signal) -> Record {
    let (mut record, low, high) = ([0; 32], value as u32, (value >> 32) as u32);
    (record[0], record[2]) = (number as u32, code as u32);
    match code {
        BY_TIMER => (record[6], record[8]) = (sender, user),
        1..BY_KERNEL if number == libc::SIGCHLD => (record[3], record[4], record[10]) = (sender, user, low),
        1..BY_KERNEL => (record[5], record[7]) = (low, sender),
        _ => (record[3], record[4]) = (sender, user),
    }
    if code < 0 {
        record[11..14].copy_from_slice(&[low, low, high]);
    }
    record
}
