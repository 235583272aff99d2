//! The inputs of a node.

use std::sync::Arc;

use crate::id::{NodeId, WriteId};
use crate::message::Message;
use crate::value::Snapshot;

/// An event for the node. Inputs may come in any order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// A message arrived.
    Message {
        /// The sender, as authenticated by the host. The node ignores strangers.
        from: NodeId,
        /// The message.
        message: Message,
    },
    /// The node should stand for election with a new ballot.
    Campaign,
    /// A leader should contact all acceptors. Their answers reveal lost messages.
    Heartbeat,
    /// A leader should become a follower.
    Resign,
    /// A client proposes a command. The node takes it, or answers with [`Effect::Refused`](crate::Effect::Refused). A change of the
    /// leader may lose it.
    Propose {
        /// The command.
        command: Arc<[u8]>,
    },
    /// Replaces applied values by a snapshot of the state machine. The node ignores a snapshot that is not newer than its last one.
    Compact(Snapshot),
    /// A write and all earlier writes are durable.
    Persisted {
        /// The write.
        write: WriteId,
    },
}
