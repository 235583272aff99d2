//! A log reduced to the terms of its entries.
//!
//! An index and its term identify an entry and everything before it, by the log matching property. The checker `log_matching`
//! verifies it.

use crate::consensus::fact::Entry;

/// The terms of a log's entries, starting at index 1.
#[derive(Clone, Debug, Default)]
pub(crate) struct Terms(Vec<u64>);

impl Terms {
    /// Adds an entry. Ignores one with a wrong index, because another checker reports it.
    #[inline]
    pub(crate) fn append(&mut self, entry: &Entry) {
        if entry.index == self.last() + 1 {
            self.0.push(entry.term);
        }
    }

    /// Removes `from` and all later entries. Returns the removed indices and terms.
    pub(crate) fn truncate(&mut self, from: u64) -> impl Iterator<Item = (u64, u64)> + '_ {
        let kept = usize::try_from(from.saturating_sub(1)).unwrap_or(usize::MAX).min(self.0.len());
        (kept as u64 + 1..).zip(self.0.drain(kept..))
    }

    /// The term at `index`.
    pub(crate) fn at(&self, index: u64) -> Option<u64> {
        self.0.get(usize::try_from(index.checked_sub(1)?).ok()?).copied()
    }

    /// The last index, or 0 if the log is empty.
    pub(crate) fn last(&self) -> u64 {
        self.0.len() as u64
    }

    /// The number of different terms.
    pub(crate) fn count(&self) -> u64 {
        self.0.chunk_by(u64::eq).count() as u64
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn truncated_entries_are_returned_and_wrong_indices_ignored() {
        let mut log = Terms::default();
        for (index, term) in [(1, 1), (2, 1), (4, 9), (3, 2)] {
            log.append(&Entry { index, term, payload: 0 });
        }
        assert_eq!([log.at(0), log.at(1), log.at(3), log.at(4)], [None, Some(1), Some(2), None]);
        assert_eq!(log.truncate(9).count(), 0);
        assert_eq!(log.truncate(2).collect::<Vec<_>>(), [(2, 1), (3, 2)]);
        assert_eq!(log.last(), 1);
    }
}
