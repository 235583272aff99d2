//! The replicas of [shared volumes](crate::shared): what they report, and how they follow the others.
//!
//! Each mount has a replica of its whole volume, even if it shows only a part: another service can rename a file into that part.

use std::collections::BTreeMap;

use super::inode::{Inode, Mounted};
use super::{Files, disk};
use crate::disk::{DiskOutput, Entry, FileId, ROOT};
use crate::linux::kernel::base::Base;
use crate::message::Output;
use crate::shared::{Act, Report, Source, Use, VolumeId};

/// The new files of each volume get their numbers from a range of this width, between those of the disk and those of real files.
const INODE_BITS: u32 = 24;

#[derive(Default)]
pub struct Replicas {
    mounts: Vec<Mounted>,
    /// The files that the node knows, by their mount and their number.
    known: BTreeMap<(u8, u64), FileId>,
    last_inodes: BTreeMap<VolumeId, u64>,
    /// The uses that the engine knows, each with the report of its end.
    uses: BTreeMap<(FileId, Use), Report>,
    /// The changes before this boot, until the replicas exist.
    pub history: Vec<Report>,
    /// Whether the present change is that of another replica. That one has reported it, with its times and its events.
    pub(super) is_following: bool,
    /// Whether a volume has changed since the last pause.
    pub has_changed: bool,
}

impl Replicas {
    pub(super) fn add(&mut self, file: FileId, inode: &Inode) {
        if inode.mount.volume.is_some() {
            self.known.insert((inode.mount.number, inode.attributes.inode), file);
        }
    }

    pub(super) fn remove(&mut self, inode: &Inode) {
        self.known.remove(&(inode.mount.number, inode.attributes.inode));
    }

    pub(super) fn new_inode(&mut self, volume: VolumeId) -> u64 {
        let last = self.last_inodes.entry(volume).or_insert((u64::from(volume) + 1) << INODE_BITS);
        *last += 1;
        *last
    }

    /// Each use, with its file and the inode number of that file.
    pub fn uses(&self) -> impl Iterator<Item = (FileId, Use, u64)> {
        self.uses.iter().map(|((file, used), end)| (*file, *used, end.inode))
    }
}

impl Files {
    /// Adds a replica with the initial content of a volume. Returns its root.
    pub(super) fn add_replica(&mut self, source: &Source, mount: Mounted) -> FileId {
        let root = self.real_inode(source.root()).expect("the image has each volume of its mounts");
        self.replicas.mounts.push(mount);
        self.add(Inode { mount, is_stored: true, links: 1, name: (ROOT, String::new()), ..root })
    }

    #[inline]
    pub(super) fn is_shared(&self, file: FileId) -> bool {
        !self.replicas.mounts.is_empty() && self.inode(file).mount.volume.is_some()
    }

    /// Whether the faults of the node's disk can strike a file.
    pub(super) fn is_on_disk(&self, file: FileId) -> bool {
        self.inode(file).is_stored && !self.inode(file).mount.is_tmpfs && !self.is_shared(file)
    }

    /// Passes a change of a file on: to the disk, or to the other replicas.
    pub(super) fn tell(&mut self, file: FileId, output: DiskOutput, base: &mut Base) {
        if !self.is_shared(file) {
            return disk(base, output);
        }
        if self.replicas.is_following {
            return;
        }
        let path = match &output {
            DiskOutput::Link(_, to) | DiskOutput::Rename(_, to) | DiskOutput::Exchange(_, to) => {
                self.path_at(to, false)
            }
            DiskOutput::Remove(entry) => self.path_at(entry, false),
            _ => self.path(file),
        };
        let Some(change) = self.by_numbers(output) else { return };
        let report = self.report(file, path, Act::Change(change));
        self.follow_except(&report, Some(report.mount), base);
        self.replicas.has_changed = true;
        base.outputs.push(Output::Shared(report.into()));
    }

    /// Reports an action that changes no file, if the file is shared.
    pub(super) fn announce(&self, file: FileId, act: impl FnOnce() -> Act, base: &mut Base) {
        if self.is_shared(file) {
            base.outputs.push(Output::Shared(self.report(file, self.path(file), act()).into()));
        }
    }

    /// Asks for these events of the other nodes, if a file is shared.
    pub fn subscribe(&self, file: FileId, events: u32, base: &mut Base) {
        self.announce(file, || Act::Watch(events), base);
    }

    /// Tells the engine of a use that no other node can take part in, if a file is shared.
    pub fn begin_use(&mut self, file: FileId, used: Use, base: &mut Base) {
        if self.is_shared(file) && !self.replicas.uses.contains_key(&(file, used)) {
            self.announce(file, || Act::Begin(used), base);
            self.replicas.uses.insert((file, used), self.report(file, String::new(), Act::End(used)));
        }
    }

