//! The disk of a node as a tree of folders with sparse files. It is for `squall-async` alone.
//!
//! A process uses either this interface or the files of [`Io`]. It checks its own calls as a kernel does, and keeps its own copy of the
//! files. All changes are effects in order, so a fault can strike between two of them.

use std::ops::Range;

use super::effects::{Effect, FileEffect, Rare};
use super::io::Io;
use crate::engine::disk::{Action, DIRECTORY, Entry, File};
pub use crate::engine::disk::{Data, Kind, Page, Scope, Stored};
use crate::engine::panics::not_simulated;
use crate::event::NameChange;
use crate::vocabulary::{DiskError, NodeId, Protocol, Request};

/// The root folder.
pub const ROOT: File = File(DIRECTORY);

/// Receives a process, its incarnation, and the [files](FileSystem::surviving) that this boot has found.
pub type ShowDisk<'a> = dyn FnMut(NodeId, u32, &[Stored<'_>]) + 'a;

/// The limit of ext4 for the length of a file.
const LEN_MAX: u64 = 16 << 40;

/// A crash can leave any version of a sector, so the disk keeps each unsynced write in memory.
const UNSYNCED_LEN_MAX: usize = 2 << 30;

/// The disk of a node, during one call of its process.
pub struct FileSystem<'a, 'b, P: Protocol> {
    io: &'a mut Io<'b, P>,
}

impl<'b, P: Protocol> Io<'b, P> {
    /// Returns the disk as a tree of folders.
    pub fn file_system(&mut self) -> FileSystem<'_, 'b, P> {
        self.host.disk.use_folders();
        FileSystem { io: self }
    }
}

