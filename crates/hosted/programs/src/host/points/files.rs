//! The keys of operations on files.
//!
//! The file alone says too little: the same sync of a log ends a commit, and follows a received snapshot. So the key of a sync also has
//! the last two operations of its node.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use os::disk::{DiskOutput, Entry, FileId, Scope, file_template};
use sim::Io;
use sim::sweep::{PointKind, pass_point};

use super::passage_of;
use crate::vocabulary::Vocabulary;

/// A change of role brings syncs of its own. In an idle cluster they would be most of those of a leader, which has not begun to lead yet.
const NEW_ROLE: Duration = Duration::from_secs(1);

const FOLDERS_MAX: usize = 3;

pub(crate) struct FilePoints {
    entries: BTreeMap<Entry, FileId>,
    /// The last name that each file has got.
    pub(super) names: BTreeMap<FileId, String>,
    folders: BTreeMap<FileId, FileId>,
    /// The last two syncs, renames and removals, the latest first. A repetition does not count.
    recent: [Option<ChangeBeforeSync>; 2],
    /// What has emptied each file since its last write.
    emptied: BTreeMap<FileId, &'static str>,
    /// The files and folders that have changed since their last sync. A database syncs hundreds of others at its start, in vain.
    dirty: BTreeSet<FileId>,
    /// The files that have had no sync of data since they got their names, and whether they have such data now.
    new: BTreeMap<FileId, bool>,
    /// The last new file or folder, until it has a name.
    created: Option<FileId>,
}

impl FilePoints {
    pub(super) fn new() -> FilePoints {
        let (entries, names, folders, emptied, dirty, new) = Default::default();
        let recent = [Some(ChangeBeforeSync::Boot), None];
        FilePoints { entries, names, folders, recent, emptied, dirty, new, created: None }
    }

    pub(crate) fn name(&mut self, entry: &Entry, file: FileId) {
        self.names.insert(file, entry.1.clone());
        self.folders.insert(file, entry.0);
        self.entries.insert(entry.clone(), file);
    }

    /// Takes an action of a node of this group, before the disk does.
    pub(super) fn take(&mut self, output: &DiskOutput, group: &str, io: &mut Io<'_, Vocabulary>) {
        match output {
            DiskOutput::Install(file, _, entry, _) => self.name(entry, *file),
            DiskOutput::Create(file, attributes) => {
                self.emptied.insert(*file, "creation");
                self.created = (attributes.is_regular() || attributes.is_folder()).then_some(*file);
            }
            DiskOutput::Link(file, entry @ (folder, name)) => {
                if self.created.take() == Some(*file) && !is_cache(name) {
                    pass_point(io, |_| {
                        let operation = format!("creation of `{}`", self.template(Some(*folder), name));
                        passage_of(group, PointKind::Creation, &operation, &file_template(name))
                    });
                }
                self.name(entry, *file);
                self.dirty.extend([entry.0, *file]);
                self.new.insert(*file, false);
            }
            DiskOutput::Release(file) => {
                _ = (self.names.remove(file), self.emptied.remove(file), self.dirty.remove(file));
                _ = (self.folders.remove(file), self.new.remove(file));
            }
            DiskOutput::Rename(from, to) | DiskOutput::Exchange(from, to) => {
                self.change_name("rename to", to, group, io);
                if let Some(file) = self.entries.remove(from) {
                    self.name(to, file);
                    self.new.insert(file, false);
                }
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
                self.new.entry(*file).and_modify(|has_data| *has_data = true);
                self.change_data("write to", *file, emptied, group, io);
            }
            DiskOutput::Sync { file, scope, .. } => {
                let is_dirty = match scope {
                    Scope::All | Scope::Data => self.dirty.remove(file),
                    Scope::Range(_) | Scope::Write(_) => self.dirty.contains(file),
                    Scope::Disk => !std::mem::take(&mut self.dirty).is_empty(),
                };
                if is_dirty {
                    let is_first = self.new.get(file) == Some(&true) && self.new.remove(file).is_some();
                    let first = if is_first { "first " } else { "" };
                    self.sync(first, &self.shown(*file), group, io);
                }
            }
            _ => {}
        }
    }

    fn change_name(&mut self, verb: &str, (folder, name): &Entry, group: &str, io: &mut Io<'_, Vocabulary>) {
        self.dirty.insert(*folder);
        if !is_cache(name) {
            let file = format!("`{}`", self.template(Some(*folder), name));
            let operation = format!("{verb} {file}");
            pass_point(io, |_| passage_of(group, PointKind::Change, &operation, &file));
            self.remember(&operation);
        }
    }

    fn change_data(&mut self, verb: &str, file: FileId, after: Option<&str>, group: &str, io: &mut Io<'_, Vocabulary>) {
        self.dirty.insert(file);
        if self.names.get(&file).is_some_and(|name| !is_cache(name)) {
            pass_point(io, |_| {
                let after = after.map(|what| format!(" (after its {what})")).unwrap_or_default();
                let file = self.shown(file);
                passage_of(group, PointKind::Change, &format!("{verb} {file}{after}"), &file)
            });
        }
    }

    fn sync(&mut self, first: &str, file: &str, group: &str, io: &mut Io<'_, Vocabulary>) {
        let operation = format!("sync of {file}");
        pass_point(io, |_| {
            let earlier = match &self.recent {
                [Some(ChangeBeforeSync::Operation(last)), _] if *last == operation => "another one".to_owned(),
                [Some(last), Some(before)] => format!("{before} and {last}"),
                [last, _] => last.as_ref().map(ChangeBeforeSync::to_string).unwrap_or_default(),
            };
            passage_of(group, PointKind::Sync, &format!("{first}{operation} (after {earlier})"), file)
        });
        pass_point(io, |role| {
            let role = role.map(|(role, age)| format!(" as {}{role}", if age < NEW_ROLE { "new " } else { "" }));
            let role = role.unwrap_or_default();
            passage_of(group, PointKind::Wait, &format!("{first}{operation}{role}"), file)
        });
        self.remember(&operation);
    }

    fn remember(&mut self, operation: &str) {
        let [last, before] = &mut self.recent;
        if !matches!(last, Some(ChangeBeforeSync::Operation(last)) if last == operation) {
            *before = last.replace(ChangeBeforeSync::Operation(operation.to_owned()));
        }
    }

    fn shown(&self, file: FileId) -> String {
        self.names.get(&file).map_or("a file without a name".to_owned(), |name| {
            format!("`{}`", self.template(self.folders.get(&file).copied(), name))
        })
    }

    /// A name without letters gets its folders: the log of PostgreSQL is `pg_wal/#`, and a table is `base/#/#`.
    fn template(&self, mut folder: Option<FileId>, name: &str) -> String {
        let mut template = file_template(name);
        for _ in 0..FOLDERS_MAX {
            let needs_more = !template.contains(char::is_alphabetic);
            let Some((id, name)) = folder.filter(|_| needs_more).and_then(|id| self.names.get_key_value(&id)) else {
                break;
            };
            (template, folder) = (format!("{}/{template}", file_template(name)), self.folders.get(id).copied());
        }
        template
    }
}

/// What a program has done before a sync.
enum ChangeBeforeSync {
    Boot,
    Operation(String),
}

impl fmt::Display for ChangeBeforeSync {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ChangeBeforeSync::Boot => f.write_str("its boot"),
            ChangeBeforeSync::Operation(operation) => write!(f, "the {operation}"),
        }
    }
}

/// Whether a file is compiled code of Python. Each module has one, and they say nothing about the state of a server.
fn is_cache(name: &str) -> bool {
    name.contains(".pyc")
}
