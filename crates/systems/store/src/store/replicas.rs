//! Creates and drops the replicas of a node.

use std::sync::Arc;

use raft::Snapshot;

use super::Store;
use crate::id::{GroupId, ReplicaId};
use crate::journal::{Owner, Record};
use crate::machine::Machine;
use crate::notice::Notice;
use crate::placement::Placement;
use crate::replica::Replica;

impl Store {
    /// Creates this node's replicas in a new cluster, and returns the first placement.
    pub(super) fn bootstrap(&mut self) -> Arc<Placement> {
        // A crash may have interrupted an earlier founding, perhaps with other settings.
        while let Some((group, _)) = self.replicas.pop_first() {
            self.out.journal.forget(group);
        }
        self.out.journal.trim();
        let placement = Arc::new(self.config.founding.clone());
        for (&group, assignment) in &placement.groups {
            if let Some(id) = assignment.roster.on(self.config.id) {
                self.create(group, id, Some(Machine::founding(group, &placement)));
            }
        }
        placement
    }

    pub(super) fn learn(&mut self, placement: Arc<Placement>) {
        if self.placement.epoch.is_before(placement.epoch) {
            self.adopt(placement);
        }
    }

    /// Creates and drops replicas to match the placement. Unlisted groups stay.
    ///
    /// The node writes the placement before it drops a replica, and no later placement names a removed replica. So a
    /// dropped replica never returns without its votes and entries.
    pub(super) fn adopt(&mut self, placement: Arc<Placement>) {
        self.placement = Arc::clone(&placement);
        self.informed.clear();
        self.write_checkpoint();
        self.out.notice(Notice::Placed(Arc::clone(&placement)));
        if placement.is_impostor(self.config.id, self.disk) {
            return self.out.stop();
        }
        for (&group, assignment) in &placement.groups {
            let wanted = assignment.roster.on(self.config.id);
            if self.replicas.get(&group).map(Replica::id) == wanted {
                continue;
            }
            if let Some(replica) = self.replicas.remove(&group) {
                self.out.journal.forget(group);
                self.out.notice(Notice::Dropped(group, replica.id()));
            }
            if let Some(id) = wanted {
                self.create(group, id, None);
            }
        }
    }

    /// Creates the replicas of ranges that are too new for the placement.
    pub(super) fn create_split_ranges(&mut self) {
        let missing = |parent: &Replica| {
            let machine = parent.machine()?;
            let (group, snapshot) = machine.shard()?.handover.as_ref()?;
            let is_new = !self.placement.groups.contains_key(group) && !self.replicas.contains_key(group);
            let id = machine.roster.on(self.config.id)?;
            is_new.then(|| (*group, id, snapshot.clone()))
        };
        for (group, id, snapshot) in self.replicas.values().filter_map(missing).collect::<Vec<_>>() {
            self.create(group, id, Some(snapshot));
        }
    }

    fn create(&mut self, group: GroupId, id: ReplicaId, snapshot: Option<Snapshot>) {
        self.replicas.insert(group, Replica::create(group, id, snapshot, &self.config, &mut self.out));
    }

    pub(super) fn shorten_journal(&mut self) {
        match self.out.journal.overdue(self.config.log_bytes) {
            Some(Owner::Node) => self.write_checkpoint(),
            Some(Owner::Replica(group)) => self.replicas[&group].write_checkpoint(&mut self.out),
            None => {}
        }
        self.out.journal.trim();
    }

    fn write_checkpoint(&mut self) {
        self.out.journal.append(&Record::Node(self.config.id, self.disk, Arc::clone(&self.placement)));
    }
}
