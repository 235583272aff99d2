//! The log in memory.
//!
//! It keeps the entries in the chunks in which they came: those of one proposal, or of one append. A chunk has the type of a
//! message's entries. So a leader sends it and a follower stores it without a copy, and a growing log moves no entry.

use std::mem;
use std::sync::Arc;

use crate::digest::Digest;
use crate::entry::Entry;
use crate::id::{Index, Position, Term};

/// The entries, without gaps and in terms that never decrease.
#[derive(Clone, Debug)]
pub(crate) struct Log {
    /// The position before the first stored entry. All entries up to there are committed.
    base: Position,
    /// The position of the last entry, or `base`. It is cached, because each step needs it several times.
    last: Position,
    /// No chunk is empty.
    chunks: Vec<Arc<[Entry]>>,
    /// The running total of bytes before each entry, and after the last one. Only differences matter. It is empty unless this node
    /// leads, because only a leader limits bytes.
    totals: Vec<u64>,
}

/// The entries that a node has in memory.
#[derive(Clone, Copy, Debug)]
pub struct Entries<'a> {
    chunks: &'a [Arc<[Entry]>],
    len: usize,
}

impl<'a> Entries<'a> {
    /// Returns the entries in order.
    pub fn iter(self) -> impl DoubleEndedIterator<Item = &'a Entry> + Clone {
        self.chunks.iter().flat_map(|chunk| chunk.iter())
    }

    /// Returns the number of entries.
    #[must_use]
    pub fn len(self) -> usize {
        self.len
    }

    /// Whether there is no entry.
    #[must_use]
    pub fn is_empty(self) -> bool {
        self.len == 0
    }
}

impl Log {
    /// Creates a log from checked entries: without gaps after `base`, in terms that never decrease.
    pub(crate) fn new(base: Position, entries: Vec<Entry>) -> Self {
        let last = entries.last().map_or(base, Entry::position);
        let chunks = if entries.is_empty() { Vec::new() } else { vec![entries.into()] };
        Self { base, last, chunks, totals: Vec::new() }
    }

    /// Returns the position before the first stored entry.
    pub(crate) fn base(&self) -> Position {
        self.base
    }

    pub(crate) fn last(&self) -> Position {
        self.last
    }

