//! What the programs of a scenario file do with the network and their disks. Nothing here is an event.

use std::collections::BTreeSet;

use os::disk::DiskOutput;
use sim::{Io, NodeId};

use crate::vocabulary::Vocabulary;

/// The traffic and the writes of one run. `runtime::gaps` reads them.
#[derive(Clone, Default)]
pub(crate) struct Activity {
    /// The clients with data from a node since their last boot, and the nodes with data from a client.
    pub(crate) in_contact: BTreeSet<NodeId>,
    /// Whether the machine of a client has written to a file before the heal.
    pub(crate) has_notes: bool,
    /// Whether a node has written to a file after the request of a client, before the heal.
    pub(crate) has_stored: bool,
    pub(crate) has_synced: bool,
    pub(crate) has_open_port: bool,
    /// Whether a machine has got data from another one during the faults.
    pub(crate) has_traffic: bool,
    /// Whether a node has written to a file during the faults.
    pub(crate) has_written: bool,
}

pub(crate) fn on_data(from: NodeId, io: &Io<'_, Vocabulary>) {
    let Some(mut activity) = io.context().lock::<Activity>() else { return };
    activity.has_traffic |= are_faults_on(io);
    if from.is_client() != io.id().is_client() {
        activity.in_contact.insert(io.id());
    }
}

pub(crate) fn on_disk(output: &DiskOutput, io: &Io<'_, Vocabulary>) {
    let Some(mut activity) = io.context().lock::<Activity>() else { return };
    match output {
        DiskOutput::Write(..) if io.id().is_client() => activity.has_notes |= !io.is_healed(),
        DiskOutput::Write(..) => {
            activity.has_stored |= !io.is_healed() && activity.in_contact.contains(&io.id());
            activity.has_written |= are_faults_on(io);
        }
        DiskOutput::Sync { .. } => activity.has_synced |= !io.id().is_client(),
        _ => {}
    }
}

pub(crate) fn on_port(io: &Io<'_, Vocabulary>) {
    if let Some(mut activity) = io.context().lock::<Activity>() {
        activity.has_open_port = true;
    }
}

fn are_faults_on(io: &Io<'_, Vocabulary>) -> bool {
    !io.is_warming_up() && !io.is_healed()
}
