//! The calls that change or list the names in folders.

use std::collections::BTreeSet;
use std::ffi::c_int;

use libc::{RENAME_EXCHANGE, RENAME_NOREPLACE};

use super::descriptors::check_flags;
use super::memory::{Buffers, Pointer};
use super::status;
use super::waiting::object;
use crate::choice::Choice;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::{Buffer, Id, digest};
use crate::linux::kernel::credentials::{Capability, SEARCH, WRITE};
use crate::linux::kernel::error::{
    EADDRINUSE, EBADF, EBUSY, ECONNREFUSED, EEXIST, EINVAL, EISDIR, ENOENT, ENOTDIR, ENOTEMPTY, EPERM, ERANGE, EXDEV,
    Error,
};
use crate::linux::kernel::files::encoding::{path_bytes, path_text};
use crate::linux::kernel::files::{Folder, OpenFile};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::vfs::{Found, Path, Spot, below, opened, pseudo_names};
use crate::linux::node::{lack, with};
use crate::shared::Use;

pub fn current(out: Pointer, room: usize) -> Result<usize, Error> {
    let name = with(|kernel| match &kernel.process.folder {
        Folder::Own(folder) if kernel.machine.files.inode(*folder).links == 0 => Err(ENOENT),
        folder => {
            let files = &kernel.machine.files;
            let (path, root) = (files.folder_path(folder), files.path(kernel.process.root));
            let inner = below(&path, root.trim_end_matches('/'));
            Ok(inner.map_or_else(|| format!("(unreachable){path}\0"), |inner| format!("/{inner}\0")))
        }
    })?;
    let name = path_bytes(&name);
    if name.len() > room { Err(ERANGE) } else { out.write_bytes(&name).and(Ok(name.len())) }
}

/// Changes the working folder. `flags` are those of [`Path::find`].
pub fn enter(path: Path, flags: c_int) -> Result<(), Error> {
    with(|kernel| {
        let folder = path.find(kernel, flags)?.folder(kernel)?;
        if let Folder::Own(folder) = folder {
            kernel.machine.files.inode(folder).permit(&kernel.process.credentials, SEARCH)?;
        }
        kernel.enter(folder);
        Ok(())
    })
}

pub fn enter_open(descriptor: c_int) -> Result<(), Error> {
    if descriptor < 0 { Err(EBADF) } else { enter(Path(descriptor, String::new()), libc::AT_EMPTY_PATH) }
}

/// Carries out `chroot`.
pub fn change_root(path: Path) -> Result<(), Error> {
    with(|kernel| {
        let Folder::Own(root) = path.find(kernel, 0)?.folder(kernel)? else {
            return Err(kernel.machine.base.lack("chroot", EPERM));
        };
        let (files, who) = (&mut kernel.machine.files, &kernel.process.credentials);
        files.inode(root).permit(who, SEARCH).and(who.require(Capability::SysChroot))?;
        files.hold(root);
        files.release(std::mem::replace(&mut kernel.process.root, root), &mut kernel.machine.base);
        Ok(())
    })
}

/// Creates a file of any kind. Returns the number of its inode.
fn create(kernel: &mut Kernel, path: &Path, mode: u32, target: Option<String>) -> Result<u64, Error> {
    let spot = path.spot(kernel)?;
    let at = spot.free(kernel, mode & libc::S_IFMT == libc::S_IFDIR)?;
    let mode = if target.is_some() { mode } else { mode & !kernel.process.umask };
    kernel.machine.files.create(at, mode, target, &kernel.process.credentials, &mut kernel.machine.base)
}

pub fn create_folder(path: Path, mode: u32) -> Result<(), Error> {
    with(|kernel| create(kernel, &path, libc::S_IFDIR | mode & 0o1777, None)).map(drop)
}

pub fn create_link(Path(_, target): Path, path: Result<Path, Error>) -> Result<(), Error> {
    let target = Some(target).filter(|target| !target.is_empty()).ok_or(ENOENT)?;
    with(|kernel| create(kernel, &path?, libc::S_IFLNK | 0o777, Some(target))).map(drop)
}

