//! The connections on which servers still wait for a client that has vanished.

use std::collections::BTreeSet;

use sim::{Io, NodeId, READ_TIMEOUT_MAX, Time};

use crate::run_state::StateSlot;
use crate::vocabulary::Vocabulary;

#[derive(Default)]
pub struct VanishedClients {
    /// Each server, with the fingerprint of its connection.
    all: BTreeSet<(NodeId, u64)>,
    /// The first time at which somebody has waited for them, since one was last closed.
    awaited_since: Option<Time>,
}

impl StateSlot<VanishedClients> {
    pub(super) fn on_vanishing(&self, connection: u64, io: &Io<'_, Vocabulary>) {
        self.lock().iter_mut().for_each(|open| _ = open.all.insert((io.id(), connection)));
    }

    pub(super) fn on_close(&self, connection: u64, io: &Io<'_, Vocabulary>) {
        if let Some(mut open) = self.lock()
            && open.all.remove(&(io.id(), connection))
        {
            open.awaited_since = None;
        }
    }

    pub(super) fn on_boot(&self, io: &Io<'_, Vocabulary>) {
        self.lock().iter_mut().for_each(|open| open.all.retain(|(server, _)| *server != io.id()));
    }

    /// Whether a check must still wait. A server with one worker gives up one such connection after another, and serves nobody meanwhile.
    pub fn may_occupy_a_server(&self, io: &Io<'_, Vocabulary>) -> bool {
        self.lock().is_some_and(|mut open| {
            !open.all.is_empty() && io.run_time() - *open.awaited_since.get_or_insert(io.run_time()) <= READ_TIMEOUT_MAX
        })
    }
}
