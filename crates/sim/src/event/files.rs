//! The names of files in a trace. A request has only the number of its file, so a reader must follow the changes of names.

use std::collections::BTreeMap;
use std::fmt;

use super::record::installation;
use super::{DiskEvent, Event, Input, Loss, NameChange, NameFate, Record, TracedEvent};
use crate::vocabulary::{NodeId, Request};

/// Prints the records of a run with the names of their files. It needs all records, in order.
#[derive(Clone, Default, Debug)]
pub struct FileNames {
    disks: BTreeMap<NodeId, Names>,
    /// The process of the last record that had one.
    node: Option<NodeId>,
}

#[derive(Clone, Default, Debug)]
struct Names {
    files: BTreeMap<String, u16>,
    /// The last name of each file. A process can write to a file after its removal.
    last: BTreeMap<u16, String>,
    /// The request of the last rename, and the files that it has replaced. An exchange is two renames with one request.
    replaced: Option<(Request, Subtree)>,
}

/// A file and all that is in it. Each has its path, without the path of the first.
type Subtree = Vec<(String, u16)>;

impl FileNames {
    /// Takes the next record, and returns its event as text, such as ``syncs `log` (1.4)``.
    pub fn event(&mut self, record: &Record) -> String {
        self.follow(record);
        let Some((node, request)) = record.node.zip(request_of(&record.what)) else {
            return match &record.what {
                Event::FileStruck(loss) => format!("`{}`: {}", loss.name, loss.fate),
                Event::FileInstalled { name, len, .. } => installation(name, *len),
                other => other.to_string(),
            };
        };
        format!("{} ({request})", on_file(&record.what, &self.of(node, request)))
    }

    /// Takes the next record, and returns its whole line: time, step, process, event and causes.
    pub fn line(&mut self, record: &Record) -> String {
        let event = self.event(record);
        fmt::from_fn(|f| record.write_line(f, &event)).to_string()
    }

    /// Takes the next record.
    pub fn follow(&mut self, record: &Record) {
        self.node = record.node.or(self.node);
        let Some(node) = self.node else { return };
        match &record.what {
            Event::Disk(DiskEvent::Renamed { request, change }) => {
                self.disks.entry(node).or_default().change(*request, change)
            }
            Event::FileStruck(loss) => self.disks.entry(node).or_default().correct(loss),
            Event::FileInstalled { file, name, .. } => self.disks.entry(node).or_default().give(name, *file),
            _ => {}
        }
    }

    /// Names the file of a node's request, as part of a sentence: `` `log` `` or `the directory`.
    pub fn of(&self, node: NodeId, request: Request) -> String {
        let names = self.disks.get(&node);
        let has_paths = || names.and_then(|names| names.last.values().next()).is_some_and(|name| name.starts_with('/'));
        match names.and_then(|names| names.last.get(&request.file)) {
            Some(name) if is_folder(name) => format!("`{}`", &name[..name.len() - 1]),
            Some(name) => format!("`{name}`"),
            None if request.file == Request::DISK => "the whole disk".to_owned(),
            None if request.file == Request::DIRECTORY && has_paths() => "`/`".to_owned(),
            None if request.file == Request::DIRECTORY => "the directory".to_owned(),
            None => format!("file {}", request.file),
        }
    }

    /// The files of a node that have a name.
    pub(crate) fn named(&self, node: NodeId) -> impl Iterator<Item = (u16, &str)> {
        self.disks.get(&node).into_iter().flat_map(|names| &names.files).map(|(name, file)| (*file, name.as_str()))
    }
}

impl Names {
    fn change(&mut self, request: Request, change: &NameChange) {
        let exchanged = self.replaced.take().filter(|(last, _)| *last == request);
        match change {
            NameChange::Create { name, file } => {
                self.take(name);
                self.give(name, *file);
            }
            NameChange::Rename { from, to } => {
                let moved = exchanged.map_or_else(|| self.take(from), |(_, replaced)| replaced);
                if !moved.is_empty() {
                    self.replaced = Some((request, self.take(to)));
                }
                moved.into_iter().for_each(|(rest, file)| self.give(&[stem(to), &rest].concat(), file));
            }
            NameChange::Remove { name } => _ = self.take(name),
        }
    }

