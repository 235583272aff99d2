//! The data of snapshots: a snapshot, one of its parts, and snapshots on their way.

use std::mem;
use std::sync::Arc;

use crate::digest::Digest;
use crate::id::Position;
use crate::members::Members;

/// The state of the state machine after an entry. It replaces this entry and all earlier ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Snapshot {
    /// The position of the last entry that the state includes.
    pub last: Position,
    /// The members as of that entry.
    pub members: Arc<Members>,
    /// The state, opaque to this crate.
    pub state: Arc<[u8]>,
}

/// A part of a snapshot on its way to a follower.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Part {
    /// The position of the last entry that the snapshot includes.
    pub last: Position,
    /// The members as of that entry.
    pub members: Arc<Members>,
    /// The length of the whole state in bytes.
    pub total: u64,
    /// The place of `bytes` in the state.
    pub offset: u64,
    /// The bytes. A part without bytes is an offer.
    pub bytes: Arc<[u8]>,
}

/// A snapshot on its way to a follower. It stays the same if the leader compacts its log again.
#[derive(Clone, Debug)]
pub(crate) struct Outgoing {
    pub(crate) snapshot: Snapshot,
    /// The offset of the part sent last.
    offset: u64,
    /// The number of requests for that part.
    requests: u32,
}

/// A snapshot that has partly arrived.
#[derive(Clone, Debug, Default)]
pub(crate) struct Incoming {
    last: Position,
    state: Vec<u8>,
}

impl Outgoing {
    pub(crate) fn new(snapshot: Snapshot) -> Self {
        Self { snapshot, offset: 0, requests: 0 }
    }

    /// Whether the follower has asked for a part.
    pub(crate) fn has_begun(&self) -> bool {
        self.requests > 0
    }

    /// Records a request for a part. Returns whether to send the part.
    ///
    /// Each heartbeat causes a request, even if the part is still on its way. So a repeated request does not mean a
    /// loss. If each one were answered, copies could fill a slow link, and no new part would arrive. So only
    /// requests 1, 4, 8, 16, … are answered.
    pub(crate) fn is_due(&mut self, last: Position, offset: u64) -> bool {
        if last != self.snapshot.last {
            return false;
        }
        self.requests = if offset == self.offset { self.requests.saturating_add(1) } else { 1 };
        self.offset = offset;
        self.requests.is_power_of_two() && self.requests != 2
    }

    pub(crate) fn digest(&self, digest: &mut Digest) {
        let Self { snapshot, offset, requests } = self;
        snapshot.digest(digest);
        digest.word(*offset);
        digest.word(u64::from(*requests));
    }
}

impl Snapshot {
    /// Returns up to `limit` bytes from `offset`.
    pub(crate) fn part(&self, offset: u64, limit: usize) -> Part {
        let start = usize::try_from(offset).unwrap_or(usize::MAX).min(self.state.len());
        let end = start.saturating_add(limit).min(self.state.len());
        let Self { last, members, state } = self;
        Part {
            last: *last,
            members: Arc::clone(members),
            total: state.len() as u64,
            offset,
            bytes: state[start..end].into(),
        }
    }

    pub(crate) fn digest(&self, digest: &mut Digest) {
        let Self { last, members, state } = self;
        digest.word(last.term.0);
        digest.word(last.index.0);
        members.digest(digest);
        digest.bytes(state);
    }
}

impl Part {
    /// Whether a correct node can have sent this part.
    pub(crate) fn is_well_formed(&self) -> bool {
        let end = self.offset.checked_add(self.bytes.len() as u64);
        // The upper bound leaves room for all later entries.
        let has_entries = (1..=u64::MAX >> 1).contains(&self.last.index.0);
        self.last.is_possible() && has_entries && end.is_some_and(|end| end <= self.total)
    }
}

impl Incoming {
    /// Adds a part. Returns false if it is not the next one.
    pub(crate) fn add(&mut self, part: &Part) -> bool {
        if self.last != part.last {
            *self = Self { last: part.last, state: Vec::new() };
        }
        let is_next = part.offset == self.state.len() as u64;
        if is_next {
            self.state.extend_from_slice(&part.bytes);
        }
        is_next
    }

    /// The number of bytes that have arrived.
    pub(crate) fn len(&self) -> u64 {
        self.state.len() as u64
    }

    /// Takes the state out, and leaves nothing.
    pub(crate) fn take(&mut self) -> Arc<[u8]> {
        mem::take(self).state.into()
    }

    pub(crate) fn digest(&self, digest: &mut Digest) {
        let Self { last, state } = self;
        digest.word(last.term.0);
        digest.word(last.index.0);
        digest.bytes(state);
    }
}
