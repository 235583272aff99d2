//! The status of files and of other objects.

use std::ffi::c_int;

use libc::{AT_EMPTY_PATH, AT_SYMLINK_NOFOLLOW, S_IFCHR, S_IFDIR, S_IFIFO, S_IFLNK, S_IFREG, S_IFSOCK, stat64};

use super::descriptors::check_flags;
use super::files::SECTOR_LEN;
use super::memory::{Plain, Pointer};
use crate::disk::{Owner, ROOT};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::device::Device;
use crate::linux::kernel::error::{EBADF, EINVAL, ENOENT, Error};
use crate::linux::kernel::files::DISK_PAGES;
use crate::linux::kernel::files::devices::{DISK, VOLUMES};
use crate::linux::kernel::files::encoding::path_bytes;
use crate::linux::kernel::files::pages::PAGE_LEN;
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::vfs::{Entry, Found, Path, process_of};
use crate::linux::node::with;

/// The number of the file system of all objects without a file.
const NO_DISK: u64 = libc::makedev(0, 8);

const FLAGS: c_int = AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH | libc::AT_NO_AUTOMOUNT | libc::AT_STATX_SYNC_TYPE;

fn plain(inode: u64, mode: u32) -> stat64 {
    let mut status = stat64::zero();
    (status.st_dev, status.st_ino, status.st_mode, status.st_nlink) = (NO_DISK, inode, mode, 1);
    status.st_blksize = PAGE_LEN as i64;
    status
}

fn of_pseudo(path: &str, entry: &Entry) -> stat64 {
    // libc tells by the inode whether a file of its configuration has changed.
    let inode = path.bytes().fold(1u64 << 40, |hash, byte| hash.wrapping_mul(31).wrapping_add(byte.into()));
    match entry {
        Entry::Directory(_) => plain(inode, S_IFDIR | 0o555),
        Entry::Link(_) => plain(inode, S_IFLNK | 0o777),
        Entry::File(text) => {
            let mut status = plain(inode, S_IFREG | 0o444);
            status.st_size = if path.starts_with("/etc/") { text.len() as i64 } else { 0 };
            status
        }
        Entry::Device(device) => {
            let minor = match device {
                Device::Null => 3,
                Device::Zero => 5,
                Device::Full => 7,
                Device::Random => 9,
                // That of `/dev/kmsg`, which also takes records.
                Device::Assertions => 11,
            };
            let mut status = plain(minor.into(), S_IFCHR | 0o666);
            status.st_rdev = libc::makedev(1, minor);
            status
        }
    }
}

pub fn of(kernel: &Kernel, found: &Found) -> Result<stat64, Error> {
    let mut status = match *found {
        Found::Own(file) => {
            let (files, nanoseconds) = (&kernel.machine.files, |(seconds, fraction)| (seconds, i64::from(fraction)));
            let (inode, attributes) = (files.inode(file), &files.inode(file).attributes);
            let mut status = plain(attributes.inode, attributes.mode);
            (status.st_dev, status.st_nlink) = (files.device(file), files.links(file).into());
            (status.st_size, status.st_blocks) = (inode.len() as i64, (inode.room() * PAGE_LEN / 512) as i64);
            (status.st_atime, status.st_atime_nsec) = nanoseconds(attributes.accessed);
            (status.st_mtime, status.st_mtime_nsec) = nanoseconds(attributes.modified);
            (status.st_ctime, status.st_ctime_nsec) = nanoseconds(attributes.changed);
            status
        }
        Found::Pseudo(ref path, ref entry) => of_pseudo(path, entry),
        Found::Open(id) => match kernel.machine.object(id).kind {
            Kind::Socket(_) => plain(id, S_IFSOCK | 0o777),
            Kind::Pipe(pipe, _) => plain(pipe, S_IFIFO | 0o600),
            Kind::Output(_) => plain(id, S_IFIFO | 0o600),
            _ => plain(id, 0o600),
        },
        Found::Nothing => return Err(ENOENT),
    };
    Owner { user: status.st_uid, group: status.st_gid } = match found {
        Found::Own(file) => kernel.machine.files.inode(*file).owner(),
        Found::Pseudo(path, _) => {
            process_of(kernel, path).map_or(kernel.machine.files.first_user, |(it, _)| it.credentials.effective())
        }
        _ => kernel.process.credentials.for_files(),
    };
    Ok(status)
}

/// Returns a file and its status. An empty or null path can name the descriptor itself.
fn find(start: c_int, path: Pointer, flags: c_int) -> Result<(Found, stat64), Error> {
    let is_absent = check_flags(flags, FLAGS)? & AT_EMPTY_PATH != 0 && path.is_null();
    let path = if is_absent { Path(start, String::new()) } else { path.path_at(start)? };
    with(|kernel| path.find(kernel, flags).and_then(|found| of(kernel, &found).map(|status| (found, status))))
}

