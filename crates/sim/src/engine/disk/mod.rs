//! The disk of one node: a tree of files, a page cache, and syncs.
//!
//! A write goes to the page cache, and is reported only if it fails. A sync completes later and makes all earlier
//! writes to its file durable. New, renamed and removed files are durable once their folder is synced. A crash loses a
//! file without a durable name, with all its synced bytes. Requests are carried out in order. The fate of all that is
//! unsynced is decided at the moment of a crash, by the [`CrashModel`] of the case.
//!
//! | module | contents |
//! |---|---|
//! | this one | the disk: its requests, their facts, and its faults |
//! | `files` | the requests that only hosted programs make |
//! | `flusher` | what becomes durable by its age |
//! | `journal` | what a sync makes durable under each model, and the fate of metadata |
//! | `losses` | the effect of a death on each file, in words |
//! | `misread` | wrong data for one boot |
//! | `crash` | the fate of the bytes of one file under each model |
//! | `writeback` | syncs of a range, and failed syncs as on Linux |
//! | `inode`, `content`, `attributes` | one file, its bytes, and its mode and times |
//! | `change`, `cache`, `data` | an unsynced change, its bytes, and the bytes that the disk shares |
//! | `directory`, `tree` | the unsynced changes of names, and one version of all names |
//! | `dice`, `marks`, `stamp` | random decisions, the progress of requests, and the order of changes |

mod attributes;
mod cache;
mod change;
mod content;
mod crash;
mod data;
mod dice;
mod directory;
mod files;
mod flusher;
mod inode;
mod journal;
mod losses;
mod marks;
mod misread;
mod stamp;
#[cfg(test)]
mod tests;
mod tree;
mod writeback;

use std::collections::VecDeque;

pub(crate) use self::cache::Written;
pub(crate) use self::crash::Resolved;
use self::crash::{Kept, Rules};
pub use self::data::{Data, Page};
use self::dice::Dice;
pub(crate) use self::dice::{Place, SectorFate};
use self::directory::Directory;
use self::files::Asked;
pub use self::files::{Scope, Stored};
pub(crate) use self::flusher::Flusher;
pub use self::inode::Kind;
pub(crate) use self::inode::WriteTrap;
use self::inode::{Flush, Inode};
pub(crate) use self::losses::Blow;
use self::marks::Marks;
use self::misread::Misreading;
pub(crate) use self::misread::{Misread, ReadTrap};
pub(crate) use self::stamp::Stamp;
pub(crate) use self::tree::{Action, DIRECTORY, Edit, Entry};
use crate::case::knobs::DELAYED_APPENDS;
use crate::case::model::Case;
use crate::case::parts::CrashModel;
use crate::engine::panics::not_simulated;
use crate::event::NameChange;
use crate::vocabulary::{DiskError, Request, below, mix};

/// A file of this node's disk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct File(pub(crate) u16);

impl Request {
    /// Whether the request writes to this file, shortens it, or syncs it.
    pub fn concerns(self, file: File) -> bool {
        self.file == file.0
    }
}

/// The disk of one node. Its bytes survive the process.
#[derive(Clone)]
pub(crate) struct Disk<F> {
    model: Option<CrashModel>,
    /// Whether the case has [`DELAYED_APPENDS`](crate::knobs::DELAYED_APPENDS).
    delays_appends: bool,
    /// Whether the process uses [`Io::file_system`](crate::Io::file_system).
    has_folders: bool,
    inodes: Vec<Inode>,
    root: Inode,
    /// The numbers of freed files, the oldest first.
    free: VecDeque<u16>,
    directory: Directory,
    /// The journal of ext4 is durable up to this stamp.
    committed: Stamp,
    /// The details of the syncs under way.
    asked: Vec<Asked>,
    /// Facts waiting for a durable request, in the order of requests.
    facts: VecDeque<(Request, F)>,
    /// The requests whose facts the end of a process has stated, although only the page cache had their data.
    stated_early: Vec<Request>,
    requests: u32,
    /// The failed requests of this incarnation.
    failed: Vec<Failed>,
    /// For each file with lost data in this incarnation, the first lost request. A reader cannot use the rest of the file.
    broken: Vec<(u16, Request)>,
    condition: Condition,
    /// The number of changes to the condition.
    episode: u32,
    /// The episode whose end the process has asked for.
    ended: Option<u32>,
    /// A write fault for one sector of the next sync.
    write_trap: Option<WriteTrap>,
    /// A read fault for one sector of the next boot.
    read_trap: Option<ReadTrap>,
    /// The wrong data for the current boot.
    misreading: Option<Misreading>,
    /// Whether no process has booted with this disk yet.
    is_new: bool,
}

