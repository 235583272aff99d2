//! The end of the [uses](Use) of shared files. Other nodes run only during a pause, so it is enough to look there.

use super::Kernel;
use super::mm::{Backing, Region};
use super::unix::Place;
use crate::disk::FileId;
use crate::shared::Use;

impl Kernel {
    pub(super) fn ended_uses(&self) -> Vec<(FileId, Use)> {
        let ended = self.machine.files.replicas.uses().filter(|(file, used, inode)| !self.lasts(*file, *used, *inode));
        ended.map(|(file, used, _)| (file, used)).collect()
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
