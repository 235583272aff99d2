//! The names in folders. The checks come in the order of `fs/namei.c`.

use std::collections::BTreeSet;

use super::encoding::path_bytes;
use super::inode::Inode;
use super::{Files, Folder, Need, disk};
use crate::disk::{Attributes, DiskOutput, Entry, FileId, ROOT, whiteout};
use crate::inputs::Access;
use crate::linux::kernel::base::Base;
use crate::linux::kernel::base::events::when;
use crate::linux::kernel::credentials::{Credentials, SEARCH, WRITE};
use crate::linux::kernel::error::{
    EBUSY, EEXIST, EINVAL, EISDIR, ENAMETOOLONG, ENOENT, ENOTDIR, ENOTEMPTY, EPERM, EXDEV, Error,
};
use crate::shared::VOLUMES;

const NAME_MAX: usize = 255;

/// A folder, and a name in it other than `.` and `..`.
type At<'a> = (FileId, &'a str);

impl Files {
    pub fn folder_path(&self, folder: &Folder) -> String {
        match folder {
            Folder::Own(folder) => self.path(*folder),
            Folder::Pseudo(path) => path.clone(),
        }
    }

    /// The path on the real machine that would show through at a name.
    pub fn real_path(&self, (folder, name): At<'_>) -> Option<String> {
        self.inode(folder).attributes.real.as_ref().map(|real| format!("{real}/{name}"))
    }

    fn visible_path(&self, at @ (folder, name): At<'_>) -> Option<String> {
        self.real_path(at).filter(|path| path != VOLUMES && !self.inode(folder).entries.contains_key(&whiteout(name)))
    }

    pub fn lookup(&mut self, at: At<'_>) -> Result<Option<FileId>, Error> {
        match self.junctions.iter().find(|((folder, name), _)| (*folder, &**name) == at) {
            Some((_, top)) => Ok(Some(*top)),
            None => self.lookup_covered(at),
        }
    }

    /// The same without junctions, as the other nodes see a shared volume.
    pub(super) fn lookup_covered(&mut self, at @ (folder, name): At<'_>) -> Result<Option<FileId>, Error> {
        match self.inode(folder).entries.get(name).copied() {
            _ if self.inode(folder).links == 0 => Ok(None),
            _ if path_bytes(name).len() > NAME_MAX => Err(ENAMETOOLONG),
            Some(file) => Ok(Some(file).filter(|file| !self.inode(*file).is_whiteout())),
            None => {
                let Some(inode) = self.visible_path(at).and_then(|path| self.real_inode(path)) else {
                    if self.inode(folder).is_stored {
                        self.real.note_miss(|| self.path_at(&(folder, name.into()), false));
                    }
                    return Ok(None);
                };
                let file = self.add(Inode { mount: self.inode(folder).mount, ..inode });
                self.enter(at, file);
                Ok(Some(file))
            }
        }
    }

    /// Returns the folder at an absolute path without links and dots.
    pub fn find_folder(&mut self, path: &str) -> Option<FileId> {
        path.split('/').filter(|name| !name.is_empty()).try_fold(ROOT, |folder, name| {
            self.lookup((folder, name)).ok()?.filter(|file| self.inode(*file).is_folder())
        })
    }

    /// The names in a folder, in order.
    pub fn list(&mut self, folder: FileId) -> Vec<String> {
        let inode = self.inode(folder);
        let real = inode.attributes.real.iter().flat_map(|real| self.real.list(&format!("{real}/")));
        let names: BTreeSet<String> = real.chain(inode.entries.keys().cloned()).collect();
        names.into_iter().filter(|name| matches!(self.lookup((folder, name)), Ok(Some(_)))).collect()
    }

    /// The folder to which `..` leads.
    pub fn above(&self, folder: FileId) -> FileId {
        self.name_of(folder).map_or(ROOT, |(above, _)| *above)
    }