fn find_open(descriptor: c_int) -> Result<(Found, stat64), Error> {
    if descriptor < 0 { Err(EBADF) } else { find(descriptor, Pointer::NULL, AT_EMPTY_PATH) }
}

pub fn stat(start: c_int, path: Pointer, flags: c_int, out: Pointer) -> Result<(), Error> {
    out.write(find(start, path, flags)?.1)
}

pub fn stat_open(descriptor: c_int, out: Pointer) -> Result<(), Error> {
    out.write(find_open(descriptor)?.1)
}

/// Writes the status of a file in the newer format.
pub fn statx(start: c_int, path: Pointer, flags: c_int, wanted: u32, out: Pointer) -> Result<(), Error> {
    if wanted >> 31 != 0 || flags & libc::AT_STATX_SYNC_TYPE == libc::AT_STATX_SYNC_TYPE {
        return Err(EINVAL);
    }
    let (found, status) = find(start, path, flags)?;
    let mut full = libc::statx::zero();
    (full.stx_mask, full.stx_mode, full.stx_nlink) =
        (libc::STATX_BASIC_STATS, status.st_mode as u16, status.st_nlink as u32);
    (full.stx_ino, full.stx_uid, full.stx_gid) = (status.st_ino, status.st_uid, status.st_gid);
    (full.stx_size, full.stx_blksize, full.stx_blocks) =
        (status.st_size as u64, status.st_blksize as u32, status.st_blocks as u64);
    (full.stx_dev_major, full.stx_dev_minor) = (libc::major(status.st_dev), libc::minor(status.st_dev));
    (full.stx_rdev_major, full.stx_rdev_minor) = (libc::major(status.st_rdev), libc::minor(status.st_rdev));
    if let Found::Own(file) = found {
        let attributes = with(|kernel| kernel.machine.files.inode(file).attributes.clone());
        (full.stx_atime.tv_sec, full.stx_atime.tv_nsec) = attributes.accessed;
        (full.stx_mtime.tv_sec, full.stx_mtime.tv_nsec) = attributes.modified;
        (full.stx_ctime.tv_sec, full.stx_ctime.tv_nsec) = attributes.changed;
        (full.stx_btime.tv_sec, full.stx_btime.tv_nsec) = attributes.born;
        full.stx_mask |= libc::STATX_BTIME;
        if attributes.is_regular() && wanted & libc::STATX_DIOALIGN != 0 {
            full.stx_mask |= libc::STATX_DIOALIGN;
            (full.stx_dio_mem_align, full.stx_dio_offset_align) = (SECTOR_LEN as u32, SECTOR_LEN as u32);
        }
    }
    out.write(full)
}

pub fn describe_system_at(path: Pointer, out: Pointer) -> Result<(), Error> {
    find(libc::AT_FDCWD, path, 0).and_then(|(found, status)| describe_system(&found, &status, out))
}

pub fn describe_system_of(descriptor: c_int, out: Pointer) -> Result<(), Error> {
    find_open(descriptor).and_then(|(found, status)| describe_system(&found, &status, out))
}

/// Describes a file system that is the same on each machine.
fn describe_system(found: &Found, file: &stat64, out: Pointer) -> Result<(), Error> {
    let own = if let Found::Own(own) = found { *own } else { ROOT };
    let [all, free] = with(|kernel| {
        let files = &mut kernel.machine.files;
        files.room_of_tmpfs(own).unwrap_or_else(|| [DISK_PAGES, files.free_pages(own, &mut kernel.machine.base)])
    });
    let is_on_disk = [DISK, VOLUMES, NO_DISK].contains(&file.st_dev);
    let (mut system, kind) =
        (libc::statfs64::zero(), if is_on_disk { libc::EXT4_SUPER_MAGIC } else { libc::TMPFS_MAGIC });
    (system.f_type, system.f_bsize, system.f_frsize, system.f_namelen) = (kind, 4_096, 4_096, 255);
    (system.f_blocks, system.f_bfree, system.f_bavail) = (all, free, free);
    (system.f_files, system.f_ffree) = (DISK_PAGES / 4, DISK_PAGES / 8);
    out.write(system)
}

/// Writes as much of the target of a link as fits.
pub fn read_link(path: Result<Path, Error>, out: Pointer, room: c_int) -> Result<usize, Error> {
    let (room, path) = (usize::try_from(room).ok().filter(|room| *room > 0).ok_or(EINVAL)?, path?);
    let target = with(|kernel| {
        let target = match path.find(kernel, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)? {
            Found::Pseudo(_, Entry::Link(target)) => Some(target),
            Found::Own(file) => (kernel.machine.files.inode(file).attributes.target.clone())
                .inspect(|_| kernel.machine.files.note_access(file, &kernel.machine.base)),
            _ => None,
        };
        target.ok_or(if path.1.is_empty() { ENOENT } else { EINVAL })
    })?;
    let target = path_bytes(&target);
    let len = target.len().min(room);
    out.write_bytes(&target[..len]).and(Ok(len))
}