    pub fn end_use(&mut self, file: FileId, used: Use, base: &mut Base) {
        base.outputs.extend(self.replicas.uses.remove(&(file, used)).map(|end| Output::Shared(end.into())));
    }

    /// Takes what other nodes have done.
    pub fn follow(&mut self, reports: &[Report], base: &mut Base) {
        for report in reports {
            match &report.act {
                Act::Event(events, name) => self.watches.send(report.inode, *events, name, base),
                _ => self.follow_except(report, None, base),
            }
        }
    }

    fn report(&self, file: FileId, path: String, act: Act) -> Report {
        let Inode { mount, attributes, .. } = self.inode(file);
        let volume = mount.volume.expect("the caller has looked");
        Report { volume, mount: mount.number, inode: attributes.inode, path, act }
    }

    /// Returns none for an action that only concerns durability.
    fn by_numbers(&self, output: DiskOutput) -> Option<DiskOutput> {
        use DiskOutput::*;
        let number = |file| self.inode(file).attributes.inode;
        let entry = |(folder, name): Entry| (number(folder), name);
        Some(match output {
            Install(file, attributes, at, bytes) => Install(number(file), attributes, entry(at), bytes),
            Create(file, attributes) => Create(number(file), attributes),
            Link(file, at) => Link(number(file), entry(at)),
            Rename(from, to) => Rename(entry(from), entry(to)),
            Exchange(one, other) => Exchange(entry(one), entry(other)),
            Remove(at) => Remove(entry(at)),
            Write(file, at, bytes) => Write(number(file), at, bytes),
            Resize(file, len) => Resize(number(file), len),
            Punch(file, bytes) => Punch(number(file), bytes),
            Describe(file, attributes) => Describe(number(file), attributes),
            Release(file) => Release(number(file)),
            WriteBack(_) | Close(_) | Sync { .. } | Failed(..) | Recovered => return None,
        })
    }

    fn follow_except(&mut self, report: &Report, origin: Option<u8>, base: &mut Base) {
        let Act::Change(change) = &report.act else { return };
        self.replicas.is_following = true;
        for mount in self.replicas.mounts.clone() {
            if mount.volume == Some(report.volume) && Some(mount.number) != origin {
                self.apply(change, mount, base);
            }
        }
        self.replicas.is_following = false;
    }

    /// Returns none if the replica has forgotten the file: it has no name, and only other nodes have it open.
    fn apply(&mut self, change: &DiskOutput, mount: Mounted, base: &mut Base) -> Option<()> {
        let known = |files: &Files, number: &u64| files.replicas.known.get(&(mount.number, *number)).copied();
        match change {
            DiskOutput::Install(_, _, (folder, name), bytes) => {
                let file = self.lookup_covered((known(self, folder)?, name)).ok()??;
                self.inode_mut(file).take_over(bytes);
            }
            DiskOutput::Create(number, _) if let Some(file) = known(self, number) => {
                self.inode_mut(file).take_over(&[])
            }
            DiskOutput::Create(number, attributes) => {
                // Any other number is that of a removed file of the image.
                let volume = mount.volume.filter(|volume| number >> INODE_BITS == u64::from(*volume) + 1)?;
                self.replicas.last_inodes.insert(volume, *number);
                self.add(Inode { mount, ..Inode::new((**attributes).clone(), true) });
            }
            DiskOutput::Link(file, (folder, name)) => {
                self.give_name((known(self, folder)?, name), known(self, file)?, base);
            }
            DiskOutput::Rename(from, to) | DiskOutput::Exchange(from, to) => {
                let (from, to) = ((known(self, &from.0)?, &*from.1), (known(self, &to.0)?, &*to.1));
                let (file, other) = (self.lookup_covered(from).ok()??, self.lookup_covered(to).ok()?);
                self.move_name((from, file), (to, other), matches!(change, DiskOutput::Exchange(..)), base);
            }
            DiskOutput::Remove((folder, name)) => {
                let at = (known(self, folder)?, &**name);
                let file = self.lookup_covered(at).ok()??;
                self.take_name(at, file, base);
            }
            DiskOutput::Write(file, at, bytes) => {
                let inode = self.inode_mut(known(self, file)?);
                inode.mirror.iter().for_each(|mirror| mirror.write_at(*at, bytes));
                inode.pages.write(*at, bytes);
            }
            DiskOutput::Resize(file, len) => self.resize(known(self, file)?, *len, base),
            DiskOutput::Punch(file, bytes) => self.punch(known(self, file)?, bytes.clone(), base),
            DiskOutput::Describe(file, attributes) => {
                self.inode_mut(known(self, file)?).attributes = (**attributes).clone();
            }
            // A file of `O_TMPFILE` has never had a name that it could lose.
            DiskOutput::Release(file) => self.evict(known(self, file)?, base),
            _ => unreachable!("no node reports {change:?}"),
        }
        Some(())
    }
}
