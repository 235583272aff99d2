//! Durable state: the records on disk, and the state rebuilt from them.

use std::collections::BTreeMap;

use crate::id::{Ballot, Slot};
use crate::value::{Proposal, Snapshot};

/// A change to durable state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Record {
    /// The acceptor refuses all lower ballots.
    Promised(Ballot),
    /// The acceptor replaces the proposal of a slot.
    Accepted(Proposal),
    /// The values through this slot are chosen. A leader does not send them again, even if their ballot is older.
    Chosen(Slot),
    /// Replaces the whole state, after a new snapshot. Once this record is durable, the host may remove all earlier ones.
    Snapshot(Recovered),
}

/// The durable state of a node. A new node has the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Recovered {
    /// The promised ballot.
    pub promised: Ballot,
    /// The latest snapshot. The state machine continues from its state.
    pub snapshot: Option<Snapshot>,
    /// The last accepted proposal of each later slot.
    pub accepted: BTreeMap<Slot, Proposal>,
    /// The values through this slot are chosen.
    pub chosen: Slot,
}

impl Recovered {
    /// Applies the next record of a journal. If the host has removed old records, it begins with a [`Record::Snapshot`].
    pub fn replay(&mut self, record: Record) {
        match record {
            Record::Promised(ballot) => self.promised = ballot,
            Record::Accepted(proposal) => _ = self.accepted.insert(proposal.slot, proposal),
            Record::Chosen(slot) => self.chosen = slot,
            Record::Snapshot(state) => *self = state,
        }
    }
}
