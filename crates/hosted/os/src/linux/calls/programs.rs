//! The file of a program that the loader reads. Its reads are no calls of the guest, so no other thread runs between them.

use std::ffi::c_int;

use crate::disk::FileId;
use crate::linux::kernel::base::{Buffer, Collected};
use crate::linux::kernel::credentials::SEARCH;
use crate::linux::kernel::error::{EACCES, ELOOP, ETXTBSY, Error};
use crate::linux::kernel::files::Need;
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::Descriptor;
use crate::linux::kernel::vfs::Path;
use crate::linux::node::with;

/// A regular file, open for reading. `mmap` needs a descriptor, so it has one.
pub struct ProgramFile {
    pub descriptor: c_int,
    /// Its path without links.
    pub path: String,
    pub file: FileId,
    pub len: usize,
}

impl ProgramFile {
    /// `flags` are those of [`Path::find`]. Only if `needs_right`, the mode of the file must let it run. It need not be readable.
    pub fn open(path: &Path, flags: c_int, needs_right: bool) -> Result<ProgramFile, Error> {
        with(|kernel| {
            let (found, name) = path.find_named(kernel, flags)?;
            let (file, machine) = (found.own(EACCES)?, &mut kernel.machine);
            match machine.files.inode(file).kind() {
                libc::S_IFREG if needs_right => machine.files.inode(file).permit(&kernel.process.credentials, SEARCH),
                libc::S_IFREG => Ok(()),
                libc::S_IFLNK => Err(ELOOP),
                _ => Err(EACCES),
            }?;
            if machine.files.inode(file).seals.is_none() && machine.is_written(file) {
                return Err(ETXTBSY);
            }
            machine.files.attempt(file, Need::Device, &mut machine.base)?;
            let open = machine.files.open(file, name)?;
            let (path, len) = (machine.files.path_of(file, &open), machine.files.len(&open) as usize);
            let object = machine.open(Kind::File(open), libc::O_RDONLY);
            machine.notify(object, libc::IN_OPEN);
            // Linux needs no descriptor, so the limit does not count.
            let descriptor = kernel.process.descriptors().last().map_or(0, |(last, _)| last + 1);
            kernel.process.replace(descriptor, Some(Descriptor { object, closes_on_exec: false }));
            Ok(ProgramFile { descriptor, path, file, len })
        })
    }

    /// Returns fewer bytes only at the end of the file.
    pub fn read(&self, at: usize, len: usize) -> Result<Vec<u8>, Error> {
        let mut bytes = Collected { bytes: Vec::new(), len };
        with(|kernel| {
            let object = kernel.object(self.descriptor)?;
            while bytes.left() > 0
                && kernel.machine.read(object, Some((at + bytes.bytes.len()) as u64), &mut bytes)? > 0
            {}
            Ok(bytes.bytes)
        })
    }
}

impl Drop for ProgramFile {
    fn drop(&mut self) {
        _ = with(|kernel| kernel.close(self.descriptor));
    }
}
