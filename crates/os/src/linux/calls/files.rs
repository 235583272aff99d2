//! Files and directories.
//!
//! A program sees the real files of the machine too, such as certificates, and cannot change them. Its own files hide them.

use std::ffi::{CString, c_int};
use std::path::{Component, Path, PathBuf};

use libc::mode_t;

use super::{buffer, time};
use crate::linux::kernel::files::{Map, Status};
use crate::linux::kernel::object::{FIRST_DESCRIPTOR, Kind, Pipe};
use crate::linux::kernel::threads::Wait;
use crate::linux::kernel::{Errno, Kernel, REAL};
use crate::linux::process::{refuse, retry, wait, with};
use crate::linux::real;

/// Files of the kernel with random bytes. SQLite reads them in place of `getrandom`.
const RANDOM: [&str; 2] = ["/dev/random", "/dev/urandom"];

/// Each read of this file returns another id.
const UUID: &str = "/proc/sys/kernel/random/uuid";

/// Returns the absolute path without `.` and `..`. Fails with [`REAL`] if it leads to the kernel's own files such as `/proc/self/exe`,
/// except those with random content or shared memory.
fn resolve(directory: c_int, path: &str) -> Result<String, Errno> {
    let mut resolved = match (path.starts_with('/'), directory) {
        (true, _) => PathBuf::new(),
        (false, libc::AT_FDCWD) => std::env::current_dir().unwrap_or_default(),
        (false, _) => match with(|kernel| kernel.file(directory).map(|file| PathBuf::from(&file.name))) {
            Err(REAL) => std::fs::read_link(format!("/proc/self/fd/{directory}")).map_err(|_| libc::EBADF)?,
            found => found?,
        },
    };
    for component in Path::new(path).components() {
        match component {
            Component::ParentDir => drop(resolved.pop()),
            Component::Normal(name) => resolved.push(name),
            Component::RootDir | Component::CurDir | Component::Prefix(_) => {}
        }
    }
    let resolved = Path::new("/").join(resolved).to_string_lossy().into_owned();
    let is_of_kernel = ["/dev/", "/proc/", "/sys/"].iter().any(|prefix| resolved.starts_with(prefix));
    let is_simulated = RANDOM.contains(&&*resolved) || resolved == UUID || resolved.starts_with("/dev/shm/");
    if is_of_kernel && !is_simulated { Err(REAL) } else { Ok(resolved) }
}

/// The kind of a real file, by its mode. None if there is no such file, or if the program has removed it.
fn real_mode(path: &str) -> Option<mode_t> {
    if with(|kernel| kernel.files.removed.contains(path)) {
        return None;
    }
    let path = CString::new(path).ok()?;
    let mut found = std::mem::MaybeUninit::<libc::stat64>::zeroed();
    // SAFETY: both pointers live during the call, and all zeros is a valid value.
    unsafe {
        let result = real::call(libc::SYS_stat, [path.as_ptr() as usize, found.as_mut_ptr() as usize, 0, 0, 0, 0]);
        (result == 0).then(|| found.assume_init().st_mode)
    }
}

/// Lets files be created in a directory of the real machine.
fn adopt_parent(path: &str) {
    let Some(parent) = Path::new(path).parent().and_then(Path::to_str) else { return };
    let is_new = with(|kernel| !kernel.files.is_directory(parent));
    if is_new && real_mode(parent).is_some_and(|mode| mode & libc::S_IFMT == libc::S_IFDIR) {
        with(|kernel| kernel.files.adopt(parent));
    }
}

pub fn open(directory: c_int, path: &str, flags: c_int) -> Result<usize, Errno> {
    let name = resolve(directory, path)?;
    if RANDOM.contains(&&*name) {
        return Ok(with(|kernel| kernel.open(Kind::Random, true)) as usize);
    }
    if name == UUID {
        return Ok(with(open_uuid) as usize);
    }
    let writes = flags & libc::O_ACCMODE != libc::O_RDONLY || flags & libc::O_CREAT != 0;
    let is_known = with(|kernel| kernel.files.exists(&name));
    if !is_known && !writes && real_mode(&name).is_some() {
        return Err(REAL);
    }
    if writes {
        adopt_parent(&name);
        if !is_known && real_mode(&name).is_some_and(is_regular) {
            // The program changes a copy.
            let bytes = std::fs::read(&name).map_err(|error| error.raw_os_error().unwrap_or(libc::EIO))?;
            with(|kernel| kernel.create_file(&name, bytes))?;
        }
    }
    with(|kernel| kernel.open_file(name, flags)).map(|descriptor| descriptor as usize)
}

