//! Files in memory.

use std::ffi::c_int;

use super::unsupported::Limit;
use super::waiting::object;
use crate::linux::kernel::base::Errno;
use crate::linux::kernel::files::{Content, MAPPED_FILES, Map, OpenFile};
use crate::linux::kernel::invented::Device;
use crate::linux::kernel::machine::Kind;
use crate::linux::process::with;
use crate::linux::real;

/// Maps a file. Later writes to the file change the memory too.
///
/// Writes to the memory do not reach the file. SQLite does not need it for its `-shm` files: they hold locks and an index for the
/// threads of one process, and each process maps a region once and rebuilds it after a crash.
///
/// # Safety
/// The arguments must be those of the program for `mmap`.
pub unsafe fn map(arguments @ [start, len, access, flags, descriptor, at]: [usize; 6]) -> Result<usize, Errno> {
    let is_shared = flags & libc::MAP_SHARED as usize != 0 && access & libc::PROT_WRITE as usize != 0;
    let anonymous = libc::MAP_ANONYMOUS as usize;
    // SAFETY: the caller vouches for the arguments. A real file is open for reading, so no map can change it.
    let call = |arguments| real::result(unsafe { real::call(libc::SYS_mmap, arguments) });
    if flags & anonymous != 0 {
        return call(arguments);
    }
    with(|kernel| match object(kernel, descriptor as c_int).map(|object| kernel.machine.parts(object))? {
        (Kind::Device(Device::Zero), ..) => call([start, len, access, flags | anonymous, usize::MAX, 0]),
        (Kind::File(OpenFile { content: Content::Real(file), .. }), ..) => {
            call([start, len, access, flags, file.descriptor() as usize, at])
        }
        (Kind::File(file), ..) if is_shared && !file.name.ends_with("-shm") => Err(Limit::SharedMap.into()),
        (Kind::File(file), files, _) => {
            let (inode, access) = (file.inode().ok_or(libc::ENODEV)?, access | libc::PROT_WRITE as usize);
            let flags = (libc::MAP_PRIVATE | libc::MAP_FIXED_NOREPLACE) as usize | anonymous;
            let map = Map {
                inode,
                start: call([files.reserve(len)?, len, access, flags, usize::MAX, 0])?,
                len,
                at: at as u64,
            };
            copy(map, files.bytes(inode, map.at));
            files.maps.extend((!is_shared).then_some(map));
            Ok(map.start)
        }
        _ => Err(libc::ENODEV),
    })
}

fn copy(map: Map, bytes: &[u8]) {
    // SAFETY: the memory is mapped until `unmap`, and no other thread runs. The program may have made it constant.
    unsafe { real::copy(map.start, bytes.as_ptr() as usize, bytes.len().min(map.len)) };
}

/// Shows a changed file in the memory that is mapped to it.
pub fn show(inode: Option<u64>) {
    with(|kernel| {
        let files = &kernel.machine.files;
        files
            .maps
            .iter()
            .filter(|map| Some(map.inode) == inode)
            .for_each(|map| copy(*map, files.bytes(map.inode, map.at)));
    });
}

/// Forgets the files that are mapped to a range of memory, and returns it to the real kernel.
///
/// # Safety
/// The arguments must be those of the program for `munmap`.
pub unsafe fn unmap(arguments @ [start, len, ..]: [usize; 6]) -> Result<usize, Errno> {
    // SAFETY: the caller vouches for the arguments.
    real::result(unsafe { real::call(libc::SYS_munmap, arguments) })?;
    with(|kernel| kernel.machine.files.maps.retain(|map| map.start + map.len <= start || start + len <= map.start));
    Ok(0)
}

/// Passes advice on to the real kernel. That would fill a mapped file with zeros, where Linux reads the file again.
///
/// # Safety
/// The arguments must be those of the program for `madvise`.
pub unsafe fn advise(arguments @ [start, len, advice, ..]: [usize; 6]) -> Result<usize, Errno> {
    if !(MAPPED_FILES..MAPPED_FILES * 2).contains(&start) {
        // SAFETY: the caller vouches for the arguments.
        return real::result(unsafe { real::call(libc::SYS_madvise, arguments) });
    }
    with(|kernel| {
        let files = &kernel.machine.files;
        for map in files.maps.iter().filter(|_| advice as c_int == libc::MADV_DONTNEED) {
            let (from, to) = (start.max(map.start), start.saturating_add(len).min(map.start + map.len));
            let part =
                Map { start: from, len: to.saturating_sub(from), at: map.at + (from - map.start) as u64, ..*map };
            copy(part, files.bytes(part.inode, part.at));
        }
    });
    Ok(0)
}

/// Lets the real kernel change the size of a range of memory, but not of a mapped file. Programs then map the file again.
///
/// # Safety
/// The arguments must be those of the program for `mremap`.
pub unsafe fn remap(arguments @ [start, ..]: [usize; 6]) -> Result<usize, Errno> {
    if with(|kernel| kernel.machine.files.maps.iter().any(|map| map.start == start)) {
        return Err(libc::ENOMEM);
    }
    // SAFETY: the caller vouches for the arguments.
    real::result(unsafe { real::call(libc::SYS_mremap, arguments) })
}
