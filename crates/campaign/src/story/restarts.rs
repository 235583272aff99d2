//! The restarts in a run, each with the end of the process before it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use sim::{Death, Event, NodeId, ProcessEvent, Record, Time, Wording};

/// Follows the records of a run.
#[derive(Default)]
pub(crate) struct Restarts {
    /// The processes that have used their disks.
    with_files: BTreeSet<NodeId>,
    last_ends: BTreeMap<NodeId, Ending>,
    /// The end before each restart, by process and incarnation.
    before: BTreeMap<(NodeId, u32), Ending>,
    /// The versions of each node, in order.
    versions: BTreeMap<NodeId, Vec<&'static str>>,
}

/// The end of a process.
#[derive(Clone, Copy)]
pub(crate) struct Ending {
    is_crash: bool,
    has_files: bool,
    time: Time,
    event: u64,
}

impl Restarts {
    pub(crate) fn observe(&mut self, record: &Record) {
        let Record { node: Some(node), time, event, .. } = *record else { return };
        if let Some(version) = record.version() {
            let versions = self.versions.entry(node).or_default();
            versions.extend(Some(version).filter(|_| versions.last() != Some(&version)));
        }
        match &record.what {
            Event::Disk(_) => _ = self.with_files.insert(node),
            Event::Process(ProcessEvent::Died(death)) => {
                let (is_crash, has_files) = (*death != Death::Process, self.with_files.contains(&node));
                self.last_ends.insert(node, Ending { is_crash, has_files, time, event });
            }
            Event::Process(ProcessEvent::Booted { incarnation }) => {
                self.before.extend(self.last_ends.remove(&node).map(|ending| ((node, *incarnation), ending)));
            }
            _ => {}
        }
    }

    /// Whether a process with files has restarted after a crash.
    pub(super) fn follow_a_crash_with_files(&self) -> bool {
        self.before.values().any(|ending| ending.is_crash && ending.has_files)
    }

    /// For example `n1 1.0 -> 1.1 · n2 1.0`.
    pub(super) fn versions(&self, wording: &Wording) -> Option<String> {
        let each: Vec<String> =
            self.versions.iter().map(|(node, all)| format!("{} {}", wording.node(*node), all.join(" -> "))).collect();
        (!each.is_empty()).then(|| each.join(" · "))
    }

    /// Returns the end of a process before this boot.
    pub(crate) fn before(&self, node: NodeId, incarnation: u32) -> Option<Ending> {
        self.before.get(&(node, incarnation)).copied()
    }
}

/// For example `the crash at 0.400s (event 187)`.
impl fmt::Display for Ending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Ending { is_crash, time, event, .. } = self;
        write!(f, "the {} at {time} (event {event})", if *is_crash { "crash" } else { "stop" })
    }
}
