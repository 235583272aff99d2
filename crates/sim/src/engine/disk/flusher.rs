//! The writeback clock: Linux makes old changes durable without a sync.
//!
//! It has no events. Only a fault shows what is durable, so it is enough to catch up before one strikes.

use std::collections::VecDeque;

use super::Disk;
use super::stamp::Stamp;
use crate::case::knobs::WRITEBACK;
use crate::case::model::Case;
use crate::case::parts::CrashModel;
use crate::vocabulary::{Request, Time};

/// The age at which the journal is committed: the option `commit` of ext4.
const COMMIT_S: u64 = 5;

/// The age at which data is written: `dirty_expire_centisecs`, and `dirty_writeback_centisecs` until the flusher wakes up.
/// With delayed allocation, a commit does not write it.
const EXPIRY_S: u64 = 30 + 5;

/// The ages of the recent changes of one disk.
#[derive(Clone, Default)]
pub(crate) struct Flusher {
    /// Each second with a change, and its last one. A writeback visits all files, so a finer clock would be slow.
    seconds: VecDeque<(u64, Stamp)>,
}

impl Flusher {
    /// Returns none if the case has no writeback clock.
    pub(crate) fn of(case: &Case) -> Option<Flusher> {
        (case.knob_if_on(WRITEBACK).is_some() && case.settings.crash_model != Some(CrashModel::Posix))
            .then(Flusher::default)
    }

    pub(crate) fn record(&mut self, change: Stamp, now: Time) {
        let now_s = now.as_duration().as_secs();
        self.seconds.pop_back_if(|(second, _)| *second == now_s);
        self.seconds.push_back((now_s, change));
    }

    /// Makes the changes durable that are old enough.
    pub(crate) fn catch_up<F>(&mut self, disk: &mut Disk<F>, now: Time) {
        let now_s = now.as_duration().as_secs();
        if let Some((_, through)) = self.seconds.iter().rfind(|(second, _)| second + COMMIT_S <= now_s) {
            disk.commit(*through);
        }
        let expired = self.seconds.partition_point(|(second, _)| second + EXPIRY_S <= now_s);
        if let Some((_, through)) = self.seconds.drain(..expired).next_back() {
            disk.flush(through);
        }
    }
}

impl<F> Disk<F> {
    /// Makes all changes up to this stamp durable. It is no sync, so it acknowledges nothing and springs no trap.
    pub(crate) fn flush(&mut self, through: Stamp) {
        for (inode, file) in self.inodes.iter_mut().zip(0..) {
            inode.settle(Request { file, ..through.key() });
            inode.attributes.settle(through);
        }
        self.root.attributes.settle(through);
        self.commit(through);
        self.free_orphans();
    }
}
