//! The input of a ready workload.

use sim::{Io, OperationId, Protocol, content_hash, mix, sample};

/// All that a ready workload needs to select one operation of a client.
///
/// It does not depend on other operations, so an operation stays the same when the shrinker removes them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Draw {
    id: OperationId,
    random: u64,
    is_final: bool,
}

impl Draw {
    /// Returns the draw for an operation of a state machine. After the heal it is [final](Self::into_final).
    pub fn of<P: Protocol>(id: OperationId, io: &Io<'_, P>) -> Draw {
        Draw { id, random: io.operation_draw(id, "workload"), is_final: io.is_healed() }
    }

    /// Returns the draw for an operation with this random number.
    pub fn new(id: OperationId, random: u64) -> Draw {
        Draw { id, random, is_final: false }
    }

    /// Makes this a final read: the workload reads all its data, so that a lost write cannot stay unseen.
    #[must_use]
    pub fn into_final(self) -> Draw {
        Draw { is_final: true, ..self }
    }

    pub(crate) fn is_final(self) -> bool {
        self.is_final
    }

    pub(crate) fn id(self) -> OperationId {
        self.id
    }

    /// Returns a number below `end` for one part of the operation.
    pub(crate) fn below(self, end: u64, label: &str, part: u64) -> u64 {
        sample::below(mix(mix(self.random, content_hash(label)), part), end)
    }
}
