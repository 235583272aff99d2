//! Syncs, and the errors that they report.

use super::{Files, OpenFile, disk, errno};
use crate::disk::{DiskError, DiskOutput, FileId, Scope};
use crate::linux::kernel::base::Base;
use crate::linux::kernel::error::Error;
use crate::shared::Act;

impl Files {
    /// Starts to make a file durable. Returns the ticket of the sync, or none if no crash can change the file: it is real, shared, or on a tmpfs.
    pub fn start_sync(&mut self, file: FileId, scope: Scope, base: &mut Base) -> Result<Option<u64>, Error> {
        self.announce(file, || Act::Sync, base);
        let inode = self.inode(file);
        if (!inode.is_stored && !inode.is_folder()) || inode.mount.is_tmpfs || self.is_shared(file) {
            return Ok(None);
        }
        self.store(file, base)?;
        let is_starved = if scope == Scope::Disk {
            self.describe_all(base);
            self.inodes.values_mut().map(|inode| u32::from(std::mem::take(&mut inode.is_starved))).sum::<u32>() > 0
        } else {
            self.describe(file, base);
            std::mem::take(&mut self.inode_mut(file).is_starved)
        };
        self.tickets += 1;
        disk(
            base,
            DiskOutput::Sync { file, scope, fails: is_starved.then_some(DiskError::NoSpace), ticket: self.tickets },
        );
        Ok(Some(self.tickets))
    }

    /// Hands the writes to a file to the drive, as `O_DIRECT` and `sync_file_range` do. A crash can still lose them.
    pub fn write_back(&self, file: FileId, base: &mut Base) {
        if self.is_on_disk(file) {
            disk(base, DiskOutput::WriteBack(file));
        }
    }

    pub fn synced(&mut self, ticket: u64, error: Option<DiskError>, base: &mut Base) {
        self.synced.insert(ticket, error);
        if error.is_some() {
            self.note_error(base);
        }
    }

    /// Returns the result of a sync that has ended.
    pub fn end_sync(&mut self, file: FileId, ticket: u64) -> Result<(), Error> {
        let Some(error) = self.synced.remove(&ticket).expect("only the answer of the disk ends the wait") else {
            return Ok(());
        };
        let inode = self.inode_mut(file);
        inode.failure = Some((inode.failures() + 1, error));
        Err(errno(error))
    }

    /// Reports a failed sync once to each open file, whichever has asked for it (`errseq_t` in Linux).
    pub fn take_failure(&self, open: &mut OpenFile) -> Result<(), Error> {
        match open.id().and_then(|file| self.inode(file).failure) {
            Some((count, error)) if std::mem::replace(&mut open.failures, count) < count => Err(errno(error)),
            _ => Ok(()),
        }
    }
}