    /// The last name of a file as a process sees it, unless the file is gone.
    fn name_of(&self, file: FileId) -> Option<&Entry> {
        let junction = self.junctions.iter().find(|(_, top)| *top == file).map(|(entry, _)| entry);
        junction.or_else(|| Some(&self.inodes.get(&file)?.name))
    }

    /// The folder that holds a folder.
    fn parent(&self, folder: FileId) -> FileId {
        self.inode(folder).name.0
    }

    /// A folder and those above it, without the root.
    fn ancestry(&self, folder: FileId) -> impl Iterator<Item = FileId> {
        std::iter::successors(Some(folder), |folder| Some(self.parent(*folder))).take_while(|folder| *folder != ROOT)
    }

    /// The path of the last name of a file, as `/proc` shows it.
    pub fn path(&self, file: FileId) -> String {
        self.path_at(self.name_of(file).expect("the caller holds the file"), self.inode(file).links == 0)
    }

    pub fn has_no_other_name(&self, file: FileId) -> bool {
        let Inode { name: (folder, name), links, .. } = self.inode(file);
        *links == u32::from(self.inodes.get(folder).and_then(|folder| folder.entries.get(name)) == Some(&file))
    }

    pub(super) fn path_at(&self, entry: &Entry, is_removed: bool) -> String {
        // The last name of a file can be in a folder that is gone.
        let above = |(folder, _): &&Entry| self.name_of(*folder).filter(|_| *folder != ROOT);
        let mut names: Vec<&str> = std::iter::successors(Some(entry), above).map(|it| &*it.1).collect();
        names.reverse();
        format!("/{}{}", names.join("/"), if is_removed { " (deleted)" } else { "" })
    }

    /// The number of names of a file. Those of a folder include `.`, and `..` in each of its own folders.
    pub fn links(&self, file: FileId) -> u32 {
        let inode = self.inode(file);
        match inode.links {
            // Like btrfs, a real folder does not count: other processes change it.
            1 if inode.is_folder() && inode.attributes.real.is_none() => 2 + inode.folders,
            links => links,
        }
    }

    /// Points a name to a file. Returns the file that had the name.
    fn enter(&mut self, (folder, name): At<'_>, file: FileId) -> Option<FileId> {
        if self.inode(file).is_folder() {
            self.inode_mut(folder).folders += 1;
            if self.inode(file).links > 0 {
                self.inode_mut(self.parent(file)).folders -= 1;
            }
        }
        let inode = self.inode_mut(file);
        (inode.name, inode.links, inode.is_linkable) = ((folder, name.to_owned()), inode.links + 1, false);
        self.inode_mut(folder).entries.insert(name.to_owned(), file)
    }

    /// Notes that a file has lost a name for good.
    fn unname(&mut self, file: FileId, base: &mut Base) {
        self.inode_mut(file).links -= 1;
        self.note_change(file, base);
        if self.inode(file).is_folder() {
            self.inode_mut(self.parent(file)).folders -= 1;
            self.hold(self.parent(file));
        }
        self.evict(file, base);
    }

    /// Fails unless the names in a folder may change.
    fn may_change(&self, folder: FileId, who: &Credentials) -> Result<(), Error> {
        let inode = self.inode(folder);
        if inode.links == 0 { Err(ENOENT) } else { inode.permit(who, WRITE | SEARCH) }
    }

    /// Fails unless a file may lose its name to the removal of a folder, or to that of another file.
    fn may_remove(&self, folder: FileId, file: FileId, as_folder: bool, who: &Credentials) -> Result<(), Error> {
        self.may_change(folder, who)?;
        let is_guarded = self.inode(folder).attributes.mode & libc::S_ISVTX != 0;
        match (as_folder, self.inode(file).is_folder()) {
            _ if is_guarded && ![folder, file].iter().any(|it| who.owns(self.inode(*it).owner())) => Err(EPERM),
            (true, false) => Err(ENOTDIR),
            (false, true) => Err(EISDIR),
            _ if self.inode(file).mount != self.inode(folder).mount => Err(EBUSY),
            _ => Ok(()),
        }
    }

