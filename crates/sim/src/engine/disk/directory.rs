//! The file names of a disk: the names seen by the process, and the durable ones.
//!
//! Changes of names are durable once the directory is synced. A crash keeps the first few unsynced changes and loses
//! the rest, because a file system writes them to a journal in order.

use std::collections::{BTreeMap, VecDeque};

use super::inode::{METADATA, SectorFate};
use super::marks::Marks;
use crate::event::NameChange;
use crate::vocabulary::Request;

/// The file number of the directory itself.
pub(crate) const DIRECTORY: u16 = Request::DIRECTORY;

/// The names of one disk.
#[derive(Clone, Default)]
pub(super) struct Directory {
    /// The names seen by the process.
    seen: BTreeMap<String, u16>,
    durable: BTreeMap<String, u16>,
    /// For each file, whether it has a durable name.
    found: Vec<bool>,
    pending: VecDeque<(Request, NameChange)>,
    pub(super) marks: Marks,
}

impl Directory {
    /// The file of a name, as seen by the process.
    pub(super) fn file(&self, name: &str) -> Option<u16> {
        self.seen.get(name).copied()
    }

    /// All names seen by the process, in order.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.seen.keys().map(String::as_str)
    }

    /// The durable names in order, each with its file.
    pub(super) fn durable(&self) -> impl Iterator<Item = (&str, u16)> {
        self.durable.iter().map(|(name, file)| (name.as_str(), *file))
    }

    /// Whether a file has a durable name. Without one, no reader finds it after a crash.
    pub(super) fn finds(&self, file: u16) -> bool {
        self.found.get(usize::from(file)).is_some_and(|is_found| *is_found)
    }

    /// Whether the process sees a file with this number.
    pub(super) fn shows(&self, file: u16) -> bool {
        self.seen.values().any(|seen| *seen == file)
    }

    /// Applies a change to the names seen by the process.
    pub(super) fn see(&mut self, change: &NameChange) {
        apply(&mut self.seen, change);
    }

    /// Adds an unsynced change.
    pub(super) fn change(&mut self, request: Request, change: NameChange) {
        self.pending.push_back((request, change));
    }

    /// Gives a file a durable name. Unsynced changes of this name would undo that later, so they become durable first.
    pub(super) fn install(&mut self, name: &str, file: u16) {
        if let Some((last, _)) = self.pending.iter().rfind(|(_, change)| change.concerns(name)) {
            self.settle(*last);
        }
        let create = NameChange::Create { name: name.to_owned(), file };
        self.see(&create);
        self.make_durable(&create);
    }

    /// Makes all changes up to this request durable.
    pub(super) fn settle(&mut self, sync: Request) {
        while let Some((_, change)) = self.pending.pop_front_if(|(request, _)| *request <= sync) {
            self.make_durable(&change);
        }
        self.marks.settle(sync);
    }

    /// Decides the fate of all unsynced changes, as in a crash: the first few are kept. Returns the first lost change.
    pub(super) fn resolve(&mut self, mut fate: impl FnMut(u64, Request) -> SectorFate) -> Option<Request> {
        let mut first_dropped = None;
        for (request, change) in std::mem::take(&mut self.pending) {
            if first_dropped.is_none() && fate(METADATA, request) == SectorFate::Kept {
                self.make_durable(&change);
            } else {
                first_dropped = first_dropped.or(Some(request));
            }
        }
        first_dropped
    }

    fn make_durable(&mut self, change: &NameChange) {
        if let Some(nameless) = apply(&mut self.durable, change) {
            self.found[usize::from(nameless)] = false;
        }
        if let NameChange::Create { file, .. } = change {
            self.found.resize(self.found.len().max(usize::from(*file) + 1), false);
            self.found[usize::from(*file)] = true;
        }
    }

    /// Whether all names are durable.
    pub(super) fn is_clean(&self) -> bool {
        self.pending.is_empty()
    }

    /// Shows the durable names and the unsynced changes to the next process.
    pub(super) fn forget(&mut self) {
        self.seen.clone_from(&self.durable);
        for (_, change) in &self.pending {
            apply(&mut self.seen, change);
        }
    }
}

/// Applies a change. Returns the file that lost its name, if there is one.
fn apply(names: &mut BTreeMap<String, u16>, change: &NameChange) -> Option<u16> {
    match change {
        NameChange::Create { name, file } => names.insert(name.clone(), *file),
        NameChange::Rename { from, to } => names.remove(from).and_then(|file| names.insert(to.clone(), file)),
        NameChange::Remove { name } => names.remove(name),
    }
}
