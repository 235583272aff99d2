//! The log in memory.

use crate::digest::Digest;
use crate::entry::Entry;
use crate::id::{Index, Position, Term};

/// The entries, without gaps and in terms that never decrease.
#[derive(Clone, Debug)]
pub(crate) struct Log {
    /// The position before the first stored entry. All entries up to there are committed.
    base: Position,
    entries: Vec<Entry>,
    /// The running total of bytes before each entry, and after the last one. Only differences matter. It is empty unless this node
    /// leads, because only a leader limits bytes.
    totals: Vec<u64>,
}

impl Log {
    /// Creates a log from checked entries: without gaps after `base`, in terms that never decrease.
    pub(crate) fn new(base: Position, entries: Vec<Entry>) -> Self {
        Self { base, entries, totals: Vec::new() }
    }

    /// Returns the position before the first stored entry.
    pub(crate) fn base(&self) -> Position {
        self.base
    }

    pub(crate) fn last(&self) -> Position {
        self.entries.last().map_or(self.base, Entry::position)
    }

    pub(crate) fn entries(&self) -> &[Entry] {
        &self.entries
    }

    pub(crate) fn get(&self, index: Index) -> Option<&Entry> {
        let offset = index.0.checked_sub(self.base.index.0)?.checked_sub(1)?;
        self.entries.get(usize::try_from(offset).ok()?)
    }

    /// Returns the term of the entry at `index`, or of the position before the first entry.
    pub(crate) fn term_at(&self, index: Index) -> Option<Term> {
        if index == self.base.index {
            return Some(self.base.term);
        }
        self.get(index).map(|entry| entry.term)
    }

    /// Whether this log contains the entry at a position of a current leader's log. A compacted entry is committed, so
    /// all later leaders have the same one.
    pub(crate) fn matches(&self, position: Position) -> bool {
        position.index < self.base.index || self.term_at(position.index) == Some(position.term)
    }

    /// Begins to count [`bytes`](Self::bytes), in time linear in the stored entries.
    pub(crate) fn count_bytes(&mut self) {
        let add = |total: &mut u64, entry: &Entry| {
            *total = total.saturating_add(entry.len() as u64);
            Some(*total)
        };
        self.totals = [0].into_iter().chain(self.entries.iter().scan(0, add)).collect();
    }

    pub(crate) fn stop_counting_bytes(&mut self) {
        self.totals = Vec::new();
    }

    /// Returns the counted bytes of the entries after `after`, through `through`. Compacted entries have none.
    #[inline]
    pub(crate) fn bytes(&self, after: Index, through: Index) -> usize {
        let last = self.totals.last().expect("invariant: only a leader asks for bytes");
        let total = |index: Index| {
            let count = usize::try_from(index.0.saturating_sub(self.base.index.0)).unwrap_or(usize::MAX);
            *self.totals.get(count).unwrap_or(last)
        };
        usize::try_from(total(through).saturating_sub(total(after))).unwrap_or(usize::MAX)
    }

    /// Returns up to `limit` entries from `from`, or none if `from` is beyond the last entry.
    pub(crate) fn slice(&self, from: Index, limit: usize) -> &[Entry] {
        let start = self.count_before(from);
        let end = start.saturating_add(limit).min(self.entries.len());
        &self.entries[start..end]
    }

    /// Returns the last position at or before `index` with a term of at most `term`. If these entries are compacted, it
    /// returns the position before the first stored entry.
    ///
    /// Suppose another log has `term` at `index`, and this one does not. Between the returned position and `index`, the
    /// other log has only terms up to `term`, and this log only later ones. The logs cannot match there, so one reply
    /// skips a whole term.
    pub(crate) fn last_at_most(&self, index: Index, term: Term) -> Position {
        let through_index = self.count_before(Index(index.0.saturating_add(1)));
        let count = self.entries[..through_index].partition_point(|entry| entry.term <= term);
        match count.checked_sub(1) {
            Some(offset) => self.entries[offset].position(),
            None => self.base,
        }
    }

    /// Adds entries, and returns them.
    #[inline(always)]
    pub(crate) fn append(&mut self, entries: impl Iterator<Item = Entry>) -> &[Entry] {
        let (mut last, count) = (self.last(), self.entries.len());
        self.entries.extend(entries);
        let new = &self.entries[count..];
        for entry in new {
            assert!(entry.index == last.index.next(), "invariant: the log has no gaps");
            assert!(entry.term >= last.term, "invariant: terms never decrease along the log");
            last = entry.position();
        }
        if let Some(mut total) = self.totals.last().copied() {
            self.totals.extend(new.iter().map(|entry| {
                total = total.saturating_add(entry.len() as u64);
                total
            }));
        }
        new
    }

    /// Removes the entry at `from` and all later ones.
    pub(crate) fn truncate(&mut self, from: Index) {
        assert!(self.get(from).is_some(), "invariant: a truncation starts at an existing entry");
        let kept = self.count_before(from);
        self.entries.truncate(kept);
        self.totals.truncate(kept + 1);
    }

    /// Removes the entries through `index` from memory.
    pub(crate) fn compact(&mut self, index: Index) {
        if let Some(term) = self.term_at(index) {
            let removed = self.count_before(index.next());
            self.entries.drain(..removed);
            self.totals.drain(..removed.min(self.totals.len()));
            self.base = Position { term, index };
        }
    }

