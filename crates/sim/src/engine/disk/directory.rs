//! The names of a disk: those seen by the process, the durable ones, and the changes in between.

use std::collections::{BTreeSet, VecDeque};

use super::marks::Marks;
use super::stamp::Stamp;
use super::tree::{Action, DIRECTORY, Edit, Entry, Tree};
use crate::vocabulary::{Request, set_of};

/// The names of one disk.
#[derive(Clone, Default)]
pub(super) struct Directory {
    /// The names seen by the process.
    pub(super) seen: Tree,
    pub(super) durable: Tree,
    pending: VecDeque<(Request, Edit)>,
    /// For each file, what can bring it back in a crash.
    holds: Vec<Holds>,
    /// The released files that no crash can bring back any more.
    orphans: Vec<u16>,
    pub(super) marks: Marks,
}

#[derive(Clone, Copy, Default)]
struct Holds {
    /// Its durable names.
    links: u32,
    /// The unsynced changes that give it a name, or that change an entry in it.
    edits: u32,
    is_released: bool,
}

/// A set of changes. POSIX keeps the order between them and another change only if both meet here.
#[derive(Default)]
struct Footprint<'a> {
    entries: BTreeSet<&'a Entry>,
    /// The folders of these entries.
    changed: BTreeSet<u16>,
    /// The folders that were removed or replaced. They were empty by then.
    removed: BTreeSet<u16>,
    /// Whether one of them moves a folder. Two such changes out of order could form a cycle.
    moves_folder: bool,
}

impl<'a> Footprint<'a> {
    fn add(&mut self, edit: &'a Edit, tree: &Tree) {
        self.entries.extend(edit.entries());
        self.changed.extend(edit.entries().map(|entry| entry.folder));
        self.removed.extend(removed(edit));
        self.moves_folder |= moves_folder(edit, tree);
    }

    fn meets(&self, edit: &Edit, tree: &Tree) -> bool {
        edit.entries().any(|entry| self.entries.contains(entry) || self.removed.contains(&entry.folder))
            || removed(edit).is_some_and(|file| self.changed.contains(&file))
            || self.moves_folder && moves_folder(edit, tree)
    }
}

fn removed(edit: &Edit) -> Option<u16> {
    edit.leaves.filter(|_| !matches!(edit.action, Action::Exchange(_)))
}

fn moves_folder(edit: &Edit, tree: &Tree) -> bool {
    let is_folder = |file: Option<u16>| file.is_some_and(|file| tree.is_folder(file));
    match edit.action {
        Action::RenameFrom(_) => is_folder(edit.arrives),
        Action::Exchange(_) => is_folder(edit.arrives) || is_folder(edit.leaves),
        Action::Link(_) | Action::Remove => false,
    }
}

/// The files that an unsynced change [holds](Holds::edits).
fn held(edit: &Edit) -> impl Iterator<Item = usize> {
    let linked = if let Action::Link(file) = edit.action { Some(file) } else { None };
    edit.entries().map(|entry| entry.folder).filter(|folder| *folder != DIRECTORY).chain(linked).map(usize::from)
}

impl Directory {
    /// Learns of a new file without a name.
    pub(super) fn add(&mut self, file: u16, is_folder: bool) {
        self.holds.resize(self.holds.len().max(usize::from(file) + 1), Holds::default());
        self.holds[usize::from(file)] = Holds::default();
        if is_folder {
            self.seen.add_folder(file);
            self.durable.add_folder(file);
        }
    }

    /// Whether a file has a durable name. Without one, no reader finds it after a crash.
    pub(super) fn finds(&self, file: u16) -> bool {
        self.holds.get(usize::from(file)).is_some_and(|holds| holds.links > 0)
    }

    /// Whether the process sees a file with this number in the root.
    pub(super) fn shows(&self, file: u16) -> bool {
        self.seen.entries(DIRECTORY).any(|(_, seen)| seen == file)
    }

    /// Applies a change to the names seen by the process.
    pub(super) fn see(&mut self, entry: Entry, action: Action) -> Edit {
        let find = |entry: &Entry| self.seen.find(entry.folder, &entry.name);
        let arrives = match &action {
            Action::Link(file) => Some(*file),
            Action::RenameFrom(other) | Action::Exchange(other) => find(other),
            Action::Remove => None,
        };
        let edit = Edit { leaves: find(&entry).filter(|file| Some(*file) != arrives), entry, action, arrives };
        self.seen.apply(&edit);
        edit
    }

    /// Adds an unsynced change.
    pub(super) fn change(&mut self, request: Request, edit: Edit) {
        held(&edit).for_each(|file| self.holds[file].edits += 1);
        self.pending.push_back((request, edit));
    }

    /// The requests of the unsynced changes, in order.
    pub(super) fn requests(&self) -> impl ExactSizeIterator<Item = Request> {
        self.pending.iter().map(|(request, _)| *request)
    }

