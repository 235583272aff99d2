//! Groups and sessions of processes, `pidfd`, and the wait for a child.

use std::ffi::c_int;

use super::descriptors::check_flags;
use super::memory::{Plain, Pointer};
use super::waiting::object;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::events::{READABLE, when};
use crate::linux::kernel::error::{EACCES, EAGAIN, EBADF, ECHILD, EINVAL, EPERM, ESRCH, Error};
use crate::linux::kernel::files::{Content, OpenFile};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::signals::Signal;
use crate::linux::kernel::process::threads::{Awaited, Breaks, Ending, Wait};
use crate::linux::kernel::process::{Process, ProcessId, Ties};
use crate::linux::node::{spin, wait, with};

/// No process is ever stopped, and each child belongs to all threads.
const WAIT_FLAGS: c_int =
    libc::WNOHANG | libc::WUNTRACED | libc::WCONTINUED | libc::__WALL | libc::__WCLONE | libc::__WNOTHREAD;

/// It stays among the flags of the descriptor.
pub const PIDFD_THREAD: c_int = libc::O_EXCL;

/// The processes that an argument of `kill` or `wait4` names.
#[derive(Clone, Copy)]
pub enum Selection {
    All,
    One(u32),
    /// 0 is that of the caller.
    Group(u32),
}

impl Selection {
    pub fn of(id: c_int) -> Selection {
        match id {
            -1 => Selection::All,
            1.. => Selection::One(id as u32),
            _ => Selection::Group(id.unsigned_abs()),
        }
    }

    pub fn contains(self, ties: Ties, caller: Ties) -> bool {
        match self {
            Selection::All => true,
            Selection::One(id) => ties.id == id,
            Selection::Group(0) => ties.group == caller.group,
            Selection::Group(group) => ties.group == group,
        }
    }
}

pub fn own() -> Ties {
    with(|kernel| kernel.process.ties)
}

/// The ties of a process, or of the one that has this thread. 0 is the caller.
pub fn ties(id: c_int) -> Result<Ties, Error> {
    with(|kernel| Ok(kernel.relative(id)?.ties))
}

/// Carries out `setsid`.
pub fn start_session() -> Result<u32, Error> {
    with(|kernel| {
        let id = kernel.process.ties.id;
        if kernel.relatives().any(|it| it.ties.group == id) {
            return Err(EPERM);
        }
        (kernel.process.ties.group, kernel.process.ties.session) = (id, id);
        Ok(id)
    })
}

/// Carries out `setpgid`.
pub fn set_group(process: c_int, group: c_int) -> Result<(), Error> {
    let (group, caller, moved) = (u32::try_from(group).or(Err(EINVAL))?, own(), ties(process)?);
    let group = if group == 0 { moved.id } else { group };
    with(|kernel| {
        let exists = group == moved.id
            || kernel.relatives().any(|it| (it.ties.group, it.ties.session) == (group, caller.session));
        if moved.id != caller.id && moved.parent != caller.id {
            return Err(ESRCH);
        }
        if moved.id != caller.id && moved.session == caller.session && kernel.relative(process)?.has_executed {
            return Err(EACCES);
        }
        if moved.session != caller.session || moved.session == moved.id || !exists {
            return Err(EPERM);
        }
        kernel.find_process(moved.id).into_iter().for_each(|process| process.ties.group = group);
        Ok(())
    })
}

/// Carries out `wait4`.
pub fn wait_for_status(process: c_int, status: Pointer, flags: c_int, usage: Pointer) -> Result<u32, Error> {
    let flags = check_flags(flags, WAIT_FLAGS)? | libc::WEXITED;
    let Some((signal, code)) = wait_for(Selection::of(process), flags)? else { return Ok(0) };
    status.write_optional(code)?;
    usage.write_optional(libc::rusage::zero()).and(Ok(signal.sender))
}

