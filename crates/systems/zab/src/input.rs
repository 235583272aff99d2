//! The inputs of a node.

use std::sync::Arc;

use crate::history::Snapshot;
use crate::id::{NodeId, WriteId};
use crate::message::Message;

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
    /// The node is the prospective leader, and should begin discovery.
    Campaign,
    /// A leader should contact all followers. Their answers reveal lost messages.
    Heartbeat,
    /// A leader should become a follower.
    Resign,
    /// The paper's `abcast`. The node gives the command a zxid, or answers with [`Effect::Refused`](crate::Effect::Refused). A later
    /// leader may drop the transaction, together with all later ones of its epoch.
    Propose {
        /// The command.
        command: Arc<[u8]>,
    },
    /// Replaces delivered transactions by a snapshot of the state machine. The node ignores a snapshot that is not newer than its last
    /// one.
    Compact(Snapshot),
    /// A write and all earlier writes are durable.
    Persisted {
        /// The write.
        write: WriteId,
    },
}
