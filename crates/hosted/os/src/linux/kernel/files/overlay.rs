//! The files of the real machine, as the node sees them, and their copies on its disk.

use std::ops::Range;

use super::inode::Inode;
use super::pages::Pages;
use super::{DATA_MAX, Files, REAL_INODES};
use crate::disk::{Attributes, DiskOutput, FileId, Owner, ROOT};
use crate::inputs::Access;
use crate::linux::kernel::base::Base;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::unsupported::Limit;

/// The ids that distributions give to the accounts of packages.
pub const SYSTEM_IDS: Range<u32> = 1..1000;
/// More than any list of accounts has.
const TEXT_LEN_MAX: usize = 64 << 10;

impl Files {
    /// Returns a file of the real machine.
    pub(super) fn real_inode(&self, path: String) -> Option<Inode> {
        let Some(status) = self.real.status(&path) else {
            self.real.note_read(&path);
            return None;
        };
        // The real number differs between machines with the same files.
        let hash = path.bytes().fold(0u64, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3));
        let mut attributes = Attributes::new(REAL_INODES | hash >> 2, status.st_mode, 0);
        if attributes.is_folder() {
            // A program may create `/data` on each machine. The time of a folder changes with the work of other processes.
            attributes.mode |= if self.real.is_image() { 0 } else { libc::S_IRWXU };
        } else {
            let time = (status.st_mtime, status.st_mtime_nsec as u32);
            (attributes.accessed, attributes.modified, attributes.changed, attributes.born) = (time, time, time, time);
        }
        if status.st_mode & libc::S_IFMT == libc::S_IFLNK {
            attributes.target = Some(self.real.read_link(&path).ok()?);
        }
        let len = if attributes.is_regular() { status.st_size as u64 } else { 0 };
        (attributes.real, attributes.owner) = (Some(path), Some(self.real_owner(&status)));
        Some(Inode { pages: Pages::new(len, [].into_iter()), ..Inode::new(attributes, false) })
    }

    /// Notes that a path has led to a file. A lookup would not do, because a listing looks up each name.
    pub fn note_found(&self, file: FileId) {
        if let Inode { is_stored: false, attributes: Attributes { real: Some(path), .. }, .. } = self.inode(file) {
            self.real.note_read(path);
        }
    }

    /// An ordinary first user owns all files, so a server needs no preparation. Under root, those of packages keep their owners.
    fn real_owner(&self, status: &libc::stat64) -> Owner {
        if self.real.is_image() {
            return Owner { user: status.st_uid, group: status.st_gid };
        }
        let [user, group] = [status.st_uid, status.st_gid].map(|id| if SYSTEM_IDS.contains(&id) { id } else { 0 });
        if self.first_user.user == 0 { Owner { user, group } } else { self.first_user }
    }

    /// Gives the initial files their owners, before the first lookup.
    pub fn assign_to(&mut self, first_user: Owner) {
        self.first_user = first_user;
        let unowned = self.inodes.iter().filter(|(_, inode)| inode.attributes.owner.is_none());
        for file in unowned.map(|(file, _)| *file).collect::<Vec<_>>() {
            // An initial file in `/tmp` must not close that folder for other users.
            let path =
                self.inode(file).attributes.real.as_ref().filter(|_| first_user.user == 0 || self.real.is_image());
            // As a volume does, an empty folder takes the owner of the one that it hides. The entrypoint may become that user.
            let (folder, name) = &self.inode(file).name;
            let inherits = self.real.is_image() && first_user.user == 0 && self.inode(file).is_folder();
            let path = path.cloned().or_else(|| inherits.then(|| self.real_path((*folder, name)))?);
            let real = path.and_then(|path| self.real_inode(path)).filter(Inode::is_folder);
            let attributes = &mut self.inode_mut(file).attributes;
            (attributes.mode, attributes.owner) =
                real.map_or((attributes.mode, Some(first_user)), |real| (real.attributes.mode, real.attributes.owner));
        }
    }

    /// The text of a small file of the real machine; empty if it cannot be read.
    pub fn real_text(&self, path: &str) -> String {
        self.real.note_read(path);
        let mut bytes = vec![0; TEXT_LEN_MAX];
        let len = self.real.open(path).and_then(|file| file.read_at(0, &mut bytes)).unwrap_or(0);
        String::from_utf8_lossy(&bytes[..len]).into_owned()
    }

    /// The text of a file that the scenario has put into `/etc`.
    pub fn own_setting(&self, name: &str) -> Option<String> {
        let inode = self.inode(*self.inode(*self.inode(ROOT).entries.get("etc")?).entries.get(name)?);
        let bytes: Vec<u8> = inode.pages.iter().flat_map(|(_, page)| page).copied().collect();
        inode.is_stored.then(|| String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Copies a real file and its folders to the simulated disk, unless they are there.
    pub fn store(&mut self, file: FileId, base: &mut Base) -> Result<(), Error> {
        let Inode { is_stored: false, seals: None, name, links, attributes, pages, .. } = self.inode(file) else {
            return Ok(());
        };
        let (name, has_name, mut bytes) = (name.clone(), *links > 0, Vec::new());
        if let Some(path) = attributes.real.as_ref().filter(|_| attributes.is_regular()) {
            bytes.resize(Some(pages.len()).filter(|len| *len <= DATA_MAX).ok_or(Limit::HugeFile)? as usize, 0);
            let len = self.real.open(path)?.read_at(0, &mut bytes)?;
            bytes.truncate(len);
            self.real.note_write(Access::Changed, path);
        }
        if has_name {
            self.store(name.0, base)?;
        }
        let inode = self.inode_mut(file);
        inode.take_over(&bytes);
        let attributes = inode.attributes.clone().into();
        if has_name {
            self.tell(file, DiskOutput::Install(file, attributes, name, bytes.into()), base);
        } else {
            self.tell(file, DiskOutput::Create(file, attributes), base);
            // No boot can find these bytes, but another node may have the file open.
            if self.is_shared(file) && !bytes.is_empty() {
                self.tell(file, DiskOutput::Write(file, 0, bytes.into()), base);
            }
        }
        Ok(())
    }

    /// Notes that a file is open for writing. A real one is copied only when it changes, or gets a map, which would not show a later write.
    pub fn expect_change(&mut self, file: FileId) {
        self.inode_mut(file).may_change = true;
    }
}
