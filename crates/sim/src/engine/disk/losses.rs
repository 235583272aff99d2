//! The effect of a death on each file. Only a run with a trace needs it.

use std::collections::BTreeMap;

use crate::vocabulary::set_of;

use super::change::Change;
use super::crash::{Kept, Resolved};
use super::{Disk, File};
use crate::event::{Event, FileFate, Loss, NameFate, TracedEvent, Writes, folder_of};

/// The number of changes that a list spells out.
const CHANGES_SHOWN: usize = 3;

/// What a death did to a disk.
#[derive(Clone, Copy)]
pub(crate) enum Blow<'a> {
    /// It decided the fate of these unsynced changes, and of unsynced names.
    Unsynced(&'a [Resolved]),
    Wipe,
}

/// The paths of all files at one time.
struct Paths<'a> {
    of_file: BTreeMap<u16, Vec<&'a str>>,
    files: BTreeMap<&'a str, u16>,
}

impl<'a> Paths<'a> {
    fn new(paths: impl Iterator<Item = (u16, &'a str)>) -> Paths<'a> {
        let mut all = Paths { of_file: BTreeMap::new(), files: BTreeMap::new() };
        for (file, path) in paths {
            all.of_file.entry(file).or_default().push(path);
            all.files.insert(path, file);
        }
        all
    }

    fn of(&self, file: u16) -> &[&'a str] {
        self.of_file.get(&file).map_or(&[], Vec::as_slice)
    }

    /// The folder of a path, unless it is the root.
    fn folder(&self, path: &str) -> Option<u16> {
        self.files.get(folder_of(path)).copied()
    }
}

/// The names of a disk before and after a death. Its methods give the reason for each [`NameFate`].
struct Comparison<'a> {
    before: Paths<'a>,
    after: Paths<'a>,
    has_folders: bool,
}

impl Comparison<'_> {
    /// Blames the folder of a path.
    fn unsynced(&self, path: &str) -> String {
        match folder_of(path) {
            _ if !self.has_folders => "because the directory was not synced".to_owned(),
            "/" => "because `/` was not synced".to_owned(),
            folder => format!("because `{}` was not synced", folder.trim_end_matches('/')),
        }
    }

    fn gone(&self, path: &str) -> String {
        match self.before.folder(path) {
            Some(folder) if self.has_folders && self.after.of(folder).is_empty() => " with its folder".to_owned(),
            _ => format!(", {} after the creation", self.unsynced(path)),
        }
    }

    fn back(&self, path: &str) -> String {
        match self.after.folder(path) {
            Some(folder) if self.has_folders && self.before.of(folder).is_empty() => " with its folder".to_owned(),
            _ => format!(", {} after it was removed or replaced", self.unsynced(path)),
        }
    }

    fn renamed(&self, earlier: &str, path: &str) -> String {
        let entry = |paths: &Paths<'_>, path: &str| (paths.folder(path), path[folder_of(path).len()..].to_owned());
        if self.has_folders && entry(&self.before, earlier) == entry(&self.after, path) {
            ", with its folder".to_owned()
        } else {
            format!(", {} after the rename to `{earlier}`", self.unsynced(earlier))
        }
    }
}

impl<F> Disk<F> {
    /// Returns a [`Loss`] for each name that the blow concerns, the worst first. `before` are the files with their earlier names.
    pub(crate) fn losses<'a>(&self, before: impl Iterator<Item = (u16, &'a str)>, blow: Blow<'_>) -> Vec<Loss> {
        let after = self.directory.seen.paths(self.root_path());
        let after = Paths::new(after.iter().map(|(path, file)| (*file, path.as_str())));
        let names = Comparison { before: Paths::new(before), after, has_folders: self.has_folders };
        let mut changes = BTreeMap::<u16, Vec<&Resolved>>::new();
        if let Blow::Unsynced(all) = blow {
            all.iter().for_each(|change| changes.entry(change.request.file).or_default().push(change));
        }
        let mut losses = Vec::new();
        for file in set_of(names.before.of_file.keys().chain(names.after.of_file.keys()).copied()) {
            let (before, after) = (names.before.of(file), names.after.of(file));
            // With hard links, nothing tells which name has replaced which.
            let is_single = before.len() == 1 && after.len() == 1;
            for name in before.iter().filter(|name| !is_single && !after.contains(name)) {
                let reason = match blow {
                    Blow::Unsynced(_) => names.gone(name),
                    Blow::Wipe => ", because the disk was wiped".to_owned(),
                };
                losses.push((0, loss(file, name, Some((NameFate::Gone, reason)), None)));
            }
            for name in after {
                let renamed = (!before.contains(name)).then(|| {
                    if is_single {
                        (NameFate::Renamed, names.renamed(before[0], name))
                    } else {
                        (NameFate::Back, names.back(name))
                    }
                });
                let own = changes.remove(&file).unwrap_or_default();
                let is_whole = own.iter().all(|change| change.kept == Kept::Whole);
                let order = if renamed.is_some() { 1 } else { 2 + u8::from(is_whole) };
                let [lost, torn, kept] = [Kept::Nothing, Kept::Part, Kept::Whole].map(|kept| list(&own, kept));
                let writes = (!own.is_empty()).then(|| Writes { lost, torn, kept, len: self.inode(file).len });
                if renamed.is_some() || writes.is_some() {
                    losses.push((order, loss(file, name, renamed, writes)));
                }
            }
        }
        losses.sort_by_cached_key(|(order, loss)| (*order, loss.to_string()));
        losses.into_iter().map(|(_, loss)| loss).collect()
    }

    /// Returns the events of installed files. They precede the effects of their call, so the paths are those before it.
    pub(crate) fn installations(&self, files: &[File]) -> Vec<TracedEvent> {
        let paths = self.directory.carried_out().paths(self.root_path());
        let paths = Paths::new(paths.iter().map(|(path, file)| (*file, path.as_str())));
        let installed = |&File(file): &File| {
            let len = (!self.is_folder(file)).then(|| self.inode(file).len);
            Some(Event::FileInstalled { file, name: (*paths.of(file).first()?).to_owned(), len })
        };
        files.iter().filter_map(installed).collect()
    }
}

fn loss(file: u16, name: &str, of_name: Option<(NameFate, String)>, writes: Option<Writes>) -> Loss {
    let (of_name, reason) = of_name.unzip();
    Loss { file, name: name.to_owned(), fate: FileFate { of_name, reason: reason.unwrap_or_default(), writes } }
}

/// Lists the unsynced changes of a file that have this fate.
fn list(changes: &[&Resolved], kept: Kept) -> String {
    // Lengths and low offsets come first: headers are there.
    let mut all: Vec<Change> = changes.iter().filter(|it| it.kept == kept).map(|it| it.change).collect();
    all.sort_unstable();
    let mut alike = all.chunk_by(Change::eq);
    let mut shown: Vec<String> = alike.by_ref().take(CHANGES_SHOWN).map(describe).collect();
    let rest = alike.flatten().count();
    shown.extend((rest > 0).then(|| format!("{rest} more")));
    shown.join(", ")
}

/// Describes equal changes.
fn describe(alike: &[Change]) -> String {
    let times = if alike.len() > 1 { format!("{} × ", alike.len()) } else { String::new() };
    match alike[0] {
        Change::Resize { len, from } => format!("{times}resize from {from} to {len} bytes"),
        Change::Punch { at, len } => format!("{times}hole of {len} bytes at {at}"),
        Change::Flush => unreachable!("a flush has no fate"),
        Change::Write { at, len } => format!("{times}{len} bytes at {at}"),
    }
}
