//! A file of any kind, apart from its names.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::encoding::path_bytes;
use super::host::{Mirror, RealFile};
use super::openings::Opening;
use super::pages::{PAGE_LEN, Pages};
use crate::disk::{Attributes, DiskError, Entry, FileId, Owner};
use crate::linux::kernel::credentials::{Credentials, WRITE};
use crate::linux::kernel::error::{EROFS, Error};
use crate::shared::VolumeId;

/// The mount that has a file.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct Mounted {
    pub number: u8,
    pub is_read_only: bool,
    /// Whether it is on another device than the root, as each further mount is.
    pub is_apart: bool,
    pub is_tmpfs: bool,
    /// The shared volume of which it is a replica.
    pub volume: Option<VolumeId>,
}

pub struct Inode {
    pub attributes: Attributes,
    /// The content of a regular file, unless that is still on the real machine.
    pub pages: Pages,
    /// The names in a folder. A real one is added at its first use.
    pub entries: BTreeMap<String, FileId>,
    /// The number of folders among them.
    pub folders: u32,
    /// The name that it got last. A folder has no other one.
    pub name: Entry,
    /// The name of each open file, by its number.
    pub openings: BTreeMap<u64, Opening>,
    /// The number of its names.
    pub links: u32,
    /// The number of open files, maps and working folders that use it.
    pub holders: u32,
    /// Whether it is on the simulated disk, or in a shared volume. A real file gets there with its first change.
    pub is_stored: bool,
    pub mount: Mounted,
    /// Whether it has been open for writing.
    pub may_change: bool,
    /// Whether it may get a name although it has none, as after `O_TMPFILE`.
    pub is_linkable: bool,
    /// Whether `rmdir` has removed it. ext4 then sets its length to 0, which a rename onto it does not.
    pub is_emptied: bool,
    /// Whether it was truncated to zero, and not closed since.
    pub is_rewritten: bool,
    /// The real file, while somebody holds this one.
    pub real: Option<Box<dyn RealFile>>,
    /// The memory of its maps, while somebody holds it.
    pub mirror: Option<Rc<dyn Mirror>>,
    /// Whether the page cache has accepted bytes for which the disk has no room.
    pub is_starved: bool,
    /// Only a `memfd` has them.
    pub seals: Option<i32>,
    /// The number of its failed syncs, and the error of the last one. Each open file reports it once.
    pub failure: Option<(u32, DiskError)>,
}

impl Inode {
    pub fn new(attributes: Attributes, is_stored: bool) -> Inode {
        Inode {
            attributes,
            pages: Pages::default(),
            entries: BTreeMap::new(),
            folders: 0,
            name: (0, String::new()),
            openings: BTreeMap::new(),
            links: 0,
            holders: 0,
            is_stored,
            mount: Mounted::default(),
            may_change: false,
            is_linkable: false,
            is_emptied: false,
            is_rewritten: false,
            real: None,
            mirror: None,
            is_starved: false,
            seals: None,
            failure: None,
        }
    }

    /// Turns a real file into a stored one with these bytes.
    pub(super) fn take_over(&mut self, bytes: &[u8]) {
        (self.is_stored, self.real, self.pages) = (true, None, Pages::default());
        self.pages.write(0, bytes);
        if !self.is_folder() {
            self.attributes.real = None;
        }
    }

    pub fn kind(&self) -> u32 {
        self.attributes.mode & libc::S_IFMT
    }

    pub fn is_folder(&self) -> bool {
        self.attributes.is_folder()
    }

    pub fn is_whiteout(&self) -> bool {
        self.attributes.mode == 0
    }

    pub fn owner(&self) -> Owner {
        self.attributes.owner.unwrap_or_default()
    }

    pub fn permit(&self, who: &Credentials, needed: u32) -> Result<(), Error> {
        self.check_mount(needed)?;
        who.permit(self.attributes.mode, self.owner(), needed)
    }

    /// Fails for a write on a read-only mount. One to a pipe or a socket changes no file.
    pub fn check_mount(&self, needed: u32) -> Result<(), Error> {
        let is_refused =
            self.mount.is_read_only && needed & WRITE != 0 && !matches!(self.kind(), libc::S_IFIFO | libc::S_IFSOCK);
        if is_refused { Err(EROFS) } else { Ok(()) }
    }

    pub fn len(&self) -> u64 {
        match &self.attributes.target {
            Some(target) => path_bytes(target).len() as u64,
            None if self.is_folder() && !self.is_emptied => PAGE_LEN,
            None => self.pages.len(),
        }
    }

    /// The number of pages that it takes on the disk.
    pub fn room(&self) -> u64 {
        match self.kind() {
            libc::S_IFREG if self.is_stored => {
                let unwritten =
                    |range: &std::ops::Range<u64>| range.end - range.start - self.pages.count_in(range.clone());
                self.pages.count() + self.attributes.reserved.iter().map(unwritten).sum::<u64>()
            }
            // A short target fits into the inode.
            libc::S_IFLNK if self.len() < 60 => 0,
            _ => self.len().div_ceil(PAGE_LEN),
        }
    }

    pub fn is_reserved(&self, page: u64) -> bool {
        let reserved = &self.attributes.reserved;
        reserved.get(reserved.partition_point(|range| range.end <= page)).is_some_and(|range| range.start <= page)
    }

    /// Clears the bits that give a program the rights of its owner, as each change by an ordinary user does.
    pub fn drop_privileges(&mut self) {
        if !self.is_folder() {
            let group = if self.attributes.mode & libc::S_IXGRP == 0 { 0 } else { libc::S_ISGID };
            self.attributes.mode &= !(libc::S_ISUID | group);
        }
    }

    /// The number of its failed syncs.
    pub fn failures(&self) -> u32 {
        self.failure.map_or(0, |(count, _)| count)
    }
}
