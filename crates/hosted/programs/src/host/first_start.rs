//! Points to `init` if a node fails on the remains of its first start.
//!
//! A script such as `test -d db || initdb db; exec postgres` does not survive a fault within `initdb`, and the server would get the blame.

use std::collections::BTreeMap;

use sim::{Io, NodeId, Remark};

use crate::run_state::StateSlot;
use crate::vocabulary::Vocabulary;

/// A scenario that cannot have an `init` has none.
#[derive(Default)]
pub(super) struct NodePhases(BTreeMap<NodeId, FirstStartPhase>);

#[derive(Clone, Copy, PartialEq, Eq)]
enum FirstStartPhase {
    /// Its first boot has started other processes, within the reach of faults.
    Preparing,
    HasOpenedPort,
}

impl StateSlot<NodePhases> {
    pub(super) fn on_children(&self, io: &Io<'_, Vocabulary>) {
        // A node on its own has no reason to open a port.
        let has_company = io.nodes().len() + io.clients().len() > 1;
        let is_exposed = io.incarnation() == 1 && !io.is_spared() && !io.is_warming_up();
        if has_company
            && is_exposed
            && let Some(mut nodes) = self.lock()
        {
            nodes.0.entry(io.id()).or_insert(FirstStartPhase::Preparing);
        }
    }

    pub(super) fn on_port(&self, io: &Io<'_, Vocabulary>) {
        if let Some(mut nodes) = self.lock() {
            nodes.0.insert(io.id(), FirstStartPhase::HasOpenedPort);
        }
    }

    /// Takes an exit with an error. The hint is a remark, so it changes no digest.
    pub(super) fn on_failure(&self, io: &mut Io<'_, Vocabulary>) {
        let phase = self.lock().and_then(|nodes| nodes.0.get(&io.id()).copied());
        if io.incarnation() > 1 && phase == Some(FirstStartPhase::Preparing) {
            let text = "its first start opened no port; if a fault cut short a command that prepares the disk, such as `initdb`, \
             move this command to `init`, which no fault strikes";
            io.remark(Remark::Hint { text: text.into() });
        }
    }
}
