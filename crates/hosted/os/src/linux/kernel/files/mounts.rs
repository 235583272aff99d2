//! The mount points of a container. Its image has their content, and its one disk their changes. So most mounts are only a mark on inodes.
//!
//! A shared one shows a part of its replica instead, which is a tree of its own. A *junction* leads from a name into that tree, and
//! another one from there to each mount within it.

use std::path::Path;

use super::Files;
use super::devices::Tmpfs;
use super::inode::Mounted;
use super::pages::PAGE_LEN;
use crate::disk::{Attributes, FileId, Owner, ROOT};
use crate::linux::kernel::base::Base;
use crate::linux::kernel::credentials::Credentials;
use crate::message::{MountPoint, Output, Runtime};
use crate::shared::{Act, Report};

/// An entry of the mount table.
pub struct Point {
    pub path: String,
    pub is_read_only: bool,
    /// Otherwise it is on the second device.
    pub tmpfs: Option<Tmpfs>,
}

impl Files {
    /// Marks the files that the node knows so far. Each later one inherits the mark of its folder.
    pub fn attach(&mut self, Runtime { mounts: points, working_folder, .. }: &Runtime, base: &mut Base) {
        let mut tops = Vec::new();
        for (number, point @ MountPoint { path, is_read_only, is_tmpfs, size, source }) in (1..=u8::MAX).zip(points) {
            let (is_read_only, is_tmpfs) = (*is_read_only, *is_tmpfs);
            let mount = Mounted { number, is_read_only, is_apart: path != "/", is_tmpfs, volume: None };
            let pages_max = size.map(|size| size.div_ceil(PAGE_LEN));
            let entry =
                Point { path: path.clone(), is_read_only, tmpfs: is_tmpfs.then_some(Tmpfs { number, pages_max }) };
            if let Some(source) = source {
                self.points.push(entry);
                tops.push((point, self.add_replica(source, Mounted { volume: Some(source.volume), ..mount })));
                continue;
            }
            // An earlier boot may have renamed a folder above it.
            let Some(top) = self.find_file(path) else { continue };
            self.points.extend(mount.is_apart.then_some(entry));
            if points.iter().any(|outer| outer.source.is_some() && Path::new(path).starts_with(&outer.path)) {
                tops.push((point, top));
            }
            let mut files = vec![top];
            while let Some(file) = files.pop() {
                let inode = self.inode_mut(file);
                inode.mount = mount;
                files.extend(inode.entries.values());
            }
            if is_tmpfs {
                self.empty_around(top, points, base);
            }
        }
        let history = std::mem::take(&mut self.replicas.history);
        self.follow(&history, base);
        // Otherwise the path of one source could lead through the junction of another.
        let tops = Vec::from_iter(tops.into_iter().map(|(point, top)| match &point.source {
            Some(source) => (point, self.make_path(top, &source.path, Attributes::FOLDER, base)),
            None => (point, Some(top)),
        }));
        for (MountPoint { path, .. }, top) in tops {
            if top.and_then(|top| self.join(path, top, base)).is_none() {
                let report = Report { volume: 0, mount: 0, inode: 0, path: path.clone(), act: Act::CannotMount };
                base.outputs.push(Output::Shared(report.into()));
            }
        }
        if let Some(path) = working_folder {
            // If a file is in the way, the program says so when it starts.
            self.make_path(ROOT, path, Attributes::FOLDER, base);
        }
    }

    /// Puts folders on the second device. They get no mark, because a scenario may rename files across them, or remove them.
    pub fn set_apart(&mut self, paths: &[String]) {
        for path in paths {
            if let Some(folder) = self.find_folder(path).filter(|it| *it != ROOT && !self.is_apart(*it)) {
                self.data_folders.push(folder);
                self.points.push(Point { path: path.clone(), is_read_only: false, tmpfs: None });
            }
        }
    }

    /// Whether a file is on the second device. As on a Docker host, that has all volumes.
    pub(super) fn is_apart(&self, file: FileId) -> bool {
        self.inode(file).mount.is_apart || self.data_folders.iter().any(|folder| self.is_within(file, *folder))
    }

    /// Lets a path lead to a file of another tree.
    fn join(&mut self, path: &str, top: FileId, base: &mut Base) -> Option<()> {
        let (above, name) = path.rsplit_once('/')?;
        let mode = if self.inode(top).is_folder() { Attributes::FOLDER } else { Attributes::REGULAR };
        let folder = self.make_path(ROOT, above, Attributes::FOLDER, base)?;
        if self.make_path(folder, name, mode, base)? != top {
            [folder, top].into_iter().for_each(|file| self.hold(file));
            self.junctions.push(((folder, name.to_owned()), top));
        }
        Some(())
    }

    /// Returns the file at a path. As Docker does, it creates the missing ones for root, the last one with this mode.
    fn make_path(&mut self, from: FileId, path: &str, mode: u32, base: &mut Base) -> Option<FileId> {
        let (mut file, mut names) = (from, path.split('/').filter(|name| !name.is_empty()).peekable());
        while let Some(name) = names.next() {
            let folder = Some(file).filter(|file| self.inode(*file).is_folder())?;
            if let Some(found) = self.lookup((folder, name)).ok()? {
                file = found;
                continue;
            }
            let mode = if names.peek().is_some() { Attributes::FOLDER } else { mode };
            self.store(folder, base).ok()?;
            file = self.add_new(folder, mode, None, &Credentials::of(Owner::default()), base);
            self.give_name((folder, name), file, base);
        }
        Some(file)
    }

    /// Empties a tmpfs, apart from the mounts within it and the folders that lead to them.
    fn empty_around(&mut self, folder: FileId, points: &[MountPoint], base: &mut Base) {
        for (name, file) in self.inode(folder).entries.clone() {
            let path = self.path(file);
            match points.iter().find(|point| Path::new(&point.path).starts_with(&path)) {
                Some(point) if point.path == path => {}
                Some(_) => self.empty_around(file, points, base),
                None if self.inode(file).is_stored => self.discard((folder, &name), base),
                None => {}
            }
        }
    }

    pub(super) fn find_file(&mut self, path: &str) -> Option<FileId> {
        path.split('/')
            .filter(|name| !name.is_empty())
            .try_fold(ROOT, |folder, name| self.lookup((folder, name)).ok()?)
    }
}
