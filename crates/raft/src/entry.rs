//! The entries of the log.

use std::sync::Arc;

use crate::digest::Digest;
use crate::id::{Index, Position, Term};
use crate::members::Members;

/// One entry of the replicated log. Cloning shares the payload.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Entry {
    /// The term of the leader that created the entry.
    pub term: Term,
    /// The entry's place in the log.
    pub index: Index,
    /// The entry's content.
    pub payload: Payload,
}

/// The content of an entry. It is exhaustive on purpose: a host that does not know a kind could not apply it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Payload {
    /// No content. A leader begins its term with such an entry, because it may commit entries of earlier terms only
    /// together with one of its own (Raft §5.4.2, §8).
    Noop,
    /// A command for the state machine, opaque to this crate.
    Command(Arc<[u8]>),
    /// The members of the cluster. They count from the moment when the entry is in the log.
    Members(Arc<Members>),
}

impl Entry {
    /// Returns the number of bytes that count towards limits.
    pub(crate) fn len(&self) -> usize {
        match &self.payload {
            Payload::Command(command) => command.len(),
            Payload::Noop | Payload::Members(_) => 0,
        }
    }

    /// Returns the entry's term and index.
    #[must_use]
    pub fn position(&self) -> Position {
        Position { term: self.term, index: self.index }
    }

    pub(crate) fn digest(&self, digest: &mut Digest) {
        let Self { term, index, payload } = self;
        digest.word(term.0);
        digest.word(index.0);
        match payload {
            Payload::Noop => digest.word(0),
            Payload::Command(bytes) => {
                digest.word(1);
                digest.bytes(bytes);
            }
            Payload::Members(members) => {
                digest.word(2);
                members.digest(digest);
            }
        }
    }
}
