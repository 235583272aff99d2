//! The restart by which a control run tells whether a server is stuck. A plan has no faults after the heal.

use std::collections::BTreeMap;

use sim::{Io, NodeId, Time};

use crate::vocabulary::Vocabulary;

/// A constant that restarts the programs of some nodes, each at a time of the run. They keep their disks.
pub struct ScheduledRestarts(pub BTreeMap<NodeId, Time>);

/// The restart that one boot waits for.
#[derive(Clone, Copy)]
pub(super) struct PendingRestart {
    time: Time,
    /// By the clock of the process, whose rate can be wrong.
    pub(super) deadline: Time,
}

impl PendingRestart {
    pub(super) fn of(io: &Io<'_, Vocabulary>) -> Option<PendingRestart> {
        let time = *io.context().get::<ScheduledRestarts>()?.0.get(&io.id())?;
        PendingRestart { time, deadline: Time::ZERO }.unless_due(io)
    }

    pub(super) fn unless_due(self, io: &Io<'_, Vocabulary>) -> Option<PendingRestart> {
        (io.run_time() < self.time).then(|| PendingRestart { deadline: io.now() + (self.time - io.run_time()), ..self })
    }
}
