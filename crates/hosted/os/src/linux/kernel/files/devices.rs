//! The device that has a file, and the room of a tmpfs.

use std::ops::Range;

use super::Files;
use super::pages::{PAGE_LEN, pages_of};
use crate::disk::FileId;
use crate::linux::kernel::error::{ENOSPC, Error};
use crate::linux::kernel::identity::MEMORY_BYTES;

pub const DISK: u64 = libc::makedev(254, 0);
pub const VOLUMES: u64 = libc::makedev(254, 16);
/// The kernel's own tmpfs, for `memfd`s, shared segments and anonymous shared maps.
pub const MEMORY: u64 = libc::makedev(0, 1);
/// MariaDB never syncs a log that has the number of `/dev/shm`.
pub const SHARED_MEMORY: u64 = libc::makedev(0, 22);
/// Each further tmpfs has a minor number behind this one.
const TMPFS_MINOR: u32 = 32;

/// A mount in memory.
#[derive(Clone, Copy)]
pub struct Tmpfs {
    /// That of its mount.
    pub number: u8,
    /// Without one, it has half of the memory.
    pub pages_max: Option<u64>,
}

impl Tmpfs {
    pub fn device(self) -> u64 {
        libc::makedev(0, TMPFS_MINOR + u32::from(self.number))
    }
}

impl Files {
    /// `st_dev`.
    pub fn device(&self, file: FileId) -> u64 {
        match self.tmpfs(file) {
            _ if self.inode(file).seals.is_some() => MEMORY,
            _ if self.is_shared_memory(file) => SHARED_MEMORY,
            Some(tmpfs) => tmpfs.device(),
            None if self.is_apart(file) => VOLUMES,
            None => DISK,
        }
    }

    /// Returns all pages and the free ones, if the file is on a tmpfs of a container.
    pub fn room_of_tmpfs(&self, file: FileId) -> Option<[u64; 2]> {
        let Tmpfs { number, pages_max } = self.tmpfs(file)?;
        let own = self.inodes.values().filter(|inode| inode.mount.number == number && !inode.is_folder());
        let all = pages_max.unwrap_or(MEMORY_BYTES / 2 / PAGE_LEN);
        Some([all, all.saturating_sub(own.map(|inode| inode.room()).sum())])
    }

    /// Returns the end of the bytes for which a tmpfs has pages. Fails if it has none for the first one.
    pub(super) fn fit(&self, file: FileId, bytes: Range<u64>) -> Result<u64, Error> {
        if self.tmpfs(file).is_none_or(|tmpfs| tmpfs.pages_max.is_none()) {
            return Ok(bytes.end);
        }
        let inode = self.inode(file);
        let mut new = pages_of(&bytes).filter(|page| !inode.pages.has(*page) && !inode.is_reserved(*page)).peekable();
        // Most small writes need no page, and the count visits each inode.
        let room = new.peek().and_then(|_| self.room_of_tmpfs(file));
        match room.and_then(|[_, free]| new.nth(free as usize)).map(|page| page * PAGE_LEN) {
            Some(end) if end <= bytes.start => Err(ENOSPC),
            end => Ok(end.unwrap_or(bytes.end)),
        }
    }

    fn tmpfs(&self, file: FileId) -> Option<Tmpfs> {
        let mount = Some(self.inode(file).mount).filter(|mount| mount.is_tmpfs)?;
        self.points.iter().filter_map(|point| point.tmpfs).find(|tmpfs| tmpfs.number == mount.number)
    }
}
