//! The unsynced changes of a disk.

use std::collections::{BTreeMap, BTreeSet};

use sim::{DiskEvent, Request};

/// The number of files that the state of a disk names.
const FILES_SHOWN: usize = 5;

/// The changes that a crash could lose.
#[derive(Default)]
pub(super) struct Unsynced {
    /// The file of each change, and the bytes of a write.
    changes: BTreeMap<Request, (String, u64)>,
}

impl Unsynced {
    /// Follows a disk event. Returns the new state in words if it has changed.
    pub(super) fn follow(&mut self, event: &DiskEvent, file: impl Fn(Request) -> String) -> Option<String> {
        match event {
            DiskEvent::Wrote { request, len, .. } => self.changes.insert(*request, (file(*request), *len)),
            DiskEvent::Truncated { request, .. } | DiskEvent::Renamed { request, .. } => {
                self.changes.insert(*request, (file(*request), 0))
            }
            DiskEvent::Synced { request } => {
                let before = self.changes.len();
                self.changes.retain(|earlier, _| !request.settles(*earlier));
                return (self.changes.len() < before).then(|| self.describe());
            }
            _ => return None,
        };
        Some(self.describe())
    }

    /// Forgets all changes, because the machine has crashed.
    pub(super) fn clear(&mut self) -> String {
        self.changes.clear();
        self.describe()
    }

    fn describe(&self) -> String {
        let bytes: u64 = self.changes.values().map(|(_, bytes)| bytes).sum();
        let files: BTreeSet<&str> = self.changes.values().map(|(file, _)| file.as_str()).collect();
        let mut shown = files.iter().copied().take(FILES_SHOWN).collect::<Vec<_>>().join(", ");
        if files.len() > FILES_SHOWN {
            shown += &format!(" and {} more", files.len() - FILES_SHOWN);
        }
        match self.changes.len() {
            0 => "all synced".into(),
            1 => format!("1 unsynced change, {bytes} bytes: {shown}"),
            count => format!("{count} unsynced changes, {bytes} bytes: {shown}"),
        }
    }
}
