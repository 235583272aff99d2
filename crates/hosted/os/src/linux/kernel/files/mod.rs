//! The file system of a node, as its programs see it. The engine keeps what is durable.
//!
//! The files of the real machine lie below it, as in an overlay: one is copied up at its first change, and a whiteout hides a removed one.
//!
//! | module | holds |
//! |---|---|
//! | here | the table of inodes, their attributes, and the errors of the disk |
//! | `names` | lookups, listings, and changes of folders |
//! | `mounts` | the mount points of a container |
//! | `devices` | the device of a file, and the room of a tmpfs |
//! | `replicas` | the volumes that other nodes can change |
//! | `image` | an image in place of the real machine |
//! | `overlay`, `real_view` | the files of the real machine; their paths, and which ones the node uses |
//! | `openings` | the names of open files |
//! | `data` | reads, writes and lengths |
//! | `syncs`, `locks` | syncs; the three kinds of lock |
//! | `watches`, `memory` | inotify; the files of `memfd_create` |
//! | `encoding` | paths that are not UTF-8 |
//! | `inode`, `pages`, `host` | one file; its bytes; the real machine |

pub mod data;
pub mod devices;
pub mod encoding;
pub mod host;
mod image;
pub mod inode;
pub mod locks;
mod memory;
mod mounts;
mod names;
pub mod openings;
mod overlay;
pub mod pages;
pub mod real_view;
mod replicas;
mod syncs;
pub mod watches;

use std::collections::{BTreeMap, BTreeSet};

use self::inode::Inode;
use self::locks::Locks;
pub use self::mounts::Point;
use self::openings::Opening;
pub use self::overlay::SYSTEM_IDS;
use self::pages::Pages;
use self::real_view::RealView;
use self::replicas::Replicas;
use self::watches::Watches;
use super::base::{Base, Id};
use super::credentials::{Capability, Credentials, WRITE};
use super::error::{EIO, ENOSPC, Error};
use crate::choice::Choice;
use crate::disk::{Attributes, DiskError, DiskOutput, Entry, File, FileId, Mount, Owner, ROOT, Timestamp, timestamp};
use crate::message::Output;

/// The longest file of ext4.
pub const LEN_MAX: u64 = (1 << 44) - pages::PAGE_LEN;

/// The most data in one file, because all of it is in memory. Holes do not count.
pub const DATA_MAX: u64 = 1 << 30;

/// The most data that a node writes between two pauses. The engine gets all of it at once, and needs several copies.
pub const STEP_DATA_MAX: u64 = 1 << 30;

/// The pages of the disk. Half of them are free, unless it is full.
pub const DISK_PAGES: u64 = 1 << 24;

/// The inodes of real files have numbers from here on.
const REAL_INODES: u64 = 1 << 40;

/// `relatime` notes a read of an unchanged file after this many seconds.
const DAY: i64 = 24 * 60 * 60;

/// A folder from which a path can start.
#[derive(Clone, PartialEq, Eq)]
pub enum Folder {
    Own(FileId),
    /// The path of a folder in `/proc` or `/sys`.
    Pseudo(String),
}

/// An open file or folder.
pub struct OpenFile {
    pub content: Content,
    pub position: u64,
    /// The names in a folder at the beginning of a listing.
    pub listing: Vec<String>,
    /// The failed syncs of the file that this one has reported, or that came before it.
    failures: u32,
    /// Tells it from the other open files of its inode. 0 if it has no [`Opening`].
    number: u64,
}

pub enum Content {
    Own(FileId),
    /// The path of a generated file, with its text if it is a file.
    Pseudo(String, Option<Vec<u8>>),
}

impl OpenFile {
    pub fn pseudo(path: String, text: Option<Vec<u8>>) -> OpenFile {
        OpenFile { content: Content::Pseudo(path, text), position: 0, listing: Vec::new(), failures: 0, number: 0 }
    }

    pub fn id(&self) -> Option<FileId> {
        if let Content::Own(file) = self.content { Some(file) } else { None }
    }
}

