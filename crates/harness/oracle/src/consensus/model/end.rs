//! A log reduced to its last index.

use crate::consensus::fact::Entry;

/// The last index of a log, or 0 if it is empty.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct End(u64);

impl End {
    /// Adds an entry. Ignores one with a wrong index, because another checker reports it.
    pub(crate) fn append(&mut self, entry: &Entry) {
        if entry.index == self.next() {
            self.0 = entry.index;
        }
    }

    /// Removes `from` and all later entries, if there are any.
    pub(crate) fn truncate(&mut self, from: u64) {
        self.0 = self.0.min(from.saturating_sub(1));
    }

    pub(crate) fn last(self) -> u64 {
        self.0
    }

    pub(crate) fn next(self) -> u64 {
        self.0 + 1
    }
}
