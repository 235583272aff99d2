//! `open`, and the files that were open before the node started.

use std::ffi::c_int;

use libc::{O_CLOEXEC, O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_PATH, O_TRUNC};

use super::descriptors::duplicate_to;
use super::files;
use super::memory::Pointer;
use super::waiting::Patience;
use crate::disk::FileId;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::Id;
use crate::linux::kernel::base::events::when;
use crate::linux::kernel::credentials::{READ, WRITE};
use crate::linux::kernel::error::{EACCES, EAGAIN, EEXIST, EINVAL, EISDIR, ELOOP, ENOENT, ENXIO, EPERM, Error};
use crate::linux::kernel::files::encoding::path_text;
use crate::linux::kernel::files::openings::Opening;
use crate::linux::kernel::files::{Folder, Need, OpenFile};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::unsupported::Limit;
use crate::linux::kernel::vfs::{Entry, Found, Path, Spot, setting};
use crate::linux::node::{lack, with};
use crate::linux::platform::mirrors::mirror;

/// The flags of `open` that an open file does not keep.
const OPENING: c_int = O_CREAT | O_EXCL | libc::O_NOCTTY | O_TRUNC | O_CLOEXEC;

/// `O_LARGEFILE`, which the kernel always sets.
const LARGE: c_int = 0o100_000;

/// The bits by which `O_TMPFILE` differs from `O_DIRECTORY`, and `O_SYNC` from `O_DSYNC`.
const TEMPORARY: c_int = libc::O_TMPFILE & !O_DIRECTORY;
const FULL_SYNC: c_int = libc::O_SYNC & !libc::O_DSYNC;

/// Linux ignores all other bits.
const KNOWN: c_int = 0o37_777_703;

/// Returns the flags that count.
fn effective(flags: c_int) -> Result<c_int, Error> {
    let flags = match flags {
        _ if flags & O_PATH != 0 => flags & (O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC),
        _ if flags & FULL_SYNC != 0 => flags & KNOWN | LARGE | libc::O_DSYNC,
        _ => flags & KNOWN | LARGE,
    };
    let has = |flag| flags & flag == flag;
    let is_bad_temporary = has(TEMPORARY) && (!has(O_DIRECTORY) || flags & libc::O_ACCMODE == libc::O_RDONLY);
    if has(O_CREAT | O_DIRECTORY) || is_bad_temporary { Err(EINVAL) } else { Ok(flags) }
}

pub fn open(path: Result<Path, Error>, flags: c_int, mode: u32) -> Result<c_int, Error> {
    let (flags, path) = (effective(flags)?, path?);
    let (object, waits) = with(|kernel| {
        kernel.free_descriptor(0)?;
        let object = open_object(kernel, &path, flags, mode)?;
        Ok::<_, Error>((object, kernel.machine.object(object).is_opening))
    })?;
    if waits {
        await_partner(object, flags)?;
    }
    with(|kernel| kernel.describe(object, flags, 0))
}

fn is_lonely(kernel: &mut Kernel, end: Id) -> bool {
    kernel.machine.pipe(end).is_some_and(|(pipe, _)| pipe.is_lonely(end))
}

/// Waits until the other side of a named pipe is open. Meanwhile the reference belongs to the thread, so that a kill closes the end.
fn await_partner(end: Id, flags: c_int) -> Result<Id, Error> {
    with(|kernel| kernel.process.threads.own().held.push(end));
    let result = Patience::new(end, true).retry(|kernel| if is_lonely(kernel, end) { Err(EAGAIN) } else { Ok(()) });
    with(|kernel| {
        // The partner may have come together with the signal, and relies on this end.
        let result = if is_lonely(kernel, end) { result } else { Ok(()) }.inspect(|()| kernel.machine.hold(end));
        kernel.release(end);
        result?;
        kernel.machine.object_mut(end).is_opening = false;
        finish(kernel, end, flags)
    })
}