/// A range of failed requests.
#[derive(Clone, Copy)]
struct Failed {
    error: DiskError,
    /// The file, or none for all files.
    file: Option<u16>,
    from: Request,
    /// The end of the range; none until the process has received the report. Until then all later requests fail too.
    /// Otherwise the process could learn that data after a gap is durable.
    through: Option<Request>,
}

/// The condition of a disk, until a plan item ends.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Condition {
    /// It works.
    Sound,
    /// No sync completes.
    Stalled,
    /// Every sync fails. Its writes are kept or lost.
    Failing,
    /// No file can grow.
    Full,
    /// Every sync reports success and makes nothing durable.
    Lying,
}

/// The effect of a crash on one disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CrashLosses<F> {
    /// The number of surviving changes.
    pub(crate) kept: u32,
    /// The number of changes lost in whole or in part.
    pub(crate) dropped: u32,
    /// The number of torn sectors.
    pub(crate) torn: u32,
    /// The facts that became true after all: their change was kept, and all earlier changes to files.
    pub(crate) facts: Vec<F>,
    /// The fate of each unsynced change to a file.
    pub(crate) changes: Vec<Resolved>,
    /// Whether it has lost the data of a fact that the end of a process had stated.
    pub(crate) falsifies_fact: bool,
}

impl<F> CrashLosses<F> {
    fn none() -> CrashLosses<F> {
        CrashLosses { kept: 0, dropped: 0, torn: 0, facts: Vec::new(), changes: Vec::new(), falsifies_fact: false }
    }
}

impl<F> Disk<F> {
    pub(crate) fn of(case: &Case) -> Disk<F> {
        Disk { delays_appends: case.knob_if_on(DELAYED_APPENDS).is_some(), ..Disk::new(case.settings.crash_model) }
    }

    pub(crate) fn new(model: Option<CrashModel>) -> Disk<F> {
        Disk {
            model,
            delays_appends: false,
            has_folders: false,
            inodes: Vec::new(),
            root: Inode::new(Kind::Folder, Vec::new()),
            free: VecDeque::new(),
            directory: Directory::default(),
            committed: Stamp::default(),
            asked: Vec::new(),
            facts: VecDeque::new(),
            stated_early: Vec::new(),
            requests: 0,
            failed: Vec::new(),
            broken: Vec::new(),
            condition: Condition::Sound,
            episode: 0,
            ended: None,
            write_trap: None,
            read_trap: None,
            misreading: None,
            is_new: true,
        }
    }

    pub(crate) fn assume_ext4(&mut self) {
        self.model = Some(CrashModel::Ext4);
    }

    /// The file of this name in the root, as seen by the process.
    pub(crate) fn file(&self, name: &str) -> Option<File> {
        self.find(File(DIRECTORY), name)
    }

    /// Creates a dense file without a name.
    pub(crate) fn new_file(&mut self) -> File {
        self.add(Inode::dense())
    }

    /// Gives a file a number. A number is reused only when there is no new one, so that it means one file in a trace.
    fn add(&mut self, inode: Inode) -> File {
        let is_folder = inode.kind == Kind::Folder;
        let file = if self.inodes.len() < usize::from(Request::DISK) {
            self.inodes.push(inode);
            self.inodes.len() as u16 - 1
        } else {
            let file = self.free.pop_front().unwrap_or_else(|| {
                let limit = format!("needs more than {} files and folders on its disk", Request::DISK);
                not_simulated(&format!("{limit}.\nway out: configure fewer files"), "")
            });
            self.inodes[usize::from(file)] = inode;
            file
        };
        self.directory.add(file, is_folder);
        File(file)
    }

    /// Creates or replaces a dense file in the root, with a durable name and durable bytes.
    pub(crate) fn install(&mut self, name: &str, bytes: &[u8]) -> File {
        self.install_inode(in_root(name), Inode::dense(), bytes)
    }