    /// The last unsynced change of an entry.
    pub(super) fn last_change(&self, entry: &Entry) -> Option<Request> {
        self.pending.iter().rfind(|(_, edit)| edit.entries().any(|own| own == entry)).map(|(request, _)| *request)
    }

    /// Gives a file a durable name. The entry has no unsynced change.
    pub(super) fn install(&mut self, entry: Entry, file: u16) {
        let edit = self.see(entry, Action::Link(file));
        self.make_durable(&edit);
    }

    /// Makes all changes up to this stamp durable.
    pub(super) fn settle(&mut self, through: Stamp) {
        while let Some((request, edit)) = self.pending.pop_front_if(|(request, _)| Stamp::of(*request) <= through) {
            self.conclude(&edit, true);
            self.marks.settle(request);
        }
    }

    /// Makes the changes of one folder durable up to its sync, and the earlier ones that they depend on.
    pub(super) fn settle_folder(&mut self, sync: Request) {
        let (mut needed, mut chosen) = (Footprint::default(), vec![false; self.pending.len()]);
        for (index, (request, edit)) in self.pending.iter().enumerate().rev() {
            let is_own = *request <= sync && edit.entries().any(|entry| entry.folder == sync.file);
            if is_own || needed.meets(edit, &self.durable) {
                needed.add(edit, &self.durable);
                chosen[index] = true;
            }
        }
        for (change, is_chosen) in std::mem::take(&mut self.pending).into_iter().zip(chosen) {
            if is_chosen { self.conclude(&change.1, true) } else { self.pending.push_back(change) }
        }
    }

    /// Decides the fate of all unsynced changes: the first few are kept. Returns the first lost change.
    pub(super) fn keep_prefix(&mut self, mut keeps: impl FnMut(Request) -> bool) -> Option<Request> {
        let mut first_lost = None;
        for (request, edit) in std::mem::take(&mut self.pending) {
            first_lost = first_lost.or_else(|| (!keeps(request)).then_some(request));
            self.conclude(&edit, first_lost.is_none());
        }
        first_lost
    }

    /// Decides the fate of all unsynced changes: any of them is kept, unless it depends on a lost one. Returns the first lost change.
    pub(super) fn keep_any(&mut self, mut keeps: impl FnMut(Request) -> bool) -> Option<Request> {
        let pending = std::mem::take(&mut self.pending);
        let (mut lost, mut first_lost) = (Footprint::default(), None);
        for (request, edit) in &pending {
            let is_kept = !lost.meets(edit, &self.durable) && keeps(*request);
            if !is_kept {
                lost.add(edit, &self.durable);
                first_lost = first_lost.or(Some(*request));
            }
            self.conclude(edit, is_kept);
        }
        first_lost
    }

    /// Ends an unsynced change.
    fn conclude(&mut self, edit: &Edit, is_kept: bool) {
        if is_kept {
            self.make_durable(edit);
        }
        held(edit).for_each(|file| self.let_go(file as u16, |holds| holds.edits -= 1));
    }

    fn make_durable(&mut self, edit: &Edit) {
        if let Action::Link(file) = edit.action {
            self.holds[usize::from(file)].links += 1;
        }
        if let Some(nameless) = self.durable.apply(edit) {
            self.let_go(nameless, |holds| holds.links -= 1);
        }
    }

    /// Learns that no process can reach a file any more.
    pub(super) fn release(&mut self, file: u16) {
        if !self.holds[usize::from(file)].is_released {
            self.let_go(file, |holds| holds.is_released = true);
        }
    }

    /// Releases the files without a path, because a new process has no descriptors. A crash may have brought others back.
    pub(super) fn release_unreachable(&mut self) {
        let reachable = set_of(self.seen.reachable());
        for file in 0..self.holds.len() as u16 {
            if reachable.contains(&file) {
                self.holds[usize::from(file)].is_released = false;
            } else {
                self.release(file);
            }
        }
    }

    fn let_go(&mut self, file: u16, change: impl FnOnce(&mut Holds)) {
        let holds = &mut self.holds[usize::from(file)];
        change(holds);
        if let Holds { links: 0, edits: 0, is_released: true } = holds {
            self.orphans.push(file);
        }
    }

    /// Forgets one of the released files that no crash can bring back, and returns it.
    pub(super) fn take_orphan(&mut self) -> Option<u16> {
        let orphan = self.orphans.pop()?;
        self.seen.remove_folder(orphan).for_each(drop);
        self.durable.remove_folder(orphan).for_each(|file| self.let_go(file, |holds| holds.links -= 1));
        Some(orphan)
    }

    /// Whether all names are durable.
    pub(super) fn is_clean(&self) -> bool {
        self.pending.is_empty()
    }

    /// Returns the names after the changes that were carried out. The process may see further ones.
    pub(super) fn carried_out(&self) -> Tree {
        let mut tree = self.durable.clone();
        self.pending.iter().for_each(|(_, edit)| _ = tree.apply(edit));
        tree
    }

    /// Shows the durable names and the unsynced changes to the next process.
    pub(super) fn forget(&mut self) {
        self.seen = self.carried_out();
    }
}
