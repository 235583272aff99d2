//! Resource limits and priorities. A priority can be read back, but the seed decides about the order of threads.

use std::ffi::c_int;

use libc::{SCHED_BATCH, SCHED_FIFO, SCHED_IDLE, SCHED_OTHER, SCHED_RR};

use super::memory::Pointer;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::credentials::{Capability, Credentials, Ids};
use crate::linux::kernel::error::{EACCES, EINVAL, ENOMEM, EPERM, ESRCH, Error};
use crate::linux::kernel::process::threads::{Thread, ThreadId};
use crate::linux::kernel::process::{LOCKED_MAX, Process, ProcessId};
use crate::linux::kernel::unsupported::Limit;
use crate::linux::node::{lack, with};
use crate::message::Quotas;

/// Carries out `prlimit`.
pub fn change_limit(id: c_int, resource: u32, limit: Pointer, before: Pointer) -> Result<(), Error> {
    let new = limit.read_optional::<[u64; 2]>()?;
    with(|kernel| {
        let (caller, who) = (kernel.process.ties.id, kernel.process.credentials.clone());
        let process = kernel.relative(id)?;
        let Credentials { user, group, .. } = process.credentials;
        if process.ties.id != caller && (user, group) != (Ids::all(who.user.real), Ids::all(who.group.real)) {
            who.require(Capability::SysResource)?;
        }
        // The real kernel answers most calls of a linked program for its memory.
        let is_enforced = process.command.is_some() || !matches!(resource, libc::RLIMIT_AS | libc::RLIMIT_DATA);
        let limit = process.limits.get_mut(resource as usize).ok_or(EINVAL)?;
        let old = *limit;
        *limit = match new {
            Some([soft, hard]) if soft > hard => return Err(EINVAL),
            Some([_, hard]) if resource == libc::RLIMIT_NOFILE && hard > Quotas::OPEN_FILES_MAX.into() => {
                return Err(EPERM);
            }
            Some([_, hard]) if hard > old[1] && !who.can(Capability::SysResource) => return Err(EPERM),
            Some([soft, _]) if soft < old[0] && !is_enforced => return Err(Limit::LowerMemory.into()),
            _ => new.unwrap_or(old),
        };
        before.write_optional(old)
    })
}

/// Carries out `mlock` and its relatives. The machine has no swap, so all pages stay in memory anyway. A scenario cannot raise the
/// limit, so only one that the program has lowered counts.
pub fn lock_memory(len: usize) -> Result<(), Error> {
    with(|kernel| match kernel.process.limit(libc::RLIMIT_MEMLOCK) {
        _ if kernel.process.credentials.can(Capability::IpcLock) => Ok(()),
        0 => Err(EPERM),
        limit if limit < LOCKED_MAX && len as u64 > limit => Err(ENOMEM),
        _ => Ok(()),
    })
}

/// The threads that `getpriority` or `setpriority` names, each with its process.
fn selected(kernel: &Kernel, kind: u32, id: c_int) -> Result<Vec<(ProcessId, ThreadId)>, Error> {
    let key: fn(&Process, ThreadId) -> u32 = match kind {
        libc::PRIO_PROCESS => |_, thread| thread,
        libc::PRIO_PGRP => |process, _| process.ties.group,
        libc::PRIO_USER => |process, _| process.credentials.user.real,
        _ => return Err(EINVAL),
    };
    let wanted = if id == 0 { key(&kernel.process, kernel.process.threads.running()) } else { id as u32 };
    let all = kernel.processes().flat_map(|process| process.threads.alive.keys().map(move |id| (process, *id)));
    let meant: Vec<_> =
        all.filter(|(process, id)| key(process, *id) == wanted).map(|(it, id)| (it.ties.id, id)).collect();
    if meant.is_empty() { Err(ESRCH) } else { Ok(meant) }
}

fn thread(kernel: &mut Kernel, (process, id): (ProcessId, ThreadId)) -> &mut Thread {
    kernel.find_process(process).and_then(|process| process.threads.alive.get_mut(&id)).expect("it was just selected")
}

/// Returns 20 less the lowest nice value, as the kernel does.
pub fn priority(kind: u32, id: c_int) -> Result<c_int, Error> {
    with(|kernel| selected(kernel, kind, id)?.into_iter().map(|it| 20 - thread(kernel, it).nice).max().ok_or(ESRCH))
}

pub fn set_priority(kind: u32, id: c_int, nice: c_int) -> Result<(), Error> {
    let nice = nice.clamp(-20, 19);
    with(|kernel| {
        let who = kernel.process.credentials.clone();
        selected(kernel, kind, id)?.into_iter().try_for_each(|meant| {
            let process = kernel.find_process(meant.0).ok_or(ESRCH)?;
            let (user, may_raise) = (process.credentials.user, (20 - nice) as u64 <= process.limit(libc::RLIMIT_NICE));
            let thread = thread(kernel, meant);
            thread.nice = match who.can(Capability::SysNice) {
                false if ![user.real, user.effective].contains(&who.user.effective) => return Err(EPERM),
                false if nice < thread.nice && !may_raise => return Err(EACCES),
                _ => nice,
            };
            Ok(())
        })
    })
}

fn with_thread<T>(id: c_int, act: impl FnOnce(&mut Thread) -> T) -> Result<T, Error> {
    if id < 0 {
        return Err(EINVAL);
    }
    with(|kernel| Ok(act(thread(kernel, selected(kernel, libc::PRIO_PROCESS, id)?[0]))))
}

pub fn policy(id: c_int) -> Result<c_int, Error> {
    with_thread(id, |thread| thread.policy)
}

/// Carries out `sched_setscheduler`, or `sched_setparam` without a policy.
pub fn set_policy(id: c_int, new: Option<c_int>, priority: Pointer) -> Result<(), Error> {
    let (priority, new) = (priority.read_optional::<c_int>()?.ok_or(EINVAL)?, new.unwrap_or(policy(id)?));
    match (new & !libc::SCHED_RESET_ON_FORK, priority) {
        (SCHED_OTHER | SCHED_BATCH | SCHED_IDLE, 0) => with_thread(id, |thread| thread.policy = new),
        (SCHED_FIFO | SCHED_RR, 1..=99) => Err(lack("SCHED_FIFO", EPERM)),
        _ => Err(EINVAL),
    }
}

pub fn priority_range(policy: c_int) -> Result<[c_int; 2], Error> {
    match policy {
        SCHED_FIFO | SCHED_RR => Ok([1, 99]),
        SCHED_OTHER | SCHED_BATCH | SCHED_IDLE | libc::SCHED_DEADLINE => Ok([0, 0]),
        _ => Err(EINVAL),
    }
}