    /// Installs a file. An earlier one of the same kind keeps its number, and a folder its entries.
    fn install_inode(&mut self, entry: Entry, empty: Inode, bytes: impl Written) -> File {
        let known = self.find(File(entry.folder), &entry.name).filter(|file| self.inode(file.0).kind == empty.kind);
        let File(file) = known.unwrap_or_else(|| self.create(empty.kind.clone(), Vec::new()));
        self.inode_mut(file).install(empty, bytes);
        // Unsynced changes of this name would undo the installation later.
        if let Some(last) = self.directory.last_change(&entry) {
            self.commit(Stamp::of(last));
        }
        self.directory.install(entry, file);
        self.spare(file);
        File(file)
    }

    /// Hands the disk to a booting process. Returns whether it is the first one.
    pub(crate) fn mount(&mut self) -> bool {
        // `on_stop` and the machine may have seen changes, but none of them was carried out.
        self.directory.forget();
        self.asked.clear();
        self.ended = None;
        self.inodes.iter_mut().for_each(|inode| inode.history.flush = Flush::Never);
        if self.has_folders {
            self.directory.release_unreachable();
            self.free_orphans();
        }
        std::mem::take(&mut self.is_new)
    }

    /// Returns the bytes of a dense file as a boot finds them, or wrong data during a misread. There are none if the file does
    /// not exist.
    pub(crate) fn read(&self, name: &str) -> &[u8] {
        let Some(File(file)) = self.file(name) else { return &[] };
        self.misread(file).unwrap_or_else(|| self.inode(file).surviving()).as_slice()
    }