/// Opens a pipe with a random id of version 4, whose other end is closed.
fn open_uuid(kernel: &mut Kernel) -> c_int {
    let mut id = [0; 16];
    kernel.randomise(&mut id);
    (id[6], id[8]) = (id[6] & 0x0f | 0x40, id[8] & 0x3f | 0x80);
    let mut text: String = id.iter().map(|byte| format!("{byte:02x}")).collect();
    [20, 16, 12, 8].into_iter().for_each(|position| text.insert(position, '-'));
    let received = format!("{text}\n").into_bytes().into();
    kernel.open(Kind::Pipe(Pipe { other: None, received }), true)
}

fn is_regular(mode: mode_t) -> bool {
    mode & libc::S_IFMT == libc::S_IFREG
}

pub fn read_at(descriptor: c_int, into: &mut [u8], at: u64) -> Result<usize, Errno> {
    with(|kernel| kernel.read_file(descriptor, Some(at), into))
}

/// Writes at a position, or at that of the descriptor.
pub fn write(descriptor: c_int, at: Option<u64>, parts: &[&[u8]]) -> Result<usize, Errno> {
    let len = with(|kernel| kernel.write_file(descriptor, at, parts))?;
    show(descriptor)?;
    if with(|kernel| kernel.file(descriptor).map(|file| file.syncs))? {
        sync(descriptor)?;
    }
    Ok(len)
}

/// Waits for the lock of a file, unless the operation forbids it.
pub fn lock(descriptor: c_int, operation: c_int) -> Result<(), Errno> {
    let waits_on = |kernel: &mut Kernel| {
        let inode = kernel.file(descriptor).ok()?.inode?;
        (operation & libc::LOCK_NB == 0).then_some(Wait::Lock(inode))
    };
    retry(None, |kernel| kernel.lock(descriptor, operation), waits_on)
}

/// Blocks the thread until the disk has answered.
pub fn sync(descriptor: c_int) -> Result<(), Errno> {
    let ticket = with(|kernel| kernel.start_sync(descriptor))?;
    loop {
        wait(Wait::Sync(ticket), None);
        if let Some(result) = with(|kernel| kernel.take_synced(ticket)) {
            return result;
        }
    }
}

pub fn seek(descriptor: c_int, offset: i64, whence: c_int) -> Result<usize, Errno> {
    with(|kernel| kernel.seek(descriptor, offset, whence)).map(|position| position as usize)
}

pub fn truncate(descriptor: c_int, len: u64) -> Result<(), Errno> {
    let inode = with(|kernel| kernel.file(descriptor).map(|file| file.inode))?.ok_or(libc::EINVAL)?;
    with(|kernel| kernel.truncate(inode, len));
    show(descriptor)
}

/// The mode and the number of bytes in a simulated file's status.
fn mode(status: Status) -> mode_t {
    if status.is_directory { libc::S_IFDIR | 0o755 } else { libc::S_IFREG | 0o644 }
}

/// Returns the status of a path or, for an empty path, of the descriptor itself.
fn status(directory: c_int, path: &str, flags: c_int) -> Result<Status, Errno> {
    if path.is_empty() && flags & libc::AT_EMPTY_PATH != 0 {
        return with(|kernel| kernel.status(directory));
    }
    let name = resolve(directory, path)?;
    let found = with(|kernel| kernel.files.status(&name));
    if found == Err(libc::ENOENT) && real_mode(&name).is_some() { Err(REAL) } else { found }
}

