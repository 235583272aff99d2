//! Files and directories.
//!
//! A program sees the ordinary files of the real machine too, such as certificates. If it writes to one, it changes a copy.

use std::collections::BTreeMap;
use std::ffi::c_int;

use libc::{AT_FDCWD, EINVAL, ENOENT, ENOTDIR, O_CLOEXEC};

use super::descriptors::duplicate_to;
use super::memory::{Buffers, Pointer};
use super::paths::{Found, find, make_room};
use super::unsupported::Limit;
use super::waiting::{Patience, holding, object};
use super::{maps, status};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::{Buffer, Errno, Id};
use crate::linux::kernel::files::{Content, LEN_MAX, OpenFile, entry_type};
use crate::linux::kernel::invented::{self, Entry};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::threads::{Awaited, Breaks, Wait};
use crate::linux::process::{wait, with};
use crate::linux::real_files;

/// The flags of `open` that an open file does not keep.
const OPENING: c_int = libc::O_CREAT | libc::O_EXCL | libc::O_NOCTTY | libc::O_TRUNC;

/// `O_LARGEFILE`, which the kernel always sets.
const LARGE: c_int = 0o100_000;

pub fn open(directory: c_int, path: &str, flags: c_int) -> Result<c_int, Errno> {
    let has = |flag| flags & flag == flag;
    with(|kernel| kernel.process.free_descriptor(0))?;
    if has(libc::O_TMPFILE) {
        return Err(with(|kernel| kernel.machine.base.lack("O_TMPFILE", libc::EOPNOTSUPP)));
    }
    let (name, found) = find(directory, path, !has(libc::O_NOFOLLOW))?;
    let writes = flags & libc::O_ACCMODE != libc::O_RDONLY || has(libc::O_TRUNC);
    let kept = flags & !OPENING | LARGE;
    let content = match found {
        _ if found.exists() && has(libc::O_CREAT | libc::O_EXCL) => return Err(libc::EEXIST),
        _ if found.is_directory() && (writes || has(libc::O_CREAT)) => return Err(libc::EISDIR),
        _ if found.is_directory() => Content::Directory(Vec::new()),
        _ if found.exists() && has(libc::O_DIRECTORY) => return Err(ENOTDIR),
        Found::Open(object) => return with(|kernel| reopen(kernel, object, flags)),
        Found::Invented(Entry::Device(device)) => return with(|kernel| kernel.open(Kind::Device(device), kept)),
        Found::Invented(Entry::File(bytes)) if !writes => Content::Text(bytes),
        Found::Invented(Entry::File(_)) => return Err(libc::EACCES),
        Found::Invented(_) => return Err(libc::ELOOP),
        Found::Real(status) if status.st_mode & libc::S_IFMT == libc::S_IFLNK => return Err(libc::ELOOP),
        Found::Real(_) if !writes => Content::Real(real_files::open(&name)?),
        Found::Nothing if !has(libc::O_CREAT) => return Err(ENOENT),
        Found::Real(_) | Found::Own(_) | Found::Nothing => {
            make_own(&name, &found)?;
            with(|kernel| kernel.machine.files.open(&name, flags, &mut kernel.machine.base))?
        }
    };
    with(|kernel| kernel.open(Kind::File(OpenFile { name, content, position: 0 }), kept))
}

/// Prepares for a change of a file. A real one is copied.
fn make_own(name: &str, found: &Found) -> Result<(), Errno> {
    make_room(name)?;
    if let Found::Real(_) = found {
        let bytes = real_files::read(name)?;
        with(|kernel| kernel.machine.files.create(name, bytes, &mut kernel.machine.base))?;
    }
    Ok(())
}

/// Opens a link of `/proc/self/fd`, such as `/dev/stderr`.
fn reopen(kernel: &mut Kernel, object: Id, flags: c_int) -> Result<c_int, Errno> {
    match kernel.machine.object(object).kind {
        Kind::Output => kernel.open(Kind::Output, flags & !OPENING),
        Kind::Pipe(_) => Err(Limit::ReopenedPipe.into()),
        _ => Err(libc::ENXIO),
    }
}

/// Replaces a descriptor that the test has opened before the node started: the program gets the file as if it had opened it itself.
pub fn adopt(descriptor: c_int) -> Result<(), Errno> {
    let (name, position, flags) = with(|kernel| {
        let object = kernel.object(descriptor).map(|id| kernel.machine.object(id));
        match object.map(|object| (&object.kind, object.flags)) {
            Ok((Kind::Inherited { name, position }, flags)) if name.starts_with('/') => {
                Ok((name.clone(), *position, flags))
            }
            _ => Err(Limit::InheritedDescriptor),
        }
    })?;
    let opened = open(AT_FDCWD, &name, flags).or(Err(Limit::InheritedDescriptor))?;
    if position > 0 {
        seek(opened, position as i64, libc::SEEK_SET)?;
    }
    duplicate_to(opened, descriptor, Some(O_CLOEXEC)).and(with(|kernel| kernel.close(opened)))
}

