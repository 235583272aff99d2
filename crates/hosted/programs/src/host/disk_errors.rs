//! Whether a program has recovered from its disk errors. Until then, they excuse its end.
//!
//! Only good syncs are evidence. Time would include a pause, and a program that has given up still writes its log.

use std::collections::BTreeMap;
use std::time::Duration;

use os::disk::FileId;
use sim::Time;

/// The good syncs of each failed file that show a recovery. A shutdown may try a few times.
const SYNCS_OF_FILE: u32 = 10;

/// A program can also leave a failed file behind. Then this many syncs of others show it, or syncs in this many seconds.
const SYNCS: u32 = 64;
const SECONDS: u32 = 20;

/// The errors of one boot, and the good syncs since the last one.
#[derive(Default)]
pub(super) struct DiskErrors {
    /// Each file with an error, and its good syncs.
    failed: BTreeMap<FileId, u32>,
    syncs: u32,
    /// The seconds with a good sync.
    seconds: u32,
    next_second: Time,
}

impl DiskErrors {
    pub(super) fn on_error(&mut self, file: FileId) {
        let mut failed = if self.has_recovered() { BTreeMap::new() } else { std::mem::take(&mut self.failed) };
        failed.values_mut().for_each(|syncs| *syncs = 0);
        failed.insert(file, 0);
        *self = DiskErrors { failed, ..DiskErrors::default() };
    }

    pub(super) fn on_good_sync(&mut self, file: FileId, now: Time) {
        self.failed.entry(file).and_modify(|syncs| *syncs = syncs.saturating_add(1));
        self.syncs = self.syncs.saturating_add(1);
        if self.next_second <= now {
            (self.seconds, self.next_second) = (self.seconds + 1, now + Duration::from_secs(1));
        }
    }

    pub(super) fn are_excuse(&self) -> bool {
        !self.failed.is_empty() && !self.has_recovered()
    }

    /// A shutdown can make many syncs at once, so they must take more than a second.
    pub(super) fn has_recovered(&self) -> bool {
        let is_repaired = self.failed.values().all(|syncs| *syncs >= SYNCS_OF_FILE);
        !self.failed.is_empty() && self.seconds > 1 && (is_repaired || self.syncs >= SYNCS || self.seconds >= SECONDS)
    }
}