/// Carries out `waitid`.
pub fn wait_for_info(kind: u32, id: c_int, info: Pointer, flags: c_int, usage: Pointer) -> Result<(), Error> {
    let events = check_flags(flags, WAIT_FLAGS | libc::WEXITED | libc::WNOWAIT)?
        & (libc::WEXITED | libc::WSTOPPED | libc::WCONTINUED);
    let mut is_blocking = true;
    let selection = match (kind, id) {
        _ if events == 0 => return Err(EINVAL),
        (libc::P_ALL, _) => Selection::All,
        (libc::P_PID, 1..) => Selection::One(id as u32),
        (libc::P_PGID, 0..) => Selection::Group(id as u32),
        (libc::P_PIDFD, 0..) => with(|kernel| {
            is_blocking = kernel.object(id).map(|object| kernel.machine.object(object).is_blocking())?;
            process_behind(kernel, id).map(Selection::One)
        })?,
        _ => return Err(EINVAL),
    };
    let found = wait_for(selection, if is_blocking { flags } else { flags | libc::WNOHANG })?;
    if found.is_none() && flags & libc::WNOHANG == 0 {
        return Err(EAGAIN);
    }
    info.write_optional(found.map_or([0; 16], |(signal, _)| signal.info()))?;
    usage.write_optional(libc::rusage::zero())
}

/// Returns the signal and the status of a child that has ended.
fn wait_for(selection: Selection, flags: c_int) -> Result<Option<(Signal, c_int)>, Error> {
    let look = |kernel: &mut Kernel| {
        let caller = kernel.process.ties;
        let is_meant = |child: &Process| {
            let is_of_kind =
                flags & libc::__WALL != 0 || (child.exit_signal == libc::SIGCHLD) == (flags & libc::__WCLONE == 0);
            child.ties.parent == caller.id && selection.contains(child.ties, caller) && is_of_kind
        };
        match kernel.zombies.iter().position(|zombie| flags & libc::WEXITED != 0 && is_meant(&zombie.process)) {
            Some(index) => {
                let found = (kernel.zombies[index].signal(), kernel.zombies[index].status());
                if flags & libc::WNOWAIT == 0 {
                    kernel.bury(index);
                }
                Ok(Some(found))
            }
            None if kernel.processes().any(is_meant) => Ok(None),
            None => Err(ECHILD),
        }
    };
    loop {
        match with(look)? {
            None if flags & libc::WNOHANG == 0 => {}
            None => {
                spin();
                return Ok(None);
            }
            found => return Ok(found),
        }
        if wait(Wait { on: Awaited::Child, until: None, breaks: Breaks::ForHandlers }) == Ending::Interrupted {
            return Err(Error::Restart);
        }
    }
}

/// Carries out `pidfd_open`.
pub fn open(id: c_int, flags: c_int) -> Result<c_int, Error> {
    check_flags(flags, libc::O_NONBLOCK | PIDFD_THREAD).and(if id > 0 { Ok(()) } else { Err(EINVAL) })?;
    with(|kernel| {
        let process = Some(kernel.relative(id)?).filter(|it| it.ties.id == id as u32 || flags & PIDFD_THREAD != 0);
        let process = process.ok_or(EINVAL)?;
        let kind = Kind::Process(id as u32, when(!process.is_alive(), READABLE));
        kernel.open(kind, libc::O_RDWR | libc::O_CLOEXEC | flags)
    })
}

/// The process or thread of a `pidfd`, or of an open folder in `/proc`. No id is used twice.
pub fn process_behind(kernel: &mut Kernel, descriptor: c_int) -> Result<ProcessId, Error> {
    match object(kernel, descriptor).map(|object| &kernel.machine.object(object).kind)? {
        Kind::Process(id, _) => Ok(*id),
        Kind::File(OpenFile { content: Content::Pseudo(path, _), .. }) => {
            path.strip_prefix("/proc/").and_then(|id| id.parse().ok()).ok_or(EBADF)
        }
        _ => Err(EBADF),
    }
}