impl<P: Protocol> FileSystem<'_, '_, P> {
    /// Returns each reachable file once, the root first. After a mere stop they have the content of the page cache. Misreads apply.
    ///
    /// # Panics
    /// Outside of a boot.
    #[track_caller]
    pub fn surviving(&self) -> Vec<Stored<'_>> {
        assert!(self.io.booting, "a process can read its disk only at boot");
        self.io.host.disk.surviving()
    }

    /// Decides whether the pages that a failed sync has marked as clean are still in the page cache. Otherwise this boot reads the
    /// disk. It must precede [`surviving`](Self::surviving). Returns whether there are such pages now.
    ///
    /// # Panics
    /// Outside of a boot.
    #[track_caller]
    pub fn keep_failed_pages(&mut self, keeps: bool) -> bool {
        assert!(self.io.booting, "a process can read its disk only at boot");
        if !keeps {
            self.io.host.disk.evict_failed_pages();
        }
        self.io.host.disk.has_failed_pages()
    }

    /// The file of a name. This includes the changes of this call.
    pub fn find(&self, folder: File, name: &str) -> Option<File> {
        self.io.host.disk.find(folder, name)
    }

    /// Adds a file that has always been there: its name, attributes and bytes are durable at once. It is no effect and no request.
    ///
    /// At a boot, an existing file of the same kind keeps its number, and a folder its entries. Later, the name must have no entry
    /// and no unsynced change.
    pub fn install(
        &mut self,
        folder: File,
        name: &str,
        kind: Kind,
        attributes: Vec<u8>,
        bytes: impl Into<Data>,
    ) -> File {
        let (host, is_folder) = (&mut *self.io.host, kind == Kind::Folder);
        let file = host.disk.install_at(entry((folder, name)), kind, attributes, bytes.into());
        if is_folder { &mut host.unnamed } else { &mut host.installed }.extend(self.io.tracing.then_some(file));
        file
    }

    /// Creates a file without a name. It is no request and no event.
    ///
    /// The run ends at a [limit](not_simulated) if the disk has 65,534 files that are not [freed](Self::release).
    pub fn create(&mut self, kind: Kind, attributes: Vec<u8>) -> File {
        self.io.host.disk.create(kind, attributes)
    }

    /// Gives a file a name: its first one, or a hard link. It replaces an entry.
    pub fn link(&mut self, folder: File, name: &str, file: File) {
        let entry = entry((folder, name));
        let change = NameChange::Create { name: self.io.host.disk.path(&entry, file), file: file.0 };
        self.change_names(entry, Action::Link(file.0), change, None);
    }

    /// Renames a file or a folder. It replaces an entry.
    ///
    /// # Panics
    /// If `from` has no entry.
    #[track_caller]
    pub fn rename(&mut self, from: (File, &str), to: (File, &str)) {
        let change = self.renaming(from, to);
        self.change_names(entry(to), Action::RenameFrom(entry(from)), change, None);
    }

    /// Swaps the files of two entries atomically. The trace shows two renames with one request.
    ///
    /// # Panics
    /// If one of them has no entry.
    #[track_caller]
    pub fn exchange(&mut self, one: (File, &str), other: (File, &str)) {
        let (change, back) = (self.renaming(one, other), self.renaming(other, one));
        self.change_names(entry(other), Action::Exchange(entry(one)), change, Some(back));
    }

    /// Removes an entry.
    ///
    /// # Panics
    /// If there is none.
    #[track_caller]
    pub fn remove(&mut self, folder: File, name: &str) {
        let (file, entry) = (self.existing((folder, name)), entry((folder, name)));
        let change = NameChange::Remove { name: self.io.host.disk.path(&entry, file) };
        self.change_names(entry, Action::Remove, change, None);
    }

    /// Writes bytes to the page cache. It never fails, and a hole costs nothing.
    ///
    /// # Panics
    /// If the file would exceed 16 TiB.
    #[track_caller]
    pub fn write(&mut self, file: File, at: u64, data: impl Into<Data>) {
        let data = data.into();
        assert_fits(at.saturating_add(data.len() as u64));
        if self.io.host.disk.unsynced_len(file) > UNSYNCED_LEN_MAX {
            let limit = format!("has written more than {} GiB to one file without a sync", UNSYNCED_LEN_MAX >> 30);
            not_simulated(&format!("{limit}.\nway out: write less in this test, or sync the file"), "");
        }
        let request = self.request(file);
        self.push(FileEffect::Write { request, at, data });
    }

    /// Sets the length of a file.
    ///
    /// # Panics
    /// If the file would exceed 16 TiB.
    #[track_caller]
    pub fn resize(&mut self, file: File, len: u64) {
        assert_fits(len);
        let request = self.request(file);
        self.io.effects.list.push(Effect::Truncate { request, len });
    }

    /// Fills a range with zeros, and frees its whole pages. The length stays. It is metadata, and the trace shows it as a write.
    pub fn punch(&mut self, file: File, range: Range<u64>) {
        let range = range.start..range.end.min(LEN_MAX);
        if !range.is_empty() {
            let request = self.request(file);
            self.push(FileEffect::Punch { request, range });
        }
    }

    /// Sets the mode and the times, which the disk does not read. It is metadata, but no request and no event, and
    /// [`Point::Effects`](crate::Point::Effects) does not count it.
    pub fn set_attributes(&mut self, file: File, attributes: Vec<u8>) {
        let stamp = self.io.host.disk.stamp(self.io.host.incarnation);
        self.push(FileEffect::Attributes { file, stamp, attributes });
    }

    /// Tells that the writes to a file have reached the cache of the drive. That makes nothing durable, and is no request.
    pub fn write_back(&mut self, file: File) {
        self.push(FileEffect::WriteBack(self.last_request(file)));
    }

    /// Tells that the process has closed a file. ext4 then writes one that was truncated to zero. That is no request.
    pub fn close(&mut self, file: File) {
        self.push(FileEffect::Close(self.last_request(file)));
    }

    /// Syncs a file or a folder. [`Process::on_disk`](crate::Process::on_disk) receives the result.
    ///
    /// It fails with `fails`, or if the disk is failing. A full disk does not fail it. After a failure, each unsynced sector of a
    /// file has reached the disk or not, and no later sync writes its page unless it changes again. All metadata stays pending, and so
    /// does everything after a failure of [`Scope::Disk`].
    pub fn sync(&mut self, file: File, scope: Scope, fails: Option<DiskError>) -> Request {
        self.name_in_trace(Some(file));
        let request = self.io.sync(if scope == Scope::Disk { File(Request::DISK) } else { file });
        self.io.host.disk.ask(request, scope, fails);
        request
    }

    /// Syncs the bytes of the last request, a write with `O_DSYNC`. Linux finishes that call before a kill takes effect, so a stop
    /// does not leave the write without its sync.
    pub fn sync_write(&mut self, file: File, range: Range<u64>, fails: Option<DiskError>) -> Request {
        let request = self.sync(file, Scope::Range(range), fails);
        self.io.host.disk.tie_sync();
        request
    }

    /// Tells that a file has no name and no descriptor any more. It is freed once no crash can bring it back.
    pub fn release(&mut self, file: File) {
        self.push(FileEffect::Release(file));
    }

    /// The error of the fault `io_error` or `no_space`, if one is in force.
    pub fn trouble(&self) -> Option<DiskError> {
        self.io.host.disk.trouble()
    }

    /// Records that the node has failed a call on this file. It excuses a stop like any failed request, but has no report.
    pub fn failed(&mut self, file: File, error: DiskError) {
        self.name_in_trace(Some(file));
        let request = self.request(file);
        self.push(FileEffect::Failed(request, error));
    }

    /// Ends the [trouble](Self::trouble) before its plan item does.
    pub fn recover(&mut self) {
        if let Some(episode) = self.io.host.disk.see_recovery() {
            self.push(FileEffect::Recover(episode));
        }
    }

    #[track_caller]
    fn existing(&self, (folder, name): (File, &str)) -> File {
        let Some(file) = self.find(folder, name) else { panic!("no entry `{name}` in {folder:?}") };
        file
    }

    #[track_caller]
    fn renaming(&self, from: (File, &str), to: (File, &str)) -> NameChange {
        let (disk, file) = (&self.io.host.disk, self.existing(from));
        NameChange::Rename { from: disk.path(&entry(from), file), to: disk.path(&entry(to), file) }
    }

    fn change_names(&mut self, entry: Entry, action: Action, change: NameChange, back: Option<NameChange>) {
        let other = if let Action::RenameFrom(other) | Action::Exchange(other) = &action { Some(other) } else { None };
        for entry in other.into_iter().chain([&entry]) {
            self.name_in_trace(self.find(File(entry.folder), &entry.name));
        }
        let (request, edit) = (self.request(ROOT), self.io.host.disk.see_entry(entry, action));
        self.io.effects.list.push(Effect::Rare(Box::new(Rare::Names { request, change, back, edit })));
    }

    /// Lets the trace name the installed folders, if a request concerns one of them.
    fn name_in_trace(&mut self, file: Option<File>) {
        let host = &mut *self.io.host;
        if file.is_some_and(|file| host.unnamed.contains(&file)) {
            host.installed.append(&mut host.unnamed);
        }
    }

    fn request(&mut self, file: File) -> Request {
        self.io.host.disk.next_request(self.io.host.incarnation, file)
    }

    /// The last request of the disk, as one on this file.
    fn last_request(&self, file: File) -> Request {
        Request { incarnation: self.io.host.incarnation, number: self.io.host.disk.requests() as u32, file: file.0 }
    }

    fn push(&mut self, effect: FileEffect) {
        self.io.effects.list.push(Effect::Rare(Box::new(Rare::Files(effect))));
    }
}

fn entry((folder, name): (File, &str)) -> Entry {
    Entry { folder: folder.0, name: name.to_owned() }
}

#[track_caller]
fn assert_fits(len: u64) {
    assert!(len <= LEN_MAX, "a file of {len} bytes: expected at most 16 TiB");
}