/// Writes the status of a file.
///
/// # Safety
/// `out` must have space for it.
pub unsafe fn stat(directory: c_int, path: &str, flags: c_int, out: *mut libc::stat64) -> Result<(), Errno> {
    let found = status(directory, path, flags)?;
    // SAFETY: all zeros is a valid value.
    let mut full: libc::stat64 = unsafe { std::mem::zeroed() };
    (full.st_ino, full.st_mode, full.st_nlink) = (found.inode, mode(found), 1);
    (full.st_size, full.st_blksize, full.st_blocks) = (found.len as i64, 4_096, found.len.div_ceil(512) as i64);
    let modified = time::timespec(found.modified_ns);
    (full.st_mtime, full.st_mtime_nsec) = (modified.tv_sec, modified.tv_nsec);
    (full.st_ctime, full.st_ctime_nsec) = (modified.tv_sec, modified.tv_nsec);
    (full.st_atime, full.st_atime_nsec) = (modified.tv_sec, modified.tv_nsec);
    // SAFETY: the caller vouches for the space.
    unsafe { out.write(full) };
    Ok(())
}

/// Writes the status of a file in the newer format.
///
/// # Safety
/// `out` must have space for it.
pub unsafe fn statx(directory: c_int, path: &str, flags: c_int, out: *mut libc::statx) -> Result<(), Errno> {
    let found = status(directory, path, flags)?;
    // SAFETY: all zeros is a valid value.
    let mut full: libc::statx = unsafe { std::mem::zeroed() };
    (full.stx_mask, full.stx_mode, full.stx_nlink) = (libc::STATX_BASIC_STATS, mode(found) as u16, 1);
    (full.stx_ino, full.stx_size, full.stx_blksize) = (found.inode, found.len, 4_096);
    let modified = time::timespec(found.modified_ns);
    (full.stx_mtime.tv_sec, full.stx_mtime.tv_nsec) = (modified.tv_sec, modified.tv_nsec as u32);
    (full.stx_ctime, full.stx_atime) = (full.stx_mtime, full.stx_mtime);
    // SAFETY: the caller vouches for the space.
    unsafe { out.write(full) };
    Ok(())
}

/// Describes a file system that is the same on each machine.
pub fn describe_system(system: &mut libc::statfs64) -> usize {
    // SAFETY: all zeros is a valid value.
    *system = unsafe { std::mem::zeroed() };
    (system.f_type, system.f_bsize, system.f_frsize, system.f_namelen) = (libc::EXT4_SUPER_MAGIC, 4_096, 4_096, 255);
    (system.f_blocks, system.f_bfree, system.f_bavail) = (1 << 24, 1 << 23, 1 << 23);
    0
}

/// Succeeds if the file exists.
pub fn access(directory: c_int, path: &str) -> Result<(), Errno> {
    status(directory, path, 0).map(drop)
}

/// Removes a file, or an empty directory if the flags contain `AT_REMOVEDIR`.
pub fn remove(directory: c_int, path: &str, flags: c_int) -> Result<(), Errno> {
    let name = resolve(directory, path)?;
    let expects_directory = flags & libc::AT_REMOVEDIR != 0;
    let is_simulated = with(|kernel| kernel.files.exists(&name));
    match real_mode(&name).filter(|_| !is_simulated).map(is_regular) {
        None if expects_directory => with(|kernel| kernel.remove_directory(&name)),
        None => with(|kernel| kernel.remove_file(&name)),
        Some(true) if expects_directory => Err(libc::ENOTDIR),
        Some(false) if !expects_directory => Err(libc::EISDIR),
        Some(_) => {
            with(|kernel| kernel.files.removed.insert(name));
            Ok(())
        }
    }
}

pub fn create_directory(directory: c_int, path: &str) -> Result<(), Errno> {
    let name = resolve(directory, path)?;
    adopt_parent(&name);
    if real_mode(&name).is_some() {
        return Err(libc::EEXIST);
    }
    with(|kernel| kernel.create_directory(&name))
}

/// Renames a file. Each path can start at a directory. `flags` are those of `renameat2`.
pub fn rename(from: (c_int, &str), to: (c_int, &str), flags: u32) -> Result<(), Errno> {
    let (from, to) = (resolve(from.0, from.1)?, resolve(to.0, to.1)?);
    if with(|kernel| kernel.files.is_directory(&from)) {
        // The disk of the engine could not do it at once.
        refuse(&format!("rename({from:?}, {to:?}) for a directory"), "rename its files one by one");
    }
    adopt_parent(&to);
    with(|kernel| match flags {
        libc::RENAME_NOREPLACE if kernel.files.exists(&to) => Err(libc::EEXIST),
        0 | libc::RENAME_NOREPLACE => kernel.rename(&from, &to),
        _ => Err(libc::EINVAL),
    })
}

