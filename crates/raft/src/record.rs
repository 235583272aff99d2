//! Durable state: the records written to disk, and the state rebuilt from them.

use crate::entry::Entry;
use crate::error::RecoveryError;
use crate::id::{Index, NodeId, Position, Term};
use crate::snapshot::Snapshot;

/// The durable state of a node besides its log (Raft figure 2).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct HardState {
    /// The latest term entered by this node.
    pub term: Term,
    /// The node's vote in that term, if any. A vote never changes within a term.
    pub voted_for: Option<NodeId>,
}

/// A change to durable state. It is exhaustive on purpose: a host that does not know a kind would lose it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Record {
    /// Replaces the hard state.
    HardState(HardState),
    /// Removes the entry at `from` and all later ones.
    Truncate {
        /// The first index to remove: after the snapshot, at most the last index.
        from: Index,
    },
    /// Appends an entry to the log.
    Append(Entry),
    /// Replaces the whole state. Once this record is durable, the host may remove all earlier ones.
    Snapshot {
        /// The hard state, as in [`Record::HardState`].
        hard_state: HardState,
        /// The snapshot.
        snapshot: Snapshot,
        /// The entries after the snapshot. As records of their own, a crash could separate them from it, and a journal
        /// that later begins with this snapshot would have a gap.
        entries: Vec<Entry>,
    },
}

/// The durable state of a starting node: the contents of its disk, or [`Recovered::default`] for a new node.
///
/// The node treats all of it as durable. If only the process crashed, the host may read data that is still in a cache.
/// It must sync before it builds the node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Recovered {
    /// The latest hard state.
    pub hard_state: HardState,
    /// The latest snapshot. The state machine continues from its state.
    pub snapshot: Option<Snapshot>,
    /// All entries after the snapshot, or from index 1.
    pub log: Vec<Entry>,
}

impl Recovered {
    /// Applies one record. A host that keeps a journal replays its records in the order of writing. A crash may have
    /// left any prefix of the journal.
    ///
    /// If the beginning of the journal was removed, skip all records before the first [`Record::Snapshot`].
    ///
    /// # Errors
    ///
    /// The record contradicts an earlier one. The state is then unchanged.
    pub fn replay(&mut self, record: Record) -> Result<(), RecoveryError> {
        match record {
            Record::HardState(hard_state) => {
                check_successor(self.hard_state, hard_state)?;
                self.hard_state = hard_state;
            }
            Record::Truncate { from } => self.truncate(from)?,
            Record::Append(entry) => {
                check_entry(self.last(), &entry, self.hard_state.term)?;
                self.log.push(entry);
            }
            Record::Snapshot { hard_state, snapshot, entries } => {
                check_successor(self.hard_state, hard_state)?;
                check_snapshot(self.base(), snapshot.last, hard_state.term)?;
                let replaced = Self { hard_state, snapshot: Some(snapshot), log: entries };
                replaced.check()?;
                *self = replaced;
            }
        }
        Ok(())
    }

    /// Rejects a state that no sequence of records from this crate can produce.
    pub(crate) fn check(&self) -> Result<(), RecoveryError> {
        check_hard_state(self.hard_state)?;
        if let Some(snapshot) = &self.snapshot {
            check_snapshot(Position::ZERO, snapshot.last, self.hard_state.term)?;
        }
        let mut last = self.base();
        for entry in &self.log {
            check_entry(last, entry, self.hard_state.term)?;
            last = entry.position();
        }
        Ok(())
    }

    /// Returns the position before the first entry of the log.
    pub(crate) fn base(&self) -> Position {
        self.snapshot.as_ref().map_or(Position::ZERO, |snapshot| snapshot.last)
    }

    fn last(&self) -> Position {
        self.log.last().map_or(self.base(), Entry::position)
    }

    fn truncate(&mut self, from: Index) -> Result<(), RecoveryError> {
        let last = self.last().index;
        let kept = from.0.checked_sub(self.base().index.0 + 1).filter(|_| from <= last);
        match kept.and_then(|kept| usize::try_from(kept).ok()) {
            Some(kept) => self.log.truncate(kept),
            None => return Err(RecoveryError::TruncatedOutside { from, last }),
        }
        Ok(())
    }
}

fn check_hard_state(HardState { term, voted_for }: HardState) -> Result<(), RecoveryError> {
    if term > Term::HIGHEST {
        return Err(RecoveryError::TermOutOfRange { highest: Term::HIGHEST, received: term });
    }
    match voted_for {
        Some(voted_for) if term == Term::ZERO => Err(RecoveryError::VoteInTermZero { voted_for }),
        _ => Ok(()),
    }
}

fn check_successor(old: HardState, new: HardState) -> Result<(), RecoveryError> {
    check_hard_state(new)?;
    if new.term < old.term {
        return Err(RecoveryError::TermWentBack { at_least: old.term, received: new.term });
    }
    match old.voted_for {
        Some(cast) if new.term == old.term && new.voted_for != Some(cast) => {
            Err(RecoveryError::VoteChanged { term: new.term, cast, received: new.voted_for })
        }
        _ => Ok(()),
    }
}

fn check_snapshot(after: Position, last: Position, term: Term) -> Result<(), RecoveryError> {
    if last.index <= after.index {
        return Err(RecoveryError::SnapshotWentBack { after: after.index, received: last.index });
    }
    check_term(after.term, last, term)
}

fn check_entry(last: Position, entry: &Entry, term: Term) -> Result<(), RecoveryError> {
    let expected = last.index.next();
    if entry.index != expected {
        return Err(RecoveryError::IndexGap { expected, received: entry.index });
    }
    check_term(last.term, entry.position(), term)
}

/// Checks the term of an entry: at least that of the entry before it, and at most the term of the node.
fn check_term(
    at_least: Term,
    Position { term: received, index }: Position,
    at_most: Term,
) -> Result<(), RecoveryError> {
    if received == Term::ZERO {
        return Err(RecoveryError::EntryOfTermZero { index });
    }
    if received < at_least {
        return Err(RecoveryError::TermDecreased { index, at_least, received });
    }
    if received > at_most {
        return Err(RecoveryError::EntryAboveTerm { index, at_most, received });
    }
    Ok(())
}
