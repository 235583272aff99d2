//! Finds the [uses](Use) of shared files that have ended. The kernel checks before each handover and each new use: only then can
//! another mount meet one.

use super::Kernel;
use super::mm::{Backing, Region};
use super::unix::Place;
use crate::disk::FileId;
use crate::shared::Use;

impl Kernel {
    /// Begins a lock or a map. An earlier one of this step may have gone through another mount of the same volume.
    pub fn begin_use(&mut self, file: FileId, used: Use) {
        self.end_uses();
        self.machine.files.begin_use(file, used, &mut self.machine.base);
    }

    pub(super) fn end_uses(&mut self) {
        let ended = self.machine.files.replicas.uses().filter(|(file, used, inode)| !self.lasts(*file, *used, *inode));
        for (file, used, _) in Vec::from_iter(ended) {
            self.machine.files.end_use(file, used, &mut self.machine.base);
        }
    }

    fn lasts(&self, file: FileId, used: Use, number: u64) -> bool {
        let shows_it = |region: &Region| {
            region.is_shared && matches!(region.backing, Backing::File { inode, .. } if inode == number)
        };
        match used {
            Use::ReadLock | Use::WriteLock => self.machine.files.locks.has(file, used == Use::WriteLock),
            Use::ReadMap | Use::ImageMap | Use::WriteMap => {
                self.processes().any(|process| process.space.regions().from(0).any(|(_, region)| shows_it(region)))
            }
            Use::Pipe => self.machine.has_pipe(file),
            Use::Socket => self.machine.unix.has(&Place::File(file)),
            Use::Connection => false,
        }
    }
}
