//! The clients whose connection a fault has killed without their knowledge.
//!
//! 1. A client sends a request, and the server's kernel acknowledges it.
//! 2. The server's machine crashes, and comes back.
//! 3. The client has nothing to retransmit, so no reset ever reaches it, and it waits for ever.
//!
//! No server could end that wait, so such a client does not violate `recovery`.

use std::collections::BTreeMap;

use os::packet::{Connection, Content, Segment};
use sim::{Io, NodeId};

use crate::run_state::StateSlot;
use crate::vocabulary::Vocabulary;

/// The connections between a node and a client whose end the client has not seen.
#[derive(Default)]
pub(super) struct ClientConnections(BTreeMap<Connection, Ends>);

struct Ends {
    node: NodeId,
    client: NodeId,
    /// The number of the node's last segment.
    sent: u32,
    /// The number of the next segment that the client expects, once it has answered the handshake.
    expected: Option<u32>,
    has_finished: bool,
    /// Whether the node has rebooted, or has sent a reset.
    is_forgotten: bool,
}

impl StateSlot<ClientConnections> {
    /// Whether a client has a connection that its node has given up. Long after the heal, a node would have repeated a lost segment otherwise.
    pub(super) fn is_stranded(&self, client: NodeId) -> bool {
        let is_dead =
            |ends: &Ends| ends.expected.is_some_and(|next| ends.is_forgotten || (1..=ends.sent).contains(&next));
        self.lock().is_some_and(|all| all.0.values().any(|it| it.client == client && is_dead(it)))
    }

    pub(super) fn on_boot(&self, io: &Io<'_, Vocabulary>) {
        let Some(mut all) = self.lock() else { return };
        all.0.retain(|_, ends| ends.client != io.id());
        all.0.values_mut().for_each(|ends| ends.is_forgotten |= ends.node == io.id());
    }

    pub(super) fn on_send(&self, receiver: NodeId, segment: &Segment, io: &Io<'_, Vocabulary>) {
        let is_followed = receiver.is_client() != io.id().is_client();
        let Some(mut all) = is_followed.then(|| self.lock()).flatten() else { return };
        if receiver.is_client() && matches!(segment.content, Content::Open { .. } | Content::Accept { .. }) {
            let (node, client) = (io.id(), receiver);
            let ends = Ends { node, client, sent: 0, expected: None, has_finished: false, is_forgotten: false };
            all.0.entry(segment.connection).or_insert(ends);
        }
        let Some(ends) = all.0.get_mut(&segment.connection) else { return };
        match (&segment.content, receiver.is_client()) {
            (Content::Reset, true) => ends.is_forgotten = true,
            (Content::Bytes(_) | Content::Finish, true) => {
                ends.sent = ends.sent.max(segment.number);
                ends.has_finished |= segment.content == Content::Finish;
            }
            (_, true) | (Content::Open { .. }, false) => {}
            (content, false) if *content == Content::Reset || (ends.has_finished && segment.expects > ends.sent) => {
                all.0.remove(&segment.connection);
            }
            (_, false) => ends.expected = ends.expected.max(Some(segment.expects)),
        }
    }

    pub(super) fn on_receive(&self, segment: &Segment, io: &Io<'_, Vocabulary>) {
        if io.id().is_client()
            && segment.content == Content::Reset
            && let Some(mut all) = self.lock()
        {
            all.0.remove(&segment.connection);
        }
    }
}
