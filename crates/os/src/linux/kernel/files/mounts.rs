//! The mount points of a container. Its image has their content, and its one disk their changes. So a mount is only a mark on inodes.

use super::Files;
use super::inode::Mounted;
use crate::disk::{FileId, ROOT};
use crate::linux::kernel::base::Base;
use crate::message::MountPoint;

impl Files {
    /// Marks the files that the node knows so far. Each later one inherits the mark of its folder.
    pub fn attach(&mut self, points: &[MountPoint], base: &mut Base) {
        for (number, MountPoint { path, is_read_only, is_tmpfs }) in (1..=u8::MAX).zip(points) {
            // An earlier boot may have renamed a folder above it.
            let Some(top) = self.find_file(path) else { continue };
            let mut files = vec![top];
            while let Some(file) = files.pop() {
                let inode = self.inode_mut(file);
                inode.mount = Mounted { number, is_read_only: *is_read_only };
                files.extend(inode.entries.values());
            }
            if *is_tmpfs {
                self.empty_around(top, points, base);
            }
        }
    }

    /// Empties a tmpfs, apart from the mounts within it and the folders that lead to them.
    fn empty_around(&mut self, folder: FileId, points: &[MountPoint], base: &mut Base) {
        for (name, file) in self.inode(folder).entries.clone() {
            let path = self.path(file);
            match points.iter().find(|point| std::path::Path::new(&point.path).starts_with(&path)) {
                Some(point) if point.path == path => {}
                Some(_) => self.empty_around(file, points, base),
                None if self.inode(file).is_stored => self.discard((folder, &name), base),
                None => {}
            }
        }
    }

    fn find_file(&mut self, path: &str) -> Option<FileId> {
        path.split('/')
            .filter(|name| !name.is_empty())
            .try_fold(ROOT, |folder, name| self.lookup((folder, name)).ok()?)
    }
}