    /// The names in the root in order, as seen by the process.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.directory.seen.entries(DIRECTORY).map(|(name, _)| name)
    }

    /// Whether the number of a request is that of a folder, or of the whole disk.
    #[inline]
    pub(crate) fn is_folder(&self, file: u16) -> bool {
        file >= Request::DISK || self.has_folders && matches!(self.inode(file).kind, Kind::Folder)
    }

    /// Returns the id of the next request on `file`. The numbers continue across incarnations.
    pub(crate) fn next_request(&mut self, incarnation: u32, file: File) -> Request {
        self.requests += 1;
        Request { incarnation, number: self.requests, file: file.0 }
    }

    /// The number of requests so far.
    pub(crate) fn requests(&self) -> u64 {
        self.requests.into()
    }

    /// Writes to the page cache.
    ///
    /// # Errors
    /// If the file would grow and the disk is full, or after a failure without a report. Nothing is written then. A process
    /// with folders fails its own writes.
    pub(crate) fn write(&mut self, request: Request, at: u64, bytes: impl Written) -> Result<(), DiskError> {
        let end = at.saturating_add(bytes.as_ref().len() as u64);
        let has_room = self.condition != Condition::Full || self.has_folders || end <= self.inode(request.file).len;
        if !has_room && self.failure_of(request).is_none() {
            self.failed.push(Failed { error: DiskError::NoSpace, file: None, from: request, through: None });
        }
        self.fail_after_unreported(request)?;
        self.inodes[request.file as usize].write(request, at, bytes);
        Ok(())
    }

    /// Truncates a file in the page cache.
    ///
    /// # Errors
    /// After a failure without a report.
    pub(crate) fn truncate(&mut self, request: Request, len: u64) -> Result<(), DiskError> {
        self.fail_after_unreported(request)?;
        let inode = &mut self.inodes[request.file as usize];
        inode.resize(request, len);
        if len == 0 && self.model == Some(CrashModel::Ext4) {
            // A state machine closes no file.
            inode.history.flush =
                if self.delays_appends && self.has_folders { Flush::AtClose } else { Flush::AtEachWrite };
        }
        Ok(())
    }

    /// Shows a change of names in the root to the process, before it is carried out.
    pub(crate) fn see(&mut self, change: &NameChange) -> Edit {
        match change {
            NameChange::Create { name, file } => self.see_entry(in_root(name), Action::Link(*file)),
            NameChange::Rename { from, to } => self.see_entry(in_root(to), Action::RenameFrom(in_root(from))),
            NameChange::Remove { name } => self.see_entry(in_root(name), Action::Remove),
        }
    }

    /// Adds an unsynced change of names.
    ///
    /// # Errors
    /// After a failure without a report.
    pub(crate) fn change_names(&mut self, request: Request, edit: Edit) -> Result<(), DiskError> {
        self.fail_after_unreported(request)?;
        if self.model == Some(CrashModel::Ext4) {
            self.enter_in_journal(request, &edit);
        }
        self.directory.change(request, edit);
        self.make_room_in_journal();
        Ok(())
    }

    /// Whether the effect of a request is durable, and a reader can find it.
    #[inline]
    pub(crate) fn is_durable(&self, request: Request) -> bool {
        self.marks(request.file).is_durable(request) && !self.is_broken(request) && self.is_found(request.file)
    }

    /// The error of a failed request, even if it is not reported yet.
    pub(crate) fn failure_of(&self, request: Request) -> Option<DiskError> {
        let is_of = |failed: &&Failed| {
            failed.file.is_none_or(|file| file == request.file)
                && failed.from <= request
                && failed.through.is_none_or(|through| request <= through)
        };
        self.failed.iter().find(is_of).map(|failed| failed.error)
    }

    /// Marks a failure as reported to the process. New requests can succeed again.
    pub(crate) fn tell_of_failure(&mut self, request: Request) {
        let last = Request { number: self.requests, file: DIRECTORY, ..request };
        let untold = self.failed.iter_mut().filter(|failed| failed.through.is_none() && failed.from <= request);
        untold.for_each(|failed| failed.through = Some(last));
    }

    /// Whether a request was reported to the process as durable.
    pub(crate) fn is_acknowledged(&self, request: Request) -> bool {
        self.marks(request.file).is_acknowledged(request)
    }

    /// Stores a fact until its request is durable.
    pub(crate) fn state_when_durable(&mut self, request: Request, fact: F) {
        if !self.is_broken(request) {
            self.facts.push_back((request, fact));
        }
    }

    /// Completes a sync, and moves the facts that became true to `facts`. If the sync fails, `fate` decides about each
    /// unsynced sector, as in a crash.
    ///
    /// # Errors
    /// If the disk fails. The bytes can be durable or not. No later sync repeats the writes, because the page cache
    /// marks them as clean.
    pub(crate) fn synced(
        &mut self,
        sync: Request,
        facts: &mut Vec<F>,
        mut fate: impl FnMut(Place) -> SectorFate,
    ) -> Result<(), DiskError> {
        if let Some(error) = self.failure_of(sync) {
            return Err(error);
        }
        if self.has_folders {
            return self.synced_as_on_linux(sync, &mut Dice { draw: 0, fate: &mut fate });
        }
        match self.condition {
            Condition::Failing => {
                self.fail(sync, facts, &mut Dice { draw: 0, fate: &mut fate });
                return Err(DiskError::Io);
            }
            Condition::Lying => {}
            Condition::Sound | Condition::Full | Condition::Stalled => {
                self.settle(sync);
                self.take_true_facts(facts);
            }
        }
        self.marks_mut(sync.file).acknowledge(sync);
        Ok(())
    }

    /// The files with unsynced changes. The directory counts as a file.
    pub(crate) fn unsynced(&self) -> Vec<u16> {
        let files = [DIRECTORY].into_iter().chain(0..self.inodes.len() as u16);
        files.filter(|file| !self.is_clean(*file)).collect()
    }

    /// Handles the death of a process on a machine that keeps running. Unsynced changes stay in the page cache. Returns the facts
    /// about all changes that the next boot can find.
    pub(crate) fn lose_process(&mut self) -> Vec<F> {
        self.finish_tied_syncs();
        self.close_all();
        self.directory.forget();
        let first_lost = self.first_lost();
        let mut found = Vec::new();
        for (request, fact) in std::mem::take(&mut self.facts) {
            let is_there = match request.file {
                DIRECTORY => !self.is_broken(request),
                file => first_lost.is_none_or(|lost| request < lost) && self.directory.shows(file),
            };
            found.extend(is_there.then_some(fact));
            self.stated_early.extend(is_there.then_some(request));
        }
        self.failed.clear();
        self.broken.clear();
        found
    }

    /// The first lost request of this incarnation. A log may continue in another file, and a reader stops at its first gap. So
    /// the order counts across files.
    fn first_lost(&self) -> Option<Request> {
        self.broken.iter().filter(|(file, _)| *file != DIRECTORY).map(|(_, request)| *request).min()
    }

    /// Handles the death of the machine. `fate` decides about each unsynced sector, and `draw` about the whole crash.
    pub(crate) fn crash(&mut self, draw: u64, mut fate: impl FnMut(Place) -> SectorFate) -> CrashLosses<F> {
        let (mut losses, dice) = (CrashLosses::none(), &mut Dice { draw, fate: &mut fate });
        let rules = self.rules(dice);
        let mut first_lost = self.first_lost();
        for file in 0..self.inodes.len() as u16 {
            let lost = self.resolve(file, rules, &mut losses, dice);
            first_lost = first_lost.into_iter().chain(lost).min();
        }
        let name_lost = self.resolve(DIRECTORY, rules, &mut losses, dice);
        losses.falsifies_fact = self.stated_early.drain(..).any(|stated| {
            let loses_it =
                |it: &Resolved| it.kept != Kept::Whole && it.request.file == stated.file && it.request <= stated;
            name_lost.is_some_and(|lost| lost <= stated) || losses.changes.iter().any(loses_it)
        });
        self.crash_attributes(rules, dice);
        self.directory.forget();
        for (request, fact) in std::mem::take(&mut self.facts) {
            let first_lost = if request.file == DIRECTORY { name_lost } else { first_lost };
            let is_there = first_lost.is_none_or(|first| request < first) && self.is_found(request.file);
            losses.facts.extend(is_there.then_some(fact));
        }
        self.failed.clear();
        self.broken.clear();
        losses
    }

    /// Removes all files.
    pub(crate) fn wipe(&mut self) {
        let Disk { model, delays_appends, has_folders, requests, condition, episode, .. } = *self;
        *self = Disk { delays_appends, has_folders, requests, condition, episode, ..Disk::new(model) };
    }

    /// Flips a random durable bit. Returns its file and its offset, or nothing if there are no durable bytes.
    pub(crate) fn rot(&mut self, draw: u64) -> Option<(String, u64)> {
        let files = self.durable_files();
        let mut nth = below(draw, files.iter().map(|(_, file)| self.inode(*file).durable.stored()).sum());
        for (path, file) in files {
            match nth.checked_sub(self.inode(file).durable.stored()) {
                Some(further) => nth = further,
                None => return Some((path, self.inode_mut(file).rot(nth, below(mix(draw, 1), 8) as u32))),
            }
        }
        None
    }

    /// Whether there are durable bytes.
    pub(crate) fn has_bytes(&self) -> bool {
        self.durable_files().iter().any(|(_, file)| self.inode(*file).durable.stored() > 0)
    }

    pub(crate) fn condition(&self) -> Condition {
        self.condition
    }

    pub(crate) fn set_condition(&mut self, condition: Condition) {
        self.condition = condition;
        self.episode += 1;
    }

    pub(crate) fn has_write_trap(&self) -> bool {
        self.write_trap.is_some()
    }

    pub(crate) fn set_write_trap(&mut self, trap: WriteTrap) {
        self.write_trap = Some(trap);
    }

    pub(crate) fn has_read_trap(&self) -> bool {
        self.read_trap.is_some()
    }

    pub(crate) fn set_read_trap(&mut self, trap: ReadTrap) {
        self.read_trap = Some(trap);
    }

    /// Removes all traps.
    pub(crate) fn disarm(&mut self) {
        self.write_trap = None;
        self.read_trap = None;
    }

    /// The durable paths in order, each with its file.
    fn durable_files(&self) -> Vec<(String, u16)> {
        self.directory.durable.paths(self.root_path())
    }

    /// The start of each path.
    fn root_path(&self) -> &'static str {
        if self.has_folders { "/" } else { "" }
    }

    /// The root also stands for the whole disk.
    #[inline]
    fn inode(&self, file: u16) -> &Inode {
        self.inodes.get(usize::from(file)).unwrap_or(&self.root)
    }

    #[inline]
    fn inode_mut(&mut self, file: u16) -> &mut Inode {
        self.inodes.get_mut(usize::from(file)).unwrap_or(&mut self.root)
    }

    /// Makes the changes of a file durable, unless a trap spoils one sector.
    #[inline(always)]
    fn settle_file(&mut self, sync: Request) {
        let stale = self.content_before(sync);
        self.settle_bytes(sync);
        self.remember(stale);
    }

    #[inline(always)]
    fn settle_bytes(&mut self, sync: Request) {
        let inode = &mut self.inodes[sync.file as usize];
        let Some(trap) = self.write_trap else { return inode.settle(sync) };
        // If nothing was lost, the trap waits for the next sync.
        if let Some(first) = inode.settle_but_one(sync, trap) {
            self.write_trap = None;
            self.facts.retain(|(request, _)| request.file != sync.file || *request < first);
            self.mark_lost(first);
        }
    }

    /// Fails a sync. The fate of its writes is decided now, and no later sync repeats them.
    fn fail(&mut self, sync: Request, facts: &mut Vec<F>, dice: &mut Dice<'_>) {
        let is_ext4 = self.model == Some(CrashModel::Ext4);
        let rules = if is_ext4 && sync.file != DIRECTORY { self.ext4_rules(self.committed) } else { Rules::Ordered };
        let first = self.resolve(sync.file, rules, &mut CrashLosses::none(), dice);
        if is_ext4 && sync.file == DIRECTORY {
            // The names that have survived are in one journal with all other metadata.
            let number = first.map_or(self.requests, |lost| lost.number - 1);
            self.commit(Stamp::of(Request { number, ..first.unwrap_or(sync) }));
        }
        let is_found = self.is_found(sync.file);
        for (request, fact) in std::mem::take(&mut self.facts) {
            let is_lost = first.is_some_and(|first| first <= request);
            if request.file != sync.file || !is_found && !is_lost {
                // These bytes are durable, but the name of the file is not. A crash can still keep it.
                self.facts.push_back((request, fact));
            } else if !is_lost {
                facts.push(fact);
            }
        }
        let error = DiskError::Io;
        self.failed.push(Failed { error, file: None, from: sync, through: None });
        // If all writes survived by chance, later writes are useful too.
        if let Some(from) = first {
            self.failed.push(Failed { error, file: Some(sync.file), from, through: Some(sync) });
            self.mark_lost(from);
        }
    }

    /// Decides the fate of all unsynced changes to a file or the directory, as in a crash. Returns the first change
    /// with a loss.
    fn resolve(
        &mut self,
        file: u16,
        rules: Rules,
        losses: &mut CrashLosses<F>,
        dice: &mut Dice<'_>,
    ) -> Option<Request> {
        if file == DIRECTORY {
            return self.crash_names(rules, dice);
        }
        let (resolved, torn) = self.inodes[file as usize].crash(file, rules, dice);
        losses.torn += torn;
        let kept = resolved.iter().filter(|change| change.kept == Kept::Whole).count() as u32;
        losses.kept += kept;
        losses.dropped += resolved.len() as u32 - kept;
        losses.changes.extend_from_slice(&resolved);
        resolved.iter().find(|change| change.kept != Kept::Whole).map(|change| change.request)
    }

    /// Whether a file or the directory has no unsynced changes.
    fn is_clean(&self, file: u16) -> bool {
        if file == DIRECTORY { self.directory.is_clean() } else { self.inodes[file as usize].is_clean() }
    }

    /// Whether a file has a durable name; the directory needs none.
    fn is_found(&self, file: u16) -> bool {
        file == DIRECTORY || self.directory.finds(file)
    }

    fn marks(&self, file: u16) -> &Marks {
        if file == DIRECTORY { &self.directory.marks } else { &self.inode(file).marks }
    }

    fn marks_mut(&mut self, file: u16) -> &mut Marks {
        if file == DIRECTORY { &mut self.directory.marks } else { &mut self.inode_mut(file).marks }
    }

    fn fail_after_unreported(&mut self, request: Request) -> Result<(), DiskError> {
        let Some(error) = self.failure_of(request) else { return Ok(()) };
        self.mark_lost(request);
        Err(error)
    }

    fn mark_lost(&mut self, request: Request) {
        if !self.is_broken(request) {
            self.broken.push((request.file, request));
        }
    }

    /// Whether a request lost its bytes, or follows one in the same file that did.
    fn is_broken(&self, request: Request) -> bool {
        self.broken.iter().any(|(file, from)| *file == request.file && *from <= request)
    }

    fn take_true_facts(&mut self, facts: &mut Vec<F>) {
        // Mostly the first few facts are taken. Facts of other files stay in between.
        let mut index = 0;
        while index < self.facts.len() {
            if self.is_durable(self.facts[index].0) {
                facts.extend(self.facts.remove(index).map(|(_, fact)| fact));
            } else {
                index += 1;
            }
        }
    }
}

fn in_root(name: &str) -> Entry {
    Entry { folder: DIRECTORY, name: name.to_owned() }
}
