//! The calls of inotify.

use std::ffi::c_int;

use libc::{IN_DONT_FOLLOW, IN_MASK_ADD, IN_MASK_CREATE, IN_ONLYDIR};

use super::descriptors::check_flags;
use super::status;
use super::waiting::object;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::Id;
use crate::linux::kernel::credentials::READ;
use crate::linux::kernel::error::{EINVAL, Error};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::vfs::{Found, Path};
use crate::linux::node::with;

/// `ALL_INOTIFY_BITS`.
const KNOWN: u32 = 0xf700_efff;

pub fn open(flags: c_int) -> Result<c_int, Error> {
    check_flags(flags, libc::O_CLOEXEC | libc::O_NONBLOCK)?;
    with(|kernel| kernel.open(Kind::Watcher, libc::O_RDONLY | flags))
}

fn instance(kernel: &mut Kernel, descriptor: c_int) -> Result<Id, Error> {
    Some(object(kernel, descriptor)?)
        .filter(|id| matches!(kernel.machine.object(*id).kind, Kind::Watcher))
        .ok_or(EINVAL)
}

/// A generated file can be watched too, and never has an event.
pub fn add(descriptor: c_int, path: Result<Path, Error>, mask: u32) -> Result<c_int, Error> {
    let has = |flags: u32| mask & flags == flags;
    if mask == 0 || mask & !KNOWN != 0 {
        return Err(EINVAL);
    }
    with(|kernel| {
        let id = Some(instance(kernel, descriptor)?).filter(|_| !has(IN_MASK_ADD | IN_MASK_CREATE)).ok_or(EINVAL)?;
        let found = path?.find(kernel, if has(IN_DONT_FOLLOW) { libc::AT_SYMLINK_NOFOLLOW } else { 0 })?;
        if has(IN_ONLYDIR) {
            found.folder(kernel)?;
        }
        let number = status::of(kernel, &found)?.st_ino;
        let inode = match found {
            Found::Own(file) => {
                kernel.machine.files.inode(file).permit(&kernel.process.credentials, READ)?;
                kernel.machine.files.subscribe(file, mask, &mut kernel.machine.base);
                number
            }
            // No file of the disk has such a number.
            _ => number | 1 << 63,
        };
        kernel.machine.files.watches.add(id, inode, mask, kernel.quotas.watches, &mut kernel.machine.base)
    })
}

pub fn remove(descriptor: c_int, watch: c_int) -> Result<(), Error> {
    with(|kernel| {
        instance(kernel, descriptor)
            .and_then(|id| kernel.machine.files.watches.remove(id, watch, &mut kernel.machine.base))
    })
}