/// Carries out `mknod`.
pub fn create_node(path: Result<Path, Error>, mode: u32) -> Result<(), Error> {
    let kind = match mode & libc::S_IFMT {
        0 | libc::S_IFREG => libc::S_IFREG,
        kind @ (libc::S_IFSOCK | libc::S_IFIFO) => kind,
        libc::S_IFDIR => return Err(EPERM),
        libc::S_IFCHR | libc::S_IFBLK => return Err(lack("mknod", EPERM)),
        _ => return Err(EINVAL),
    };
    with(|kernel| create(kernel, &path?, kind | mode & 0o7777, None)).map(drop)
}

/// Returns the file of a Unix socket.
pub fn find_socket(path: &[u8]) -> Result<u64, Error> {
    with(|kernel| {
        let file = socket_path(path).find(kernel, 0)?.own(ECONNREFUSED)?;
        kernel.machine.files.begin_use(file, Use::Connection, &mut kernel.machine.base);
        let inode = kernel.machine.files.inode(file);
        inode.permit(&kernel.process.credentials, WRITE).and(if inode.kind() == libc::S_IFSOCK {
            Ok(file)
        } else {
            Err(ECONNREFUSED)
        })
    })
}

/// Creates the file of a Unix socket. Linux notices only afterwards that a socket has a name already.
pub fn create_socket(path: &[u8], is_bound: bool) -> Result<u64, Error> {
    let path = socket_path(path);
    let created = with(|kernel| match is_bound {
        true => path.spot(kernel)?.free(kernel, false).and(Err(EINVAL)),
        false => create(kernel, &path, libc::S_IFSOCK | 0o777, None)
            .inspect(|file| kernel.machine.files.begin_use(*file, Use::Socket, &mut kernel.machine.base)),
    });
    created.map_err(|error| if error == EEXIST { EADDRINUSE } else { error })
}

fn socket_path(path: &[u8]) -> Path {
    Path(libc::AT_FDCWD, path_text(path))
}

/// Makes a hard link. `flags` are those of `linkat`.
pub fn link(from: Result<Path, Error>, to: Result<Path, Error>, flags: c_int) -> Result<(), Error> {
    let follows = check_flags(flags, libc::AT_SYMLINK_FOLLOW | libc::AT_EMPTY_PATH)? & libc::AT_SYMLINK_FOLLOW != 0;
    with(|kernel| {
        let found = from?.find(kernel, flags | if follows { 0 } else { libc::AT_SYMLINK_NOFOLLOW })?;
        let spot = to?.spot(kernel)?;
        let at = spot.free(kernel, false)?;
        kernel.machine.files.link(at, found.own(EXDEV)?, &kernel.process.credentials, &mut kernel.machine.base)
    })
}

/// Removes a file, or an empty folder if the flags contain `AT_REMOVEDIR`.
pub fn remove(path: Result<Path, Error>, flags: c_int) -> Result<(), Error> {
    let as_folder = check_flags(flags, libc::AT_REMOVEDIR)? != 0;
    with(|kernel| {
        let spot = path?.spot(kernel)?;
        let found = spot.find(kernel)?;
        match (as_folder, &*spot.name) {
            (true, "") => Err(EBUSY),
            (true, ".") => Err(EINVAL),
            (true, "..") => Err(ENOTEMPTY),
            (false, _) if spot.wants_folder || !spot.is_plain() => found.folder(kernel).and(Err(EISDIR)),
            _ if !found.exists() => Err(ENOENT),
            _ if as_folder && has_pseudo(kernel, &found) => Err(EBUSY),
            _ => kernel.machine.files.remove(
                spot.own(kernel)?,
                as_folder,
                &kernel.process.credentials,
                &mut kernel.machine.base,
            ),
        }
    })
}

/// Whether this is a folder such as `/etc`, which cannot go away.
fn has_pseudo(kernel: &mut Kernel, found: &Found) -> bool {
    found.folder(kernel).is_ok_and(|folder| !pseudo_names(kernel, &folder).is_empty())
}