    fn give(&mut self, name: &str, file: u16) {
        self.files.insert(name.to_owned(), file);
        self.last.insert(file, name.to_owned());
    }

    /// Removes the file or the folder of a path.
    fn take(&mut self, path: &str) -> Subtree {
        let (stem, folder) = (stem(path), format!("{}/", stem(path)));
        let mut names = vec![stem.to_owned()];
        if is_folder(&folder) && self.files.contains_key(&folder) {
            names.extend(
                self.files
                    .range(folder.clone()..)
                    .map(|(name, _)| name.clone())
                    .take_while(|name| name.starts_with(&folder)),
            );
        }
        names.iter().filter_map(|name| Some((name[stem.len()..].to_owned(), self.remove(name)?))).collect()
    }

    fn remove(&mut self, name: &str) -> Option<u16> {
        let file = self.files.remove(name)?;
        if let Some((other, _)) = self.files.iter().find(|(_, known)| **known == file) {
            self.last.insert(file, other.clone());
        }
        Some(file)
    }

    fn correct(&mut self, loss: &Loss) {
        if loss.fate.of_name == Some(NameFate::Renamed) {
            self.files.retain(|_, file| *file != loss.file);
        }
        if loss.fate.of_name != Some(NameFate::Gone) {
            self.give(&loss.name, loss.file);
        } else if self.files.get(&loss.name) == Some(&loss.file) {
            self.remove(&loss.name);
        }
    }
}

/// Whether a name is the path of a folder. The names of [`Io::open`](crate::Io::open) need not be paths.
fn is_folder(name: &str) -> bool {
    name.len() > 1 && name.starts_with('/') && name.ends_with('/')
}

/// A name without the slash of a folder.
fn stem(name: &str) -> &str {
    if is_folder(name) { &name[..name.len() - 1] } else { name }
}

/// The path of the folder that holds a path, with its slash.
pub(crate) fn folder_of(path: &str) -> &str {
    &path[..stem(path).rfind('/').map_or(0, |slash| slash + 1)]
}

/// Returns the request of an event that does not name its file itself.
pub fn request_of(event: &TracedEvent) -> Option<Request> {
    match event {
        Event::Took(Input::Disk { request, .. })
        | Event::Disk(
            DiskEvent::Wrote { request, .. }
            | DiskEvent::Truncated { request, .. }
            | DiskEvent::Syncing { request, .. }
            | DiskEvent::Synced { request }
            | DiskEvent::Failed { request, .. },
        ) => Some(*request),
        _ => None,
    }
}

/// Describes an event that has a [request](request_of) for this file.
pub fn on_file(event: &TracedEvent, file: &str) -> String {
    match event {
        Event::Disk(DiskEvent::Wrote { at, len, .. }) => format!("writes {len} bytes at {at} of {file}"),
        Event::Disk(DiskEvent::Truncated { len, .. }) => format!("resizes {file} to {len} bytes"),
        Event::Disk(DiskEvent::Syncing { is_delayed: false, .. }) => format!("begins to sync {file}"),
        Event::Disk(DiskEvent::Syncing { is_delayed: true, .. }) => format!("begins to sync {file}, with a delay"),
        Event::Disk(DiskEvent::Synced { .. }) => format!("has synced {file}"),
        Event::Disk(DiskEvent::Failed { error, .. }) => format!("a request for {file} fails: {error}"),
        Event::Took(Input::Disk { error: None, .. }) => format!("learns that {file} is synced"),
        Event::Took(Input::Disk { error: Some(error), .. }) => {
            format!("learns that a request for {file} failed: {error}")
        }
        other => other.to_string(),
    }
}