    fn check_empty(&mut self, file: FileId) -> Result<(), Error> {
        if self.inode(file).is_folder() && !self.list(file).is_empty() { Err(ENOTEMPTY) } else { Ok(()) }
    }

    /// Prepares for a change of a folder. This is the last step that can fail.
    fn begin_change(&mut self, folder: FileId, need: Need, base: &mut Base) -> Result<(), Error> {
        self.store(folder, base)?;
        self.attempt(folder, need, base)?;
        self.note_modification(folder, base);
        Ok(())
    }

    pub(super) fn give_name(&mut self, at @ (folder, name): At<'_>, file: FileId, base: &mut Base) {
        self.tell(file, DiskOutput::Link(file, (folder, name.to_owned())), base);
        self.enter(at, file);
        self.notify_inode(at, libc::IN_CREATE | self.flag_of(file), base);
    }

    /// Hides the real file of a name that `file` is about to leave. If that is a copy, the disk has it, and the real one is hidden for good.
    fn hide(&mut self, at @ (folder, name): At<'_>, file: FileId, base: &mut Base) {
        if let Some(path) = self.visible_path(at).filter(|path| self.real.status(path).is_some()) {
            if !self.inode(file).is_stored {
                self.real.note_write(Access::Changed, &path);
            }
            let (attributes, entry) = (Attributes::new(0, 0, 0), (folder, whiteout(name)));
            let mark = self.add(Inode::new(attributes.clone(), true));
            self.enter((folder, &entry.1), mark);
            if self.is_shared(folder) {
                // Each replica gets here by itself.
            } else if self.inode(file).is_stored {
                disk(base, DiskOutput::Install(mark, attributes.into(), entry, Vec::new().into()));
            } else {
                disk(base, DiskOutput::Create(mark, attributes.into()));
                disk(base, DiskOutput::Link(mark, entry));
            }
        }
    }

    /// Creates a file of any kind at a free name. `target` is that of a symbolic link.
    pub fn create(
        &mut self,
        at: At<'_>,
        mode: u32,
        target: Option<String>,
        who: &Credentials,
        base: &mut Base,
    ) -> Result<FileId, Error> {
        self.may_change(at.0, who)?;
        self.store(at.0, base)?;
        self.take_inode(at.0, at.1, base)?;
        self.begin_change(at.0, Need::Room, base)?;
        if let Some(path) = self.real_path(at).filter(|_| mode & libc::S_IFMT == libc::S_IFREG) {
            self.real.note_write(Access::Created, &path);
        }
        let file = self.add_new(at.0, mode, target, who, base);
        self.give_name(at, file, base);
        Ok(file)
    }

    /// Creates a file without a name, for `O_TMPFILE`. The caller must open it.
    pub fn create_unnamed(
        &mut self,
        folder: FileId,
        mode: u32,
        is_linkable: bool,
        who: &Credentials,
        base: &mut Base,
    ) -> Result<FileId, Error> {
        self.inode(folder).permit(who, WRITE | SEARCH)?;
        if self.inode(folder).links == 0 {
            return Err(EPERM);
        }
        self.store(folder, base)?;
        self.take_inode(folder, "", base)?;
        self.attempt(folder, Need::Room, base)?;
        let file = self.add_new(folder, mode, None, who, base);
        let inode = self.inode_mut(file);
        (inode.name, inode.is_linkable) = ((folder, format!("#{}", inode.attributes.inode)), is_linkable);
        Ok(file)
    }

