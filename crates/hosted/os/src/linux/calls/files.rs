//! The content of open files: transfers, lengths and syncs.

use std::ffi::c_int;
use std::ops::Range;

use libc::{FALLOC_FL_KEEP_SIZE, FALLOC_FL_PUNCH_HOLE, FALLOC_FL_ZERO_RANGE};

use super::memory::Buffers;
use super::waiting::{holding, object};
use crate::disk::{FileId, ROOT, Scope};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::{Buffer, Id};
use crate::linux::kernel::credentials::WRITE;
use crate::linux::kernel::device::Device;
use crate::linux::kernel::error::{EINVAL, EISDIR, ENODEV, EOPNOTSUPP, ESPIPE, Error};
use crate::linux::kernel::files::data::Write;
use crate::linux::kernel::files::openings::Opening;
use crate::linux::kernel::files::{Content, Need};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::threads::{Awaited, Breaks, Wait};
use crate::linux::kernel::vfs::Path;
use crate::linux::node::{wait, with};

/// The unit of `O_DIRECT`, for positions, lengths and addresses.
pub const SECTOR_LEN: usize = 512;

/// The file of an object, if it is a regular one of the node.
pub fn regular(kernel: &Kernel, object: Id) -> Option<FileId> {
    kernel.machine.file(object).filter(|file| kernel.machine.files.inode(*file).attributes.is_regular())
}

/// Whether an object can have `O_DIRECT`. We generate `/etc/hosts`, but Linux has it on a disk.
pub fn allows_direct(kernel: &Kernel, object: Id) -> bool {
    match kernel.machine.object(object).open_file().map(|open| &open.content) {
        Some(Content::Pseudo(path, Some(_))) => path.starts_with("/etc/"),
        _ => regular(kernel, object).is_some(),
    }
}

/// Fails for a transfer that `O_DIRECT` does not allow. A read at the end of a file transfers nothing.
pub fn check_direct(
    kernel: &Kernel,
    object: Id,
    flags: c_int,
    at: Option<u64>,
    buffers: &Buffers,
    writes: bool,
) -> Result<(), Error> {
    let (Kind::File(open), Some(file)) = (&kernel.machine.object(object).kind, regular(kernel, object)) else {
        return Ok(());
    };
    let len = kernel.machine.files.inode(file).len();
    let at = if writes && flags & libc::O_APPEND != 0 { len } else { at.unwrap_or(open.position) };
    let is_direct = flags & libc::O_DIRECT != 0 && buffers.left() > 0 && (writes || at < len);
    // `RLIMIT_FSIZE` can cut a write within a sector.
    let end = || (at + buffers.left() as u64).min(if writes { kernel.process.writer().len_max } else { u64::MAX });
    let is_aligned = || (at | end()).is_multiple_of(SECTOR_LEN as u64) && buffers.is_aligned(SECTOR_LEN);
    if is_direct && !is_aligned() { Err(EINVAL) } else { Ok(()) }
}

/// Writes to a file, as if it had been opened with these flags.
pub fn write(object: Id, flags: c_int, at: Option<u64>, from: &mut Buffers) -> Result<usize, Error> {
    let written = with(|kernel| {
        let alignment = check_direct(kernel, object, flags, at, from, true);
        let (Kind::File(open), files, base) = kernel.machine.parts(object) else {
            unreachable!("the caller has looked")
        };
        files.write(open, Write { writer: kernel.process.writer(), flags, at, alignment }, from, base)
    })?;
    finish_write(object, flags, written)
}

/// Carries out `O_DIRECT` and `O_DSYNC` for the bytes of a write. Returns their number.
pub fn finish_write(object: Id, flags: c_int, written: Range<u64>) -> Result<usize, Error> {
    if flags & libc::O_DIRECT != 0 {
        hand_to_drive(object);
    }
    // Even `O_SYNC` waits only for the bytes of this write.
    if flags & libc::O_DSYNC != 0 && !written.is_empty() {
        sync_object(object, Scope::Write(written.clone()))?;
    }
    Ok((written.end - written.start) as usize)
}

fn hand_to_drive(object: Id) {
    with(|kernel| regular(kernel, object).map(|file| kernel.machine.files.write_back(file, &mut kernel.machine.base)));
}

pub fn sync(descriptor: c_int, scope: Scope) -> Result<(), Error> {
    holding(descriptor, |object| sync_object(object, scope))
}

pub fn sync_object(object: Id, scope: Scope) -> Result<(), Error> {
    let result = sync_file(with(|kernel| kernel.machine.file(object)).ok_or(EINVAL)?, scope);
    result.and(take_failure(object))
}

fn take_failure(object: Id) -> Result<(), Error> {
    with(|kernel| match kernel.machine.parts(object) {
        (Kind::File(open), files, _) => files.take_failure(open),
        _ => Ok(()),
    })
}

/// Blocks the thread until the disk has answered. The caller holds the file.
pub fn sync_file(file: FileId, scope: Scope) -> Result<(), Error> {
    let Some(ticket) = with(|kernel| kernel.machine.files.start_sync(file, scope, &mut kernel.machine.base))? else {
        return Ok(());
    };
    wait(Wait { on: Awaited::Sync(ticket), until: None, breaks: Breaks::Never });
    with(|kernel| kernel.machine.files.end_sync(file, ticket))
}

/// Carries out `syncfs`. Sockets and the like have no disk.
pub fn sync_disk(descriptor: c_int) -> Result<(), Error> {
    let file = with(|kernel| object(kernel, descriptor).map(|object| kernel.machine.file(object)))?;
    file.map_or(Ok(()), |_| sync_file(ROOT, Scope::Disk))
}