    /// Adds every entry. This is meant for comparing states, not for every event of a long run.
    pub(crate) fn digest(&self, digest: &mut Digest) {
        // The totals follow from the entries.
        let Self { base, entries, totals: _ } = self;
        digest.word(base.term.0);
        digest.word(base.index.0);
        digest.count(entries.len());
        for entry in entries {
            entry.digest(digest);
        }
    }

    /// Returns the number of stored entries before `index`.
    fn count_before(&self, index: Index) -> usize {
        let first = self.base.index.0.saturating_add(1);
        let count = usize::try_from(index.0.saturating_sub(first)).unwrap_or(usize::MAX);
        count.min(self.entries.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::entry::Payload;

    fn log(terms: &[u64]) -> Log {
        let entry =
            |(index, term): (u64, &u64)| Entry { term: Term(*term), index: Index(index), payload: Payload::Noop };
        Log::new(Position::ZERO, (1..).zip(terms).map(entry).collect())
    }

    fn indexes(entries: &[Entry]) -> Vec<u64> {
        entries.iter().map(|entry| entry.index.0).collect()
    }

    #[test]
    fn terms_are_known_from_index_zero_to_the_last_entry() {
        let log = log(&[1, 1, 3]);
        let terms: Vec<_> = (0..5).map(|index| log.term_at(Index(index)).map(|term| term.0)).collect();
        assert_eq!(terms, [Some(0), Some(1), Some(1), Some(3), None]);
        assert_eq!(log.get(Index::ZERO), None);
    }

    #[test]
    fn a_slice_ends_at_its_limit_or_at_the_end_of_the_log() {
        let log = log(&[1, 1, 1, 1]);
        assert_eq!(indexes(log.slice(Index(2), 2)), [2, 3]);
        assert_eq!(indexes(log.slice(Index(4), 9)), [4]);
        assert_eq!(indexes(log.slice(Index(5), 9)), []);
        assert_eq!(indexes(log.slice(Index(u64::MAX), 9)), []);
        assert_eq!(indexes(log.slice(Index(1), usize::MAX)), [1, 2, 3, 4]);
    }

    #[test]
    fn the_hint_skips_all_entries_that_cannot_match() {
        let log = log(&[1, 1, 3, 3, 3, 5]);
        let table = [
            // (index, term, expected index)
            (6, 5, 6),
            (6, 4, 5),
            (5, 4, 5),
            (5, 2, 2),
            (4, 3, 4),
            (1, 9, 1),
            (6, 0, 0),
            (0, 9, 0),
            (u64::MAX, 9, 6),
        ];
        for (index, term, expected) in table {
            let position = log.last_at_most(Index(index), Term(term));
            assert_eq!(position.index, Index(expected), "at or before {index}, term at most {term}");
            assert_eq!(log.term_at(position.index), Some(position.term));
        }
    }

    #[test]
    fn a_truncation_keeps_earlier_entries() {
        let mut log = log(&[1, 1, 3]);
        log.truncate(Index(2));
        assert_eq!(indexes(log.entries()), [1]);
        assert_eq!(log.last(), Position { term: Term(1), index: Index(1) });
    }

    #[test]
    fn bytes_are_those_of_the_stored_entries() {
        let command = |(index, length)| {
            let payload = Payload::Command(vec![0; length].into());
            Entry { term: Term(1), index: Index(index), payload }
        };
        let mut log = Log::new(Position::ZERO, (1..).zip([5, 0, 7, 9]).map(command).collect());
        log.count_bytes();
        let bytes = |log: &Log, after, through| log.bytes(Index(after), Index(through));
        assert_eq!([bytes(&log, 0, 4), bytes(&log, 1, 3), bytes(&log, 3, 9), bytes(&log, 4, 4)], [21, 7, 9, 0]);
        log.truncate(Index(4));
        log.compact(Index(1));
        assert_eq!([bytes(&log, 0, 4), bytes(&log, 1, 3), bytes(&log, 2, 3)], [7, 7, 7]);
        log.append([(4, 2)].into_iter().map(command));
        assert_eq!(bytes(&log, 0, 4), 9);
        log.stop_counting_bytes();
        log.append([(5, 30)].into_iter().map(command));
        log.count_bytes();
        assert_eq!(bytes(&log, 3, 5), 32);
    }

    #[test]
    fn compacted_entries_match_every_leader() {
        let mut log = log(&[1, 1, 3, 3]);
        log.compact(Index(3));
        log.compact(Index(2));
        assert_eq!((log.base(), indexes(log.entries())), (Position { term: Term(3), index: Index(3) }, vec![4]));
        let table = [(9, 1, true), (3, 3, true), (2, 3, false), (3, 4, true), (4, 4, false), (3, 5, false)];
        for (term, index, matches) in table {
            assert_eq!(log.matches(Position { term: Term(term), index: Index(index) }), matches, "{term}/{index}");
        }
    }

    #[test]
    #[should_panic(expected = "invariant: the log has no gaps")]
    fn an_entry_after_a_gap_is_refused() {
        log(&[1]).append([Entry { term: Term(1), index: Index(3), payload: Payload::Noop }].into_iter());
    }
}
