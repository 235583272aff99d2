//! The connections on which servers still wait for a client that has vanished.

use std::collections::BTreeSet;

use sim::{Io, NodeId, READ_TIMEOUT_MAX, Time};

use crate::vocabulary::Vocabulary;

#[derive(Default)]
pub(super) struct VanishedClients {
    /// Each server, with the fingerprint of its connection.
    all: BTreeSet<(NodeId, u64)>,
    /// The first time at which somebody has waited for them, since one was last closed.
    awaited_since: Option<Time>,
}

fn with<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut VanishedClients) -> T) -> Option<T> {
    Some(action(&mut *io.shared().lock()?))
}

pub(super) fn on_vanishing(connection: u64, io: &Io<'_, Vocabulary>) {
    with(io, |open| open.all.insert((io.id(), connection)));
}

pub(super) fn on_close(connection: u64, io: &Io<'_, Vocabulary>) {
    with(io, |open| {
        if open.all.remove(&(io.id(), connection)) {
            open.awaited_since = None;
        }
    });
}

pub(super) fn on_boot(io: &Io<'_, Vocabulary>) {
    with(io, |open| open.all.retain(|(server, _)| *server != io.id()));
}

/// Whether a check must still wait. A server with one worker gives up one such connection after another, and serves nobody meanwhile.
pub fn may_occupy_a_server(io: &Io<'_, Vocabulary>) -> bool {
    let may_time_out = |open: &mut VanishedClients| {
        !open.all.is_empty() && io.run_time() - *open.awaited_since.get_or_insert(io.run_time()) <= READ_TIMEOUT_MAX
    };
    with(io, may_time_out) == Some(true)
}
