//! The files of [`Io`]: flat names in one directory.

use super::effects::{Bytes, Effect, Rare};
use super::io::Io;
use crate::engine::disk::{DIRECTORY, File};
use crate::engine::panics::not_simulated;
use crate::event::NameChange;
use crate::vocabulary::{Protocol, Request};

impl<P: Protocol> Io<'_, P> {
    /// Opens a file, and creates it if necessary. The process can use the file at once. A new file is durable once a
    /// later [`sync_directory`](Self::sync_directory) has completed. Before that, a crash can lose the file with all
    /// its synced bytes. [`Process::on_disk`](crate::Process::on_disk) reports only a failed creation.
    pub fn open(&mut self, name: &str) -> File {
        self.host.disk.file(name).unwrap_or_else(|| {
            let file = self.host.disk.new_file();
            self.change_names(NameChange::Create { name: name.to_owned(), file: file.0 });
            file
        })
    }

    /// The names of this node's files, in order. They include unsynced changes.
    pub fn file_names(&self) -> impl Iterator<Item = &str> {
        self.host.disk.names()
    }

    /// Renames a file, and replaces an existing file of the new name. A later [`sync_directory`](Self::sync_directory)
    /// makes the change durable.
    ///
    /// # Panics
    /// If there is no file of this name.
    #[track_caller]
    pub fn rename(&mut self, from: &str, to: &str) -> Request {
        assert!(self.host.disk.file(from).is_some(), "no file `{from}` to rename");
        self.change_names(NameChange::Rename { from: from.to_owned(), to: to.to_owned() })
    }

    /// Removes a file. A later [`sync_directory`](Self::sync_directory) makes the change durable.
    ///
    /// # Panics
    /// If there is no file of this name.
    #[track_caller]
    pub fn remove(&mut self, name: &str) -> Request {
        assert!(self.host.disk.file(name).is_some(), "no file `{name}` to remove");
        self.change_names(NameChange::Remove { name: name.to_owned() })
    }

    /// Makes all earlier changes of names durable. [`Process::on_disk`](crate::Process::on_disk) receives the result.
    pub fn sync_directory(&mut self) -> Request {
        self.sync(File(DIRECTORY))
    }

    /// Returns the bytes of a file, or no bytes if there is no such file. After the faults `stale_read` and
    /// `misdirected_read`, some of the bytes can be wrong for the whole boot.
    ///
    /// After a crash, all of them are durable. If only the process had ended, some may exist only in the page cache, and a
    /// later crash can lose them. [`sync_surviving`](Self::sync_surviving) prevents that.
    ///
    /// # Panics
    /// Outside of [`Process::boot`](crate::Process::boot), because a process can read its disk only there.
    #[track_caller]
    pub fn surviving(&self, name: &str) -> &[u8] {
        assert!(self.booting, "a process can read its disk only at boot");
        self.host.disk.read(name)
    }

    /// Whether this process is the first one with its disk: at the first boot, and at the first one after a wipe.
    pub fn has_new_disk(&self) -> bool {
        self.host.has_new_disk
    }

    /// Creates or replaces a file, as if it had been there before the machine started. Its name and its bytes are durable at once,
    /// whatever the condition of the disk, and this boot reads them correctly. From then on it is a file like any other.
    ///
    /// The run ends at a [limit](not_simulated) if the file would exceed 1 GiB.
    ///
    /// # Panics
    /// Outside of [`Process::boot`](crate::Process::boot), or if this boot has already changed the file or its name.
    #[track_caller]
    pub fn install(&mut self, name: &str, bytes: &[u8]) {
        assert!(self.booting, "a process can install a file only at boot");
        check_fits(bytes.len() as u64);
        let file = self.host.disk.file(name);
        // These effects are carried out after the call, so they would change the installed file.
        let changes_it = |effect: &Effect<P>| match effect {
            Effect::Write { request, .. } | Effect::Truncate { request, .. } => Some(File(request.file)) == file,
            Effect::Rare(rare) => matches!(&**rare, Rare::Names { change, .. } if change.concerns(name)),
            _ => false,
        };
        assert!(!self.effects.list.iter().any(changes_it), "`{name}` is installed after this boot has changed it");
        let file = self.host.disk.install(name, bytes);
        self.host.installed.extend(self.tracing.then_some(file));
    }

    /// Makes all files durable before this boot acts. A process needs this if it later acts on data that it only read:
    ///
    /// 1. A node writes its vote, and its process ends before the sync. The machine keeps running.
    /// 2. The next process reads the vote from the page cache. The same candidate asks again, and the node confirms the vote.
    /// 3. The machine crashes, and the vote is gone. The node can vote for another candidate.
    ///
    /// If the disk fails or stalls, the process ends here, and boots again a tenth of a second later.
    ///
    /// # Panics
    /// Outside of [`Process::boot`](crate::Process::boot).
    #[track_caller]
    pub fn sync_surviving(&mut self) {
        assert!(self.booting, "a process can wait for its disk only at boot");
        self.host.syncs_surviving = true;
    }

    /// Writes bytes to the page cache. They are durable once a later [`sync`](Self::sync) of the file has completed.
    /// Before that, a crash can keep or lose them. [`Process::on_disk`](crate::Process::on_disk) reports only a failed write.
    ///
    /// The run ends at a [limit](not_simulated) if the file would exceed 1 GiB.
    #[track_caller]
    pub fn write(&mut self, file: File, at: u64, bytes: &[u8]) -> Request {
        check_fits(at.saturating_add(bytes.len() as u64));
        let request = self.host.disk.next_request(self.host.incarnation, file);
        let bytes = Bytes::appended(&mut self.effects.bytes, bytes);
        self.effects.list.push(Effect::Write { request, at, bytes });
        request
    }

    /// Sets the length of a file. The change becomes durable like a [`write`](Self::write).
    ///
    /// The run ends at a [limit](not_simulated) if the file would exceed 1 GiB.
    #[track_caller]
    pub fn truncate(&mut self, file: File, len: u64) -> Request {
        check_fits(len);
        let request = self.host.disk.next_request(self.host.incarnation, file);
        self.effects.list.push(Effect::Truncate { request, len });
        request
    }

    /// Makes all earlier writes to the file durable. [`Process::on_disk`](crate::Process::on_disk) receives the result.
    pub fn sync(&mut self, file: File) -> Request {
        let request = self.host.disk.next_request(self.host.incarnation, file);
        self.effects.list.push(Effect::Sync { request });
        request
    }

    /// States a fact once `request` is durable, in a file with a durable name, or at once for `None`. The false report of a lying
    /// disk does not count.
    ///
    /// If the machine crashes first, the fact is stated if this write and all earlier ones survive. So the next boot may find more
    /// data than the facts say, and has to report what it finds.
    ///
    /// If only the process ends, the fact is stated at once, although a crash can still make it false. [`sync_surviving`](Self::sync_surviving)
    /// at the next boot prevents that, and the report of a run with such a crash says so.
    ///
    /// If a failed request lost its bytes, no later fact about the file becomes true in this incarnation, not even
    /// after a new write. The next boot can read the file and learn its content.
    ///
    /// # Panics
    /// If the request belongs to another incarnation.
    #[track_caller]
    pub fn when_durable(&mut self, request: impl Into<Option<Request>>, fact: P::Fact) {
        let Some(request) = request.into() else { return self.fact(fact) };
        self.assert_own(request);
        self.effects.list.push(Effect::WhenDurable { request, fact });
    }

    fn change_names(&mut self, change: NameChange) -> Request {
        let request = self.host.disk.next_request(self.host.incarnation, File(DIRECTORY));
        let edit = self.host.disk.see(&change);
        self.effects.list.push(Effect::Rare(Box::new(Rare::Names { request, change, back: None, edit })));
        request
    }
}

/// Simulated disks are kept in memory, so the size of a file is limited. A real disk would take more, so this is no bug of the process.
fn check_fits(len: u64) {
    if len > 1 << 30 {
        let limit = format!("needs a file of {len} bytes: expected at most 1 GiB");
        not_simulated(&format!("{limit}.\nway out: configure smaller files in this test"), "");
    }
}
