//! The content of the log.

use std::sync::Arc;

use crate::id::{Ballot, Slot};

/// The value of a slot.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Value {
    /// No content. A new leader fills gaps with it (§3).
    Noop,
    /// A command for the state machine, opaque to this crate.
    Command(Arc<[u8]>),
}

/// A value that a leader proposed for a slot.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Proposal {
    /// The slot.
    pub slot: Slot,
    /// The leader's ballot.
    pub ballot: Ballot,
    /// The value.
    pub value: Value,
}

/// The state machine after some chosen values.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Snapshot {
    /// The last included slot.
    pub last: Slot,
    /// The state, opaque to this crate.
    pub state: Arc<[u8]>,
}
