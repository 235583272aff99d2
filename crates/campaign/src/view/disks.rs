//! The unsynced changes of a disk.

use std::collections::BTreeMap;
use std::path::Path;

use sim::{DiskEvent, NameChange, Request};

/// The number of files that the state of a disk names.
const FILES_SHOWN: usize = 5;

/// The changes that a crash could lose.
///
/// A program can write a log for the whole run and never sync it. So no event may visit all changes.
#[derive(Default)]
pub(super) struct Unsynced {
    /// The changes of each file and folder that has any.
    files: BTreeMap<Place, BTreeMap<Request, Change>>,
    totals: Totals,
}

/// What a program must sync to keep a change.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    File(Option<u16>),
    /// The request for a new name does not say in which folder that is. So a folder has its name here, as in a sentence.
    Folder(String),
}

struct Change {
    /// The name of the file at that moment.
    name: String,
    bytes: u64,
}

#[derive(Default)]
struct Totals {
    changes: usize,
    bytes: u64,
    /// The number of changes under each name.
    names: BTreeMap<String, usize>,
}

impl Unsynced {
    /// Follows a disk event. Returns the new state in words if it has changed.
    pub(super) fn follow(&mut self, event: &DiskEvent, file: impl Fn(Request) -> String) -> Option<String> {
        match *event {
            DiskEvent::Wrote { request, len, .. } => {
                self.add(Place::File(request.file()), request, Change { name: file(request), bytes: len });
            }
            DiskEvent::Truncated { request, .. } => {
                self.add(Place::File(request.file()), request, Change { name: file(request), bytes: 0 });
            }
            DiskEvent::Renamed { request, ref change } => {
                let name = folder_of(change).map_or_else(|| file(request), |folder| format!("`{folder}`"));
                self.add(Place::Folder(name.clone()), request, Change { name, bytes: 0 });
            }
            DiskEvent::Synced { request } => {
                let before = self.totals.changes;
                let places = match request.file() {
                    None => self.files.keys().cloned().collect(),
                    number => vec![Place::File(number), Place::Folder(file(request))],
                };
                places.iter().for_each(|place| self.settle(place, request));
                return (self.totals.changes < before).then(|| self.totals.describe());
            }
            _ => return None,
        }
        Some(self.totals.describe())
    }

    /// Forgets all changes, because the machine has crashed.
    pub(super) fn clear(&mut self) -> String {
        *self = Unsynced::default();
        self.totals.describe()
    }

    fn add(&mut self, place: Place, request: Request, change: Change) {
        self.totals.add(&change);
        // An exchange is two renames with one request.
        let replaced = self.files.entry(place).or_default().insert(request, change);
        replaced.iter().for_each(|old| self.totals.remove(old));
    }

    fn settle(&mut self, place: &Place, sync: Request) {
        let Some(changes) = self.files.get_mut(place) else { return };
        while let Some(first) = changes.first_entry().filter(|first| *first.key() <= sync) {
            self.totals.remove(&first.remove());
        }
        if changes.is_empty() {
            self.files.remove(place);
        }
    }
}

/// The names of a state machine's files are no paths.
fn folder_of(change: &NameChange) -> Option<&str> {
    let name = match change {
        NameChange::Create { name, .. } | NameChange::Rename { to: name, .. } | NameChange::Remove { name } => name,
        _ => return None,
    };
    Path::new(name).parent().filter(|folder| folder.is_absolute())?.to_str()
}

impl Totals {
    fn add(&mut self, Change { name, bytes }: &Change) {
        (self.changes, self.bytes) = (self.changes + 1, self.bytes + bytes);
        *self.names.entry(name.clone()).or_default() += 1;
    }

    fn remove(&mut self, Change { name, bytes }: &Change) {
        (self.changes, self.bytes) = (self.changes - 1, self.bytes - bytes);
        match self.names.get_mut(name) {
            Some(count @ 2..) => *count -= 1,
            _ => _ = self.names.remove(name),
        }
    }

    fn describe(&self) -> String {
        let Totals { changes, bytes, names } = self;
        let mut shown = names.keys().map(String::as_str).take(FILES_SHOWN).collect::<Vec<_>>().join(", ");
        if names.len() > FILES_SHOWN {
            shown += &format!(" and {} more", names.len() - FILES_SHOWN);
        }
        match changes {
            0 => "all synced".into(),
            1 => format!("1 unsynced change, {bytes} bytes: {shown}"),
            count => format!("{count} unsynced changes, {bytes} bytes: {shown}"),
        }
    }
}