fn open_object(kernel: &mut Kernel, path: &Path, flags: c_int, mode: u32) -> Result<Id, Error> {
    let has = |flag| flags & flag == flag;
    let mode = libc::S_IFREG | mode & 0o7777 & !kernel.process.umask;
    let (spot, found) = path.walk(kernel, !has(O_NOFOLLOW) && !has(O_CREAT | O_EXCL), has(O_CREAT))?;
    let kind = match found {
        Found::Nothing if has(O_CREAT) => {
            let at = spot.own(kernel)?;
            let file =
                kernel.machine.files.create(at, mode, None, &kernel.process.credentials, &mut kernel.machine.base)?;
            let opening = spot.opening(kernel);
            Kind::File(kernel.machine.files.open(file, opening)?)
        }
        _ if has(TEMPORARY) => {
            let Folder::Own(folder) = found.folder(kernel)? else { return Err(EACCES) };
            let file = kernel.machine.files.create_unnamed(
                folder,
                mode,
                !has(O_EXCL),
                &kernel.process.credentials,
                &mut kernel.machine.base,
            )?;
            let entry = kernel.machine.files.inode(file).name.clone();
            Kind::File(kernel.machine.files.open(file, Some(Opening { entry, is_removed: true }))?)
        }
        _ if has(O_CREAT | O_EXCL) => return Err(EEXIST),
        found => return existing(kernel, &spot, found, flags),
    };
    open_kind(kernel, kind, flags)
}

fn open_kind(kernel: &mut Kernel, kind: Kind, flags: c_int) -> Result<Id, Error> {
    let object = kernel.machine.open(kind, flags & !OPENING);
    finish(kernel, object, flags)
}

/// If the open of a pipe must wait, [`await_partner`] finishes it. A reader that failed before the wait would leave the writer blocked.
fn finish_or_defer(kernel: &mut Kernel, end: Id, flags: c_int) -> Result<Id, Error> {
    if flags & libc::O_NONBLOCK == 0 && is_lonely(kernel, end) {
        kernel.machine.object_mut(end).is_opening = true;
        return Ok(end);
    }
    finish(kernel, end, flags)
}

/// Linux refuses `O_DIRECT` only when the object is open. So inotify reports a close without an open, and a pipe's reader sees a hang-up.
fn finish(kernel: &mut Kernel, object: Id, flags: c_int) -> Result<Id, Error> {
    if flags & libc::O_DIRECT != 0 && !files::allows_direct(kernel, object) {
        kernel.machine.release(object);
        return Err(EINVAL);
    }
    kernel.machine.notify(object, when(flags & O_PATH == 0, libc::IN_OPEN));
    Ok(object)
}

fn existing(kernel: &mut Kernel, spot: &Spot, found: Found, flags: c_int) -> Result<Id, Error> {
    let has = |flag| flags & flag != 0;
    let writes = has(libc::O_ACCMODE | O_TRUNC);
    match found.folder(kernel) {
        Ok(_) if writes || has(O_CREAT) => return Err(EISDIR),
        Err(error) if has(O_DIRECTORY) => return Err(error),
        _ => {}
    }
    let kind = match found {
        Found::Nothing => return Err(ENOENT),
        Found::Own(file) => return open_own(kernel, spot, file, flags),
        Found::Pseudo(_, Entry::Device(device)) => Kind::Device(device),
        Found::Pseudo(path, Entry::File(_)) if writes && setting(kernel, &path).is_none() => {
            return Err(kernel.machine.base.lack(&format!("write_{}", spot.name), EACCES));
        }
        Found::Pseudo(_, Entry::Link(_)) if !has(O_PATH) => return Err(ELOOP),
        Found::Pseudo(path, Entry::File(text)) => Kind::File(OpenFile::pseudo(path, Some(text))),
        Found::Pseudo(path, _) => Kind::File(OpenFile::pseudo(path, None)),
        // A link of `/proc/self/fd`, such as `/dev/stderr`.
        Found::Open(object) => match kernel.machine.object(object).kind {
            Kind::Output(sink) => Kind::Output(sink),
            // It must not count as a reader.
            Kind::Pipe(..) if has(O_PATH) => return Err(kernel.machine.base.lack("pipe_O_PATH", EINVAL)),
            Kind::Pipe(pipe, _) => {
                let end = kernel.machine.open_end(pipe, flags & !OPENING, None);
                return finish_or_defer(kernel, end, flags);
            }
            _ => return Err(ENXIO),
        },
    };
    open_kind(kernel, kind, flags)
}

