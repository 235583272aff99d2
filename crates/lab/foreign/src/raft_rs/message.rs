//! The vocabulary: requests of clients, messages, facts and replies.

use std::fmt;
use std::hash::{Hash, Hasher};

use oracle::consensus::{Acknowledged, LogFact, Replicated};
use oracle::linearizability::model::map::{Action, Operation};
use oracle::linearizability::{Answer, Map, Modelled, Output};
use protobuf::Message as _;
use raft::eraftpb::{self, MessageType};
use sim::{Channel, Fact, NodeId, OperationId, Payload, content_hash};

/// The vocabulary of a cluster and its clients.
pub struct Protocol;

impl sim::Protocol for Protocol {
    type Message = Message;
    type Fact = Stated;
    type Operation = Operation;
    type Reply = Reply;
}

/// A message between processes.
#[derive(Clone)]
pub enum Message {
    /// A message of the crate, between nodes.
    Peer(eraftpb::Message),
    /// The sender has received a snapshot. The crate must know that.
    SnapshotArrived,
    /// An operation of a client.
    Request(Request),
    /// The answer to the operation with this ordinal.
    Answer(u32, Reply),
}

/// An operation of a client. It is also the content of a log entry.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Request {
    /// The client.
    pub client: NodeId,
    /// The ordinal among the client's operations.
    pub ordinal: u32,
    /// The operation on the map.
    pub operation: Operation,
}

/// The answer to an operation.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Reply {
    /// The output of the map.
    pub output: Output<String>,
    /// The log entry with the operation; `None` for a read.
    pub entry: Option<Acknowledged>,
}

/// A fact.
#[derive(Clone, Hash)]
pub enum Stated {
    /// A change of the replicated log.
    Log(LogFact),
    /// An operation took effect.
    Effect(OperationId),
}

impl Request {
    /// Returns the name of the operation.
    pub fn id(&self) -> OperationId {
        OperationId { client: self.client, ordinal: self.ordinal }
    }

    /// Returns the request as the content of a log entry or the context of a read. Keys and texts contain no spaces.
    pub fn encode(&self) -> Vec<u8> {
        let Request { client, ordinal, operation: Operation { key, action } } = self;
        let action = match action {
            Action::Get => vec!["get"],
            Action::Put(text) => vec!["put", text],
            Action::Append(text) => vec!["append", text],
            Action::Delete => vec!["delete"],
            Action::Swap { from, to } => vec!["swap", from, to],
        };
        format!("{client} {ordinal} {key} {}", action.join(" ")).into_bytes()
    }

    /// Reads an encoded request, or returns `None` for other bytes.
    pub fn decode(bytes: &[u8]) -> Option<Request> {
        let words: Vec<&str> = str::from_utf8(bytes).ok()?.split(' ').collect();
        let (&[client, ordinal, key], action) = words.split_first_chunk()?;
        let action = match action {
            ["get"] => Action::Get,
            ["put", text] => Action::Put((*text).into()),
            ["append", text] => Action::Append((*text).into()),
            ["delete"] => Action::Delete,
            ["swap", from, to] => Action::Swap { from: (*from).into(), to: (*to).into() },
            _ => return None,
        };
        let operation = Operation { key: key.into(), action };
        Some(Request { client: client.parse().ok()?, ordinal: ordinal.parse().ok()?, operation })
    }
}

impl Replicated for Protocol {
    fn log_fact(fact: &Stated) -> Option<&LogFact> {
        match fact {
            Stated::Log(fact) => Some(fact),
            Stated::Effect(_) => None,
        }
    }

    fn acknowledged(reply: &Reply) -> Option<Acknowledged> {
        reply.entry
    }
}

impl Modelled for Protocol {
    type Model = Map;

    fn operation(operation: &Operation) -> Option<Operation> {
        Some(operation.clone())
    }

    fn answer(reply: &Reply) -> Option<Answer<Output<String>>> {
        Some(Answer::Returned(reply.output.clone()))
    }

    fn effect(fact: &Stated) -> Option<u64> {
        match fact {
            Stated::Log(_) => None,
            Stated::Effect(id) => Some(id.number()),
        }
    }
}

impl From<LogFact> for Stated {
    fn from(fact: LogFact) -> Stated {
        Stated::Log(fact)
    }
}

impl Fact for Stated {
    fn label(&self) -> &'static str {
        match self {
            Stated::Log(fact) => fact.label(),
            Stated::Effect(_) => "effect",
        }
    }

    fn subject(&self) -> u64 {
        match self {
            Stated::Log(fact) => fact.subject(),
            Stated::Effect(id) => id.number(),
        }
    }
}

impl Payload for Message {
    const CHANNELS: &'static [Channel] = &[Channel::Datagram, Channel::Stream];

    /// Snapshots travel in a stream, so the sender learns if one is lost.
    fn channel(&self) -> Channel {
        match self {
            Message::Peer(message) if message.get_msg_type() == MessageType::MsgSnapshot => Channel::Stream,
            Message::SnapshotArrived => Channel::Stream,
            _ => Channel::Datagram,
        }
    }

    fn tag(&self) -> u64 {
        match self {
            Message::Peer(message) => content_hash(&(message.get_msg_type() as u8, message.term, message.index)),
            Message::SnapshotArrived => content_hash("snapshot arrived"),
            Message::Request(request) => content_hash(&("request", request.id())),
            Message::Answer(ordinal, _) => content_hash(&("answer", ordinal)),
        }
    }
}

/// Hashes the messages of the crate by their bytes, because they do not implement `Hash`.
impl Hash for Message {
    fn hash<H: Hasher>(&self, state: &mut H) {
        std::mem::discriminant(self).hash(state);
        match self {
            Message::Peer(message) => message.write_to_bytes().expect("a message can be encoded").hash(state),
            Message::SnapshotArrived => {}
            Message::Request(request) => request.hash(state),
            Message::Answer(ordinal, reply) => (ordinal, reply).hash(state),
        }
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Peer(message) => {
                write!(f, "{:?}, term {}", message.get_msg_type(), message.term)?;
                let (index, log_term) = (message.index, message.log_term);
                match message.get_msg_type() {
                    MessageType::MsgAppend => {
                        write!(f, ", {} entries after {index} of term {log_term}", message.entries.len())?;
                    }
                    MessageType::MsgSnapshot => write!(f, ", through {}", message.get_snapshot().get_metadata().index)?,
                    _ if index > 0 => write!(f, ", index {index}")?,
                    _ => {}
                }
                if message.commit > 0 {
                    write!(f, ", commit {}", message.commit)?;
                }
                f.write_str(if message.reject { ", rejected" } else { "" })
            }
            Message::SnapshotArrived => f.write_str("snapshot arrived"),
            Message::Request(Request { operation, .. }) => operation.fmt(f),
            Message::Answer(_, reply) => reply.fmt(f),
        }
    }
}

impl fmt::Debug for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.output.fmt(f)
    }
}

impl fmt::Debug for Stated {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Stated::Log(fact) => fact.fmt(f),
            Stated::Effect(id) => write!(f, "carried out {id}"),
        }
    }
}