    /// Gives a file one more name, which must be free.
    pub fn link(&mut self, at: At<'_>, file: FileId, who: &Credentials, base: &mut Base) -> Result<(), Error> {
        self.may_change(at.0, who)?;
        match self.inode(file) {
            inode if inode.is_folder() => return Err(EPERM),
            inode if inode.seals.is_some() || inode.mount != self.inode(at.0).mount => return Err(EXDEV),
            inode if inode.links == 0 && !inode.is_linkable => return Err(ENOENT),
            _ => self.store(file, base)?,
        }
        self.begin_change(at.0, Need::Room, base)?;
        self.notify_inode((file, ""), libc::IN_ATTRIB, base);
        self.give_name(at, file, base);
        self.note_change(file, base);
        Ok(())
    }

    /// Removes the name of a file, or that of an empty folder.
    pub fn remove(&mut self, at: At<'_>, as_folder: bool, who: &Credentials, base: &mut Base) -> Result<(), Error> {
        let file = self.lookup(at)?.ok_or(ENOENT)?;
        self.may_remove(at.0, file, as_folder, who)?;
        self.check_empty(file)?;
        self.begin_change(at.0, Need::Device, base)?;
        self.take_name(at, file, base);
        Ok(())
    }

    /// Carries out a removal that has passed its checks.
    pub(super) fn take_name(&mut self, at @ (folder, name): At<'_>, file: FileId, base: &mut Base) {
        let is_folder = self.inode(file).is_folder();
        self.inode_mut(file).is_emptied = is_folder;
        self.move_openings(file, at, None, base);
        self.hide(at, file, base);
        self.inode_mut(folder).entries.remove(name);
        // In another replica, the removal ends the watches of the file.
        self.notify_inode((file, ""), when(!is_folder, libc::IN_ATTRIB), base);
        if self.inode(file).is_stored || self.is_shared(file) {
            self.tell(file, DiskOutput::Remove((folder, name.to_owned())), base);
        }
        self.unname(file, base);
        self.notify_inode(at, libc::IN_DELETE | when(is_folder, libc::IN_ISDIR), base);
    }

    /// Whether a file is `/dev/shm`, or has had its last name below it.
    pub fn is_shared_memory(&self, file: FileId) -> bool {
        self.shared_memory().is_some_and(|top| self.is_within(file, top))
    }

    pub(super) fn is_within(&self, file: FileId, top: FileId) -> bool {
        let above = |file: &FileId| self.inodes.get(file).map(|inode| inode.name.0).filter(|_| *file != ROOT);
        std::iter::successors(Some(file), above).any(|file| file == top)
    }

    fn shared_memory(&self) -> Option<FileId> {
        ["dev", "shm"].into_iter().try_fold(ROOT, |folder, name| self.inode(folder).entries.get(name).copied())
    }

    /// Empties `/dev/shm`, as a boot of the machine does.
    pub fn forget_shared_memory(&mut self, base: &mut Base) {
        let Some(top) = self.shared_memory() else { return };
        // No real file lies below it, so it needs no whiteout, and a disk in trouble cannot keep it.
        let names: Vec<String> = self.inode(top).entries.keys().cloned().collect();
        names.iter().for_each(|name| self.discard((top, name), base));
    }

    pub(super) fn discard(&mut self, (folder, name): At<'_>, base: &mut Base) {
        let file = self.inode_mut(folder).entries.remove(name).expect("the folder has listed it");
        let names: Vec<String> = self.inode(file).entries.keys().cloned().collect();
        names.iter().for_each(|name| self.discard((file, name), base));
        disk(base, DiskOutput::Remove((folder, name.to_owned())));
        self.unname(file, base);
    }

    /// Fails for a rename of which one side lies within the other.
    pub fn check_nesting(&mut self, from: At<'_>, to: At<'_>, flags: u32) -> Result<(), Error> {
        let (file, other) = (self.lookup(from)?, self.lookup(to)?);
        let holds = |file: Option<FileId>, folder: FileId| self.ancestry(folder).any(|above| Some(above) == file);
        match holds(other, from.0) {
            _ if self.inode(to.0).links == 0 => Err(ENOENT),
            _ if holds(file, to.0) => Err(EINVAL),
            true => Err(if flags & libc::RENAME_EXCHANGE != 0 { EINVAL } else { ENOTEMPTY }),
            false => Ok(()),
        }
    }

