//! The inputs and effects of a node.

use crate::id::{Caller, NodeId};
use crate::message::{Packet, Request, Response};
use crate::notice::Notice;

/// An event for a node.
#[derive(Clone, Debug)]
pub enum Input {
    /// The interval between two heartbeats has passed.
    Tick,
    /// A packet of another node arrived.
    Packet {
        /// The sender.
        from: NodeId,
        /// The packet.
        packet: Packet,
    },
    /// A request of a client arrived.
    Request {
        /// The address for the response.
        from: Caller,
        /// The request.
        request: Request,
    },
    /// Records of the journal are durable.
    Synced {
        /// The number of the last one.
        through: u64,
    },
    /// An operator wants a node to leave for good. The wish can be lost, so repeat it until the placement shows
    /// [`MemberState::Removed`](crate::MemberState::Removed).
    Remove(NodeId),
}

/// An action for the host. The node itself delays all messages that depend on a sync.
#[derive(Clone, Debug)]
pub enum Effect {
    /// Append a record to the journal.
    Append(Vec<u8>),
    /// Make the journal durable, including the records of earlier starts. Then report [`Input::Synced`].
    Sync {
        /// The number of the last record.
        through: u64,
    },
    /// Remove any number of old records from the beginning of the journal.
    Trim {
        /// The number of the first record that must stay.
        before: u64,
    },
    /// Send a packet.
    Send {
        /// The receiver.
        to: NodeId,
        /// The packet.
        packet: Packet,
    },
    /// Send a response to a client.
    Respond {
        /// The address of the client.
        to: Caller,
        /// The response.
        response: Response,
    },
    /// Log or count an event.
    Notice(Notice),
    /// Stop this node for good: the cluster knows its name with another journal. It may have forgotten votes and writes.
    DataLost,
}
