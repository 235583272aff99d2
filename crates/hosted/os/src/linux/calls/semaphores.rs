//! The calls for the semaphores of System V.

use std::ffi::c_int;

use libc::{GETALL, GETNCNT, GETPID, GETVAL, GETZCNT, IPC_RMID, IPC_SET, IPC_STAT, SETALL, SETVAL};

use super::memory::{Argument, Pointer};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::SECOND_NS;
use crate::linux::kernel::credentials::{READ, WRITE};
use crate::linux::kernel::error::{E2BIG, EAGAIN, EINTR, EINVAL, ERANGE, Error};
use crate::linux::kernel::ipc::PermissionWords;
use crate::linux::kernel::process::threads::{Awaited, Breaks, Ending, Wait};
use crate::linux::kernel::semaphores::{Operation, Request, Set, VALUE_MAX};
use crate::linux::node::{wait, with};

/// `SEMOPM`.
const OPERATIONS_MAX: u32 = 500;

pub fn get(key: c_int, len: c_int, flags: c_int) -> Result<c_int, Error> {
    with(|kernel| {
        kernel.semaphores.get(key, len as usize, flags, &kernel.process.credentials, kernel.machine.base.time)
    })
}

/// Carries out `semtimedop`. It never restarts after a handler.
pub fn operate(id: c_int, list: Pointer, count: u32, timeout: Pointer) -> Result<(), Error> {
    let list: Vec<[i16; 3]> = match count {
        0 => return Err(EINVAL),
        1..=OPERATIONS_MAX => list.read_all(count as usize)?,
        _ => return Err(E2BIG),
    };
    let read = |[index, change, flags]: [i16; 3]| Operation {
        index: (index as u16).into(),
        change: change.into(),
        flags: flags.into(),
    };
    let until = timeout.timeout_ns()?.map(|timeout_ns| with(|kernel| kernel.machine.base.after(timeout_ns)));
    let (process, thread) = with(|kernel| (kernel.process.ties.id, kernel.process.threads.running()));
    let request = Request { process, thread, operations: list.into_iter().map(read).collect() };
    if !with(|kernel| kernel.semaphores.operate(id, request, &kernel.process.credentials, kernel.machine.base.time))? {
        with(Kernel::wake_for_semaphores);
        return Ok(());
    }
    let ending = wait(Wait { on: Awaited::Semaphores(thread), until, breaks: Breaks::ForStops });
    let result = with(|kernel| kernel.semaphores.finish(id, process, thread));
    result.unwrap_or(Err(if ending == Ending::TimedOut { EAGAIN } else { EINTR }))
}

/// Carries out `semctl`.
pub fn control(id: c_int, index: c_int, command: c_int, argument: Argument) -> Result<usize, Error> {
    with(|kernel| match command {
        IPC_STAT | GETPID..=GETZCNT => {
            let set = kernel.semaphores.find(id)?;
            set.permissions.permit(&kernel.process.credentials, READ)?;
            describe(set, index as usize, command, argument)
        }
        SETVAL if !(0..=VALUE_MAX).contains(&argument.int()) => Err(ERANGE),
        IPC_RMID | IPC_SET | SETVAL | SETALL => change(kernel, id, index as usize, command, argument).and(Ok(0)),
        _ => Err(kernel.machine.base.lack(&format!("semctl_{command}"), EINVAL)),
    })
}

fn describe(set: &Set, index: usize, command: c_int, out: Pointer) -> Result<usize, Error> {
    let semaphore = set.semaphores.get(index).ok_or(EINVAL);
    match command {
        GETVAL => Ok(semaphore?.value as usize),
        GETPID => Ok(semaphore?.process as usize),
        GETNCNT | GETZCNT => semaphore.and(Ok(set.waiters(index, command == GETZCNT))),
        GETALL => out.write_all(&Vec::from_iter(set.semaphores.iter().map(|it| it.value as i16))).and(Ok(0)),
        _ => {
            out.write(set.permissions.words(set.key))?;
            let rest = [set.operated_s, 0, set.changed_s, 0, set.semaphores.len() as u64, 0, 0];
            out.at(size_of::<PermissionWords>()).write(rest).and(Ok(0))
        }
    }
}

fn change(kernel: &mut Kernel, id: c_int, index: usize, command: c_int, argument: Argument) -> Result<(), Error> {
    let (set, who, now) = (kernel.semaphores.find(id)?, &kernel.process.credentials, kernel.machine.base.time);
    match command {
        IPC_RMID => set.permissions.check_owner(who).map(|()| kernel.semaphores.remove(id))?,
        IPC_SET => {
            (set.permissions, set.changed_s) =
                (set.permissions.changed(who, argument.read()?)?, now.wall_ns / SECOND_NS)
        }
        SETVAL => {
            set.semaphores.get(index).ok_or(EINVAL).and(set.permissions.permit(who, WRITE))?;
            kernel.semaphores.assign(id, index, &[argument.int()], kernel.process.ties.id, now)?;
        }
        _ => {
            set.permissions.permit(who, WRITE)?;
            let values: Vec<i32> = argument.read_all::<i16>(set.semaphores.len())?.into_iter().map(i32::from).collect();
            kernel.semaphores.assign(id, 0, &values, kernel.process.ties.id, now)?;
        }
    }
    kernel.wake_for_semaphores();
    Ok(())
}
