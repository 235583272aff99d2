//! The name by which each open file was opened, as `/proc/self/fd` shows it. Linux calls it the dentry.
//!
//! It follows renames. Other names of the same file do not affect it.

use super::{Files, OpenFile};
use crate::disk::{Entry, FileId};
use crate::linux::kernel::base::Base;

/// It holds its folder. An open folder has none, because a folder has only one name.
#[derive(Clone)]
pub struct Opening {
    pub entry: Entry,
    pub is_removed: bool,
}

impl Files {
    pub fn opening(&self, open: &OpenFile) -> Option<&Opening> {
        self.inode(open.id()?).openings.get(&open.number)
    }

    /// The path of an open file of the node.
    pub fn path_of(&self, file: FileId, open: &OpenFile) -> String {
        self.opening(open).map_or_else(|| self.path(file), |opening| self.path_at(&opening.entry, opening.is_removed))
    }

    /// Notes that a name of a file has become another one, or is gone.
    pub(super) fn move_openings(
        &mut self,
        file: FileId,
        from: (FileId, &str),
        to: Option<(FileId, &str)>,
        base: &mut Base,
    ) {
        let mut openings = std::mem::take(&mut self.inode_mut(file).openings);
        for opening in openings.values_mut().filter(|it| !it.is_removed && (it.entry.0, &*it.entry.1) == from) {
            opening.is_removed = to.is_none();
            if let Some((folder, name)) = to {
                opening.entry = (folder, name.to_owned());
                self.hold(folder);
                self.release(from.0, base);
            }
        }
        self.inode_mut(file).openings = openings;
    }
}
