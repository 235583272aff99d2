//! The parts of a disk that only a [`FileSystem`](crate::file_system::FileSystem) uses: folders, attributes, and the syncs of Linux.

use std::ops::Range;

use super::cache::Written;
use super::data::Page;
use super::dice::Dice;
use super::inode::{Inode, Kind};
use super::stamp::Stamp;
use super::tree::{Action, DIRECTORY, Edit, Entry};
use super::{Condition, Disk, File};
use crate::vocabulary::{DiskError, Request};

/// What a sync makes durable.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Scope {
    /// The bytes, the length and the attributes of a file, or the entries of a folder: `fsync`.
    All,
    /// The same without the attributes: `fdatasync`.
    Data,
    /// These bytes, and the length that is needed to find them: `O_DSYNC` and `msync`.
    Range(Range<u64>),
    /// All files and all names: `sync` and `syncfs`.
    Disk,
}

/// A file as a boot finds it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Stored<'a> {
    /// The file.
    pub file: File,
    /// Its kind.
    pub kind: &'a Kind,
    /// Its attributes. Those of the root are empty until they are set.
    pub attributes: &'a [u8],
    /// The entries of a folder, in order.
    pub entries: Vec<(&'a str, File)>,
    /// The length in bytes.
    pub len: u64,
    /// The pages of 4,096 bytes that are no holes, in order, each with its number.
    pub pages: Vec<(u64, Page)>,
    /// Stands for the pages, without a look at each byte: other pages have another one, and the same changes give the same one.
    pub fingerprint: u64,
}

/// A sync that has not completed yet.
#[derive(Clone)]
pub(super) struct Asked {
    request: Request,
    scope: Scope,
    fails: Option<DiskError>,
    /// Whether it belongs to the write before it, in one call that a kill cannot interrupt.
    is_tied: bool,
}

impl<F> Disk<F> {
    /// Learns that the process uses folders and the rules of Linux for failures.
    pub(crate) fn use_folders(&mut self) {
        self.has_folders = true;
    }

