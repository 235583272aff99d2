//! The keys of operations on files.
//!
//! The file alone says too little: the same sync of a log ends a commit, and follows a received snapshot. So the key of a sync also has
//! the last two operations of its node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use os::disk::{DiskOutput, Entry, FileId, Scope};
use sim::Io;
use sim::internal::sweep::{Passage, PointKind, pass_point};

use super::words::file_template;
use crate::vocabulary::Vocabulary;

/// A change of role brings syncs of its own. In an idle cluster they would be most of those of a leader, which has not begun to lead yet.
const NEW_ROLE: Duration = Duration::from_secs(1);

pub(crate) struct Files {
    entries: BTreeMap<Entry, FileId>,
    /// The last name that each file has got.
    pub(super) names: BTreeMap<FileId, String>,
    /// The last two syncs, renames and removals, the latest first. A repetition does not count.
    recent: [Option<String>; 2],
    /// What has emptied each file since its last write.
    emptied: BTreeMap<FileId, &'static str>,
    /// The files and folders that have changed since their last sync. A database syncs hundreds of others at its start, in vain.
    dirty: BTreeSet<FileId>,
}

impl Default for Files {
    fn default() -> Files {
        let (entries, names, emptied, dirty) = Default::default();
        Files { entries, names, recent: [Some("its boot".to_owned()), None], emptied, dirty }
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
            DiskOutput::Install(file, _, entry, _) => self.name(entry, *file),
            DiskOutput::Create(file, _) => _ = self.emptied.insert(*file, "creation"),
            DiskOutput::Link(file, entry) => {
                self.name(entry, *file);
                self.dirty.extend([entry.0, *file]);
            }
            DiskOutput::Release(file) => {
                _ = (self.names.remove(file), self.emptied.remove(file), self.dirty.remove(file))
            }
            DiskOutput::Rename(from, to) | DiskOutput::Exchange(from, to) => {
                self.change_name("rename to", to, group, io);
                self.entries.remove(from).into_iter().for_each(|file| self.name(to, file));
                self.dirty.insert(from.0);
            }
            DiskOutput::Remove(entry) => {
                self.change_name("removal of", entry, group, io);
                self.entries.remove(entry);
            }
            DiskOutput::Resize(file, len) => {
                self.change_data("resize of", *file, None, group, io);
                self.emptied.extend((*len == 0).then_some((*file, "truncation")));
            }
            DiskOutput::Write(file, ..) => {
                let emptied = self.emptied.remove(file);
                self.change_data("write to", *file, emptied, group, io);
            }
            DiskOutput::Sync { file, scope, .. } => {
                let is_dirty = match scope {
                    Scope::All | Scope::Data => self.dirty.remove(file),
                    Scope::Range(_) | Scope::Write(_) => self.dirty.contains(file),
                    Scope::Disk => !std::mem::take(&mut self.dirty).is_empty(),
                };
                if is_dirty {
                    self.sync(format!("sync of {}", self.shown(*file)), group, io);
                }
            }
            _ => {}
        }
    }

    fn change_name(&mut self, verb: &str, (folder, name): &Entry, group: &str, io: &mut Io<'_, Vocabulary>) {
        self.dirty.insert(*folder);
        if !is_cache(name) {
            let operation = format!("{verb} `{}`", file_template(name));
            pass_point(io, |_| Passage::new(PointKind::Change, format!("{group}'s {operation}")));
            self.remember(&operation);
        }
    }

    fn change_data(&mut self, verb: &str, file: FileId, after: Option<&str>, group: &str, io: &mut Io<'_, Vocabulary>) {
        self.dirty.insert(file);
        if self.names.get(&file).is_some_and(|name| !is_cache(name)) {
            pass_point(io, |_| {
                let after = after.map(|what| format!(" (after its {what})")).unwrap_or_default();
                Passage::new(PointKind::Change, format!("{group}'s {verb} {}{after}", self.shown(file)))
            });
        }
    }

    fn sync(&mut self, operation: String, group: &str, io: &mut Io<'_, Vocabulary>) {
        pass_point(io, |_| {
            let earlier = match &self.recent {
                [Some(last), _] if last.strip_prefix("the ") == Some(&operation) => "another one".to_owned(),
                [Some(last), Some(before)] => format!("{before} and {last}"),
                [last, _] => last.clone().unwrap_or_default(),
            };
            Passage::new(PointKind::Sync, format!("{group}'s {operation} (after {earlier})"))
        });
        pass_point(io, |role| {
            let role = role.map(|(role, age)| format!(" as {}{role}", if age < NEW_ROLE { "new " } else { "" }));
            let role = role.unwrap_or_default();
            Passage::new(PointKind::Wait, format!("{group}'s {operation}{role}"))
        });
        self.remember(&operation);
    }

    fn remember(&mut self, operation: &str) {
        let [last, before] = &mut self.recent;
        if last.as_ref().and_then(|last| last.strip_prefix("the ")) != Some(operation) {
            *before = last.replace(format!("the {operation}"));
        }
    }

    fn shown(&self, file: FileId) -> String {
        self.names.get(&file).map_or("a file without a name".to_owned(), |name| format!("`{}`", file_template(name)))
    }
}

/// Whether a file is compiled code of Python. Each module has one, and they say nothing about the state of a server.
fn is_cache(name: &str) -> bool {
    name.contains(".pyc")
}
