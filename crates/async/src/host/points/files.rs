//! The keys of operations on files.
//!
//! The file alone says too little: the same sync of a log ends a commit, and follows a received snapshot. So the key of a sync also has
//! the last two other operations of its node.

use std::collections::BTreeMap;
use std::fmt::Write;

use os::disk::{DiskOutput, Entry, FileId};
use sim::Io;
use sim::internal::sweep::{Passage, PointKind, pass_point};

use super::words::file_template;
use crate::vocabulary::Vocabulary;

/// The earlier operations in a key.
const CONTEXT: usize = 2;

pub(crate) struct Files {
    entries: BTreeMap<Entry, FileId>,
    /// The last name that each file has got.
    names: BTreeMap<FileId, String>,
    /// The last different syncs, renames and removals, the latest last.
    recent: Vec<String>,
    /// What has emptied each file since its last write.
    emptied: BTreeMap<FileId, &'static str>,
}

impl Default for Files {
    fn default() -> Files {
        let recent = vec!["its boot".to_owned()];
        Files { entries: BTreeMap::new(), names: BTreeMap::new(), recent, emptied: BTreeMap::new() }
    }
}

impl Files {
    pub(crate) fn name(&mut self, entry: &Entry, file: FileId) {
        self.names.insert(file, entry.1.clone());
        self.entries.insert(entry.clone(), file);
    }

    /// Takes an action of a node of this group, before the disk does.
    pub(super) fn take(&mut self, output: &DiskOutput, group: &str, io: &mut Io<'_, Vocabulary>) {
        match output {
            DiskOutput::Install(file, _, entry, _) | DiskOutput::Link(file, entry) => self.name(entry, *file),
            DiskOutput::Create(file, _) => _ = self.emptied.insert(*file, "creation"),
            DiskOutput::Release(file) => _ = (self.names.remove(file), self.emptied.remove(file)),
            DiskOutput::Rename(from, to) | DiskOutput::Exchange(from, to) => {
                self.change(format!("rename to `{}`", file_template(&to.1)), group, io);
                self.entries.remove(from).into_iter().for_each(|file| self.name(to, file));
            }
            DiskOutput::Remove(entry) => {
                self.change(format!("removal of `{}`", file_template(&entry.1)), group, io);
                self.entries.remove(entry);
            }
            DiskOutput::Resize(file, len) => {
                pass_point(io, |_| {
                    Passage::new(PointKind::Change, format!("{group}'s resize of {}", self.shown(*file)))
                });
                self.emptied.extend((*len == 0).then_some((*file, "truncation")));
            }
            DiskOutput::Write(file, ..) => {
                let emptied = self.emptied.remove(file);
                pass_point(io, |_| {
                    let mut key = format!("{group}'s write to {}", self.shown(*file));
                    emptied.into_iter().for_each(|by| _ = write!(key, " (after its {by})"));
                    Passage::new(PointKind::Change, key)
                });
            }
            DiskOutput::Sync { file, .. } => self.sync(format!("sync of {}", self.shown(*file)), group, io),
            _ => {}
        }
    }

    fn change(&mut self, operation: String, group: &str, io: &mut Io<'_, Vocabulary>) {
        pass_point(io, |_| Passage::new(PointKind::Change, format!("{group}'s {operation}")));
        self.remember(&operation);
    }

    fn sync(&mut self, operation: String, group: &str, io: &mut Io<'_, Vocabulary>) {
        self.remember(&operation);
        pass_point(io, |_| {
            let earlier: Vec<&str> = self.recent.iter().rev().skip(1).map(String::as_str).collect();
            Passage::new(PointKind::Sync, format!("{group}'s {operation} (after {})", earlier.join(" and ")))
        });
        pass_point(io, |role| {
            let role = role.map(|role| format!(" as {role}")).unwrap_or_default();
            Passage::new(PointKind::Wait, format!("{group}'s {operation}{role}"))
        });
    }

    fn remember(&mut self, operation: &str) {
        let operation = format!("the {operation}");
        self.recent.retain(|earlier| *earlier != operation);
        self.recent.drain(..self.recent.len().saturating_sub(CONTEXT));
        self.recent.push(operation);
    }

    fn shown(&self, file: FileId) -> String {
        self.names.get(&file).map_or("a file without a name".to_owned(), |name| format!("`{}`", file_template(name)))
    }
}