    pub(crate) fn entries(&self) -> Entries<'_> {
        Entries { chunks: &self.chunks, len: self.count_through(self.last.index) }
    }

    #[inline(always)]
    pub(crate) fn get(&self, index: Index) -> Option<&Entry> {
        self.find(index).map(|(chunk, offset)| &self.chunks[chunk][offset])
    }

    /// Returns the term of the entry at `index`, or of the position before the first entry.
    #[inline]
    pub(crate) fn term_at(&self, index: Index) -> Option<Term> {
        if index == self.last.index {
            return Some(self.last.term);
        }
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
        self.totals = [0].into_iter().chain(self.entries().iter().scan(0, add)).collect();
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

    /// Returns up to `limit` entries from `from`, or none if that entry is not stored.
    pub(crate) fn slice(&self, from: Index, limit: usize) -> impl Iterator<Item = &Entry> {
        self.pieces(from, limit).flatten()
    }

    /// Returns the entries of [`slice`](Self::slice), with one piece for each chunk.
    #[inline]
    pub(crate) fn pieces(&self, from: Index, mut limit: usize) -> impl Iterator<Item = &[Entry]> {
        let (first, mut offset) = self.find(from).unwrap_or((self.chunks.len(), 0));
        self.chunks[first..].iter().map_while(move |chunk| {
            let rest = &chunk[mem::take(&mut offset)..];
            let piece = &rest[..limit.min(rest.len())];
            limit -= piece.len();
            (!piece.is_empty()).then_some(piece)
        })
    }

    /// Returns the chunk that begins at `from`, if there is one.
    pub(crate) fn chunk(&self, from: Index) -> Option<&Arc<[Entry]>> {
        self.find(from).filter(|(_, offset)| *offset == 0).map(|(chunk, _)| &self.chunks[chunk])
    }

    /// Returns the last position at or before `index` with a term of at most `term`. If these entries are compacted, it
    /// returns the position before the first stored entry.
    ///
    /// Suppose another log has `term` at `index`, and this one does not. Between the returned position and `index`, the
    /// other log has only terms up to `term`, and this log only later ones. The logs cannot match there, so one reply
    /// skips a whole term.
    pub(crate) fn last_at_most(&self, index: Index, term: Term) -> Position {
        let is_early = |entry: &Entry| entry.index <= index && entry.term <= term;
        let early = &self.chunks[..self.chunks.partition_point(|chunk| is_early(&chunk[0]))];
        early.last().map_or(self.base, |chunk| chunk[chunk.partition_point(is_early) - 1].position())
    }

    /// Adds at least one entry.
    #[inline(always)]
    pub(crate) fn append(&mut self, new: Arc<[Entry]>) {
        assert!(!new.is_empty(), "invariant: no chunk is empty");
        let mut last = self.last;
        for entry in new.iter() {
            assert!(entry.index == last.index.next(), "invariant: the log has no gaps");
            assert!(entry.term >= last.term, "invariant: terms never decrease along the log");
            last = entry.position();
        }
        self.last = last;
        if let Some(mut total) = self.totals.last().copied() {
            self.totals.extend(new.iter().map(|entry| {
                total = total.saturating_add(entry.len() as u64);
                total
            }));
        }
        self.chunks.push(new);
    }

    /// Removes the entry at `from` and all later ones.
    pub(crate) fn truncate(&mut self, from: Index) {
        let (chunk, offset) = self.find(from).expect("invariant: a truncation starts at an existing entry");
        let kept = (offset > 0).then(|| self.chunks[chunk][..offset].into());
        self.chunks.truncate(chunk);
        self.chunks.extend(kept);
        self.last = self.chunks.last().and_then(|chunk| chunk.last()).map_or(self.base, Entry::position);
        self.totals.truncate(self.count_through(self.last.index) + 1);
    }

    /// Removes the entries through `index` from memory.
    pub(crate) fn compact(&mut self, index: Index) {
        let Some((chunk, offset)) = self.find(index) else { return };
        self.totals.drain(..self.count_through(index).min(self.totals.len()));
        self.base = self.chunks[chunk][offset].position();
        let rest = &self.chunks[chunk][offset + 1..];
        let kept = (!rest.is_empty()).then(|| rest.into());
        self.chunks.splice(..=chunk, kept);
    }

    /// Adds every entry. This is meant for comparing states, not for every event of a long run.
    pub(crate) fn digest(&self, digest: &mut Digest) {
        // The rest follows from the entries. Their division into chunks only decides whether memory is shared.
        let Self { base, last: _, chunks: _, totals: _ } = self;
        digest.word(base.term.0);
        digest.word(base.index.0);
        digest.count(self.entries().len());
        for entry in self.entries().iter() {
            entry.digest(digest);
        }
    }

    /// Returns the place of a stored entry: the number of its chunk, and its offset there.
    #[inline(always)]
    fn find(&self, index: Index) -> Option<(usize, usize)> {
        if index > self.last.index || index <= self.base.index {
            return None;
        }
        // Each later chunk has at least one of the later entries. So a recent entry needs no long search, and mostly none.
        let later = (self.last.index.0 - index.0) as usize;
        let earliest = (self.chunks.len() - 1).saturating_sub(later);
        if self.chunks[earliest][0].index == index {
            return Some((earliest, 0));
        }
        Some(self.search(earliest, index))
    }

    /// Returns the place of a stored entry that is in the chunk `earliest`, or in a later one.
    #[inline(never)]
    fn search(&self, earliest: usize, index: Index) -> (usize, usize) {
        let chunk = earliest + self.chunks[earliest + 1..].partition_point(|chunk| chunk[0].index <= index);
        (chunk, (index.0 - self.chunks[chunk][0].index.0) as usize)
    }

    /// Returns the number of stored entries through `index`.
    fn count_through(&self, index: Index) -> usize {
        (index.0 - self.base.index.0) as usize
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

    fn indexes<'a>(entries: impl Iterator<Item = &'a Entry>) -> Vec<u64> {
        entries.map(|entry| entry.index.0).collect()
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
        assert_eq!(indexes(log.entries().iter()), [1]);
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
        log.append([command((4, 2))].into());
        assert_eq!(bytes(&log, 0, 4), 9);
        log.stop_counting_bytes();
        log.append([command((5, 30))].into());
        log.count_bytes();
        assert_eq!(bytes(&log, 3, 5), 32);
    }

    #[test]
    fn compacted_entries_match_every_leader() {
        let mut log = log(&[1, 1, 3, 3]);
        log.compact(Index(3));
        log.compact(Index(2));
        assert_eq!((log.base(), indexes(log.entries().iter())), (Position { term: Term(3), index: Index(3) }, vec![4]));
        let table = [(9, 1, true), (3, 3, true), (2, 3, false), (3, 4, true), (4, 4, false), (3, 5, false)];
        for (term, index, matches) in table {
            assert_eq!(log.matches(Position { term: Term(term), index: Index(index) }), matches, "{term}/{index}");
        }
    }

    #[test]
    fn the_division_into_chunks_changes_no_answer() {
        let whole = log(&[1, 1, 2, 2, 2, 4]);
        let entries: Vec<Entry> = whole.entries().iter().cloned().collect();
        for cuts in 0..32 {
            let mut divided = log(&[]);
            entries.chunk_by(|_, next| cuts >> (next.index.0 - 2) & 1 == 0).for_each(|new| divided.append(new.into()));
            for (compacted, kept) in (0..=6).flat_map(|kept| (0..=kept).map(move |compacted| (compacted, kept))) {
                let mut log = divided.clone();
                log.compact(Index(compacted as u64));
                entries.get(kept).into_iter().for_each(|first| log.truncate(first.index));
                let base = entries[..compacted].last().map_or(Position::ZERO, Entry::position);
                assert_holds(&log, base, &entries[compacted..kept]);
            }
        }
    }

    fn assert_holds(log: &Log, base: Position, entries: &[Entry]) {
        assert_eq!((log.base(), log.last()), (base, entries.last().map_or(base, Entry::position)));
        assert!(log.entries().iter().eq(entries) && log.entries().len() == entries.len(), "{log:?}");
        for (index, number) in (0..8).flat_map(|index| (0..8).map(move |number| (Index(index), number))) {
            let rest = entries.iter().skip_while(|entry| entry.index != index);
            assert_eq!(log.get(index), rest.clone().next());
            assert!(log.slice(index, number as usize).eq(rest.take(number as usize)), "{log:?}");
            let early = entries.iter().rfind(|entry| entry.index <= index && entry.term <= Term(number));
            assert_eq!(log.last_at_most(index, Term(number)), early.map_or(base, Entry::position));
        }
    }

    #[test]
    #[should_panic(expected = "invariant: the log has no gaps")]
    fn an_entry_after_a_gap_is_refused() {
        log(&[1]).append([Entry { term: Term(1), index: Index(3), payload: Payload::Noop }].into());
    }
}
