//! What the programs of a scenario file do with the network and their disks. Nothing here is an event.

use std::collections::{BTreeMap, BTreeSet};

use os::disk::DiskOutput;
use sim::{Io, NodeId};

use crate::run_state::StateSlot;
use crate::vocabulary::Vocabulary;

/// The traffic and the writes of one run. `runtime::gaps` reads them.
#[derive(Clone, Default)]
pub struct RunActivity {
    /// The clients with data from a node since their last boot, and the nodes with data from a client.
    pub in_contact: BTreeSet<NodeId>,
    /// Whether the machine of a client has written to a file before the heal.
    pub has_notes: bool,
    /// Whether a node has written to a file after the request of a client, before the heal.
    pub has_stored: bool,
    pub has_synced: bool,
    pub has_open_port: bool,
    /// Whether a machine has got data from another one during the faults.
    pub has_traffic: bool,
    /// Whether a node has written to a file during the faults.
    pub has_written: bool,
    pub requests: DiskUseOfRequests,
}

/// What the nodes do with their disks between a request and its answer. Other writes are background work, and tell nothing about a client.
#[derive(Clone, Default)]
pub struct DiskUseOfRequests {
    /// Each client that waits for a node, with the strongest effect so far. A check inside a node is a client of this node.
    open: BTreeMap<(NodeId, NodeId), DiskEffect>,
    /// The number of requests with each effect, between the start of the scripts and the heal.
    counts: [u64; 3],
    /// The strongest effect that each client has had since its boot.
    strongest: BTreeMap<NodeId, DiskEffect>,
}

/// A server may write a log for each request, but syncs only for one that changes its data.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub enum DiskEffect {
    #[default]
    None,
    Write,
    Sync,
}

impl DiskUseOfRequests {
    /// Background work can coincide with a request. A script has an effect only if one of so many requests has it.
    const REQUESTS_PER_EFFECT: u64 = 16;

    /// Forgets the requests of the set-up.
    pub fn start_counting(&mut self) {
        self.counts = [0; 3];
    }

    pub fn on_boot(&mut self, id: NodeId) {
        self.open.retain(|(client, node), _| ![client, node].contains(&&id));
        self.strongest.remove(&id);
    }

    /// Returns the strongest effect that the requests have often had.
    pub fn usual_effect(&self) -> DiskEffect {
        let [others, writes, syncs] = self.counts;
        let is_usual = |count: u64| count > 0 && count * Self::REQUESTS_PER_EFFECT >= others + writes + syncs;
        match (is_usual(syncs), is_usual(writes + syncs)) {
            (true, _) => DiskEffect::Sync,
            (false, true) => DiskEffect::Write,
            (false, false) => DiskEffect::None,
        }
    }

    pub fn effect_of(&self, client: NodeId) -> DiskEffect {
        self.strongest.get(&client).copied().unwrap_or_default()
    }

    /// Any node counts, because the one that has the request may forward it.
    fn on_effect(&mut self, effect: DiskEffect) {
        for ((client, _), so_far) in &mut self.open {
            *so_far = effect.max(*so_far);
            let strongest = self.strongest.entry(*client).or_default();
            *strongest = effect.max(*strongest);
        }
    }
}

impl StateSlot<RunActivity> {
    pub(crate) fn on_data(&self, from: NodeId, io: &Io<'_, Vocabulary>) {
        let Some(mut activity) = self.lock() else { return };
        activity.has_traffic |= are_faults_on(io);
        if from.is_client() == io.id().is_client() {
            return;
        }
        activity.in_contact.insert(io.id());
        let DiskUseOfRequests { open, counts, .. } = &mut activity.requests;
        if from.is_client() {
            open.entry((from, io.id())).or_default();
        } else if let Some(effect) = open.remove(&(io.id(), from)) {
            counts[effect as usize] += u64::from(!io.is_healed());
        }
    }

    /// Notes that the command `check` starts inside this node.
    pub fn on_check(&self, io: &Io<'_, Vocabulary>) {
        if let Some(mut activity) = self.lock() {
            activity.requests.open.insert((io.id(), io.id()), DiskEffect::None);
        }
    }

    pub(crate) fn on_disk(&self, output: &DiskOutput, io: &Io<'_, Vocabulary>) {
        let Some(mut activity) = self.lock() else { return };
        match output {
            DiskOutput::Write(..) if io.id().is_client() => activity.has_notes |= !io.is_healed(),
            DiskOutput::Write(..) => {
                activity.has_stored |= !io.is_healed() && activity.in_contact.contains(&io.id());
                activity.has_written |= are_faults_on(io);
                activity.requests.on_effect(DiskEffect::Write);
            }
            DiskOutput::Sync { .. } if !io.id().is_client() => {
                activity.has_synced = true;
                activity.requests.on_effect(DiskEffect::Sync);
            }
            _ => {}
        }
    }

    pub(crate) fn on_port(&self) {
        if let Some(mut activity) = self.lock() {
            activity.has_open_port = true;
        }
    }
}

fn are_faults_on(io: &Io<'_, Vocabulary>) -> bool {
    !io.is_warming_up() && !io.is_healed()
}