/// The inode of an open file of the program; none for other files. Fails with `error` for other objects.
fn inode(object: Id, error: Errno) -> Result<Option<u64>, Errno> {
    with(
        |kernel| if let Kind::File(file) = &kernel.machine.object(object).kind { Ok(file.inode()) } else { Err(error) },
    )
}

/// Writes to a file, and carries out what follows from it.
pub fn write(object: Id, at: Option<u64>, from: &mut Buffers) -> Result<(), Errno> {
    let written = with(|kernel| kernel.machine.write(object, at, from));
    written.map_err(|error| if error == libc::EFBIG { Limit::HugeFile.into() } else { error })?;
    maps::show(inode(object, EINVAL)?);
    let syncs = with(|kernel| kernel.machine.object(object).flags & libc::O_DSYNC != 0);
    if syncs { sync_object(object) } else { Ok(()) }
}

/// Waits for the lock of a file, unless the operation forbids it. Only the program's own files can have a second owner.
pub fn lock(descriptor: c_int, operation: c_int) -> Result<(), Errno> {
    holding(descriptor, |object| {
        let Ok(Some(inode)) = inode(object, EINVAL) else { return Ok(()) };
        let patience = Patience::new(object, operation & libc::LOCK_NB == 0);
        patience.retry(|kernel| kernel.machine.files.lock(object, inode, operation, &mut kernel.machine.base))
    })
}

/// Blocks the thread until the disk has answered.
pub fn sync(descriptor: c_int) -> Result<(), Errno> {
    holding(descriptor, sync_object)
}

fn sync_object(object: Id) -> Result<(), Errno> {
    let ticket = with(|kernel| match kernel.machine.parts(object) {
        (Kind::File(OpenFile { content: Content::Real(_) | Content::Text(_), .. }), ..) => Ok(None),
        (Kind::File(file), files, base) => Ok(Some(files.start_sync(file.inode(), base))),
        _ => Err(EINVAL),
    })?;
    let Some(ticket) = ticket else { return Ok(()) };
    wait(Wait { on: Awaited::Sync(ticket), until: None, breaks: Breaks::Never });
    with(|kernel| kernel.machine.files.take_synced(ticket)).expect("only the answer of the disk ends the wait")
}

pub fn seek(descriptor: c_int, offset: i64, whence: c_int) -> Result<u64, Errno> {
    with(|kernel| match object(kernel, descriptor).map(|object| kernel.machine.parts(object))? {
        _ if !(libc::SEEK_SET..=libc::SEEK_HOLE).contains(&whence) => Err(EINVAL),
        (Kind::File(file), files, _) => files.seek(file, offset, whence),
        (Kind::Socket(_) | Kind::Pipe(_) | Kind::Output, ..) => Err(libc::ESPIPE),
        _ => Ok(0),
    })
}

pub fn truncate(descriptor: c_int, len: i64) -> Result<(), Errno> {
    let len = u64::try_from(len).or(Err(EINVAL))?;
    let object = with(|kernel| object(kernel, descriptor))?;
    let inode = inode(object, EINVAL)?.ok_or(EINVAL)?;
    with(|kernel| {
        kernel.machine.object(object).check_writable().or(Err(EINVAL))?;
        if len > LEN_MAX {
            return Err(Limit::HugeFile.into());
        }
        kernel.machine.files.truncate(inode, len, &mut kernel.machine.base);
        Ok::<_, Errno>(())
    })?;
    maps::show(Some(inode));
    Ok(())
}

/// Succeeds if the file exists. Files have no owner and no rights, so this is also all that `chmod` and `chown` do.
pub fn access(directory: c_int, path: Pointer) -> Result<(), Errno> {
    status::status(directory, path, 0).map(drop)
}

pub fn folder(out: Pointer, room: usize) -> Result<usize, Errno> {
    let name = format!("{}\0", with(|kernel| kernel.process.folder.clone()));
    if name.len() > room { Err(libc::ERANGE) } else { out.write_bytes(name.as_bytes()).and(Ok(name.len())) }
}

pub fn change_folder(directory: c_int, path: &str) -> Result<(), Errno> {
    let (name, found) = find(directory, path, true)?;
    if !found.is_directory() {
        return Err(if found.exists() { ENOTDIR } else { ENOENT });
    }
    with(|kernel| kernel.process.folder = name);
    Ok(())
}