/// The files of a node.
pub struct Files {
    inodes: BTreeMap<FileId, Inode>,
    last_id: FileId,
    last_inode: u64,
    pub real: RealView,
    /// The files with times that the engine has not got yet. Each write changes them, so they travel once a step.
    touched: BTreeSet<FileId>,
    /// The error of a disk that is failing or full.
    pub trouble: Option<DiskError>,
    /// The next write to a file with one of these paths finds no room.
    pub full: Vec<String>,
    shortage: Option<InodeShortage>,
    /// Whether that has failed or shortened a call. The crash test excuses errors of an engine only then.
    pub has_failed: bool,
    pub has_had_memfd: bool,
    pub is_ext4: bool,
    /// The results of syncs that their threads have not seen yet.
    synced: BTreeMap<u64, Option<DiskError>>,
    tickets: u64,
    /// The file of the last read.
    read: Option<FileId>,
    pub locks: Locks,
    pub watches: Watches,
    pub replicas: Replicas,
    /// The shared mounts, and the mounts within them: each name with the file that covers it.
    junctions: Vec<(Entry, FileId)>,
    /// The paths at which another device begins.
    pub points: Vec<Point>,
    /// The `folders` of a scenario. They are on the second device, but are not mounts.
    data_folders: Vec<FileId>,
    /// The user with which the node has started.
    pub first_user: Owner,
}

/// A time in which the disk has no room for a new file.
struct InodeShortage {
    /// The template of the name at which it begins. None once it has begun.
    first: Option<String>,
    /// By the monotonic clock.
    until_ns: u64,
}

/// What a call needs from the disk.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Need {
    Device,
    Room,
}

fn disk(base: &mut Base, output: DiskOutput) {
    base.outputs.push(Output::Disk(output));
}

fn errno(error: DiskError) -> Error {
    match error {
        DiskError::Io => EIO,
        DiskError::NoSpace => ENOSPC,
    }
}

impl Files {
    pub fn mount(Mount { files, trouble, is_ext4 }: Mount<'static>, real: RealView) -> Files {
        let (mut inodes, mut names) = (BTreeMap::new(), vec![((ROOT, String::new()), ROOT)]);
        for (id, File { attributes, entries, len, pages }) in (ROOT..).zip(files) {
            names.extend(entries.iter().map(|(name, file)| ((id, name.clone()), *file)));
            let pages = Pages::new(len, pages.into_iter().map(|(page, bytes)| (page, &**bytes)));
            inodes.insert(id, Inode { pages, entries: entries.into_iter().collect(), ..Inode::new(attributes, true) });
        }
        for (name, file) in names {
            let inode: &mut Inode = inodes.get_mut(&file).expect("the engine sends each file that has a name");
            let (folder, is_folder) = (name.0, inode.is_folder() && file != ROOT);
            (inode.name, inode.links) = (name, inode.links + 1);
            inodes.entry(folder).and_modify(|folder| folder.folders += u32::from(is_folder));
        }
        let numbers = inodes.values().map(|inode| inode.attributes.inode);
        Files {
            last_id: inodes.len() as u64,
            last_inode: numbers.filter(|number| *number < REAL_INODES).max().unwrap_or(0),
            inodes,
            real,
            touched: BTreeSet::new(),
            trouble,
            shortage: None,
            full: Vec::new(),
            has_failed: false,
            has_had_memfd: false,
            is_ext4,
            synced: BTreeMap::new(),
            tickets: 0,
            read: None,
            locks: Locks::default(),
            watches: Watches::default(),
            replicas: Replicas::default(),
            junctions: Vec::new(),
            points: Vec::new(),
            data_folders: Vec::new(),
            first_user: Owner::default(),
        }
    }

    pub fn inode(&self, file: FileId) -> &Inode {
        self.inodes.get(&file).expect("names and holders keep their file")
    }

    fn inode_mut(&mut self, file: FileId) -> &mut Inode {
        self.inodes.get_mut(&file).expect("names and holders keep their file")
    }

    fn add(&mut self, inode: Inode) -> FileId {
        self.last_id += 1;
        self.replicas.add(self.last_id, &inode);
        self.inodes.insert(self.last_id, inode);
        self.last_id
    }