/// `flags` are those of `renameat2`.
pub fn rename(from: Result<Path, Error>, to: Result<Path, Error>, flags: u32) -> Result<(), Error> {
    if ![0, RENAME_NOREPLACE, RENAME_EXCHANGE].contains(&flags) {
        return Err(EINVAL);
    }
    with(|kernel| {
        let (from, to) = (from?.spot(kernel)?, to?.spot(kernel)?);
        if !from.is_plain() || !to.is_plain() {
            return Err(if from.is_plain() && flags == RENAME_NOREPLACE { EEXIST } else { EBUSY });
        }
        let source = Some(from.find(kernel)?).filter(Found::exists).ok_or(ENOENT)?;
        let target = to.find(kernel)?;
        let arrives = match flags {
            RENAME_NOREPLACE if target.exists() => return Err(EEXIST),
            RENAME_EXCHANGE if !target.exists() => return Err(ENOENT),
            RENAME_EXCHANGE => &target,
            _ => &source,
        };
        if (from.wants_folder && source.folder(kernel).is_err()) || (to.wants_folder && arrives.folder(kernel).is_err())
        {
            let (from, to) = (from.own(kernel)?, to.own(kernel)?);
            return kernel.machine.files.check_nesting(from, to, flags).and(Err(ENOTDIR));
        }
        if has_pseudo(kernel, &source) || has_pseudo(kernel, &target) {
            return Err(EBUSY);
        }
        let (from, to) = (from.own(kernel)?, to.own(kernel)?);
        kernel.machine.files.rename(from, to, flags, &kernel.process.credentials, &mut kernel.machine.base)
    })
}

/// The names in a folder. They are sorted, unless the seed chooses another order: ext4 sorts them by a hash with a random key.
fn names(kernel: &mut Kernel, folder: &Folder) -> Vec<String> {
    let mut names: BTreeSet<String> = pseudo_names(kernel, folder).into_iter().collect();
    if let Folder::Own(folder) = *folder {
        names.extend(kernel.machine.files.list(folder));
        kernel.machine.files.note_access(folder, &kernel.machine.base);
    }
    let mut names: Vec<String> = [".".into(), "..".into()].into_iter().chain(names).collect();
    let (files, base) = (&kernel.machine.files, &mut kernel.machine.base);
    match *folder {
        // Processes, threads and descriptors come last, by their numbers.
        Folder::Pseudo(_) => names.sort_by_key(|name| name.parse::<u32>().ok()),
        Folder::Own(folder) => {
            if let Some(key) = base.choices.strikes_subject(Choice::Listing, files.inode(folder).attributes.inode) {
                names.sort_by_cached_key(|name| digest(key, name.as_bytes()));
            }
        }
    }
    names
}

fn open_file(kernel: &mut Kernel, object: Id) -> &mut OpenFile {
    if let (Kind::File(open), ..) = kernel.machine.parts(object) { open } else { unreachable!("a folder is a file") }
}

/// The length of an entry before its name: two numbers of eight bytes, the length, and the type.
const HEAD_LEN: usize = 19;

/// Writes the next entries of an open folder. Returns the number of bytes. The old form of an entry has its type at the end.
pub fn list(descriptor: c_int, mut into: Buffers, is_old: bool) -> Result<usize, Error> {
    with(|kernel| {
        let object = object(kernel, descriptor)?;
        let (folder, room) = (opened(kernel, object).folder(kernel)?, into.left());
        if matches!(folder, Folder::Own(folder) if kernel.machine.files.inode(folder).links == 0) {
            return Err(ENOENT);
        }
        if let OpenFile { position: 0, .. } = open_file(kernel, object) {
            open_file(kernel, object).listing = names(kernel, &folder);
        }
        kernel.machine.notify(object, libc::IN_ACCESS);
        loop {
            let open = open_file(kernel, object);
            let Some(name) = open.listing.get(open.position as usize).cloned() else { return Ok(room - into.left()) };
            let (spot, next) = (Spot { folder: folder.clone(), name, wants_folder: false }, open.position + 1);
            // A name can be gone since the listing began.
            if let Ok(status) = spot.find(kernel).and_then(|found| status::of(kernel, &found)) {
                let name = path_bytes(&spot.name);
                let len = (HEAD_LEN + name.len() + 1).next_multiple_of(8);
                if len > into.left() {
                    return Some(room - into.left()).filter(|len| *len > 0).ok_or(EINVAL);
                }
                let (inode, kind) = (status.st_ino.to_ne_bytes(), (status.st_mode >> 12) as u8);
                let mut entry = [&inode[..], &next.to_ne_bytes(), &(len as u16).to_ne_bytes(), &[kind], &name].concat();
                entry.resize(len, 0);
                if is_old {
                    entry[HEAD_LEN - 1..].rotate_left(1);
                }
                into.put(&entry)?;
            }
            open_file(kernel, object).position = next;
        }
    })
}
