//! The compaction of the log, so that it does not grow forever.

use omnipaxos::CompactionErr;
use sim::{Io, NodeId};

use super::super::message::{Message, Protocol};
use super::super::usage::Compaction;
use super::Node;

impl<const S: bool> Node<S> {
    /// Compacts the log if enough entries are decided.
    pub(super) fn compact(&mut self, io: &mut Io<'_, Protocol<S>>) {
        let (decided, compacted) = (self.paxos.get_decided_idx(), self.paxos.get_compacted_idx());
        let enough = |through: usize| through - compacted >= io.knob("compact_every") as usize;
        match self.usage.compaction {
            Compaction::TrimDecided => {
                let through = self.decided_by_all(io).min(decided).max(compacted);
                if enough(through) {
                    match self.paxos.trim(Some(through)) {
                        // This node does not lead, or does not know yet that all nodes have decided these entries.
                        Ok(()) | Err(CompactionErr::NotCurrentLeader(_) | CompactionErr::NotAllDecided(_)) => {}
                        Err(error) => {
                            panic!("trim through {through}, with {decided} decided and {compacted} trimmed: {error}")
                        }
                    }
                }
            }
            Compaction::TrimAccepted if enough(decided) => _ = self.paxos.trim(None),
            Compaction::Snapshot if enough(decided) => {
                let local_only = io.draw("local_only").is_multiple_of(2);
                self.paxos.snapshot(None, local_only).expect("decided entries can be compacted");
            }
            Compaction::TrimAccepted | Compaction::Snapshot | Compaction::SnapshotAtOnce => {}
        }
    }

    /// Takes a snapshot at the end of each step. Decided entries are applied by then, and the crate has no further
    /// input yet.
    pub(super) fn compact_at_once(&mut self, io: &mut Io<'_, Protocol<S>>) {
        if self.usage.compaction == Compaction::SnapshotAtOnce
            && self.paxos.get_decided_idx() > self.paxos.get_compacted_idx()
        {
            // The other nodes take their snapshots themselves, so a request to them is rare and changes nothing.
            let local_only = !io.draw("everywhere").is_multiple_of(8);
            self.paxos.snapshot(None, local_only).expect("decided entries can be compacted");
            self.write(io);
        }
    }

    pub(super) fn state_compacted(&mut self, io: &mut Io<'_, Protocol<S>>) {
        let compacted = self.paxos.get_compacted_idx();
        if compacted > self.stated.compacted {
            self.stated.compacted = compacted;
            if !self.usage.compaction.is_by_snapshot() {
                io.reached("trimmed");
            }
        }
    }

    /// Sends the decided index to the peers, if they need it for trims.
    pub(super) fn send_decided(&self, io: &mut Io<'_, Protocol<S>>) {
        if self.usage.compaction != Compaction::TrimDecided {
            return;
        }
        let decided = self.paxos.get_decided_idx() as u64;
        for index in 0..io.nodes().len() {
            let peer = io.nodes()[index];
            if peer != io.id() {
                io.send_after(self.last, peer, Message::Decided(decided));
            }
        }
    }

    fn decided_by_all(&self, io: &Io<'_, Protocol<S>>) -> usize {
        let peers = io.nodes().iter().filter(|node: &&NodeId| **node != io.id());
        let decided = peers.map(|peer| self.decided.get(peer).copied().unwrap_or_default());
        decided.min().unwrap_or_default() as usize
    }
}
