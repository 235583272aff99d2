//! The logs on the disks of the nodes.

use sim::{Event, NodeId, Observed, ProcessEvent};

use super::chain::{Chain, Link};
use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};

/// The log on each node's disk, as published by the engine and read back at each boot.
#[derive(Clone, Debug, Default)]
pub(crate) struct Disks {
    nodes: Vec<NodeId>,
    disks: Vec<Disk>,
}

/// The log on one disk.
///
/// It stays unchanged during a boot until the node reads a different entry: a process may crash before it has read
/// everything, or refuse to serve.
#[derive(Clone, Debug, Default)]
struct Disk {
    log: Chain,
    /// The last index read by the current incarnation.
    read: u64,
}

impl Disks {
    pub(crate) fn new(nodes: &[NodeId]) -> Disks {
        Disks { nodes: nodes.to_vec(), disks: vec![Disk::default(); nodes.len()] }
    }

    #[inline(always)]
    pub(crate) fn observe<P: Replicated>(&mut self, observed: &Observed<'_, P>) {
        // Most events concern no disk, so the search for the node comes last.
        match (observed.what, log_fact(observed)) {
            (Event::Process(ProcessEvent::Booted { .. }), _) => self.change(observed.node, |disk| disk.read = 0),
            (_, Some(LogFact::DurablyTruncated { from })) => {
                self.change(observed.node, |disk| disk.log.truncate(*from))
            }
            (_, Some(LogFact::Durable(entry))) => self.change(observed.node, |disk| _ = disk.log.append(entry)),
            (_, Some(LogFact::Recovered(entry))) => self.change(observed.node, |disk| disk.recover(entry)),
            (_, Some(LogFact::Restarted { .. })) => self.change(observed.node, Disk::restart),
            _ => {}
        }
    }

    fn change(&mut self, node: NodeId, change: impl FnOnce(&mut Disk)) {
        if let Some(slot) = self.slot(node) {
            change(&mut self.disks[slot]);
        }
    }

    /// Returns the nodes with a matching link at `index`.
    pub(crate) fn holders(
        &self,
        index: u64,
        matches: impl Fn(&Link) -> bool + Clone,
    ) -> impl Iterator<Item = NodeId> + Clone {
        let held = self.nodes.iter().zip(&self.disks);
        held.filter(move |(_, disk)| disk.log.get(index).is_some_and(|link| matches(&link))).map(|(node, _)| *node)
    }

    /// The log on the disk of `node`, or `None` if it is no node.
    pub(crate) fn of(&self, node: NodeId) -> Option<&Chain> {
        self.slot(node).map(|slot| &self.disks[slot].log)
    }

    fn slot(&self, node: NodeId) -> Option<usize> {
        self.nodes.iter().position(|known| *known == node)
    }
}

impl Disk {
    fn recover(&mut self, entry: &Entry) {
        if self.log.entry(entry.index) != Some(*entry) {
            self.log.truncate(entry.index);
            self.log.append(entry);
        }
        self.read = entry.index;
    }

    fn restart(&mut self) {
        self.log.truncate(self.read.saturating_add(1));
    }
}