/// The length of an entry before its name: two numbers of eight bytes, the length, and the type.
const HEAD_LEN: usize = 19;

/// Writes the next entries of an open directory. Returns the number of bytes.
pub fn list(descriptor: c_int, into: &mut [u8]) -> Result<usize, Errno> {
    let mut len = 0;
    while let Some((position, name, is_directory)) = with(|kernel| kernel.next_entry(descriptor))? {
        let entry_len = (HEAD_LEN + name.len() + 1).next_multiple_of(8);
        let Some(entry) = into.get_mut(len..len + entry_len) else {
            // This entry is the first one of the next call.
            with(|kernel| kernel.seek(descriptor, -1, libc::SEEK_CUR))?;
            return if len == 0 { Err(libc::EINVAL) } else { Ok(len) };
        };
        entry.fill(0);
        entry[..8].copy_from_slice(&1u64.to_ne_bytes());
        entry[8..16].copy_from_slice(&position.to_ne_bytes());
        entry[16..18].copy_from_slice(&(entry_len as u16).to_ne_bytes());
        entry[18] = if is_directory { libc::DT_DIR } else { libc::DT_REG };
        entry[HEAD_LEN..HEAD_LEN + name.len()].copy_from_slice(name.as_bytes());
        len += entry_len;
    }
    Ok(len)
}

/// Maps a file. Later writes to the file change the memory too.
///
/// Writes to the memory do not reach the file. SQLite does not need it for its `-shm` files: they hold locks and an index for the
/// threads of one process, and each process maps a region once and rebuilds it after a crash.
pub fn map(descriptor: c_int, len: usize, access: c_int, flags: c_int, at: u64) -> Result<usize, Errno> {
    if descriptor < FIRST_DESCRIPTOR {
        return Err(REAL);
    }
    let is_shared = flags & libc::MAP_SHARED != 0 && access & libc::PROT_WRITE != 0;
    if is_shared && !with(|kernel| kernel.file(descriptor).is_ok_and(|file| file.name.ends_with("-shm"))) {
        let name = with(|kernel| kernel.file(descriptor).map(|file| file.name.clone()))?;
        let call = format!("mmap({len} bytes at {at} of {name:?}, PROT_WRITE, MAP_SHARED)");
        refuse(&call, "choose a mode of the library that changes its files with `write`");
    }
    let access = (access | libc::PROT_WRITE) as usize;
    let flags = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED_NOREPLACE) as usize;
    // SAFETY: the range is free, and nobody else knows it yet.
    unsafe {
        let start = with(|kernel| kernel.files.reserve(len));
        let start = real::result(real::call(libc::SYS_mmap, [start, len, access, flags, usize::MAX, 0]))?;
        with(|kernel| {
            let inode = kernel.file(descriptor)?.inode.ok_or(libc::ENODEV)?;
            // The rest behind the end of the file is zero.
            kernel.read_file(descriptor, Some(at), buffer(start, len))?;
            if !is_shared {
                kernel.files.maps.push(Map { inode, start, len, at });
            }
            Ok(start)
        })
    }
}

/// Shows a changed file in the memory that is mapped to it.
fn show(descriptor: c_int) -> Result<(), Errno> {
    with(|kernel| {
        if kernel.files.maps.is_empty() {
            return Ok(());
        }
        let inode = kernel.file(descriptor)?.inode;
        for map in kernel.files.maps.clone().into_iter().filter(|map| Some(map.inode) == inode) {
            // SAFETY: the memory is mapped until `unmap`, and no other thread runs.
            kernel.read_file(descriptor, Some(map.at), unsafe { buffer(map.start, map.len) })?;
        }
        Ok(())
    })
}

/// Forgets the files that are mapped to a range of memory. The real kernel returns the memory.
pub fn unmap(start: usize, len: usize) -> Result<usize, Errno> {
    with(|kernel| kernel.files.maps.retain(|map| map.start + map.len <= start || start + len <= map.start));
    Err(REAL)
}

/// Lets the real kernel change the size of a range of memory, but not of a mapped file. Programs then map the file again.
pub fn remap(start: usize) -> Result<usize, Errno> {
    let is_file = with(|kernel| kernel.files.maps.iter().any(|map| map.start == start));
    Err(if is_file { libc::ENOMEM } else { REAL })
}