/// Carries out `sync_file_range`. It writes no metadata and leaves the bytes in the cache of the drive, so a crash can lose all of them.
pub fn write_back(descriptor: c_int, at: i64, len: i64, flags: u32) -> Result<(), Error> {
    const WAITS: u32 = libc::SYNC_FILE_RANGE_WAIT_BEFORE | libc::SYNC_FILE_RANGE_WAIT_AFTER;
    let (object, is_file) =
        with(|kernel| object(kernel, descriptor).map(|it| (it, kernel.machine.file(it).is_some())))?;
    match flags & WAITS {
        _ if flags & !(WAITS | libc::SYNC_FILE_RANGE_WRITE) != 0
            || at < 0
            || len < 0
            || at.checked_add(len).is_none() =>
        {
            Err(EINVAL)
        }
        _ if !is_file => Err(ESPIPE),
        0 => Ok(()),
        _ => {
            with(|kernel| {
                regular(kernel, object)
                    .map_or(Ok(()), |file| kernel.machine.files.attempt(file, Need::Device, &mut kernel.machine.base))
            })?;
            take_failure(object).inspect(|()| hand_to_drive(object))
        }
    }
}

/// Checks the hint of `fadvise`.
pub fn advise(descriptor: c_int, at: i64, len: i64, advice: c_int) -> Result<(), Error> {
    with(|kernel| match object(kernel, descriptor).map(|object| &kernel.machine.object(object).kind)? {
        Kind::Pipe(..) | Kind::Output(_) => Err(ESPIPE),
        _ if at < 0 || len < 0 || !(libc::POSIX_FADV_NORMAL..=libc::POSIX_FADV_NOREUSE).contains(&advice) => {
            Err(EINVAL)
        }
        _ => Ok(()),
    })
}

/// Checks the hint of `readahead`.
pub fn read_ahead(descriptor: c_int, at: i64, len: i64) -> Result<(), Error> {
    with(|kernel| {
        let object = object(kernel, descriptor)?;
        kernel.machine.object(object).check_readable().and(regular(kernel, object).map(drop).ok_or(EINVAL))
    })?;
    advise(descriptor, at, len, libc::POSIX_FADV_WILLNEED)
}

pub fn seek(descriptor: c_int, offset: i64, whence: c_int) -> Result<u64, Error> {
    with(|kernel| match object(kernel, descriptor).map(|object| kernel.machine.parts(object))? {
        _ if !(libc::SEEK_SET..=libc::SEEK_HOLE).contains(&whence) => Err(EINVAL),
        (Kind::File(file), files, _) => files.seek(file, offset, whence),
        (Kind::Socket(_) | Kind::Pipe(..) | Kind::Process(..) | Kind::Output(_), ..) => Err(ESPIPE),
        _ => Ok(0),
    })
}

pub fn truncate_open(descriptor: c_int, len: i64) -> Result<(), Error> {
    let len = u64::try_from(len).or(Err(EINVAL))?;
    with(|kernel| {
        let object = object(kernel, descriptor)?;
        // The SDK for Go expects a file, and would drop all records after an error.
        if let Kind::Device(Device::Assertions) = kernel.machine.object(object).kind {
            return Ok(());
        }
        let file = regular(kernel, object).filter(|_| kernel.machine.object(object).check_writable().is_ok());
        let name =
            kernel.machine.object(object).open_file().and_then(|open| kernel.machine.files.opening(open)).cloned();
        resize(kernel, file.ok_or(EINVAL)?, name, len)
    })
}

pub fn truncate(path: Result<Path, Error>, len: i64) -> Result<(), Error> {
    let len = u64::try_from(len).or(Err(EINVAL))?;
    with(|kernel| {
        let (found, name) = path?.find_named(kernel, 0)?;
        let file = if found.folder(kernel).is_ok() { Err(EISDIR) } else { found.own(EINVAL) }?;
        let inode = kernel.machine.files.inode(file);
        if inode.attributes.is_regular() { inode.permit(&kernel.process.credentials, WRITE) } else { Err(EINVAL) }?;
        kernel.check_idle(file)?;
        resize(kernel, file, name, len)
    })
}

fn resize(kernel: &mut Kernel, file: FileId, name: Option<Opening>, len: u64) -> Result<(), Error> {
    let (files, base) = (&mut kernel.machine.files, &mut kernel.machine.base);
    files.truncate(file, len, kernel.process.writer(), base).map(|()| files.notify(file, name, libc::IN_MODIFY, base))
}

pub fn allocate(descriptor: c_int, mode: c_int, at: i64, len: i64) -> Result<(), Error> {
    with(|kernel| {
        let object = object(kernel, descriptor)?;
        match mode & !FALLOC_FL_KEEP_SIZE {
            _ if at < 0 || len <= 0 => Err(EINVAL),
            FALLOC_FL_PUNCH_HOLE if mode & FALLOC_FL_KEEP_SIZE == 0 => Err(EOPNOTSUPP),
            0 | FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE => kernel.machine.object(object).check_writable(),
            _ => Err(kernel.machine.base.lack("FALLOC_FL_COLLAPSE_RANGE", EOPNOTSUPP)),
        }?;
        let is_pipe = matches!(kernel.machine.object(object).kind, Kind::Pipe(..) | Kind::Output(_));
        let file = regular(kernel, object).ok_or(if is_pipe { ESPIPE } else { ENODEV })?;
        kernel.machine.files.allocate(
            file,
            mode,
            at as u64..at as u64 + len as u64,
            kernel.process.writer(),
            &mut kernel.machine.base,
        )?;
        kernel.machine.notify(object, libc::IN_MODIFY);
        Ok(())
    })
}