    /// Creates a file for a folder, still without a name.
    fn add_new(
        &mut self,
        folder: FileId,
        mut mode: u32,
        target: Option<String>,
        who: &Credentials,
        base: &mut Base,
    ) -> FileId {
        let (folder, mut owner) = (self.inode(folder), who.for_files());
        if folder.attributes.mode & libc::S_ISGID != 0 {
            owner.group = folder.owner().group;
            mode |= if mode & libc::S_IFMT == libc::S_IFDIR { libc::S_ISGID } else { 0 };
        }
        let mount = folder.mount;
        self.last_inode += u64::from(mount.volume.is_none());
        let number = mount.volume.map_or(self.last_inode, |volume| self.replicas.new_inode(volume));
        let attributes =
            Attributes { target, owner: Some(owner), ..Attributes::new(number, mode, base.file_time_ns()) };
        let file = self.add(Inode { mount, ..Inode::new(attributes.clone(), true) });
        self.tell(file, DiskOutput::Create(file, attributes.into()), base);
        file
    }

    /// Returns an open file. The caller has checked the permissions.
    pub fn open(&mut self, file: FileId, opening: Option<Opening>) -> Result<OpenFile, Error> {
        let inode = self.inode(file);
        if let Some(path) =
            inode.attributes.real.as_ref().filter(|_| inode.attributes.is_regular() && inode.real.is_none())
        {
            self.inode_mut(file).real = Some(self.real.open(path)?);
        }
        let inode = self.inode_mut(file);
        inode.holders += 1;
        let (failures, number) = (inode.failures(), inode.openings.keys().next_back().map_or(1, |last| last + 1));
        let opening = opening.filter(|_| !inode.is_folder());
        let number = opening.map_or(0, |opening| {
            self.hold(opening.entry.0);
            self.inode_mut(file).openings.insert(number, opening);
            number
        });
        Ok(OpenFile { content: Content::Own(file), position: 0, listing: Vec::new(), failures, number })
    }

    pub fn close(&mut self, object: Id, open: &OpenFile, base: &mut Base) {
        if let Some(file) = open.id() {
            self.locks.close(file, object, base);
            if std::mem::take(&mut self.inode_mut(file).is_rewritten) {
                self.tell(file, DiskOutput::Close(file), base);
            }
            if let Some(opening) = self.inode_mut(file).openings.remove(&open.number) {
                self.release(opening.entry.0, base);
            }
            self.release(file, base);
        }
    }

    pub fn hold(&mut self, file: FileId) {
        self.inode_mut(file).holders += 1;
    }

    pub fn release(&mut self, file: FileId, base: &mut Base) {
        let inode = self.inode_mut(file);
        inode.holders -= 1;
        if inode.holders == 0 {
            (inode.real, inode.mirror) = (None, None);
        }
        self.evict(file, base);
    }

    /// Forgets a file that nobody can reach. A removed folder has held its parent, for `..`.
    fn evict(&mut self, file: FileId, base: &mut Base) {
        let Inode { links: 0, holders: 0, .. } = self.inode(file) else { return };
        self.watches.send(self.inode(file).attributes.inode, libc::IN_DELETE_SELF, "", base);
        if self.inode(file).is_stored {
            self.tell(file, DiskOutput::Release(file), base);
        }
        let inode = self.inodes.remove(&file).expect("it was there a moment ago");
        self.touched.remove(&file);
        self.replicas.remove(&inode);
        if inode.is_folder() {
            self.release(inode.name.0, base);
        }
    }

    /// Changes the attributes of a file, and notes the time of that.
    pub fn change(&mut self, file: FileId, base: &mut Base, change: impl FnOnce(&mut Inode)) -> Result<(), Error> {
        self.inode(file).check_mount(WRITE)?;
        self.store(file, base)?;
        change(self.inode_mut(file));
        self.note_change(file, base);
        self.describe(file, base);
        Ok(())
    }

    fn note_change(&mut self, file: FileId, base: &Base) {
        if !self.replicas.is_following {
            self.inode_mut(file).attributes.changed = timestamp(base.file_time_ns());
            self.touched.insert(file);
        }
    }