    /// Moves a file to another name, or swaps two files. `flags` are those of `renameat2`.
    pub fn rename(
        &mut self,
        from: At<'_>,
        to: At<'_>,
        flags: u32,
        who: &Credentials,
        base: &mut Base,
    ) -> Result<(), Error> {
        if self.inode(from.0).mount != self.inode(to.0).mount {
            return Err(EXDEV);
        }
        let (file, other) = (self.lookup(from)?.ok_or(ENOENT)?, self.lookup(to)?);
        let swaps = flags & libc::RENAME_EXCHANGE != 0;
        match other {
            Some(_) if flags & libc::RENAME_NOREPLACE != 0 => return Err(EEXIST),
            None if swaps => return Err(ENOENT),
            Some(other) if other == file => return Ok(()),
            _ => self.check_nesting(from, to, flags)?,
        }
        self.may_remove(from.0, file, self.inode(file).is_folder(), who).and(self.may_change(to.0, who))?;
        let (swapped, replaced) = (other.filter(|_| swaps), other.filter(|_| !swaps));
        other.map_or(Ok(()), |other| {
            self.may_remove(to.0, other, self.inode(swapped.unwrap_or(file)).is_folder(), who)
        })?;
        let moved = || [file].into_iter().chain(swapped);
        // The entry `..` of a folder changes.
        moved()
            .map(|it| self.inode(it))
            .filter(|it| it.is_folder() && from.0 != to.0)
            .try_for_each(|it| it.permit(who, WRITE))?;
        replaced.map_or(Ok(()), |replaced| self.check_empty(replaced))?;
        [file].into_iter().chain(other).try_for_each(|file| self.store(file, base))?;
        self.begin_change(to.0, if other.is_some() { Need::Device } else { Need::Room }, base)?;
        self.note_modification(from.0, base);
        self.move_name((from, file), (to, other), swaps, base);
        Ok(())
    }

    /// Carries out a rename that has passed its checks. Each name comes with its file.
    pub(super) fn move_name(
        &mut self,
        (from, file): (At<'_>, FileId),
        (to, other): (At<'_>, Option<FileId>),
        swaps: bool,
        base: &mut Base,
    ) {
        let (swapped, replaced) = (other.filter(|_| swaps), other.filter(|_| !swaps));
        let moved = || [file].into_iter().chain(swapped);
        self.hide(from, file, base);
        self.move_openings(file, from, Some(to), base);
        other.into_iter().for_each(|other| self.move_openings(other, to, swapped.and(Some(from)), base));
        self.inode_mut(from.0).entries.remove(from.1);
        for (moved, [from, to]) in moved().zip([[from, to], [to, from]]) {
            self.notify_inode(from, libc::IN_MOVED_FROM | self.flag_of(moved), base);
            self.notify_inode(to, libc::IN_MOVED_TO | self.flag_of(moved), base);
            replaced.into_iter().for_each(|it| self.notify_inode((it, ""), libc::IN_ATTRIB | self.flag_of(it), base));
            self.notify_inode((moved, ""), libc::IN_MOVE_SELF, base);
        }
        // In another replica, the rename ends the watches of a replaced file.
        let [old, new] = [from, to].map(|(folder, name)| (folder, name.to_owned()));
        self.tell(file, if swaps { DiskOutput::Exchange(old, new) } else { DiskOutput::Rename(old, new) }, base);
        let before = self.enter(to, file);
        match swapped {
            Some(swapped) => _ = self.enter(from, swapped),
            None => before.into_iter().for_each(|before| self.unname(before, base)),
        }
        for moved in moved() {
            self.inode_mut(moved).links -= 1;
            self.note_change(moved, base);
        }
    }
}
