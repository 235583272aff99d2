//! The messages between nodes, and between clients and nodes. Hosts only carry them.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize};
use sessions::{Header, SessionId};

use crate::id::{DiskId, GroupId, NodeId, ReplicaId, Span, Ticket};
use crate::member::Profile;
use crate::operation::{Batch, Output};
use crate::placement::{Change, Epoch, Placement};

/// The messages of all groups from one node to another. Its encoding has an optional end, so put nothing after it in a frame.
#[derive(Clone, Hash, Serialize, Deserialize)]
pub struct Packet {
    pub(crate) epoch: Epoch,
    pub(crate) disk: DiskId,
    pub(crate) messages: Vec<Message>,
    /// Nodes up to 42ff58bf ignore bytes after the messages, but a new kind of message would make them refuse the packet.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "unless_ended")]
    pub(crate) relayed: Vec<Relayed>,
}

/// Most packets end before this field. `postcard` reports that as an error, and not as a missing field.
fn unless_ended<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Relayed>, D::Error> {
    Ok(Vec::deserialize(deserializer).unwrap_or_default())
}

#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub(crate) enum Message {
    Raft {
        group: GroupId,
        from: ReplicaId,
        to: ReplicaId,
        message: raft::Message,
    },
    /// The sender is alive, and wants to be a member.
    Hello {
        profile: Profile,
        /// The ticks since the sender's last [`Message::Welcome`].
        unanswered_ticks: u32,
    },
    /// The answer of the directory's leader to a hello.
    Welcome,
    /// A proposal for the leader of the directory.
    Change(Change),
    /// The answer to a packet with an old epoch.
    Placement(Arc<Placement>),
}

/// A message that goes through a third node, because the direct link may be broken.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub(crate) enum Relayed {
    /// A probe of the directory's leader.
    Ping { leader: NodeId, suspect: NodeId },
    /// The answer to it, which takes the same way back.
    Ack { leader: NodeId, suspect: NodeId },
    /// A proposal for that leader.
    Change(Change),
}

/// A message of a client to a node.
#[derive(Clone, Hash, Serialize, Deserialize)]
pub struct Request {
    /// The operation.
    pub ticket: Ticket,
    pub(crate) epoch: Epoch,
    pub(crate) partition: String,
    pub(crate) task: Task,
}

#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub(crate) enum Task {
    Read(Read),
    Update(Update),
}

/// A task without an entry in the log.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub(crate) enum Read {
    Get(String),
    Scan { from: String, limit: u32 },
}

/// A task with an entry in the log.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub(crate) enum Update {
    OpenSession,
    Write(Header, Batch),
}

/// A message of a node to a client.
#[derive(Clone, Hash, Serialize, Deserialize)]
pub struct Response {
    /// The operation.
    pub ticket: Ticket,
    pub(crate) reply: Reply,
}

#[derive(Clone, Hash, Serialize, Deserialize)]
pub(crate) enum Reply {
    Done(Output),
    /// The session is valid for these positions, also after later splits.
    Opened(Span, SessionId),
    Expired,
    /// The request had an old epoch.
    Stale(Arc<Placement>),
    Redirect(NodeId),
    /// The node cannot serve the request now, and knows no other node that can.
    Unavailable,
}

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "epoch {}", self.epoch.number)?;
        self.messages.iter().try_for_each(|message| match message {
            Message::Raft { group, message, .. } => write!(f, "; {group}: {message}"),
            Message::Welcome => f.write_str("; welcome"),
            Message::Hello { .. } => f.write_str("; hello"),
            Message::Change(change) => write!(f, "; {change}"),
            Message::Placement(_) => f.write_str("; the placement"),
        })?;
        self.relayed.iter().try_for_each(|message| match message {
            Relayed::Ping { leader, suspect } => write!(f, "; {leader} probes {suspect}"),
            Relayed::Ack { leader, suspect } => write!(f, "; {suspect} answers the probe of {leader}"),
            Relayed::Change(change) => write!(f, "; pass on: {change}"),
        })
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = match self.task {
            Task::Read(_) => "reads",
            Task::Update(Update::OpenSession) => "opens a session for",
            Task::Update(Update::Write(..)) => "writes",
        };
        write!(f, "operation {} {verb} {}, epoch {}", self.ticket.number, self.partition, self.epoch.number)
    }
}

impl fmt::Debug for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "operation {} ", self.ticket.number)?;
        match &self.reply {
            Reply::Done(output) => write!(f, "returned {output:?}"),
            Reply::Opened(_, session) => write!(f, "opened session {}", session.0),
            Reply::Expired => f.write_str("has an expired session"),
            Reply::Stale(placement) => write!(f, "needs epoch {}", placement.epoch.number),
            Reply::Redirect(leader) => write!(f, "belongs to {leader}"),
            Reply::Unavailable => f.write_str("must wait"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::{decode, encode};

    type ReleasedPacket = (Epoch, DiskId, Vec<Message>);

    #[test]
    fn nodes_with_and_without_probes_read_the_packets_of_each_other() {
        let relayed = vec![Relayed::Ping { leader: NodeId(1), suspect: NodeId(2) }];
        let bytes =
            encode(&Packet { epoch: Epoch::default(), disk: DiskId(7), messages: vec![Message::Welcome], relayed });
        assert_eq!(format!("{:?}", decode::<Packet>(&bytes)), "epoch 0; welcome; n1 probes n2");
        let released = encode(&decode::<ReleasedPacket>(&bytes));
        assert_eq!(format!("{:?}", decode::<Packet>(&released)), "epoch 0; welcome");
    }
}