    /// The reachable files as this boot finds them, the root first.
    pub(crate) fn surviving(&self) -> Vec<Stored<'_>> {
        let stored = |file: u16| {
            let inode = self.inode(file);
            let content = self.misread(file).unwrap_or_else(|| inode.surviving());
            let entries = self.directory.seen.entries(file).map(|(name, file)| (name, File(file))).collect();
            let (kind, attributes) = (&inode.kind, inode.attributes.latest());
            let (len, pages, fingerprint) = (content.len(), content.pages(), content.fingerprint());
            Stored { file: File(file), kind, attributes, entries, len, pages, fingerprint }
        };
        self.directory.seen.reachable().into_iter().map(stored).collect()
    }

    /// The file of an entry, as seen by the process.
    pub(crate) fn find(&self, folder: File, name: &str) -> Option<File> {
        self.directory.seen.find(folder.0, name).map(File)
    }

    /// The path that a file has or would have with this entry, as seen by the process.
    pub(crate) fn path(&self, entry: &Entry, file: File) -> String {
        self.directory.seen.path(entry) + if self.directory.seen.is_folder(file.0) { "/" } else { "" }
    }

    /// Creates a sparse file without a name.
    pub(crate) fn create(&mut self, kind: Kind, attributes: Vec<u8>) -> File {
        self.add(Inode::new(kind, attributes))
    }

    /// Creates or replaces a sparse file with a durable name and durable bytes.
    pub(crate) fn install_at(&mut self, entry: Entry, kind: Kind, attributes: Vec<u8>, bytes: impl Written) -> File {
        self.install_inode(entry, Inode::new(kind, attributes), bytes)
    }

    /// Shows a change of an entry to the process, before it is carried out.
    pub(crate) fn see_entry(&mut self, entry: Entry, action: Action) -> Edit {
        self.directory.see(entry, action)
    }

    /// The bytes of all unsynced writes to a file.
    pub(crate) fn unsynced_len(&self, file: File) -> usize {
        self.inode(file.0).cache.len()
    }

    pub(crate) fn punch(&mut self, request: Request, range: Range<u64>) {
        self.inode_mut(request.file).punch(request, range);
    }

    /// The stamp after the last request so far.
    pub(crate) fn stamp(&self, incarnation: u32) -> Stamp {
        Stamp::after(Request { incarnation, number: self.requests, file: DIRECTORY })
    }

    pub(crate) fn set_attributes(&mut self, file: File, stamp: Stamp, attributes: Vec<u8>) {
        let committed = self.committed;
        let inode = self.inode_mut(file.0);
        inode.attributes.settle(committed);
        inode.attributes.set(stamp, attributes);
        inode.history.changed = stamp;
    }

    /// Stores the details of a sync until it completes.
    pub(crate) fn ask(&mut self, request: Request, scope: Scope, fails: Option<DiskError>) {
        self.asked.push(Asked { request, scope, fails, is_tied: false });
    }

    /// Ties the last sync to the write before it.
    pub(crate) fn tie_sync(&mut self) {
        self.asked.last_mut().expect("a sync was asked for").is_tied = true;
    }

    /// Completes the tied syncs of a process that has ended, if their writes were carried out. Its other syncs are as good as never called.
    pub(super) fn finish_tied_syncs(&mut self) {
        for Asked { request, scope, is_tied, .. } in std::mem::take(&mut self.asked) {
            let mut pending = self.inode(request.file).pending.iter().rev();
            if is_tied
                && self.condition != Condition::Lying
                && pending.any(|it| it.request.number + 1 == request.number)
            {
                self.settle_by_model(request, &scope);
            }
        }
    }

    /// Completes a sync. If it fails, later requests do not fail because of it, and only a file loses anything.
    #[inline(never)]
    pub(super) fn synced_as_on_linux(&mut self, sync: Request, dice: &mut Dice<'_>) -> Result<(), DiskError> {
        let index = self.asked.iter().position(|asked| asked.request == sync);
        let Asked { scope, fails, .. } =
            self.asked.swap_remove(index.expect("a process with folders syncs through them"));
        if let Some(error) = fails.or((self.condition == Condition::Failing).then_some(DiskError::Io)) {
            let range = match scope {
                Scope::Range(range) if self.model.is_some() => range,
                _ => 0..u64::MAX,
            };
            self.inode_mut(sync.file).fail_range(sync, &range, dice);
            return Err(error);
        }
        if self.condition != Condition::Lying {
            self.settle_by_model(sync, &scope);
        }
        self.marks_mut(sync.file).acknowledge(sync);
        Ok(())
    }

    pub(crate) fn has_failed_pages(&self) -> bool {
        self.inodes.iter().any(|inode| !inode.failed_pages.is_empty())
    }

    /// Drops the pages from the page cache that a failed sync has marked as clean. A boot then reads the disk.
    pub(crate) fn evict_failed_pages(&mut self) {
        for inode in self.inodes.iter_mut().filter(|inode| !inode.failed_pages.is_empty()) {
            inode.failed_pages.clear();
            inode.begin_reading();
        }
    }

    /// Frees a file once no crash can bring it back.
    pub(crate) fn release(&mut self, file: File) {
        self.directory.release(file.0);
        self.free_orphans();
    }

    pub(super) fn free_orphans(&mut self) {
        while let Some(file) = self.directory.take_orphan() {
            *self.inode_mut(file) = Inode::new(Kind::Special, Vec::new());
            self.spare(file);
            self.free.push_back(file);
        }
    }

    /// The error of the fault in force, as seen by the process.
    pub(crate) fn trouble(&self) -> Option<DiskError> {
        match self.condition {
            _ if self.ended == Some(self.episode) => None,
            Condition::Failing => Some(DiskError::Io),
            Condition::Full => Some(DiskError::NoSpace),
            Condition::Sound | Condition::Stalled | Condition::Lying => None,
        }
    }

    /// Shows the end of that fault to the process, before it is carried out. Returns its episode, if there is one.
    pub(crate) fn see_recovery(&mut self) -> Option<u32> {
        self.trouble()?;
        self.ended = Some(self.episode);
        self.ended
    }

    /// Ends a fault, unless it has ended by itself. Returns whether it did.
    pub(crate) fn recover(&mut self, episode: u32) -> bool {
        let is_in_force = self.episode == episode;
        if is_in_force {
            self.set_condition(Condition::Sound);
        }
        is_in_force
    }
}
