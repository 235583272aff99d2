//! The locks of `flock` and `fcntl`. Only a file of the node can have a second owner.

use std::ffi::c_int;
use std::ops::Range;

use libc::{F_GETLK, F_OFD_GETLK, F_OFD_SETLK, F_OFD_SETLKW, F_RDLCK, F_SETLKW, F_UNLCK, F_WRLCK, flock};

use super::memory::Pointer;
use super::waiting::{Patience, holding};
use crate::disk::FileId;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::Id;
use crate::linux::kernel::error::{EAGAIN, EBADF, EINVAL, EOVERFLOW, Error};
use crate::linux::kernel::files::locks::{Lock, Owner, WHOLE};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::scheduler::Turn;
use crate::linux::node::{go_on, is_executable, with};
use crate::shared::Use;

/// Takes a lock, or frees these bytes if `is_exclusive` is none.
fn set(object: Id, owner: Owner, bytes: Range<u64>, is_exclusive: Option<bool>, waits: bool) -> Result<(), Error> {
    let Some(file) = with(|kernel| kernel.machine.object(object).inode()) else { return Ok(()) };
    let Some(is_exclusive) = is_exclusive else {
        with(|kernel| kernel.machine.files.locks.release(file, owner, &bytes, &mut kernel.machine.base));
        return Ok(());
    };
    let lock = Lock { file, owner, bytes, is_exclusive };
    // SQLite never waits for a lock: it sleeps, and asks again. The pause would shift the stored cases of crash tests, which are linked.
    if !waits && is_executable() && with(|kernel| kernel.begins_transaction(&lock)) {
        go_on(true, Turn::Continues);
    }
    Patience::new(object, waits).retry(|kernel| {
        announce(kernel, file, Some(is_exclusive));
        if !waits && kernel.is_database_busy(&lock) {
            return Err(EAGAIN);
        }
        kernel.machine.files.locks.take(lock.clone(), waits.then_some(object), &mut kernel.machine.base)
    })
}

/// Only the engine knows whether another node has a lock on a shared file.
fn announce(kernel: &mut Kernel, file: FileId, is_exclusive: Option<bool>) {
    if let Some(used) = is_exclusive.map(|is_exclusive| if is_exclusive { Use::WriteLock } else { Use::ReadLock }) {
        kernel.begin_use(file, used);
    }
}

/// Carries out `flock`.
pub fn whole(descriptor: c_int, operation: c_int) -> Result<(), Error> {
    let is_exclusive = match operation & !libc::LOCK_NB {
        libc::LOCK_SH => Some(false),
        libc::LOCK_EX => Some(true),
        libc::LOCK_UN => None,
        _ => return Err(EINVAL),
    };
    holding(descriptor, |object| {
        if is_exclusive.is_some() {
            with(|kernel| {
                kernel.machine.object(object).check_readable().or(kernel.machine.object(object).check_writable())
            })?;
        }
        set(object, Owner::Flock(object), WHOLE, is_exclusive, operation & libc::LOCK_NB == 0)
    })
}

fn bytes_of(kernel: &Kernel, object: Id, asked: &flock) -> Result<Range<u64>, Error> {
    let origin = match (c_int::from(asked.l_whence), &kernel.machine.object(object).kind) {
        (libc::SEEK_CUR, Kind::File(open)) => open.position,
        (libc::SEEK_END, Kind::File(open)) => kernel.machine.files.len(open),
        (libc::SEEK_SET..=libc::SEEK_END, _) => 0,
        _ => return Err(EINVAL),
    };
    let start = (origin as i64).checked_add(asked.l_start).ok_or(EOVERFLOW)?;
    let start = u64::try_from(start).or(Err(EINVAL))?;
    match asked.l_len {
        0 => Ok(start..WHOLE.end),
        len @ 1.. => Some(start..start + len as u64).filter(|bytes| bytes.end <= WHOLE.end).ok_or(EOVERFLOW),
        len => Ok(start.checked_add_signed(len).ok_or(EINVAL)?..start),
    }
}

/// Carries out a command of `fcntl` for locks.
pub fn range(descriptor: c_int, command: c_int, place: Pointer) -> Result<(), Error> {
    holding(descriptor, |object| {
        let mut asked: flock = place.read()?;
        let is_of_file = matches!(command, F_OFD_GETLK | F_OFD_SETLK | F_OFD_SETLKW);
        let (owner, kind) = (
            if is_of_file { Owner::OpenFile(object) } else { Owner::Process(with(|kernel| kernel.process.ties.id)) },
            c_int::from(asked.l_type),
        );
        if command == F_GETLK && !matches!(kind, F_RDLCK | F_WRLCK) {
            return Err(EINVAL);
        }
        let asks = matches!(command, F_GETLK | F_OFD_GETLK);
        let bytes = with(|kernel| {
            let bytes = bytes_of(kernel, object, &asked)?;
            match kind {
                F_RDLCK if !asks => kernel.machine.object(object).check_readable().or(Err(EBADF)),
                F_WRLCK if !asks => kernel.machine.object(object).check_writable().or(Err(EBADF)),
                F_RDLCK | F_WRLCK | F_UNLCK => Ok(()),
                _ => Err(EINVAL),
            }?;
            if is_of_file && asked.l_pid != 0 { Err(EINVAL) } else { Ok(bytes) }
        })?;
        let is_exclusive = (kind != F_UNLCK).then_some(kind == F_WRLCK);
        if !asks {
            return set(object, owner, bytes, is_exclusive, matches!(command, F_SETLKW | F_OFD_SETLKW));
        }
        let held = with(|kernel| {
            let file = kernel.machine.object(object).inode()?;
            announce(kernel, file, is_exclusive);
            let locks = &kernel.machine.files.locks;
            match is_exclusive {
                Some(is_exclusive) => locks.conflict(&Lock { file, owner, bytes, is_exclusive }).cloned(),
                None => locks.own(file, owner, &bytes).cloned(),
            }
        });
        asked.l_type = F_UNLCK as i16;
        if let Some(Lock { owner, bytes, is_exclusive, .. }) = held {
            (asked.l_type, asked.l_whence) = (if is_exclusive { F_WRLCK } else { F_RDLCK } as i16, 0);
            asked.l_start = bytes.start as i64;
            asked.l_len = if bytes.end == WHOLE.end { 0 } else { (bytes.end - bytes.start) as i64 };
            asked.l_pid = if let Owner::Process(id) = owner { id as c_int } else { -1 };
        }
        place.write(asked)
    })
}
