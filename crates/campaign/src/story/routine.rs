//! The times at which a server shuts down or starts. It then prints what it prints at any restart, such as "DB loaded from disk".
//!
//! The run without faults cannot tell that these lines are routine, because it has no restart.

use std::collections::BTreeMap;
use std::time::Duration;

use sim::labels::READY;
use sim::{Event, NodeId, ProcessEvent, Record, Time};

/// A server can open its port, and so be ready, before it loads its data.
const START_MIN: Duration = Duration::from_secs(1);

/// Follows the records of a run.
#[derive(Default)]
pub(super) struct Routine(BTreeMap<NodeId, Vec<Restart>>);

struct Restart {
    begun: Time,
    /// None if the process has not ended, as after a fault that has killed only a child.
    booted: Option<Time>,
    ready: Option<Time>,
}

impl Routine {
    /// Notes a fault that makes these nodes shut down.
    pub(super) fn begin(&mut self, nodes: &[NodeId], time: Time) {
        for node in nodes {
            self.0.entry(*node).or_default().push(Restart { begun: time, booted: None, ready: None });
        }
    }

    pub(super) fn observe(&mut self, record: &Record) {
        let Some(restarts) = record.node.and_then(|node| self.0.get_mut(&node)) else { return };
        match &record.what {
            Event::Process(ProcessEvent::Booted { .. }) if let Some(last) = restarts.last_mut() => {
                last.booted.get_or_insert(record.time);
            }
            // If a fault cuts a slow start short, the server starts until a later boot is ready.
            Event::Fact(fact) if fact.label == READY => {
                for restart in restarts.iter_mut().filter(|restart| restart.booted.is_some()) {
                    restart.ready.get_or_insert(record.time);
                }
            }
            _ => {}
        }
    }

    /// Whether a node restarts at this time. The later lines of a server that never gets ready can tell why, so they do not count.
    pub(super) fn covers(&self, node: NodeId, time: Time) -> bool {
        self.0.get(&node).into_iter().flatten().any(|Restart { begun, booted, ready }| {
            let is_starting = |boot: Time| time <= boot || time - boot <= START_MIN || Some(time) <= *ready;
            *begun <= time && booted.is_some_and(is_starting)
        })
    }
}