/// Removes a file, or an empty directory if the flags contain `AT_REMOVEDIR`.
pub fn remove(directory: c_int, path: &str, flags: c_int) -> Result<(), Errno> {
    let (name, found) = find(directory, path, false)?;
    match (flags & libc::AT_REMOVEDIR != 0, found.is_directory()) {
        _ if !found.exists() => return Err(ENOENT),
        _ if invented::owns(&name) => return Err(libc::EACCES),
        (true, false) => return Err(ENOTDIR),
        (false, true) => return Err(libc::EISDIR),
        (true, true) if !entries(&name)?.is_empty() => return Err(libc::ENOTEMPTY),
        (true, true) => with(|kernel| kernel.machine.files.remove_directory(&name, &mut kernel.machine.base)),
        (false, false) if matches!(found, Found::Real(_)) => {}
        (false, false) => with(|kernel| kernel.machine.files.remove_file(&name, &mut kernel.machine.base))?,
    }
    hide(name);
    Ok(())
}

/// Keeps a real file from showing through where the program has removed a name.
fn hide(name: String) {
    if real_files::status(&name, false).is_some() {
        with(|kernel| kernel.machine.files.removed.insert(name));
    }
}

pub fn create_directory(directory: c_int, path: &str) -> Result<(), Errno> {
    let (name, found) = find(directory, path, false)?;
    if found.exists() {
        return Err(libc::EEXIST);
    }
    make_room(&name)?;
    with(|kernel| kernel.machine.files.create_directory(&name, &mut kernel.machine.base))
}

/// Renames a file. Each path can start at a directory. `flags` are those of `renameat2`.
pub fn rename(from: (c_int, &str), to: (c_int, &str), flags: u32) -> Result<(), Errno> {
    let ((from, source), (to, target)) = (find(from.0, from.1, false)?, find(to.0, to.1, false)?);
    match flags {
        _ if flags & !libc::RENAME_NOREPLACE != 0 => return Err(EINVAL),
        _ if !source.exists() => return Err(ENOENT),
        libc::RENAME_NOREPLACE if target.exists() => return Err(libc::EEXIST),
        // The disk of the engine could not do it at once.
        _ if source.is_directory() => return Err(Limit::RenamedDirectory.into()),
        _ if target.is_directory() => return Err(libc::EISDIR),
        _ => make_room(&to).and_then(|()| make_own(&from, &source))?,
    }
    with(|kernel| kernel.machine.files.rename(&from, &to, &mut kernel.machine.base))?;
    hide(from);
    Ok(())
}

/// The names in a directory with their types, from all layers.
fn entries(directory: &str) -> Result<BTreeMap<String, u8>, Errno> {
    let path = |name: &str| format!("{}/{name}", directory.trim_end_matches('/'));
    let names = match find(AT_FDCWD, directory, true)?.1 {
        Found::Invented(Entry::Directory(names)) => names,
        _ if directory == "/etc" => [real_files::list(directory), invented::IN_ETC.map(String::from).into()].concat(),
        _ => real_files::list(directory),
    };
    let type_of =
        |name: &str| status::of_path(AT_FDCWD, &path(name), false).ok().map(|status| entry_type(status.st_mode));
    let mut entries: BTreeMap<String, u8> =
        names.into_iter().filter_map(|name| type_of(&name).map(|it| (name, it))).collect();
    entries.extend(with(|kernel| kernel.machine.files.list(directory)));
    Ok(entries)
}

/// The length of an entry before its name: two numbers of eight bytes, the length, and the type.
const HEAD_LEN: usize = 19;

/// Writes the next entries of an open directory. Returns the number of bytes.
pub fn list(descriptor: c_int, mut into: Buffers) -> Result<usize, Errno> {
    let (object, begun) =
        with(|kernel| match object(kernel, descriptor).map(|id| (id, &kernel.machine.object(id).kind))? {
            (id, Kind::File(OpenFile { name, content: Content::Directory(_), position })) => {
                Ok((id, (*position == 0).then(|| name.clone())))
            }
            _ => Err(ENOTDIR),
        })?;
    let fresh = begun.map(|name| entries(&name)).transpose()?;
    with(|kernel| {
        let (Kind::File(OpenFile { content: Content::Directory(entries), position, .. }), ..) =
            kernel.machine.parts(object)
        else {
            unreachable!("no other thread has run since the check")
        };
        fresh.into_iter().for_each(|fresh| *entries = fresh.into_iter().collect());
        let room = into.left();
        while let Some((name, kind)) = entries.get(*position as usize) {
            let len = (HEAD_LEN + name.len() + 1).next_multiple_of(8);
            if len > into.left() {
                return Some(room - into.left()).filter(|len| *len > 0).ok_or(EINVAL);
            }
            *position += 1;
            let mut entry = [
                &1u64.to_ne_bytes()[..],
                &position.to_ne_bytes(),
                &(len as u16).to_ne_bytes(),
                &[*kind],
                name.as_bytes(),
            ]
            .concat();
            entry.resize(len, 0);
            into.put(&entry)?;
        }
        Ok(room - into.left())
    })
}
