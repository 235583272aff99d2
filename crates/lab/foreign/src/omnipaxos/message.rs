//! The vocabulary: messages, operations and replies.

use std::fmt;
use std::hash::{Hash, Hasher};

use omnipaxos::messages::ballot_leader_election::HeartbeatMsg;
use omnipaxos::messages::sequence_paxos::PaxosMsg;
use oracle::consensus::{Acknowledged, LogFact, Read, Replicated};
use sim::{Channel, Payload, content_hash, hash_printed};

use super::command::Command;

/// The vocabulary of a cluster and its clients.
pub struct Protocol<const S: bool>;

impl<const S: bool> sim::Protocol for Protocol<S> {
    type Message = Message<S>;
    type Fact = LogFact;
    type Operation = Operation;
    type Reply = Reply;
}

/// An operation of a client.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Operation {
    /// Append the command with this name.
    Append(u64),
    /// Read the decided entries from the beginning.
    ReadAll,
    /// Read the new decided entries, and some of the known ones again.
    ReadNew {
        /// The number of known entries to read again.
        again: u64,
    },
}

/// The reply to an operation.
#[derive(Clone, Hash)]
pub enum Reply {
    /// The appended command and its index.
    Appended(Acknowledged),
    /// The entries of a read.
    Read(Read),
}

/// Formats the operation for traces, after the name of the client.
impl fmt::Debug for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Operation::Append(_) => write!(f, "append"),
            Operation::ReadAll => write!(f, "read from the beginning"),
            Operation::ReadNew { again } => write!(f, "read what is new, and {again} entries again"),
        }
    }
}

/// Formats the reply for traces, after the name of the client.
impl fmt::Debug for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Reply::Appended(Acknowledged { index, .. }) => write!(f, "it is entry {index}"),
            Reply::Read(read) => read.fmt(f),
        }
    }
}

impl<const S: bool> Replicated for Protocol<S> {
    fn log_fact(fact: &LogFact) -> Option<&LogFact> {
        Some(fact)
    }

    fn acknowledged(reply: &Reply) -> Option<Acknowledged> {
        match reply {
            Reply::Appended(acknowledged) => Some(*acknowledged),
            Reply::Read(_) => None,
        }
    }

    fn read(reply: &Reply) -> Option<&Read> {
        match reply {
            Reply::Appended(_) => None,
            Reply::Read(read) => Some(read),
        }
    }
}

/// A message between processes.
#[derive(Clone)]
pub enum Message<const S: bool> {
    /// A message of the crate, between nodes.
    Peer(omnipaxos::messages::Message<Command<S>>),
    /// The number of decided entries on the sender's disk. Nodes exchange it to learn how far they may trim.
    Decided(u64),
    /// A client's command for the log.
    Append(Command<S>),
    /// The answer to an append.
    Answer(Answer),
    /// A client's request for decided entries.
    Read(Wanted),
    /// The answer to a read.
    Stretch(Stretch),
}

/// The index of a decided command.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Answer {
    /// The name of the command.
    pub name: u64,
    /// The index of the command in the log, counted from 1.
    pub index: u64,
}

/// A request for decided entries.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Wanted {
    /// The name of the operation.
    pub name: u64,
    /// The first requested index, counted from 1.
    pub first: u64,
}

/// Some of the entries that a node considers decided.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct Stretch {
    /// The name of the operation.
    pub name: u64,
    /// The number of decided entries.
    pub through: u64,
    /// The index of the first command, counted from 1. It is later than requested if the requested entries were
    /// trimmed.
    pub first: u64,
    /// The names of the commands.
    pub commands: Vec<u64>,
}

/// Hashes the messages of the crate by their printed form, because they do not implement `Hash`.
impl<const S: bool> Hash for Message<S> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        std::mem::discriminant(self).hash(state);
        match self {
            Message::Peer(message) => hash_printed(message, state),
            Message::Decided(index) => index.hash(state),
            Message::Append(command) => command.0.hash(state),
            Message::Answer(answer) => answer.hash(state),
            Message::Read(wanted) => wanted.hash(state),
            Message::Stretch(stretch) => stretch.hash(state),
        }
    }
}

impl<const S: bool> fmt::Debug for Message<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Peer(omnipaxos::messages::Message::SequencePaxos(message)) => write!(f, "{:?}", message.msg),
            Message::Peer(omnipaxos::messages::Message::BLE(message)) => write!(f, "{:?}", message.msg),
            Message::Decided(index) => write!(f, "has decided through entry {index}"),
            Message::Append(command) => write!(f, "wants {command:?} in the log"),
            Message::Answer(Answer { name, index }) => {
                write!(f, "{:?} was decided as entry {index}", Command::<S>::new(*name))
            }
            Message::Read(Wanted { first, .. }) => write!(f, "wants to know what is decided from entry {first} on"),
            Message::Stretch(Stretch { through, first, commands, .. }) => {
                let commands: Vec<Command<S>> = commands.iter().copied().map(Command::new).collect();
                write!(f, "has decided {through} entries, and from entry {first} on these are {commands:?}")
            }
        }
    }
}

impl<const S: bool> Payload for Message<S> {
    const CHANNELS: &'static [Channel] = &[Channel::Stream];

    /// Returns a hash of the kind and the identifying fields: the ballot, and the place in the sequence of this ballot.
    fn tag(&self) -> u64 {
        match self {
            Message::Peer(omnipaxos::messages::Message::SequencePaxos(message)) => tag(&message.msg),
            Message::Peer(omnipaxos::messages::Message::BLE(message)) => match &message.msg {
                HeartbeatMsg::Request(request) => content_hash(&("heartbeat request", request.round)),
                HeartbeatMsg::Reply(reply) => content_hash(&("heartbeat reply", reply.round)),
            },
            Message::Decided(index) => content_hash(&("decided", index)),
            Message::Append(command) => content_hash(&("append", command.0)),
            Message::Answer(answer) => content_hash(&("answer", answer.name)),
            Message::Read(wanted) => content_hash(&("read", wanted.name)),
            Message::Stretch(stretch) => content_hash(&("stretch", stretch.name)),
        }
    }
}

fn tag<const S: bool>(message: &PaxosMsg<Command<S>>) -> u64 {
    let under = |kind: &str, ballot: omnipaxos::ballot_leader_election::Ballot, place: u64| {
        content_hash(&(kind, ballot.n, ballot.priority, ballot.pid, place))
    };
    match message {
        PaxosMsg::PrepareReq(message) => under("prepare request", message.n, 0),
        PaxosMsg::Prepare(message) => under("prepare", message.n, 0),
        PaxosMsg::Promise(message) => under("promise", message.n, 0),
        PaxosMsg::AcceptSync(message) => under("accept sync", message.n, message.seq_num.session),
        PaxosMsg::AcceptDecide(message) => under("accept", message.n, message.seq_num.counter),
        PaxosMsg::Accepted(message) => under("accepted", message.n, message.accepted_idx as u64),
        PaxosMsg::NotAccepted(message) => under("not accepted", message.n, 0),
        PaxosMsg::Decide(message) => under("decide", message.n, message.seq_num.counter),
        PaxosMsg::ProposalForward(commands) => content_hash(&("forward", commands.first().map(|command| command.0))),
        PaxosMsg::Compaction(_) => content_hash("compaction"),
        PaxosMsg::AcceptStopSign(message) => under("accept stop sign", message.n, message.seq_num.counter),
        PaxosMsg::ForwardStopSign(_) => content_hash("forward stop sign"),
    }
}
