//! The calls that start and end the threads of a guest.

use libc::{CLONE_CHILD_CLEARTID, CLONE_CHILD_SETTID, CLONE_PARENT_SETTID, CLONE_SETTLS, REG_RAX, REG_RSP};

use super::breakpoints;
use super::space::pointer;
use crate::linux::kernel::error::{EINVAL, EPERM, Error};
use crate::linux::kernel::futexes::ALL_BITS;
use crate::linux::node::{self, next_thread, with};
use crate::linux::platform::coroutines::{self, Entry, GET_FS, GET_GS, Guest, SET_FS, SET_GS};
use crate::linux::platform::mappings::is_of_guest;
use crate::linux::platform::robust;

/// The flags of `clone` that make a thread.
pub const SHARES_ALL: i32 =
    libc::CLONE_VM | libc::CLONE_FS | libc::CLONE_FILES | libc::CLONE_SIGHAND | libc::CLONE_THREAD;

/// Returns the running thread as it begins in a new thread or process, by the arguments of `clone`.
pub fn successor([flags, stack, _, child_id, fs, _]: [usize; 6]) -> Result<Guest, Error> {
    let has = |flag: i32| flags as i32 & flag != 0;
    if has(CLONE_SETTLS) && !is_of_guest(fs, 1) {
        return Err(EPERM);
    }
    let mut guest = coroutines::own(|parent| Guest {
        fs: if has(CLONE_SETTLS) { fs } else { parent.fs },
        signal_stack: parent.signal_stack.filter(|_| !has(libc::CLONE_VM) || has(libc::CLONE_VFORK)),
        cleared_at_end: if has(CLONE_CHILD_CLEARTID) { child_id } else { 0 },
        ..parent.clone()
    });
    guest.registers[REG_RAX] = 0;
    if stack != 0 {
        guest.registers[REG_RSP] = stack;
    }
    Ok(guest)
}

/// Carries out `clone` for a thread. It begins with `entry`.
pub fn start(arguments @ [flags, _, parent_id, child_id, ..]: [usize; 6], entry: Entry) -> Result<usize, Error> {
    let (has, guest) = (|flag: i32| flags as i32 & flag != 0, successor(arguments)?);
    breakpoints::allow_preemption();
    let thread = with(|kernel| {
        kernel.check_threads()?;
        let (thread, threads) = (kernel.add_thread(), &mut kernel.process.threads);
        coroutines::add(thread, guest, entry).inspect_err(|_| _ = threads.alive.remove(&thread))?;
        threads.make_runnable(thread);
        Ok::<_, Error>(thread)
    })?;
    // Linux ignores a bad address here.
    for (_, address) in
        [(CLONE_PARENT_SETTID, parent_id), (CLONE_CHILD_SETTID, child_id)].into_iter().filter(|(flag, _)| has(*flag))
    {
        _ = pointer(address).write(thread);
    }
    Ok(thread as usize)
}

/// Carries out `exit`. The last thread ends the process.
pub fn end(code: i32) -> ! {
    if with(|kernel| kernel.process.threads.alive.len()) == 1 {
        node::end(code);
    }
    let word = coroutines::own(|guest| guest.cleared_at_end);
    let is_cleared = word != 0 && pointer(word).write(0_u32).is_ok();
    with(|kernel| {
        let list = kernel.process.threads.own().robust_list;
        robust::abandon(kernel, kernel.process.threads.running(), list);
        if is_cleared {
            kernel.wake_futex(word, true, ALL_BITS, 1);
        }
        kernel.end_thread();
    });
    coroutines::end(next_thread())
}

/// Carries out `set_tid_address`.
pub fn clear_at_end(word: usize) -> usize {
    coroutines::own(|guest| guest.cleared_at_end = word);
    with(|kernel| kernel.process.threads.running()) as usize
}

/// Carries out `arch_prctl`.
pub fn control(operation: usize, address: usize) -> Result<usize, Error> {
    coroutines::own(|guest| match operation {
        SET_FS | SET_GS if !is_of_guest(address, 1) => Err(EPERM),
        SET_FS => {
            guest.fs = address;
            Ok(0)
        }
        SET_GS => {
            guest.gs = address;
            Ok(0)
        }
        GET_FS => pointer(address).write(guest.fs).and(Ok(0)),
        GET_GS => pointer(address).write(guest.gs).and(Ok(0)),
        _ => Err(EINVAL),
    })
}
