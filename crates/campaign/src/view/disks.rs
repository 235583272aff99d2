//! The unsynced changes of a disk.

use std::collections::BTreeMap;

use sim::{DiskEvent, Request};

/// The number of files that the state of a disk names.
const FILES_SHOWN: usize = 5;

/// The changes that a crash could lose.
///
/// A program can write a log for the whole run and never sync it. So no event may visit all changes.
#[derive(Default)]
pub(super) struct Unsynced {
    /// The changes of each file that has any.
    files: Vec<BTreeMap<Request, Change>>,
    totals: Totals,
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
            DiskEvent::Wrote { request, len, .. } => self.add(request, Change { name: file(request), bytes: len }),
            DiskEvent::Truncated { request, .. } | DiskEvent::Renamed { request, .. } => {
                self.add(request, Change { name: file(request), bytes: 0 });
            }
            DiskEvent::Synced { request } => {
                let before = self.totals.changes;
                self.settle(request);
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

    fn add(&mut self, request: Request, change: Change) {
        self.totals.add(&change);
        match self.position(request) {
            // An exchange is two renames with one request.
            Some(at) => self.files[at].insert(request, change).iter().for_each(|old| self.totals.remove(old)),
            None => self.files.push(BTreeMap::from([(request, change)])),
        }
    }

    fn settle(&mut self, sync: Request) {
        let Some(at) = self.position(sync) else { return };
        while let Some(first) = self.files[at].first_entry().filter(|first| sync.settles(*first.key())) {
            self.totals.remove(&first.remove());
        }
        if self.files[at].is_empty() {
            self.files.remove(at);
        }
    }

    /// Finds the file of a request. The newest files are the likeliest.
    fn position(&self, request: Request) -> Option<usize> {
        let is_of_same_file = |other: &Request| request.settles(*other) || other.settles(request);
        self.files.iter().rposition(|changes| changes.keys().next().is_some_and(is_of_same_file))
    }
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
