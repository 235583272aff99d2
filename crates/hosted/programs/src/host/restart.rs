//! The restart by which a control run tells whether a server is stuck. A plan has no faults after the heal.

use std::collections::BTreeMap;

use sim::{Io, NodeId, Time};

use super::alarm::Alarm;
use crate::vocabulary::Vocabulary;

/// A constant that restarts the programs of some nodes, each at a time of the run. They keep their disks.
pub struct ScheduledRestarts(pub BTreeMap<NodeId, Time>);

/// Returns the restart that one boot waits for.
pub(super) fn pending(io: &Io<'_, Vocabulary>) -> Option<Alarm> {
    Alarm::at(*io.context().get::<ScheduledRestarts>()?.0.get(&io.id())?, io)
}