fn open_own(kernel: &mut Kernel, spot: &Spot, file: FileId, flags: c_int) -> Result<Id, Error> {
    let opening = spot.opening(kernel);
    if flags & O_PATH == 0 {
        prepare(kernel, file, flags)?;
        if kernel.machine.files.inode(file).kind() == libc::S_IFIFO {
            let end = kernel.machine.open_named_pipe(file, flags & !OPENING, opening, &kernel.process.credentials)?;
            return finish_or_defer(kernel, end, flags);
        }
    }
    let open = kernel.machine.files.open(file, opening)?;
    let object = open_kind(kernel, Kind::File(open), flags)?;
    kernel.machine.notify(object, when(flags & O_TRUNC != 0, libc::IN_MODIFY));
    Ok(object)
}

/// Checks that a file may be opened, and carries out `O_TRUNC`.
fn prepare(kernel: &mut Kernel, file: FileId, flags: c_int) -> Result<(), Error> {
    let is_idle = kernel.check_idle(file);
    let (files, base) = (&mut kernel.machine.files, &mut kernel.machine.base);
    let writes = flags & (libc::O_ACCMODE | O_TRUNC) != 0;
    let needed = if writes { WRITE } else { 0 } | if flags & libc::O_ACCMODE == libc::O_WRONLY { 0 } else { READ };
    let inode = files.inode(file);
    match inode.kind() {
        libc::S_IFLNK => Err(ELOOP),
        libc::S_IFSOCK => inode.permit(&kernel.process.credentials, needed).and(Err(ENXIO)),
        _ => inode.permit(&kernel.process.credentials, needed),
    }?;
    if flags & libc::O_NOATIME != 0 && !kernel.process.credentials.owns(inode.owner()) {
        return Err(EPERM);
    }
    if inode.kind() == libc::S_IFIFO {
        return Ok(());
    }
    files.attempt(file, Need::Device, base)?;
    if writes {
        is_idle?;
        files.expect_change(file);
    }
    if flags & O_TRUNC != 0 {
        files.truncate(file, 0, kernel.process.writer(), base)?;
    }
    Ok(())
}

/// Carries out `memfd_create`.
pub fn open_memory(name: Pointer, flags: c_int) -> Result<c_int, Error> {
    const EXECUTION: u32 = libc::MFD_EXEC | libc::MFD_NOEXEC_SEAL;
    const NAME_LEN_END: usize = 250;
    let flags = match flags as u32 {
        flags if flags & libc::MFD_HUGETLB != 0 => return Err(lack("MFD_HUGETLB", EINVAL)),
        flags
            if flags & !(libc::MFD_CLOEXEC | libc::MFD_ALLOW_SEALING | EXECUTION) != 0
                || flags & EXECUTION == EXECUTION =>
        {
            return Err(EINVAL);
        }
        flags => flags,
    };
    let name = path_text(&name.text_below(NAME_LEN_END)?.ok_or(EINVAL)?);
    with(|kernel| {
        let owner = kernel.process.credentials.for_files();
        let open = kernel.machine.files.open_memory(&name, flags, mirror()?, owner, &kernel.machine.base)?;
        kernel.open(Kind::File(open), libc::O_RDWR | LARGE | if flags & libc::MFD_CLOEXEC == 0 { 0 } else { O_CLOEXEC })
    })
}

/// Replaces a descriptor that the test has opened before the node started: the program gets the file as if it had opened it itself.
pub fn adopt(descriptor: c_int) -> Result<(), Error> {
    let (name, position, flags) = with(|kernel| {
        let object = kernel.object(descriptor).map(|id| kernel.machine.object(id));
        match object.map(|object| (&object.kind, object.flags)) {
            Ok((Kind::Inherited { name, position }, flags)) if name.starts_with('/') => {
                Ok((name.clone(), *position, flags))
            }
            _ => Err(Limit::InheritedDescriptor),
        }
    })?;
    // The program has made no call that could fail.
    let trouble = with(|kernel| kernel.machine.files.trouble.take());
    let opened = open(Ok(Path(libc::AT_FDCWD, name)), flags, 0).or(Err(Limit::InheritedDescriptor))?;
    with(|kernel| kernel.machine.files.trouble = trouble);
    if position > 0 {
        files::seek(opened, position as i64, libc::SEEK_SET)?;
    }
    duplicate_to(opened, descriptor, Some(O_CLOEXEC)).and(with(|kernel| kernel.close(opened)))
}
