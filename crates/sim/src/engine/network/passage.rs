//! The decision on one message.

use crate::case::parts::{Fate, FaultKind, FaultKinds};

/// The network's decision on a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Passage {
    /// The time to its arrival; none if it never arrives.
    pub(crate) latency_ns: Option<u64>,
    /// The time from its first arrival to its second, for a duplicate.
    pub(crate) again_after_ns: Option<u64>,
    /// The draw for [`Payload::corrupted`](crate::Payload::corrupted), for a damaged message.
    pub(crate) damage: Option<u64>,
    /// The faults that it met. With [`FaultKind::Clog`] among them, its time begins when the clog ends.
    pub(crate) struck: FaultKinds,
    /// The position of the plan item that decided its fate.
    pub(crate) item: Option<u32>,
}

/// The name of a message on its link.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Sent {
    pub(crate) tag: u64,
    /// The number of earlier messages with this tag on this link.
    pub(crate) occurrence: u32,
    /// The number of the session that carries the message; 0 for a datagram.
    pub(crate) session: u32,
}

/// The faults that a plan item can state for one message.
const STATED: [FaultKind; 6] = [
    FaultKind::Loss,
    FaultKind::Delay,
    FaultKind::Duplication,
    FaultKind::Reordering,
    FaultKind::Corruption,
    FaultKind::QueueOverflow,
];

impl Passage {
    /// A message that arrives after this time.
    pub(crate) fn after(latency_ns: u64) -> Passage {
        Passage { latency_ns: Some(latency_ns), ..Passage::default() }
    }

    /// A message that this kind of fault keeps from its receiver.
    pub(super) fn stopped_by(kind: FaultKind) -> Passage {
        Passage { struck: FaultKinds::NONE.with(kind), ..Passage::default() }
    }

    /// The latency of a message that met no fault and no plan item.
    #[inline]
    pub(crate) fn undisturbed(&self) -> Option<u64> {
        self.latency_ns.filter(|_| self.struck.is_empty() && self.item.is_none())
    }

    /// The fate that a plan item must state for the same to happen, if the network did more than carry the message.
    pub(super) fn fate(&self) -> Option<Fate> {
        if !self.is_weather() {
            return None;
        }
        Some(match (self.latency_ns, self.again_after_ns) {
            (None, _) => Fate::Lose,
            (Some(latency_ns), _) if self.damage.is_some() => Fate::Corrupt { latency_ns },
            (Some(latency_ns), Some(gap_ns)) => Fate::Duplicate { latency_ns, gap_ns },
            (Some(latency_ns), None) => Fate::Deliver { latency_ns },
        })
    }

    /// The fate that a plan item must state for the same to happen, if the network only carried the message.
    pub(super) fn carried(&self) -> Option<Fate> {
        let latency_ns = self.latency_ns.filter(|_| self.item.is_none() && !self.is_weather())?;
        Some(Fate::Deliver { latency_ns })
    }

    /// Whether the network itself did to the message what a plan item could have stated.
    fn is_weather(&self) -> bool {
        self.item.is_none() && STATED.into_iter().any(|kind| self.struck.contains(kind))
    }
}
