//! The records of a recovered log.

use crate::id::Sequence;

/// Records with consecutive numbers, in one buffer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Records {
    /// The number before the first record.
    base: Sequence,
    bytes: Vec<u8>,
    /// The end of each record in `bytes`.
    ends: Vec<usize>,
}

impl Records {
    /// Returns the number of records.
    #[must_use]
    pub fn len(&self) -> usize {
        self.ends.len()
    }

    /// Whether there are no records.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    /// Returns the number of the first record, or of the next one if there are none. It exceeds 1 if segments were
    /// removed.
    ///
    /// A host that needs records from a certain number on must compare the two. The files alone cannot show whether the
    /// oldest segments were removed or lost.
    #[must_use]
    pub fn first(&self) -> Sequence {
        self.base.next()
    }

    /// Returns the number of the last record. If there are none, it is the number before [`first`](Self::first).
    #[must_use]
    pub fn last(&self) -> Sequence {
        Sequence(self.base.0 + self.ends.len() as u64)
    }

    /// Returns the content of a record.
    #[must_use]
    pub fn get(&self, sequence: Sequence) -> Option<&[u8]> {
        let index = usize::try_from(sequence.0.checked_sub(self.base.0)?.checked_sub(1)?).ok()?;
        let end = *self.ends.get(index)?;
        Some(&self.bytes[self.start(index)..end])
    }

    /// Returns the number and the content of each record, in order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (Sequence, &[u8])> {
        self.ends
            .iter()
            .enumerate()
            .map(|(index, &end)| (Sequence(self.base.0 + index as u64 + 1), &self.bytes[self.start(index)..end]))
    }

    /// Creates an empty list. Its first record will have the number after `base`.
    pub(crate) fn after(base: Sequence) -> Records {
        Records { base, ..Records::default() }
    }

    /// Adds content to the unfinished record.
    pub(crate) fn extend(&mut self, content: &[u8]) {
        self.bytes.extend(content);
    }

    /// Completes the unfinished record.
    pub(crate) fn finish(&mut self) {
        self.ends.push(self.bytes.len());
    }

    /// Discards the unfinished record.
    pub(crate) fn abandon(&mut self) {
        self.bytes.truncate(self.start(self.ends.len()));
    }

    fn start(&self, index: usize) -> usize {
        index.checked_sub(1).map_or(0, |before| self.ends[before])
    }
}