    pub fn note_modification(&mut self, file: FileId, base: &Base) {
        let inode = self.inode_mut(file);
        inode.attributes.modified = timestamp(base.file_time_ns());

        self.note_change(file, base);
    }

    /// Notes that a process changes the content of a file.
    fn note_write(&mut self, file: FileId, who: &Credentials, base: &Base) {
        if !who.can(Capability::Fsetid) {
            self.inode_mut(file).drop_privileges();
        }
        self.note_modification(file, base);
    }

    /// Notes a read by the rule of `relatime`. A real file keeps its time.
    pub fn note_access(&mut self, file: FileId, base: &Base) {
        let now: Timestamp = timestamp(base.file_time_ns());
        let Inode { attributes, is_stored: true, .. } = self.inode_mut(file) else { return };
        if attributes.accessed <= attributes.modified.max(attributes.changed).max((now.0 - DAY, now.1)) {
            attributes.accessed = now;
            self.touched.insert(file);
        }
    }

    /// Gives the engine the attributes of a file, if it lacks them.
    fn describe(&mut self, file: FileId, base: &mut Base) {
        if self.touched.remove(&file) && self.inode(file).is_stored {
            self.tell(file, DiskOutput::Describe(file, self.inode(file).attributes.clone().into()), base);
        }
    }

    pub fn describe_all(&mut self, base: &mut Base) {
        while let Some(file) = self.touched.first().copied() {
            self.describe(file, base);
        }
    }

    /// Lets a call on a file fail, if the disk is in trouble and the seed says so.
    pub fn attempt(&mut self, file: FileId, need: Need, base: &mut Base) -> Result<(), Error> {
        let trouble = self.trouble.filter(|error| *error == DiskError::Io || need == Need::Room);
        match trouble.filter(|_| self.is_on_disk(file) && base.choices.strikes(Choice::DiskError).is_some()) {
            Some(error) => Err(self.fail(file, error, base)),
            None => Ok(()),
        }
    }

    pub fn fail_creation(&mut self, first: String, until_ns: u64) {
        self.shortage = Some(InodeShortage { first: Some(first), until_ns });
    }

    /// Fails if the disk has no inode for a new file with this name in a stored folder.
    fn take_inode(&mut self, folder: FileId, name: &str, base: &mut Base) -> Result<(), Error> {
        let Some(InodeShortage { first, until_ns }) = &self.shortage else { return Ok(()) };
        let is_due =
            base.now() < *until_ns && first.as_ref().is_none_or(|first| *first == crate::disk::file_template(name));
        if !is_due || self.inode(folder).mount.is_tmpfs {
            return Ok(());
        }
        self.shortage = Some(InodeShortage { first: None, until_ns: *until_ns });
        // The disk of the node does not know the folders of a shared volume.
        Err(self.fail(if self.is_shared(folder) { ROOT } else { folder }, DiskError::NoSpace, base))
    }

    /// Tells the engine of a failed call. Returns its error.
    fn fail(&mut self, file: FileId, error: DiskError, base: &mut Base) -> Error {
        disk(base, DiskOutput::Failed(file, error));
        self.note_error(base);
        errno(error)
    }

    /// Sometimes ends the trouble after an error. A program that ignores one error is caught only if its next sync succeeds.
    fn note_error(&mut self, base: &mut Base) {
        self.has_failed = true;
        if self.trouble.is_some() && base.choices.strikes(Choice::DiskRecovery).is_some() {
            self.trouble = None;
            disk(base, DiskOutput::Recovered);
        }
    }

    /// A full disk counts as a failed call, because a program may refuse its work for it.
    pub fn free_pages(&mut self, file: FileId, base: &mut Base) -> u64 {
        if self.trouble != Some(DiskError::NoSpace) || self.is_shared(file) {
            return DISK_PAGES / 2;
        }
        self.fail(ROOT, DiskError::NoSpace, base);
        0
    }

    /// The path and the length of the file of the last read, if it still has a name.
    pub fn last_read(&self) -> Option<(String, u64)> {
        let file = self.read.filter(|file| self.inodes.get(file).is_some_and(|inode| inode.links > 0))?;
        Some((self.path(file), self.inode(file).len()))
    }
}
