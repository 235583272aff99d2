//! The status of files and of other objects.

use std::ffi::c_int;

use libc::{S_IFCHR, S_IFDIR, S_IFIFO, S_IFLNK, S_IFREG, S_IFSOCK, stat64};

use super::memory::{Plain, Pointer, duration};
use super::paths::{Found, find};
use super::waiting::object;
use crate::linux::kernel::base::{Errno, Id};
use crate::linux::kernel::files::{Content, DIRECTORY, Status};
use crate::linux::kernel::invented::{Device, Entry, USER_ID};
use crate::linux::kernel::machine::Kind;
use crate::linux::process::with;
use crate::linux::real_files;

/// The numbers of the disk, and of the file system of all objects without a file.
const DISK: u64 = libc::makedev(254, 0);
const NO_DISK: u64 = libc::makedev(0, 8);

fn of_status(Status { inode, mode, len, modified_ns }: Status) -> stat64 {
    let mut full = stat64::zero();
    (full.st_dev, full.st_ino, full.st_mode, full.st_nlink) = (DISK, inode, mode, 1);
    (full.st_uid, full.st_gid) = (USER_ID, USER_ID);
    (full.st_size, full.st_blksize, full.st_blocks) = (len as i64, 4_096, len.div_ceil(512) as i64);
    let modified = duration(modified_ns, 1).map(|number| number as i64);
    [full.st_mtime, full.st_mtime_nsec] = modified;
    [full.st_ctime, full.st_ctime_nsec] = modified;
    [full.st_atime, full.st_atime_nsec] = modified;
    full
}

fn without_file(inode: u64, mode: u32) -> stat64 {
    let mut full = of_status(Status { inode, mode, len: 0, modified_ns: 0 });
    full.st_dev = NO_DISK;
    full
}

fn of_device(device: Device) -> stat64 {
    let minor = match device {
        Device::Null => 3,
        Device::Zero => 5,
        Device::Full => 7,
        Device::Random => 9,
    };
    let mut full = without_file(minor.into(), S_IFCHR | 0o666);
    full.st_rdev = libc::makedev(1, minor);
    full
}

fn of_object(id: Id) -> Result<stat64, Errno> {
    let known = with(|kernel| {
        Ok(match &kernel.machine.object(id).kind {
            Kind::File(file) => match &file.content {
                Content::Inode(inode) => of_status(kernel.machine.files.status_of(*inode)),
                Content::Real(real) => real.status(),
                Content::Directory(_) | Content::Text(_) => return Err(file.name.clone()),
            },
            Kind::Device(device) => of_device(*device),
            Kind::Socket(_) => without_file(id, S_IFSOCK | 0o777),
            Kind::Pipe(pipe) => without_file(*pipe, S_IFIFO | 0o600),
            Kind::Output => without_file(id, S_IFIFO | 0o600),
            _ => without_file(id, 0o600),
        })
    });
    known.or_else(|name| of_path(libc::AT_FDCWD, &name, true).or(Ok(of_status(DIRECTORY))))
}

pub fn of_path(directory: c_int, path: &str, follows: bool) -> Result<stat64, Errno> {
    let (name, found) = find(directory, path, follows)?;
    // libc tells by the inode whether a file of its configuration has changed.
    let inode = name.bytes().fold(1u64 << 40, |hash, byte| hash.wrapping_mul(31).wrapping_add(byte.into()));
    Ok(match found {
        Found::Own(status) => of_status(status),
        Found::Real(status) => status,
        Found::Open(object) => of_object(object)?,
        Found::Invented(Entry::Device(device)) => of_device(device),
        Found::Invented(Entry::Directory(_)) => without_file(inode, S_IFDIR | 0o555),
        Found::Invented(Entry::Link(_)) => without_file(inode, S_IFLNK | 0o777),
        Found::Invented(Entry::File(bytes)) => {
            let len = if name.starts_with("/etc/") { bytes.len() as u64 } else { 0 };
            of_status(Status { inode, mode: S_IFREG | 0o444, len, modified_ns: 0 })
        }
        Found::Nothing => return Err(libc::ENOENT),
    })
}

/// Returns the status of a path or, for an empty path, of the descriptor itself.
pub fn status(directory: c_int, path: Pointer, flags: c_int) -> Result<stat64, Errno> {
    let may_be_empty = flags & libc::AT_EMPTY_PATH != 0;
    match if may_be_empty && path.is_null() { String::new() } else { path.text()? } {
        path if !path.is_empty() || !may_be_empty => of_path(directory, &path, flags & libc::AT_SYMLINK_NOFOLLOW == 0),
        _ if directory == libc::AT_FDCWD => of_path(directory, ".", true),
        _ => of_object(with(|kernel| object(kernel, directory))?),
    }
}

pub fn stat(directory: c_int, path: Pointer, flags: c_int, out: Pointer) -> Result<(), Errno> {
    out.write(status(directory, path, flags)?)
}

pub fn stat_open(descriptor: c_int, out: Pointer) -> Result<(), Errno> {
    out.write(of_object(with(|kernel| object(kernel, descriptor))?)?)
}

/// Writes the status of a file in the newer format.
pub fn statx(directory: c_int, path: Pointer, flags: c_int, out: Pointer) -> Result<(), Errno> {
    let found = status(directory, path, flags)?;
    let mut full = libc::statx::zero();
    (full.stx_mask, full.stx_mode, full.stx_nlink) =
        (libc::STATX_BASIC_STATS, found.st_mode as u16, found.st_nlink as u32);
    (full.stx_ino, full.stx_uid, full.stx_gid) = (found.st_ino, found.st_uid, found.st_gid);
    (full.stx_size, full.stx_blksize, full.stx_blocks) = (found.st_size as u64, 4_096, found.st_blocks as u64);
    (full.stx_dev_major, full.stx_dev_minor) = (libc::major(found.st_dev), libc::minor(found.st_dev));
    (full.stx_rdev_major, full.stx_rdev_minor) = (libc::major(found.st_rdev), libc::minor(found.st_rdev));
    (full.stx_mtime.tv_sec, full.stx_mtime.tv_nsec) = (found.st_mtime, found.st_mtime_nsec as u32);
    (full.stx_ctime, full.stx_atime) = (full.stx_mtime, full.stx_mtime);
    out.write(full)
}

/// Describes a file system that is the same on each machine.
pub fn describe_system(out: Pointer) -> Result<(), Errno> {
    let mut system = libc::statfs64::zero();
    (system.f_type, system.f_bsize, system.f_frsize, system.f_namelen) = (libc::EXT4_SUPER_MAGIC, 4_096, 4_096, 255);
    (system.f_blocks, system.f_bfree, system.f_bavail) = (1 << 24, 1 << 23, 1 << 23);
    out.write(system)
}

/// Writes as much of the target of a link as fits. The program's own files cannot be links.
pub fn read_link(directory: c_int, path: Pointer, out: Pointer, room: c_int) -> Result<usize, Errno> {
    let room = usize::try_from(room).ok().filter(|room| *room > 0).ok_or(libc::EINVAL)?;
    let target = match find(directory, &path.text()?, false)? {
        (_, Found::Invented(Entry::Link(target))) => target.into_bytes(),
        (name, Found::Real(_)) => real_files::read_link(&name)?,
        (_, Found::Nothing) => return Err(libc::ENOENT),
        _ => return Err(libc::EINVAL),
    };
    let len = target.len().min(room);
    out.write_bytes(&target[..len]).and(Ok(len))
}
